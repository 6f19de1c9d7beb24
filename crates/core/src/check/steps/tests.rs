//! Each rule objects to a wrong step, and lets the nearest lawful one pass.

use crate::check::mistake::Wrong;
use crate::check::record_builder::RecordBuilder;
use crate::check::{Checkers, Inquiry, Verdict};
use crate::ids::{Address, CallId, ClientId, Index, NodeId, RequestId, Term};
use crate::replica::{
    Boot, Call, Change, ChangeStep, Changes, Class, Content, Effects, Function, Options, ReadRight, Replica,
    Role, Software, Topic, TransferStep, Unrecoverable,
};
use crate::time::Duration;
use crate::trace::{ActionKind, Body, CLIENT_REQUEST, FaultSource, MembersPart, Note, Observer, Rejection};
use std::num::NonZeroU32;

/// A message, as software that describes every payload as this one.
#[derive(Clone, Copy)]
struct Says {
    function: Function,
    term: u64,
    content: Option<Content>,
    bytes: usize,
}

impl Says {
    fn grants_vote(&self) -> bool {
        self.function == Function::RequestVoteReply && self.content == Some(Content::Vote(true))
    }
}

impl Software for Says {
    fn boot(&self, _: Boot<'_>, _: &mut Effects) -> Result<Box<dyn Replica>, Unrecoverable> {
        Err(Unrecoverable("a script has no replicas".into()))
    }

    fn classify(&self, _: u8, _: &[u8]) -> Option<Class> {
        let (term, function) = (Term(self.term), Some(self.function));
        Some(Class { call: Call::Notice, term, grants_vote: self.grants_vote(), function })
    }

    fn content(&self, _: u8, _: &[u8]) -> Option<Content> {
        self.content
    }

    fn kind_name(&self, _: u8) -> &'static str {
        "message"
    }
}

fn says(function: Function, term: u64, content: impl Into<Option<Content>>) -> Says {
    Says { function, term, content: content.into(), bytes: 40 }
}

fn candidacy(function: Function, term: u64, (index, last_term): (u64, u64)) -> Says {
    says(function, term, Content::Candidacy(Index(index), Term(last_term)))
}

fn vote(term: u64) -> Says {
    says(Function::RequestVoteReply, term, Content::Vote(true))
}

fn entries(term: u64, (after, after_term): (u64, u64), count: u64) -> Says {
    let content = Content::Entries { after: (Index(after), Term(after_term)), count, commit: Index::ZERO };
    says(Function::AppendEntries, term, content)
}

fn acknowledgement(term: u64, index: u64) -> Says {
    says(Function::AppendEntriesReply, term, Content::Acknowledgement(Index(index)))
}

fn of_read(to: Address, kind: u8) -> Body {
    Body::Sent { to, kind, call: CallId(9), bytes: 40, hash: 7, term: Term::ZERO, grants_vote: false }
}

/// Three voters with timeouts of 150 to 300 ms.
struct Story {
    script: RecordBuilder,
    options: Options,
    judges_paper: bool,
    judges_options: bool,
    needs_term_before_log: bool,
    /// Each note of a node, after the place of the record before it.
    notes: Vec<(usize, Topic)>,
    /// Each message, after the place of its record.
    messages: Vec<(usize, Says)>,
}

impl Story {
    fn with(configure: impl FnOnce(&mut Options)) -> Self {
        let mut options = Options::plain();
        configure(&mut options);
        Self {
            script: RecordBuilder::of(3),
            options,
            judges_paper: true,
            judges_options: true,
            needs_term_before_log: false,
            notes: Vec::new(),
            messages: Vec::new(),
        }
    }

    /// n1 leads term 1 by the vote of n2, and all follow it since time 0.
    fn led(configure: impl FnOnce(&mut Options)) -> Self {
        let mut story = Self::with(configure);
        if story.options.pre_vote {
            story.gets_pre_vote(1, 2, 0);
        }
        story.elects(1, 2, 1, (0, 0));
        for follower in [2, 3] {
            story.hears_leader(follower).script.follows(follower, 1, Some(1));
        }
        story
    }

    fn tells(&mut self, from: u32, to: u32, message: Says) -> &mut Self {
        self.messages.push((self.script.records().len(), message));
        match message.grants_vote() {
            true => self.script.grants(from, to, message.term),
            false => self.script.sends(from, to, message.term),
        };
        self.script.receives(to, from);
        self
    }

