// Frozen at release 0.1.24. Only a documented break may edit it: see tests/README.md.

//! The task of a server, and the handle to it.

mod election;
mod replication;

use crate::message::{Entry, Message};
use crate::platform::{Platform, Saved};
use replication::Progress;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::{Instant, sleep_until};

/// A server's role (Raft paper, figure 4).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    Follower,
    Candidate,
    Leader,
}

/// The handle to a running server.
#[derive(Clone)]
pub struct Raft {
    events: mpsc::UnboundedSender<Event>,
    status: watch::Receiver<(Role, u64)>,
}

impl Raft {
    /// Spawns a server's task.
    pub fn start(id: u64, voters: &[u64], platform: impl Platform) -> Self {
        let Saved { term, vote, log } = platform.load();
        let (events, inbox) = mpsc::unbounded_channel();
        let (status, watched) = watch::channel((Role::Follower, term));
        let server = Server {
            id,
            peers: voters.iter().copied().filter(|voter| *voter != id).collect(),
            term,
            vote,
            log,
            role: Role::Follower,
            commit: 0,
            applied: 0,
            votes: BTreeSet::new(),
            followers: BTreeMap::new(),
            deadline: Instant::now() + platform.election_timeout(),
            has_unsynced: false,
            requests: Vec::new(),
            replies: Vec::new(),
            platform: Arc::new(platform),
            events: events.clone(),
        };
        tokio::spawn(server.run(inbox, status));
        Self { events, status: watched }
    }

    /// Answers another server's request.
    pub async fn handle(&self, from: u64, request: Message) -> Option<Message> {
        let (reply, replied) = oneshot::channel();
        self.events.send(Event::Request { from, request, reply }).ok()?;
        replied.await.ok()
    }

    /// Proposes a command. A server that does not lead drops it.
    pub fn submit(&self, command: String) {
        let _ = self.events.send(Event::Command(command));
    }

    /// The server's role and term.
    pub fn status(&self) -> (Role, u64) {
        *self.status.borrow()
    }
}

enum Event {
    Request {
        from: u64,
        request: Message,
        reply: oneshot::Sender<Message>,
    },
    /// The reply to a request of the term `asked_in`.
    Reply {
        from: u64,
        asked_in: u64,
        reply: Message,
    },
    Command(String),
}

/// The state of a server. Indexes count from 1.
struct Server<P> {
    id: u64,
    peers: Vec<u64>,
    term: u64,
    vote: Option<u64>,
    log: Vec<Entry>,
    role: Role,
    commit: usize,
    applied: usize,
    /// The votes for a candidate.
    votes: BTreeSet<u64>,
    /// What a leader knows of each peer.
    followers: BTreeMap<u64, Progress>,
    /// The time of a leader's next heartbeat, or else of the next election.
    deadline: Instant,
    has_unsynced: bool,
    /// The messages that wait for the next sync.
    requests: Vec<(u64, Message)>,
    replies: Vec<(oneshot::Sender<Message>, Message)>,
    platform: Arc<P>,
    events: mpsc::UnboundedSender<Event>,
}

impl<P: Platform> Server<P> {
    async fn run(mut self, mut inbox: mpsc::UnboundedReceiver<Event>, status: watch::Sender<(Role, u64)>) {
        loop {
            tokio::select! {
                Some(event) = inbox.recv() => self.handle(event),
                () = sleep_until(self.deadline) => {}
            }

            // All events that have come share one sync. They go first, since one may postpone the election.
            while let Ok(event) = inbox.try_recv() {
                self.handle(event);
            }
            let is_due = self.deadline <= Instant::now();
            match self.role {
                Role::Leader => self.replicate(is_due),
                Role::Follower | Role::Candidate if is_due => self.campaign(),
                Role::Follower | Role::Candidate => {}
            }
            status.send_replace((self.role, self.term));

            // Nothing leaves the server before its state is durable.
            if std::mem::take(&mut self.has_unsynced) {
                self.platform.sync().await;
            }
            self.send_replies();
            self.send_requests();
            self.apply_committed();
        }
    }

    fn handle(&mut self, event: Event) {
        match event {
            Event::Request { from, request, reply } => {
                self.learn_term(request.term());
                let answer = match request {
                    Message::RequestVote { term, last } => self.consider_vote(from, term, last),
                    Message::AppendEntries { term, previous, entries, commit } => {
                        self.follow(term, previous, &entries, commit)
                    }
                    _ => return,
                };
                self.replies.push((reply, answer));
            }
            Event::Reply { from, asked_in, reply } => {
                self.learn_term(reply.term());
                let is_current = asked_in == self.term;
                match reply {
                    Message::Vote { granted: true, .. } if is_current => self.count_vote(from),
                    Message::Appended { index, .. } if is_current => self.note_appended(from, index),
                    Message::Refused { index, .. } if is_current => self.note_refused(from, index),
                    _ => {}
                }
            }
            Event::Command(command) if self.role == Role::Leader => self.append(command),
            Event::Command(_) => {}
        }
    }

    /// Any message of a later term makes a server a follower in that term (section 5.1).
    fn learn_term(&mut self, term: u64) {
        if term > self.term {
            if self.role == Role::Leader {
                self.postpone_election();
            }
            self.role = Role::Follower;
            self.promise(term, None);
        }
    }

    fn promise(&mut self, term: u64, vote: Option<u64>) {
        (self.term, self.vote) = (term, vote);
        self.platform.save_vote(term, vote);
        self.has_unsynced = true;
    }

    fn send_replies(&mut self) {
        for (caller, reply) in self.replies.drain(..) {
            let _ = caller.send(reply);
        }
    }

    fn send_requests(&mut self) {
        for (to, request) in self.requests.drain(..) {
            let (platform, events, asked_in) = (self.platform.clone(), self.events.clone(), request.term());
            tokio::spawn(async move {
                if let Some(reply) = platform.call(to, request).await {
                    let _ = events.send(Event::Reply { from: to, asked_in, reply });
                }
            });
        }
    }

    /// Whether this many servers are a majority.
    fn is_quorum(&self, count: usize) -> bool {
        2 * count > self.peers.len() + 1
    }

    /// The term of an entry; 0 if there is none.
    fn term_at(&self, index: usize) -> u64 {
        index.checked_sub(1).and_then(|place| self.log.get(place)).map_or(0, |entry| entry.term)
    }
}
