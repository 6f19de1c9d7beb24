// Frozen at release 0.1.24. Only a documented break may edit it: see tests/README.md.

//! Uses the names of `squall::tokio` that the docs mention in their text, but show in no program.

#![expect(dead_code, reason = "it only has to compile")]

use crate::{Message, Raft, Role};
use squall::tokio::{Bridge, disk, random, receive, send, set_status};

static LARGE: Bridge<Raft> = Bridge::new().with_three_voters_or_more();

async fn answer_one_way_messages() {
    set_status(Role::Follower, 0);
    let (from, message): (u64, Message) = receive().await;

    disk::sync_blocking();
    send(from, message);
}

fn draw_a_timeout() -> u64 {
    random(150..300)
}