    fn notes(&mut self, node: u32, topic: Topic) -> &mut Self {
        self.notes.push((self.script.records().len(), topic));
        self.script.wakes(node);
        self
    }

    /// A follower answers a heartbeat of n1 in term 1.
    fn hears_leader(&mut self, follower: u32) -> &mut Self {
        self.tells(1, follower, entries(1, (0, 0), 0));
        self.tells(follower, 1, says(Function::AppendEntriesReply, 1, None))
    }

    fn gets_pre_vote(&mut self, node: u32, voter: u32, term: u64) -> &mut Self {
        let role = Body::RoleChanged { role: Role::PreCandidate, term: Term(term), leader: None };
        self.script.record(NodeId(node), role);
        self.tells(node, voter, candidacy(Function::PreVote, term, (0, 0)));
        self.tells(voter, node, says(Function::PreVoteReply, term, Content::Vote(true)))
    }

    fn gets_vote(&mut self, node: u32, voter: u32, term: u64, last: (u64, u64)) -> &mut Self {
        self.script.campaigns(node, term).writes(node, term, Some(node)).flushes(node);
        self.tells(node, voter, candidacy(Function::RequestVote, term, last));
        self.script.follows(voter, term, None).writes(voter, term, Some(node)).flushes(voter);
        self.tells(voter, node, vote(term))
    }

    fn elects(&mut self, node: u32, voter: u32, term: u64, last: (u64, u64)) -> &mut Self {
        self.gets_vote(node, voter, term, last).script.leads(node, term);
        self
    }

    fn play(&self) -> (Checkers, Inquiry) {
        let mut checkers = Checkers::new(3);
        let mut inquiry = Inquiry::new(&mut checkers);
        checkers.judge_steps(self.judges_paper);
        checkers.steps.needs_term_before_log = self.needs_term_before_log;
        for node in (1..=3).map(NodeId).filter(|_| self.judges_options) {
            checkers.hold_to(node, Some(self.options.clone()));
        }

        for (place, record) in self.script.records().iter().enumerate() {
            if let Some((_, message)) = self.messages.iter().find(|(sent, _)| *sent == place) {
                checkers.payload(message, 1, &vec![0; message.bytes]);
            }
            checkers.observe(record);
            for &(_, topic) in self.notes.iter().filter(|(before, _)| *before == place) {
                let node = record.node.as_node().expect("only nodes make notes");
                checkers.noted(&Note { node, time: record.time, record: record.id, topic, text: &[] });
            }
            inquiry.follow(&mut checkers, record);
        }
        (checkers, inquiry)
    }

    /// What is wrong with its steps, surely or not.
    fn wrong_steps(&self) -> Vec<Wrong> {
        self.play().1.wrong_steps().map(|mistake| mistake.what.clone()).collect()
    }

    /// A client sends a read to this node.
    fn is_asked(&mut self, node: u32) -> &mut Self {
        self.script.record(ClientId(1), of_read(NodeId(node).into(), CLIENT_REQUEST));
        self
    }

    /// A node answers that read from an empty state machine.
    fn answers(&mut self, node: u32, right: ReadRight) -> &mut Self {
        let served = Body::Served { request: RequestId(1), at: Index::ZERO, applied: Index::ZERO, right };
        self.script
            .record(NodeId(node), served)
            .record(NodeId(node), of_read(ClientId(1).into(), CLIENT_REQUEST + 1));
        self
    }

    /// The broken rule and its message; empty if none is broken.
    fn objection(&self) -> String {
        let (checkers, _) = self.play();
        let mut text = String::new();
        for check in checkers.verdicts() {
            if let Verdict::Violated(violation) = check.verdict {
                text += &format!("{}: {}", check.name, violation.message);
            }
        }
        text
    }
}

/// Asserts that a story is lawful without its mistake, and draws this objection with it.
#[track_caller]
fn objects(wanted: &str, story: impl Fn(bool) -> Story) {
    assert_eq!(story(false).objection(), "");
    let objection = story(true).objection();
    assert!(objection.starts_with(wanted), "{objection:?}");
}

fn usual(_: &mut Options) {}

