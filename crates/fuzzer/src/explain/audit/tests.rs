use super::*;
use crate::run::one::{Options, watch};
use squall_core::ids::{CallId, NodeSet, WriteId};
use squall_core::time::Time;
use squall_core::trace::{MembersPart, Trace};
use squall_language::scenario;
use std::num::NonZeroU64;

/// Records of three voters, written by hand, for mistakes that no planted bug makes.
struct Script {
    trace: Trace<Vec<Record>>,
    contents: Vec<Content>,
}

/// The chained hash of a log of these terms.
fn hash(terms: &[u64]) -> u64 {
    terms.iter().fold(0, |hash, term| hash * 10 + term)
}

fn nodes(ids: &[u32]) -> NodeSet {
    ids.iter().map(|id| NodeId(*id)).collect()
}

impl Script {
    /// Each node has a log of these terms, and n1 leads term 3.
    fn new(logs: [&[u64]; 3]) -> Self {
        let mut script = Self { trace: Trace::new(Vec::new()), contents: Vec::new() };
        for (node, log) in (1..).zip(logs) {
            (1..=log.len()).for_each(|length| _ = script.append(node, &log[..length], 0));
            let role = if node == 1 { Role::Leader } else { Role::Follower };
            script.does(node, Body::RoleChanged { role, term: Term(3), leader: Some(NodeId(1)) });
        }
        script
    }

    fn does(&mut self, node: u32, body: Body) -> RecordId {
        self.trace.effect(NodeId(node).into(), body)
    }

    /// Appends the last entry of a log of these terms.
    fn append(&mut self, node: u32, log: &[u64], write: u64) -> RecordId {
        let (index, term) = (Index(log.len() as u64), Term(log[log.len() - 1]));
        self.does(node, Body::Appended { write: WriteId(write), index, term, hash: hash(log) })
    }

    /// Sends and delivers a message. Returns its `Sent`.
    fn send(&mut self, (from, to): (u32, u32), term: u64, content: Content) -> RecordId {
        let (kind, call, bytes, hash) = (1, CallId(1), 1, self.contents.len() as u64);
        self.contents.push(content);
        let (term, grants_vote, to) = (Term(term), content == Content::Vote(true), NodeId(to).into());
        let sent = self.does(from, Body::Sent { to, kind, call, bytes, hash, term, grants_vote });
        let delivered = Body::Delivered { from: NodeId(from).into(), kind, call, bytes, hash };
        self.trace.event(Time::ZERO, to, Some(sent), delivered);
        sent
    }

    /// n1 sends entries to n2.
    fn entries(&mut self, after: (u64, u64), count: u64) -> RecordId {
        let after = (Index(after.0), Term(after.1));
        self.send((1, 2), 3, Content::Entries { after, count, commit: Index::ZERO })
    }

    fn acknowledge(&mut self, index: u64) -> RecordId {
        self.send((2, 1), 3, Content::Acknowledgement(Index(index)))
    }

    /// n1 commits the last entry of a log of these terms.
    fn commit(&mut self, log: &[u64]) -> RecordId {
        self.does(1, Body::Committed { index: Index(log.len() as u64), term: Term(3), hash: hash(log) })
    }

