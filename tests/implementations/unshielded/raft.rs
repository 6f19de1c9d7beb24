//! A plain Raft with pre-vote that shares no code with Squall's, and can leave out one check of its role.

use squall_core::ids::{Index, NodeId, NodeSet, Term, WriteId};
use squall_core::replica::*;
use squall_core::rng::Stream;
use squall_core::time::LocalTime;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Mistake {
    /// A candidate counts a late pre-vote as a vote.
    PreVoteAsVote,
    /// A candidate that has become a follower still counts votes, and leads by them.
    VoteAsFollower,
    /// A deposed leader goes on accepting commands.
    CommandAfterLeading,
}

pub(super) struct PlainRaft(pub(super) Option<Mistake>);

/// Each message is the sender's term, three numbers, and perhaps entries. A reply has the kind after its
/// request.
const KINDS: [Function; 6] = [
    Function::PreVote,
    Function::PreVoteReply,
    Function::RequestVote,
    Function::RequestVoteReply,
    Function::AppendEntries,
    Function::AppendEntriesReply,
];
/// The term of the election, and the term and index of the last entry.
const PRE_VOTE: u8 = 0;
const VOTE: u8 = 2;
/// Whether it is granted, and the term of the election.
const PRE_VOTE_REPLY: u8 = 1;
const VOTE_REPLY: u8 = 3;
/// The index and term of the entry before these, and the commit index.
const APPEND: u8 = 4;
/// Whether the entries fit, and up to where the logs agree or may agree.
const APPEND_REPLY: u8 = 5;

impl Software for PlainRaft {
    fn boot(&self, boot: Boot<'_>, out: &mut Effects) -> Result<Box<dyn Replica>, Unrecoverable> {
        let Some(members) = boot.recovered.genesis else { return Ok(Box::new(Silent)) };
        let terms = Entries::new(&boot.recovered.entries).map(|entry| entry.term.0);
        let mut node = Node {
            mistake: self.0,
            id: boot.id,
            voters: members.voters,
            options: boot.options.clone(),
            stream: boot.stream,
            now: boot.now,
            role: Role::Follower,
            leader: None,
            vote: boot.recovered.hard_state.vote,
            votes: BTreeSet::new(),
            log: Journal::recovered(boot.recovered),
            terms: [0].into_iter().chain(terms).collect(),
            durable: WriteId::ZERO,
            followers: BTreeMap::new(),
        };
        node.restart_timer(out);
        out.status = node.log.status(Role::Follower, None);
        Ok(Box::new(node))
    }

    fn classify(&self, kind: u8, payload: &[u8]) -> Option<Class> {
        let ([term, first, _, _], _) = numbers(payload)?;
        let call = if kind.is_multiple_of(2) { Call::Request } else { Call::Response };
        let function = Some(*KINDS.get(usize::from(kind))?);
        Some(Class { call, term: Term(term), grants_vote: kind == VOTE_REPLY && first == 1, function })
    }

    fn kind_name(&self, kind: u8) -> &'static str {
        KINDS.get(usize::from(kind)).map_or("unknown", |function| function.name())
    }

    fn lacks(&self) -> &[(&'static str, &'static str)] {
        const WHY: &str = "it is a plain Raft";
        &[
            ("snapshot_every", WHY),
            ("read: Index", WHY),
            ("read: Lease", WHY),
            ("read: Local", WHY),
            ("check_quorum", WHY),
            ("sticky: true", WHY),
            ("priorities", WHY),
            ("Transfer", WHY),
            ("learners", WHY),
            (MEMBERSHIP_CHANGES, WHY),
        ]
    }
}

struct Node {
    mistake: Option<Mistake>,
    id: NodeId,
    voters: NodeSet,
    options: Options,
    stream: Stream,
    now: LocalTime,
    role: Role,
    leader: Option<NodeId>,
    vote: Option<NodeId>,
    votes: BTreeSet<NodeId>,
    log: Journal,
    /// The term of each entry, from entry 0 on.
    terms: Vec<u64>,
    durable: WriteId,
    /// The last entry that each follower was sent, and the last that it has. Empty until this node has led.
    followers: BTreeMap<NodeId, (u64, u64)>,
}