#[test]
fn a_vote_answers_a_request_of_its_term() {
    objects("one vote: n2 voted for n3 in term 2, without a request", |is_stale| {
        let mut story = Story::with(usual);
        story.script.campaigns(3, 2);
        story.tells(3, 2, candidacy(Function::RequestVote, if is_stale { 1 } else { 2 }, (0, 0)));
        story.tells(2, 3, vote(2));
        story
    });
}

#[test]
fn a_vote_goes_to_a_log_that_is_up_to_date() {
    objects("leader completeness: n2 voted for n3 in term 2, whose log ended with entry 0", |is_behind| {
        let mut story = Story::led(usual);
        if is_behind {
            story.script.stores(2, 1, "a");
        }
        story.script.ms(200);
        story.gets_vote(3, 2, 2, (0, 0));
        story
    });
}

#[test]
fn a_candidate_claims_only_the_log_that_it_has() {
    objects("leader completeness: n1 asked for votes with a log up to entry 1", |boasts| {
        let mut story = Story::with(usual);
        story.gets_vote(1, 2, 1, if boasts { (1, 1) } else { (0, 0) });
        story
    });
}

#[test]
fn a_request_may_be_repeated_after_its_log_is_truncated() {
    objects("leader completeness: n1 asked for votes with a log up to entry 1", |is_new_request| {
        let mut story = Story::with(usual);
        story.elects(1, 2, 1, (0, 0)).script.appends(1, 1, "a").flushes(1);
        story.gets_vote(1, 2, 2, (1, 1)).script.follows(1, 2, None).truncates(1, 1);
        story.tells(1, 3, candidacy(Function::RequestVote, if is_new_request { 3 } else { 2 }, (1, 1)));
        story
    });
}

#[test]
fn a_leader_has_the_votes_of_its_own_term() {
    objects("election safety: n1 became leader of term 2 by the votes of n1,", |counts_old_vote| {
        let mut story = Story::with(usual);
        story.gets_vote(1, 2, if counts_old_vote { 1 } else { 2 }, (0, 0));
        story.script.campaigns(1, 2).leads(1, 2);
        story
    });
}

#[test]
fn a_winner_may_lead_for_less_than_a_step() {
    objects("election safety: n1 acted as the leader of term 1", |lacks_votes| {
        let mut story = Story::with(usual);
        if lacks_votes {
            story.script.campaigns(1, 1);
        } else {
            story.gets_vote(1, 2, 1, (0, 0));
        }
        story.script.follows(1, 1, None);
        story.tells(1, 3, entries(1, (0, 0), 0));
        story
    });
}

#[test]
fn only_the_winner_of_a_term_is_followed_and_sends_entries() {
    objects("election safety: n3 took n1 for the leader of term 2", |follows_deposed| {
        let mut story = Story::led(usual);

        // To keep the old leader as a hint is lawful. To follow it for a late message is not.
        if follows_deposed {
            story.script.follows(3, 2, None);
            story.tells(1, 3, entries(1, (0, 0), 0));
        }
        story.script.follows(3, 2, Some(1));
        story
    });
    objects("election safety: n1 acted as the leader of term 2", |takes_new_term| {
        let mut story = Story::led(usual);
        story.script.follows(1, 2, None);
        story.tells(1, 3, entries(if takes_new_term { 2 } else { 1 }, (0, 0), 0));
        story
    });
}

#[test]
fn an_entry_of_an_earlier_term_is_not_committed_by_counting() {
    objects("leader completeness: n1 committed entry 1 of the earlier term 1", |counts| {
        let mut story = Story::led(usual);
        story.script.stores(1, 1, "a").stores(2, 1, "a").ms(200);
        story.elects(1, 2, 2, (1, 1)).script.stores(1, 2, "b");
        if !counts {
            story.script.stores(2, 2, "b");
        }
        story.script.commits(1, 1);
        story
    });
}

#[test]
fn a_new_leader_may_be_the_first_to_report_a_commit_that_it_was_told_of() {
    objects("leader completeness: n2 committed entry 1 of the earlier term 1", |is_untold| {
        let mut story = Story::led(usual);
        story.script.stores(1, 1, "a").stores(2, 1, "a");
        let commit = Index(u64::from(!is_untold));
        let heartbeat = Content::Entries { after: (Index(1), Term(1)), count: 0, commit };
        story.tells(1, 2, says(Function::AppendEntries, 1, heartbeat)).script.ms(2000);
        story.elects(2, 3, 2, (1, 1)).script.commits(2, 1);
        story
    });
}

