//! Wrong steps that no planted bug makes. Each test alters what the records show of a correct run.

use super::cluster::{Cluster, Until};
use super::node::{Message, is_request};
use super::{duties, elections, stalls};
use squall_core::ids::{NodeId, Term};
use squall_core::plan::Plan;
use squall_core::replica::Content;
use squall_core::time::Time;

const N1: NodeId = NodeId(1);
const N2: NodeId = NodeId(2);

fn plan(fields: &str) -> Plan {
    let text = format!(r#"(format: 1, name: "test", duration: "4s", {fields})"#);
    squall_language::scenario::read(&text).unwrap_or_else(|errors| panic!("{errors}")).0
}

fn at_end(plan: &Plan) -> Cluster<'_> {
    Cluster::at(plan, Until::Time(Time::ZERO + plan.duration), Time::from_nanos(2_000_000_000))
}

/// Lets `alter` change the last request of the leader n2 to n1, and returns the sentence about their link.
fn said_of_link(alter: impl Fn(&mut Message)) -> String {
    let plan = plan(r#"cluster: (voters: 3, first_leader: 1), faults: [(at: "1s", do: Transfer(Node(2)))]"#);
    let mut cluster = at_end(&plan);

    let leader = &mut cluster.nodes[N2.slot()];
    let mut request = leader.last_sent(N1, is_request).expect("a heartbeat");
    alter(&mut request.last);
    leader.sent.insert((N1, request.last.kind), request);

    stalls::stalled_link(&cluster, &cluster.nodes[N2.slot()], &cluster.nodes[N1.slot()]).unwrap_or_default()
}

#[test]
fn a_request_of_an_earlier_term_is_laid_to_the_leader() {
    let outdated = said_of_link(|request| request.term = Term(1));
    assert!(outdated.starts_with("n2 leads term 2, but sends n1 AppendEntries of term 1."), "{outdated}");

    assert_eq!(said_of_link(|_| {}), "");
    assert_eq!(said_of_link(|request| request.term = Term::ZERO), "", "the term is unknown");
}

#[test]
fn a_candidate_that_ignores_the_later_term_of_a_refusal_is_named() {
    let plan = plan(
        r#"cluster: (voters: 5, raft: (pre_vote: true)),
        faults: [(at: "0s", do: Deaf(Nodes([3, 4, 5])))]"#,
    );
    let said = |granted| {
        let mut cluster = at_end(&plan);
        cluster.nodes.truncate(3);
        for node in &mut cluster.nodes[..2] {
            let peer = if node.id == N1 { N2 } else { N1 };
            let mut answer = node.last_heard(peer, elections::is_vote).expect("an answer");
            (answer.last.term, answer.last.content) = (Term(7), Some(Content::Vote(granted)));
            node.heard.insert((peer, answer.last.kind), answer);
        }
        elections::no_leader(&cluster).expect("nobody leads").text
    };

    let sentence = "n1 has received that answer of term 7, but stays in term 0.";
    assert!(said(false).contains(sentence), "{}", said(false));
    assert!(!said(true).contains("stays in term"), "{}", said(true));
}

#[test]
fn a_lost_quorum_is_no_excuse_once_the_survivors_were_made_the_only_voters() {
    let plan =
        plan(r#"cluster: (voters: 5, first_leader: 3), faults: [(at: "1s", do: Crash(Nodes([3, 4, 5])))]"#);
    let mut cluster = at_end(&plan);
    assert!(elections::no_leader(&cluster).expect("nobody leads").is_lawful);

    cluster.forced_voters = Some(([N1, N2].into_iter().collect(), cluster.recent));
    assert!(!elections::no_leader(&cluster).expect("nobody leads").is_lawful);
}

#[test]
fn a_leader_that_stays_in_a_committed_joint_configuration_is_named() {
    let plan = plan(r#"cluster: (voters: 3, first_leader: 1), faults: [(at: "1s", do: Remove(Node(3)))]"#);
    let mut cluster = at_end(&plan);
    assert!(duties::lasting_joint(&cluster).is_none());

    let leader = cluster.leader().expect("a leader").id;
    cluster.nodes[leader.slot()].state.process.members.outgoing.insert(NodeId(3));
    assert_eq!(duties::lasting_joint(&cluster).expect("a suspicion").nodes, [leader]);
}