    /// Asserts the decisive record if the last one is a violation, and that these records are shown with it.
    fn blames(&self, decisive: RecordId, shown: &[RecordId]) {
        let (plan, _) = scenario::read(r#"(format: 1, name: "three", duration: "1s", cluster: (voters: 3))"#)
            .expect("a scenario");
        let records = self.trace.observer();
        let target = records.last().expect("a record").id;
        let mut audit = Audit::new(&plan, "", target);
        audit.contents.extend((0..).zip(&self.contents).map(|(hash, content)| ((1, hash), *content)));
        records.iter().for_each(|record| audit.observe(record));
        let found = audit.decisive(&[target]).expect("a mistake");
        assert_eq!((found.record, found.linked), (decisive, true), "{}", found.what);
        let evidence = audit.evidence(&[target]);
        assert!(shown.iter().all(|record| evidence.contains(record)), "{shown:?} in {evidence:?}");
    }
}

#[test]
fn an_early_acknowledgement_comes_with_the_truncation_before_it() {
    let mut script = Script::new([&[1, 3], &[1, 2], &[1]]);
    script.entries((1, 1), 1);
    let truncated = script.does(2, Body::Truncated { write: WriteId(1), from: Index(2) });
    let appended = script.append(2, &[1, 3], 2);
    let acknowledged = script.acknowledge(2);
    script.commit(&[1, 3]);
    script.blames(acknowledged, &[truncated, appended]);
}

#[test]
fn a_false_acknowledgement_comes_with_the_append_that_it_answers() {
    let mut script = Script::new([&[1, 3], &[1], &[1]]);
    let own = script.append(2, &[1, 2], 0);
    let heartbeat = script.entries((1, 1), 0);
    let acknowledged = script.acknowledge(2);
    script.commit(&[1, 3]);
    script.blames(acknowledged, &[heartbeat, own]);
}

#[test]
fn a_wrong_match_index_comes_with_the_append_behind_it() {
    let mut script = Script::new([&[1, 3, 3], &[1], &[1]]);
    let append = script.entries((1, 1), 1);
    script.append(2, &[1, 3], 0);
    let acknowledged = script.acknowledge(2);
    let committed = script.commit(&[1, 3, 3]);
    script.blames(committed, &[append, acknowledged]);
}

#[test]
fn entries_that_outlive_a_conflicting_snapshot_lead_to_its_installation() {
    let installation = || {
        let mut script = Script::new([&[1, 3, 3], &[1], &[1, 2, 2]]);
        let conflicting = script.append(2, &[1, 2], 0);
        script.append(2, &[1, 2, 2], 0);
        script.send((1, 2), 3, Content::Snapshot(Index(2)));
        let (write, index, term, hash) = (WriteId::ZERO, Index(2), Term(3), hash(&[1, 3]));
        let installed = script.does(2, Body::SnapshotWritten { write, index, term, hash, bytes: 1 });
        (script, installed, conflicting)
    };
    let (mut script, installed, conflicting) = installation();
    let acknowledged = script.acknowledge(3);
    script.commit(&[1, 3, 3]);
    script.blames(installed, &[conflicting, acknowledged]);

    let (mut script, installed, conflicting) = installation();
    script.send((3, 2), 4, Content::Candidacy(Index(3), Term(2)));
    let vote = script.send((2, 3), 4, Content::Vote(true));
    script.does(3, Body::RoleChanged { role: Role::Leader, term: Term(4), leader: Some(NodeId(3)) });
    script.blames(installed, &[conflicting, vote]);
}

#[test]
fn a_victory_by_half_of_a_joint_configuration_comes_with_that_configuration() {
    let mut script = Script::new([&[1], &[1], &[1]]);
    let parts = [(MembersPart::Outgoing, nodes(&[1, 3])), (MembersPart::Voters, nodes(&[2, 3]))];
    let joint = parts.map(|(part, nodes)| script.does(3, Body::Membership { part, index: Index(1), nodes }));
    script.send((2, 3), 4, Content::Vote(true));
    let won =
        script.does(3, Body::RoleChanged { role: Role::Leader, term: Term(4), leader: Some(NodeId(3)) });
    script.blames(won, &joint);
}

#[test]
fn a_commit_upon_a_refusal_is_decisive() {
    let mut script = Script::new([&[1, 3], &[], &[1]]);
    script.entries((1, 1), 1);
    let refused = script.send((2, 1), 3, Content::Refusal(Index(1)));
    let committed = script.commit(&[1, 3]);
    script.blames(committed, &[refused]);
}

/// These scenarios bring out the planted bugs, so they are where a right step looks most like a wrong one.
#[test]
fn correct_raft_makes_no_mistakes() {
    let folder = squall_scenarios::SHIPPED.get_dir("bugs").expect("a folder");
    // Without authentication correct Raft believes forgeries too.
    for file in folder.files().filter(|file| !file.path().ends_with("role-unchecked.ron")) {
        let (mut plan, _) = scenario::read(file.contents_utf8().expect("text")).expect("a scenario");
        plan.cluster.raft.bug = None;
        let mut audit = Audit::new(&plan, "", RecordId(NonZeroU64::MAX));
        watch(&plan, plan.seed, &mut audit, &Options::default()).expect("no panic");
        assert_eq!(audit.mistakes.first().map(|mistake| &mistake.what), None, "{}", plan.name);
    }
}