#[test]
fn an_entry_that_every_voter_has_may_be_committed_in_a_later_term() {
    let mut story = Story::led(usual);
    story.script.stores(1, 1, "a").stores(2, 1, "a").stores(3, 1, "a").ms(200);
    story.elects(1, 2, 2, (1, 1)).script.commits(1, 1);
    assert_eq!(story.objection(), "");
}

#[test]
fn a_follower_acknowledges_only_its_leaders_entries_once_they_are_durable() {
    // n3 has an entry of term 1 where the leader of term 2 has its own.
    let diverged = || {
        let mut story = Story::led(usual);
        story.script.stores(3, 1, "a").ms(200);
        story.elects(2, 1, 2, (0, 0)).script.stores(2, 2, "b").follows(3, 2, Some(2));
        story
    };
    objects("log matching: n3 acknowledged entry 1 to n2, but its own is of term 1", |keeps_own| {
        let mut story = diverged();
        story.tells(3, 2, acknowledgement(2, u64::from(keeps_own)));
        story
    });
    objects("durable commit: n3 acknowledged entry 1 of term 2", |is_early| {
        let mut story = diverged();
        story.script.truncates(3, 1).appends(3, 2, "b");
        if !is_early {
            story.script.flushes(3);
        }
        story.tells(3, 2, acknowledgement(2, 1));
        story
    });
}

#[test]
fn a_read_sees_the_writes_that_were_acknowledged_before_it_was_sent() {
    objects("linearizability: n2 answered a read as of entry 0, although entry 1", |is_sent_later| {
        let mut story = Story::led(usual);
        story.script.stores(1, 1, "a").stores(2, 1, "a").commits(1, 1).applies(1, 1);
        if is_sent_later {
            story.script.acknowledges(1, 1, 1);
            story.is_asked(2);
        } else {
            story.is_asked(2).script.acknowledges(1, 1, 1);
        }
        story.answers(2, ReadRight::Follower);
        story
    });
}

#[test]
fn a_read_is_confirmed_by_answers_to_a_later_question() {
    objects("linearizability: n1 answered a read for which only n1 had confirmed", |joins_round| {
        let mut story = Story::led(usual);
        story.tells(1, 2, says(Function::Contact, 1, None)).script.ms(5);
        story.is_asked(1);
        if !joins_round {
            story.tells(1, 2, says(Function::Contact, 1, None));
        }
        story.tells(2, 1, says(Function::ContactReply, 1, None)).answers(1, ReadRight::Index);
        story
    });
    objects("linearizability: n2 answered a read, although all that it had heard", |has_old_answer| {
        let mut story = Story::led(usual);
        story.script.ms(5);
        story.is_asked(2);
        if !has_old_answer {
            story.tells(1, 2, says(Function::ReadIndexReply, 1, None));
        }
        story.answers(2, ReadRight::Follower);
        story
    });
}

#[test]
fn an_old_read_index_is_the_leaders_mistake_if_the_follower_asked_in_time() {
    for (asks_in_time, culprit) in [(true, 1), (false, 2)] {
        let mut story = Story::led(usual);
        story.tells(2, 1, says(Function::ReadIndex, 1, None)).script.stores(1, 1, "a").stores(3, 1, "a");
        story
            .tells(3, 1, acknowledgement(1, 1))
            .script
            .commits(1, 1)
            .applies(1, 1)
            .acknowledges(1, 1, 1)
            .ms(5);
        story.is_asked(2);
        if asks_in_time {
            story.tells(2, 1, says(Function::ReadIndex, 1, None));
        }
        story.tells(1, 2, says(Function::ReadIndexReply, 1, Content::ReadIndex(Index::ZERO)));

        let (checkers, inquiry) = story.answers(2, ReadRight::Follower).play();
        let violation = checkers.mistake("linearizability").expect("a stale read");
        let (step, _) = inquiry.decisive(Some(&violation), &[violation.record]).expect("a wrong step");
        assert_eq!(step.what.facts().nodes[0], NodeId(culprit), "{}", step.what);
    }
}

