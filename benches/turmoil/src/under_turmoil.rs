//! The Raft under turmoil, with its default tick of 1 ms. Messages are datagrams, its cheapest transport.
//! Nothing is stored or checked, and a sync is a sleep.

use crate::{Entry, Message, Platform, Raft, Role, SECONDS, Saved};
use serde::{Deserialize, Serialize};
use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, SocketAddr};
use std::rc::Rc;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep, sleep_until, timeout};
use turmoil::net::UdpSocket;

const NODES: [u64; 3] = [1, 2, 3];
const CLIENT: u64 = 4;
const MILLISECOND: Duration = Duration::from_millis(1);

/// The length of the text that Squall submits for a write of 8 bytes.
const COMMAND_BYTES: usize = 79;

#[derive(Serialize, Deserialize)]
enum Datagram {
    Request { from: u64, call: u64, request: Message },
    Reply { call: u64, reply: Message },
    Write(String),
    Written,
    NotLeader(u64),
}

fn address(host: u64) -> SocketAddr {
    (IpAddr::from([192, 168, 0, host as u8]), 1).into()
}

async fn bind() -> UdpSocket {
    UdpSocket::bind((IpAddr::from([0; 4]), 1)).await.expect("a free port")
}

fn send(socket: &UdpSocket, to: u64, datagram: &Datagram) {
    socket.try_send_to(&postcard::to_vec(datagram).expect("encoded"), address(to)).expect("sent");
}

async fn receive(socket: &UdpSocket, buffer: &mut [u8]) -> Datagram {
    let (length, _) = socket.recv_from(buffer).await.expect("a datagram");
    postcard::from_bytes(&buffer[..length]).expect("decoded")
}

/// A node's socket, and who waits for it.
struct Host {
    id: u64,
    socket: UdpSocket,
    calls: Mutex<(u64, BTreeMap<u64, oneshot::Sender<Message>>)>,
    writes: Mutex<BTreeSet<String>>,
}

impl Platform for Arc<Host> {
    async fn call(&self, to: u64, request: Message) -> Option<Message> {
        let (reply, replied) = oneshot::channel();
        let call = {
            let (last, waiting) = &mut *self.calls.lock().expect("no panic");
            *last += 1;
            waiting.insert(*last, reply);
            *last
        };
        send(&self.socket, to, &Datagram::Request { from: self.id, call, request });
        timeout(Duration::from_secs(1), replied).await.ok()?.ok()
    }

    fn apply(&self, command: &str) {
        if self.writes.lock().expect("no panic").remove(command) {
            send(&self.socket, CLIENT, &Datagram::Written);
        }
    }

    fn heartbeat(&self) -> Duration {
        50 * MILLISECOND
    }

    fn election_timeout(&self) -> Duration {
        (110 + 40 * self.id as u32) * MILLISECOND
    }

    fn load(&self) -> Saved {
        Saved::default()
    }

    fn save_vote(&self, _: u64, _: Option<u64>) {}

    fn save_log(&self, _: usize, _: &[Entry]) {}

    async fn sync(&self) {
        sleep(MILLISECOND).await;
    }
}

async fn serve(id: u64) -> turmoil::Result {
    let host = Arc::new(Host { id, socket: bind().await, calls: Mutex::default(), writes: Mutex::default() });
    let raft = Raft::start(id, &NODES, host.clone());
    let mut buffer = vec![0; 1 << 16];
    loop {
        match receive(&host.socket, &mut buffer).await {
            Datagram::Request { from, call, request } => {
                let (host, raft) = (host.clone(), raft.clone());
                tokio::spawn(async move {
                    if let Some(reply) = raft.handle(from, request).await {
                        send(&host.socket, from, &Datagram::Reply { call, reply });
                    }
                });
            }
            Datagram::Reply { call, reply } => {
                let caller = host.calls.lock().expect("no panic").1.remove(&call);
                caller.map(|caller| caller.send(reply));
            }
            Datagram::Write(command) if raft.status().0 == Role::Leader => {
                host.writes.lock().expect("no panic").insert(command.clone());
                raft.submit(command);
            }
            _ => send(&host.socket, CLIENT, &Datagram::NotLeader(id)),
        }
    }
}

/// Writes at even intervals until the end of the run, and counts the answers.
async fn write(rate: u64, answered: Rc<Cell<u64>>) -> turmoil::Result {
    let (socket, began, leader) = (Rc::new(bind().await), Instant::now(), Rc::new(Cell::new(1)));
    let (listener, hint) = (socket.clone(), leader.clone());
    tokio::task::spawn_local(async move {
        loop {
            match receive(&listener, &mut [0; 16]).await {
                Datagram::NotLeader(node) => hint.set(node % 3 + 1),
                _ => answered.set(answered.get() + 1),
            }
        }
    });

    for number in 0..rate * SECONDS {
        sleep_until(began + Duration::from_micros(number * 1_000_000 / rate)).await;
        send(&socket, leader.get(), &Datagram::Write(format!("{number:0COMMAND_BYTES$}")));
    }
    Ok(())
}

/// Runs three nodes with this many writes a second. Returns the number of answered writes.
pub(crate) fn run(seed: u64, rate: u64) -> u64 {
    let mut builder = turmoil::Builder::new();
    builder.rng_seed(seed).simulation_duration(Duration::from_secs(2 * SECONDS));
    let mut simulation =
        builder.min_message_latency(MILLISECOND).max_message_latency(5 * MILLISECOND).build();
    for id in NODES {
        simulation.host(address(id).ip(), move || serve(id));
    }

    let answered = Rc::new(Cell::new(0));
    if rate > 0 {
        simulation.client(address(CLIENT).ip(), write(rate, answered.clone()));
    }
    while simulation.elapsed() < Duration::from_secs(SECONDS) {
        simulation.step().expect("no host fails");
    }
    answered.get()
}