impl Replica for Node {
    fn step(&mut self, now: LocalTime, input: Input<'_>, out: &mut Effects) {
        self.now = now;
        match input {
            Input::Wake if self.role == Role::Leader => self.send_heartbeats(out),
            Input::Wake if self.options.pre_vote => self.campaign(Role::PreCandidate, out),
            Input::Wake => self.campaign(Role::Candidate, out),
            Input::Receive { from, kind, payload } => self.receive(from, kind, payload, out),
            Input::Persisted(write) => {
                self.durable = write;
                self.log.persisted(write);
            }
            Input::Propose { request, command } if self.takes_commands() => {
                self.log.accept(request, command, out);
                self.terms.push(self.term());
                if self.role == Role::Leader {
                    self.send_entries(out);
                }
            }
            other => other.refuse(self.leader, out),
        }
        self.count_votes(out);
        if self.role == Role::Leader {
            self.commit(out);
        }
        out.status = self.log.status(self.role, self.leader);
    }

    fn words_drawn(&self) -> u64 {
        self.stream.position()
    }
}

impl Node {
    fn term(&self) -> u64 {
        self.log.term().0
    }

    /// The term and index of the last entry.
    fn last(&self) -> (u64, u64) {
        (self.terms[self.terms.len() - 1], self.log.last().0)
    }

    fn others(&self) -> Vec<NodeId> {
        self.voters.iter().filter(|node| *node != self.id).collect()
    }

    fn majority(&self) -> usize {
        self.voters.iter().count() / 2 + 1
    }

    fn takes_commands(&self) -> bool {
        self.role == Role::Leader
            || self.mistake == Some(Mistake::CommandAfterLeading) && !self.followers.is_empty()
    }

    fn restart_timer(&mut self, out: &mut Effects) {
        out.deadline = Some(self.now + self.options.draw_timeout(&mut self.stream));
    }

    fn promise(&mut self, term: u64, vote: Option<NodeId>, out: &mut Effects) {
        self.vote = vote;
        self.log.promise(Term(term), vote, out);
    }

    fn send(&self, to: NodeId, kind: u8, [a, b, c]: [u64; 3], entries: &[u8], out: &mut Effects) {
        let payload = out.numbers([self.term(), a, b, c], entries);
        let after = (self.role != Role::Leader).then(|| self.log.written());
        out.push(Effect::Send { to, kind, payload, after });
    }

    fn campaign(&mut self, role: Role, out: &mut Effects) {
        let (term, (last_term, last)) = (self.term() + 1, self.last());
        (self.role, self.leader, self.votes) = (role, None, BTreeSet::from([self.id]));
        if role == Role::Candidate {
            self.promise(term, Some(self.id), out);
        }
        self.restart_timer(out);
        let kind = if role == Role::Candidate { VOTE } else { PRE_VOTE };
        self.others().into_iter().for_each(|to| self.send(to, kind, [term, last_term, last], &[], out));
    }

    fn count_votes(&mut self, out: &mut Effects) {
        match self.role {
            _ if self.votes.len() < self.majority() => {}
            Role::PreCandidate => self.campaign(Role::Candidate, out),
            Role::Candidate if self.durable == self.log.written() => self.lead(out),
            _ => {}
        }
    }

    fn lead(&mut self, out: &mut Effects) {
        (self.role, self.leader) = (Role::Leader, Some(self.id));
        self.followers = self.others().into_iter().map(|node| (node, (self.last().1, 0))).collect();
        self.log.append(Entry { term: self.log.term(), kind: EntryKind::NoOp, data: &[] }, out);
        self.terms.push(self.term());
        self.send_heartbeats(out);
    }

    fn send_heartbeats(&mut self, out: &mut Effects) {
        out.deadline = Some(self.now + self.options.heartbeat);
        self.send_entries(out);
    }