#[test]
fn a_follower_answers_in_an_earlier_term_only_what_arrived_in_that_term() {
    let asked = |request: Says, is_late: bool| {
        let mut story = Story::led(usual);
        story.script.stores(1, 1, "a");
        if !is_late {
            story.tells(1, 3, request);
        }
        story.script.follows(3, 2, None);
        story.tells(1, 3, request).script.stores(3, 1, "a");
        story
    };

    for stated_term in [1, 2] {
        objects("leader completeness: n3 acknowledged entry 1 to n1, which does not lead", |is_late| {
            let mut story = asked(entries(1, (0, 0), 1), is_late);
            story.tells(3, 1, acknowledgement(stated_term, 1));
            story
        });
    }
    objects("one vote: n3 voted for n1 in term 1, although it was in term 2", |is_late| {
        let mut story = asked(candidacy(Function::RequestVote, 1, (0, 0)), is_late);
        story.tells(3, 1, vote(1));
        story
    });
}

#[test]
fn a_follower_takes_on_the_term_in_which_it_acknowledges() {
    objects("term and vote: n3 acknowledged entry 1 to n1 in term 1, but its own term is 0", |keeps_term| {
        let mut story = Story::with(usual);
        story.elects(1, 2, 1, (0, 0)).script.stores(1, 1, "a");
        story
            .tells(1, 3, entries(1, (0, 0), 1))
            .script
            .writes(3, u64::from(!keeps_term), None)
            .stores(3, 1, "a");
        story.tells(3, 1, acknowledgement(1, 1));
        story
    });
}

#[test]
fn a_follower_keeps_what_it_has_acknowledged_to_its_leader() {
    let truncates = |from, after: Says, appended: &str| {
        let mut story = Story::led(usual);
        story.script.stores(1, 1, "a b").stores(2, 1, "a b");
        story.tells(2, 1, acknowledgement(1, 1)).script.ms(200);
        if after.term == 2 {
            story.elects(1, 3, 2, (2, 1));
        }
        story.tells(1, 2, after).script.truncates(2, from).appends(2, 1, appended).wakes(1);
        story
    };
    let heartbeat = entries(1, (0, 0), 0);
    let objection = truncates(1, heartbeat, "").objection();
    assert!(objection.starts_with("durable commit: n2 dropped its entries from 1 on"), "{objection}");

    // It may write them again, and give them up for a later leader or for a snapshot.
    let snapshot = says(Function::InstallSnapshot, 1, Content::Snapshot(Index(2)));
    for (after, appended) in [(heartbeat, "a"), (entries(2, (0, 0), 0), ""), (snapshot, "")] {
        assert_eq!(truncates(1, after, appended).objection(), "");
    }

    // To drop others is only doubtful.
    let story = truncates(2, heartbeat, "");
    assert_eq!(story.objection(), "");
    assert!(matches!(story.wrong_steps()[..], [.., Wrong::DroppedWithoutConflict { .. }]));
}

#[test]
fn a_follower_may_serve_a_snapshot() {
    let mut story = Story::led(usual);
    story.script.ms(200);
    story.tells(2, 3, says(Function::InstallSnapshot, 1, Content::Snapshot(Index(1))));

    // That is no sign of life from the leader.
    story.tells(3, 2, says(Function::InstallSnapshotReply, 1, None)).script.campaigns(3, 2);
    assert_eq!(story.objection(), "");
}

#[test]
fn a_commit_upon_another_answer_than_an_acknowledgement_of_the_entry_is_doubtful() {
    let refusal = says(Function::AppendEntriesReply, 1, Content::Refusal(Index(2)));
    for (answer, is_doubtful) in
        [(refusal, true), (acknowledgement(1, 1), true), (acknowledgement(1, 2), false)]
    {
        let mut story = Story::led(usual);
        story.script.stores(1, 1, "a b").stores(2, 1, "a b");
        story.tells(2, 1, answer).script.commits(1, 2);
        assert_eq!(story.objection(), "");
        assert_eq!(
            matches!(story.wrong_steps()[..], [.., Wrong::CommittedUnacknowledged { .. }]),
            is_doubtful
        );
    }
}

#[test]
fn a_term_that_only_a_pre_vote_has_shown_points_to_the_adapter() {
    let mut story = Story::with(usual);
    story.tells(1, 2, candidacy(Function::PreVote, 1, (0, 0))).script.crashes(1).restarts(1);

    let (checkers, inquiry) = story.play();
    let violation = checkers.mistake("term and vote").expect("a lost term");
    let (step, is_linked) = inquiry.decisive(Some(&violation), &[violation.record]).expect("a wrong step");
    assert!(is_linked && matches!(step.what, Wrong::QuestionBinds { .. }), "{}", step.what);
}

