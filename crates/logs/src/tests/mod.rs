//! Stories of clusters, written as the systems log them.

mod bundles;
mod causes;
mod complaints;
mod forms;
mod limits;
mod members;
mod metrics;
mod requests;
mod shutdowns;
mod transformations;

use crate::time::{SECOND, Stamp};
use crate::{Cause, Certainty, Cluster, Logs, Span, Time};

/// A story has a line for each entry: seconds, the member, the message, and perhaps `|` and fields as
/// `key=value,..`. `A`, `B` and `C` after a `$` stand for members.
struct Line {
    time: Time,
    member: char,
    message: String,
    fields: Vec<(String, String)>,
}

fn at(seconds: f64) -> Time {
    Stamp::parse("2026-01-05T10:00:00Z").unwrap().0.time + Span((seconds * SECOND.0 as f64).round() as i64)
}

fn id(member: char) -> String {
    member.to_ascii_lowercase().to_string().repeat(16)
}

fn address(member: char) -> String {
    format!("10.0.0.{}:8300", member as u8 - b'@')
}

fn lines(story: &str, name: fn(char) -> String) -> Vec<Line> {
    let story = "ABC".chars().fold(story.to_owned(), |story, it| story.replace(&format!("${it}"), &name(it)));
    let line = |text: &str| {
        let (seconds, text) = text.trim().split_once(' ')?;
        let (message, fields) = text[2..].split_once(" | ").unwrap_or((&text[2..], ""));
        let fields = fields.split(',').filter_map(|field| field.split_once('='));
        let fields = fields.map(|(key, value)| (key.into(), value.into())).collect();
        Some(Line {
            time: at(seconds.parse().unwrap()),
            member: text.chars().next()?,
            message: message.into(),
            fields,
        })
    };
    let mut lines: Vec<Line> = story.lines().filter_map(line).collect();
    lines.sort_by_key(|line| line.time);
    lines
}

impl Line {
    fn stamp(&self) -> String {
        format!("{}T{}Z", self.time.day(), self.time.clock())
    }

    fn json_fields(&self) -> String {
        self.fields.iter().map(|(key, value)| format!(",\"{key}\":\"{value}\"")).collect()
    }

    fn zap(&self) -> String {
        let (stamp, message, fields) = (self.stamp(), &self.message, self.json_fields());
        format!(
            r#"{{"level":"info","ts":"{stamp}","caller":"etcdserver/raft.go:1","msg":"{message}"{fields}}}"#
        )
    }

    fn hclog(&self) -> String {
        let fields: String = self.fields.iter().map(|(key, value)| format!(" {key}=\"{value}\"")).collect();
        let colon = if fields.is_empty() { "" } else { ":" };
        format!("{} [INFO]  agent.server{}{colon}{fields}", self.stamp(), self.message)
    }
}

/// The logs of these members, each in its own file.
fn files(lines: &[Line], members: &str, write: impl Fn(&Line) -> String) -> Vec<(String, String)> {
    let log =
        |member| lines.iter().filter(|line| line.member == member).map(|line| write(line) + "\n").collect();
    members.chars().map(|member| (format!("{member}.log"), log(member))).collect()
}

fn clusters(files: &[(String, impl AsRef<[u8]>)]) -> Vec<Cluster> {
    let mut logs = Logs::default();
    files.iter().for_each(|(name, text)| logs.read(name, text.as_ref()).unwrap());
    logs.diagnose().clusters
}

#[track_caller]
fn only(files: &[(String, impl AsRef<[u8]>)]) -> Cluster {
    let mut clusters = clusters(files);
    assert_eq!(clusters.len(), 1, "{clusters:#?}");
    clusters.remove(0)
}

/// What etcd's members say, after A has been elected in term 2.
fn etcd(story: &str, members: &str) -> Cluster {
    only(&files(&lines(&[ETCD_BEGINS, story].concat(), id), members, Line::zap))
}

fn consul(story: &str, members: &str) -> Cluster {
    only(&files(&lines(&[CONSUL_BEGINS, story].concat(), address), members, Line::hclog))
}

fn causes(cluster: &Cluster) -> Vec<(Cause, Certainty)> {
    cluster.outages.iter().map(|outage| (outage.why.cause, outage.why.certainty)).collect()
}

fn terms(cluster: &Cluster) -> Vec<Option<u64>> {
    cluster.leaders.iter().map(|reign| reign.term).collect()
}

const ETCD_BEGINS: &str = "
    0 A starting an etcd server | name=a,election-timeout=1s,pre-vote=true
    0 B starting an etcd server | name=b,election-timeout=1s,pre-vote=true
    0 C starting an etcd server | name=c,election-timeout=1s,pre-vote=true
    1.10 A $A is starting a new election at term 1
    1.12 A $A became leader at term 2
    1.13 B raft.node: $B elected leader $A at term 2
    1.13 C raft.node: $C elected leader $A at term 2";

/// The followers miss A, which fell silent at 10 s.
const B_IS_ELECTED: &str = "
    11.30 B $B is starting a new election at term 2
    11.30 B raft.node: $B lost leader $A at term 2
    11.31 C $C became follower at term 3
    11.31 C $C [logterm: 2, index: 9, vote: 0] cast MsgVote for $B [logterm: 2, index: 9] at term 3
    11.32 B $B received MsgVoteResp from $C at term 3
    11.32 B $B became leader at term 3
    11.33 C raft.node: $C elected leader $B at term 3";

const A_IS_KILLED: &str = "
    10 B lost TCP streaming connection with remote peer | remote-peer-id=$A,error=unexpected EOF
    20 A starting an etcd server | name=a
    20.5 A raft.node: $A elected leader $B at term 3";

const CONSUL_BEGINS: &str = "
    0 A : Adding LAN server | server=a (Addr: tcp/$A) (DC: dc1)
    0 B : Adding LAN server | server=b (Addr: tcp/$B) (DC: dc1)
    0 C : Adding LAN server | server=c (Addr: tcp/$C) (DC: dc1)
    0 A .raft: initial configuration | index=0
    0 C .raft: entering follower state | follower=Node at $C [Follower]
    6.0 A .raft: heartbeat timeout reached, starting election
    6.0 A .raft: entering candidate state | node=Node at $A [Candidate],term=2
    6.1 A .raft: election won | tally=2
    6.1 A .raft: entering leader state | leader=Node at $A [Leader]
    6.2 B : New leader elected | payload=a
    6.2 C : New leader elected | payload=a";

/// The followers miss A, which fell silent at 20 s.
const CONSUL_ELECTS_B: &str = "
    26 C .raft: heartbeat timeout reached, starting election | last-leader=$A
    26 C .raft: entering candidate state | node=Node at $C [Candidate],term=3
    26 B .raft: rejecting vote request since we have a leader | from=$C,leader=$A
    29 B .raft: heartbeat timeout reached, starting election | last-leader=$A
    29 B .raft: entering candidate state | node=Node at $B [Candidate],term=3
    35 B .raft: Election timeout reached, restarting election
    35 B .raft: entering candidate state | node=Node at $B [Candidate],term=4
    35.1 C .raft: entering follower state | follower=Node at $C [Follower]
    35.1 B .raft: election won | tally=2
    35.1 B .raft: entering leader state | leader=Node at $B [Leader]
    35.3 C : New leader elected | payload=b";