    fn send_entries(&mut self, out: &mut Effects) {
        for (to, (sent, has)) in self.followers.clone() {
            let head = [sent, self.terms[sent as usize], self.log.applied().0];
            self.send(to, APPEND, head, &self.log.after(Index(sent)), out);
            self.followers.insert(to, (self.last().1, has));
        }
    }

    fn commit(&mut self, out: &mut Effects) {
        let mut have: Vec<u64> = self.followers.values().map(|(_, has)| *has).collect();
        have.push(self.log.flushed().0);
        have.sort_unstable();
        let index = have[have.len() - self.majority()];
        if self.terms.get(index as usize) == Some(&self.term()) {
            self.log.apply(Index(index), out);
        }
    }

    fn receive(&mut self, from: NodeId, kind: u8, payload: &[u8], out: &mut Effects) {
        let Some(([term, a, b, c], entries)) = numbers(payload) else { return };
        if term > self.term() {
            if self.role == Role::Leader {
                self.restart_timer(out);
            }
            (self.role, self.leader) = (Role::Follower, None);
            self.promise(term, None, out);
        }
        let is_current = term == self.term();
        match (kind, self.role) {
            (PRE_VOTE, _) => {
                let grants = a > self.term() && (b, c) >= self.last() && self.role != Role::Leader;
                self.send(from, PRE_VOTE_REPLY, [grants.into(), a, 0], &[], out);
            }
            (VOTE, _) => {
                let grants = is_current && self.vote.is_none_or(|it| it == from) && (b, c) >= self.last();
                if grants {
                    self.promise(term, Some(from), out);
                    self.restart_timer(out);
                }
                self.send(from, VOTE_REPLY, [grants.into(), a, 0], &[], out);
            }
            (PRE_VOTE_REPLY, Role::PreCandidate) if a == 1 && b == self.term() + 1 => {
                _ = self.votes.insert(from)
            }
            (PRE_VOTE_REPLY, Role::Candidate) if self.mistake != Some(Mistake::PreVoteAsVote) => {}
            (PRE_VOTE_REPLY | VOTE_REPLY, Role::Candidate) if a == 1 && b == self.term() => {
                self.votes.insert(from);
            }
            (VOTE_REPLY, Role::Follower) if a == 1 && self.mistake == Some(Mistake::VoteAsFollower) => {
                let is_new = self.votes.insert(from);
                if is_new && self.votes.len() == self.majority() {
                    self.lead(out);
                }
            }
            (APPEND, _) if is_current => self.follow(from, [a, b, c], entries, out),
            (APPEND, _) => self.send(from, APPEND_REPLY, [0, a, term], &[], out),
            (APPEND_REPLY, Role::Leader) if c == self.term() => {
                let last = self.last().1;
                let Some((sent, has)) = self.followers.get_mut(&from) else { return };
                match a {
                    1 => *has = b.min(last).max(*has),
                    _ => *sent = b.min(*sent).max(*has),
                }
            }
            _ => {}
        }
    }

    fn follow(
        &mut self,
        from: NodeId,
        [before, its_term, commit]: [u64; 3],
        entries: &[u8],
        out: &mut Effects,
    ) {
        (self.role, self.leader) = (Role::Follower, Some(from));
        self.restart_timer(out);
        let own_term = self.terms.get(before as usize);
        if own_term != Some(&its_term) {
            let may_agree = if own_term.is_some() { self.log.applied().0 } else { self.last().1 };
            return self.send(from, APPEND_REPLY, [0, may_agree, self.term()], &[], out);
        }
        let agreed = self.log.follow(Index(before), Entries::new(entries), out);
        self.terms.resize(self.log.last().0 as usize + 1, 0);
        for (term, entry) in self.terms[before as usize + 1..].iter_mut().zip(Entries::new(entries)) {
            *term = entry.term.0;
        }
        self.log.apply(agreed.min(Index(commit)), out);
        self.send(from, APPEND_REPLY, [1, agreed.0, self.term()], &[], out);
    }
}