#[test]
fn a_follower_waits_for_its_timeout_unless_its_leader_has_chosen_it() {
    objects("election timeout: n2 stood for election only 70ms after it had heard from", |is_early| {
        let mut story = Story::led(usual);
        story.script.ms(if is_early { 70 } else { 80 }).campaigns(2, 2);
        story
    });
    objects("election timeout: n2 stood", |is_request_stale| {
        let mut story = Story::led(usual);
        story.script.ms(200);
        story.elects(1, 2, 2, (0, 0));
        story.tells(1, 2, says(Function::TimeoutNow, if is_request_stale { 1 } else { 2 }, None));
        story.script.campaigns(2, 3);
        story
    });
}

#[test]
fn an_order_to_campaign_that_names_no_term_may_be_obeyed() {
    let mut story = Story::led(usual);
    story.tells(1, 2, says(Function::TimeoutNow, 0, None)).script.campaigns(2, 2);
    assert_eq!(story.objection(), "");
}

#[test]
fn only_a_new_vote_restarts_the_election_timer() {
    objects("election timeout: n2 stood for election", |is_new| {
        let mut story = Story::with(usual);
        story.gets_vote(1, 2, 1, (0, 0)).gets_vote(1, 2, 2, (0, 0)).script.ms(200);
        if is_new {
            story.gets_vote(1, 2, 3, (0, 0));
        } else {
            for term in [1, 2] {
                story.tells(1, 2, candidacy(Function::RequestVote, term, (0, 0))).tells(2, 1, vote(term));
            }
        }
        story.script.ms(210).campaigns(2, if is_new { 4 } else { 3 });
        story
    });
}

#[test]
fn a_sticky_follower_gives_no_vote_while_it_hears_its_leader() {
    objects("stickiness: n2 voted for n3 only 10ms after it had heard from its leader n1", |is_sticky| {
        let mut story = Story::led(|options| options.sticky = is_sticky);
        story.script.ms(200);
        story.hears_leader(2).script.ms(210);
        story.gets_vote(3, 2, 2, (0, 0));
        story
    });
}

#[test]
fn a_vote_may_answer_a_copy_of_its_request_that_came_before_the_leaders_message() {
    objects("stickiness: n2 voted for n3", |is_first_copy| {
        let mut story = Story::led(|options| options.sticky = true);
        story.script.ms(2000).campaigns(3, 2).writes(3, 2, Some(3)).flushes(3);
        let request = || candidacy(Function::RequestVote, 2, (0, 0));
        if !is_first_copy {
            story.tells(3, 2, request());
        }
        story.hears_leader(2).tells(3, 2, request());
        story.script.follows(2, 2, None).writes(2, 2, Some(3)).flushes(2);
        story.tells(2, 3, vote(2));
        story
    });
}

#[test]
fn a_pre_vote_may_answer_a_request_that_came_just_before_an_outdated_one() {
    objects("pre-vote: n2 gave n3 a pre-vote, whose log was behind", |is_only_outdated| {
        let mut story = Story::led(|options| options.pre_vote = true);
        story.script.stores(1, 1, "a").stores(2, 1, "a").ms(2000);
        let outdated = candidacy(Function::PreVote, 2, (0, 0));
        story.tells(3, 2, outdated).script.stores(3, 1, "a");
        if !is_only_outdated {
            story.tells(3, 2, candidacy(Function::PreVote, 2, (1, 1)));
        }
        story.tells(3, 2, outdated).tells(2, 3, says(Function::PreVoteReply, 2, Content::Vote(true)));
        story
    });
}

#[test]
fn a_follower_has_not_heard_its_leader_if_it_may_have_answered_another_message() {
    let rejection = Body::Rejected { from: NodeId(1).into(), why: Rejection::Checksum };
    for is_rejected in [false, true] {
        objects("stickiness: n2 voted for n3", |is_certain| {
            let mut story = Story::led(|options| options.sticky = true);
            story.script.ms(200);
            story.tells(1, 2, entries(1, (0, 0), 0));
            if !is_certain && is_rejected {
                story.script.record(NodeId(2), rejection);
            } else if !is_certain {
                story.tells(1, 2, says(Function::AppendEntries, 0, None));
            }
            story.tells(2, 1, says(Function::AppendEntriesReply, 1, None)).script.ms(210);
            story.gets_vote(3, 2, 2, (0, 0));
            story
        });
    }
}

#[test]
fn a_sticky_follower_may_vote_once_it_knows_of_a_transfer() {
    objects("stickiness: n2 voted for n3", |is_untold| {
        let mut story = Story::led(|options| options.sticky = true);
        story.script.ms(200);
        if !is_untold {
            story.tells(1, 2, says(Function::TimeoutNow, 1, None));
        }
        story.hears_leader(2).script.ms(210);
        story.gets_vote(3, 2, 2, (0, 0));
        story
    });
}

#[test]
fn a_node_raises_its_term_only_after_pre_votes() {
    objects("pre-vote: n3 stood for term 2", |has_followed_since| {
        let mut story = Story::led(|options| options.pre_vote = true);
        story.script.ms(200);
        story.gets_pre_vote(3, 2, 1);
        if has_followed_since {
            story.script.follows(3, 1, Some(1));
        }
        story.script.campaigns(3, 2);
        story
    });
}

#[test]
fn a_transfer_goes_to_the_chosen_successor_and_ends_with_its_term() {
    let transfer = |to, step| Body::Transfer { to: NodeId(to), step };
    objects("transfer: n1 asked n3 to campaign, but had chosen n2", |confuses| {
        let mut story = Story::led(usual);
        story.script.record(NodeId(1), transfer(2, TransferStep::Begun));
        story.script.record(NodeId(1), transfer(2 + u32::from(confuses), TransferStep::Asked));
        story
    });
    objects("transfer: n1 went on with a transfer of its earlier term 1", |is_from_before| {
        let mut story = Story::led(usual);
        story.script.record(NodeId(1), transfer(2, TransferStep::Begun)).ms(200);
        story.elects(1, 3, 2, (0, 0));
        if !is_from_before {
            story.script.record(NodeId(1), transfer(2, TransferStep::Begun));
        }
        story.script.record(NodeId(1), transfer(2, TransferStep::Asked));
        story
    });
}

#[test]
fn a_message_that_still_waits_in_a_queue_restarts_no_timer() {
    let mut story = Story::led(usual);
    story.script.ms(200);
    story.tells(1, 2, entries(1, (0, 0), 0)).script.campaigns(2, 2);
    assert_eq!(story.objection(), "");
}

#[test]
fn a_leader_makes_one_change_at_a_time() {
    objects("changes: n1 began a change of members before its last had ended", |overlaps| {
        let mut story = Story::led(usual);
        let second_ends = if overlaps { ChangeStep::CaughtUp { rounds: 1 } } else { ChangeStep::Done };
        for step in [ChangeStep::Begun, ChangeStep::Done, ChangeStep::Begun, second_ends, ChangeStep::Begun] {
            story.script.record(NodeId(1), Body::Change { change: Change::Remove(NodeId(3)), step });
        }
        story
    });
}

#[test]
fn members_that_count_once_applied_do_not_count_before() {
    objects("changes: n1 used the configuration of entry 1 before", |has_to_wait| {
        let mut story = Story::led(|options| options.changes = Changes::new(true, has_to_wait));
        let nodes = [NodeId(1), NodeId(2)].into_iter().collect();
        story.script.appends(1, 1, "a");
        story
            .script
            .record(NodeId(1), Body::Membership { part: MembersPart::Voters, index: Index(1), nodes });
        story
    });
}

#[test]
fn a_leader_keeps_its_limits_of_flow() {
    objects("flow limits: n1 sent n2 more entries while 2 appends waited", |is_unanswered| {
        let mut story = Story::led(|options| options.flow.max_inflight = NonZeroU32::new(1));
        story.script.stores(1, 1, "a b c").stores(2, 1, "a");
        story.tells(1, 2, entries(1, (0, 0), 1)).tells(1, 2, entries(1, (1, 1), 1));
        if !is_unanswered {
            story.tells(2, 1, acknowledgement(1, 1));
        }
        story.tells(1, 2, entries(1, (2, 1), 1));
        story
    });
    objects("flow limits: n1 sent 2 entries in a message of 900 bytes", |is_batch| {
        let mut story = Story::led(|options| options.max_batch_bytes = 100);
        story.tells(1, 2, Says { bytes: 900, ..entries(1, (0, 0), 1 + u64::from(is_batch)) });
        story
    });
    objects("flow limits: n1 accepted a command while 2 were uncommitted", |accepts_third| {
        let mut story = Story::led(|options| options.flow.max_uncommitted_bytes = NonZeroU32::new(1));
        for index in 1..=2 + u64::from(accepts_third) {
            story.script.appends(1, 1, "a").accepts(1, index, 1);
        }
        story
    });
}

#[test]
fn a_run_is_judged_only_as_far_as_it_is_strict() {
    let mut story = Story::led(usual);
    story.script.campaigns(2, 2);
    assert!(story.objection().starts_with("election timeout"));
    story.judges_options = false;
    assert_eq!(story.objection(), "");

    story.script.leads(2, 2);
    assert!(story.objection().starts_with("election safety"));
    (story.judges_paper, story.judges_options) = (false, true);
    assert!(story.objection().starts_with("election timeout"));
}

#[test]
fn software_whose_messages_are_not_shown_is_not_accused() {
    let mut story = Story::led(usual);
    story.script.campaigns(2, 2).leads(2, 2);
    story.messages.clear();
    assert_eq!(story.objection(), "");
}

#[test]
fn a_request_for_votes_may_precede_its_term_but_not_its_entries_too() {
    objects("leader completeness: n2 asked for votes in term 2 with a log up to entry 1", |is_unflushed| {
        let mut story = Story::led(usual);
        story.script.stores(1, 1, "a").appends(2, 1, "a");
        if !is_unflushed {
            story.script.flushes(2);
        }
        story.script.ms(400).campaigns(2, 2).writes(2, 2, Some(2));
        story.tells(2, 3, candidacy(Function::RequestVote, 2, (1, 1)));
        story
    });
}

#[test]
fn a_node_leads_only_once_its_term_is_durable() {
    objects("log matching: n1 became leader of term 1 before", |is_unflushed| {
        let mut story = Story::with(usual);
        story.script.campaigns(1, 1).writes(1, 1, Some(1));
        story.tells(1, 2, candidacy(Function::RequestVote, 1, (0, 0)));
        story.tells(2, 1, vote(1));
        if !is_unflushed {
            story.script.flushes(1);
        }
        story.script.leads(1, 1);
        story
    });
}

#[test]
fn entries_may_precede_their_term_only_if_the_software_can_start_from_that() {
    let story = |needs_term_before_log, is_term_late: bool| {
        let mut story = Story { needs_term_before_log, ..Story::led(usual) };
        if !is_term_late {
            story.script.writes(3, 1, None);
        }
        story.script.stores(1, 1, "a").appends(3, 1, "a");
        story
    };
    objects("recovery: n3 wrote its log up to entry 1 of term 1", |is_term_late| story(true, is_term_late));
    assert_eq!(story(false, true).objection(), "");
}

#[test]
fn a_lease_ends_with_the_promises_of_its_quorum() {
    let story = |read_at, ppm| {
        let mut story = Story::led(usual);
        story.script.record(NodeId(2), Body::ClockRate { ppm });
        story.notes(2, Topic::GrantsLease { lasts: Duration::from_millis(150) }).script.ms(read_at);
        story.notes(1, Topic::ReadsByLease);
        story
    };
    let objection = "linearizability: n1 answered a read by its lease, although only n1";
    objects(objection, |is_late| story(150 + u64::from(is_late), 0));
    objects(objection, |is_late| story(300 + u64::from(is_late), -500_000));
}

#[test]
fn members_that_are_forced_on_several_survivors_need_a_new_term() {
    let story = |survivors: &[u32], term| {
        let mut story = Story::led(usual);
        let (nodes, source) = (survivors.iter().copied().map(NodeId).collect(), FaultSource::Fault(0));
        let order = Body::FaultStarted { fault: 0, source, action: ActionKind::ForceVoters, nodes };
        let members =
            Body::MembersWritten { part: MembersPart::Voters, index: Index(2), nodes, in_snapshot: false };

        story.script.stores(1, 1, "a").stores(2, 1, "a").event(Address::WORLD, order).crashes(2).restarts(2);
        story.script.appends(2, term, "members").record(NodeId(2), members);
        story
    };
    objects("forced members: n2 appended", |is_old| story(&[2, 3], if is_old { 1 } else { 2 }));
    assert_eq!(story(&[2], 1).objection(), "");
}
