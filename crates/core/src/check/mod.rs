//! Safety rules, judged on the records of a run alone. So they hold any implementation to the same standard,
//! and can't see which bug was planted.
//!
//! [`Checkers`] sees every record as it is made. It asks its view what each node's log and disk hold, and
//! keeps every entry that was ever committed. Each rule has a file here and a line in
//! [`Property`]:
//!
//! | property | judged when |
//! |---|---|
//! | election safety | a node becomes leader |
//! | one vote | a message that grants a vote is sent; a candidate's own vote becomes durable; a node starts |
//! | leader append-only | a leader's log changes |
//! | log matching | an entry joins a log; a log is recovered |
//! | committed chain (State Machine Safety) | an entry is committed or applied; a committed one is written |
//! | commit order | an entry is committed or applied |
//! | leader completeness | a node becomes leader; an entry is committed first |
//! | term and vote | a node starts; its term changes; it sends or writes a vote |
//! | recovery | a node starts |
//! | durable commit | an entry is committed first |
//! | acknowledged writes | a client is answered; an entry is committed or applied; at the end |
//! | exactly once | a command that may have been repeated is executed, answered again or refused |
//! | linearizability | an operation of a client is done |
//! | access | a message arrives that its sender may never send |
//! | sound implementation | a guest implementation panics |
//! | members | a snapshot is written; a node's members, or its log's, may have changed; a node is elected |
//!
//! `steps` is a model of the paper that finds wrong steps before they do harm. All rules report a `mistake`
//! as data, and an `inquiry` finds the wrong step behind a violation. `fault_chain` finds the fault.
//!
//! Software may hide its log, or its term and vote: a rule that needs them is not observable. It may also
//! judge rules of its own.
//!
//! The cost of a record depends neither on the number of nodes nor on the length of the run, except for the
//! first commit of an index, which looks at every disk. A violation does not end a run: the first of each
//! kind is kept in full, the others are counted.

mod access;
mod append_only;
mod commit_order;
mod committed;
mod completeness;
mod durable;
mod election_safety;
mod exactly_once;
mod fault_chain;
mod finding;
mod inquiry;
mod linearizability;
mod log_matching;
pub mod mistake;
#[cfg(test)]
mod model;
mod one_vote;
mod operations;
mod own_rules;
pub mod record_builder;
mod snapshots;
mod steps;
mod term_and_vote;
#[cfg(test)]
mod tests;
mod written_members;

pub use fault_chain::{Chain, Trail};
pub use finding::{Check, Property, Verdict, Violation};
pub use inquiry::Inquiry;

use crate::ids::{Epoch, Index, NodeId, RecordId, Term};
use crate::replica::{HardState, Hidden, Members, Options, Role, Software, Topic};
use crate::trace::{Body, Note, Observer, Record};
use crate::view::{Change, News, View};
use access::Access;
use append_only::LeaderAppendOnly;
use committed::CommittedChain;
use completeness::LeaderCompleteness;
use election_safety::ElectionSafety;
use exactly_once::{ExactlyOnce, Fate};
use finding::Findings;
use linearizability::Linearizability;
use mistake::{Hash, Mistake, ModelState, Wrong};
use one_vote::OneVote;
use own_rules::OwnRules;
use steps::Steps;
use term_and_vote::TermAndVote;
use written_members::WrittenMembers;

/// All safety checkers, and the state of the nodes that they judge.
#[derive(Clone, Debug)]
pub struct Checkers {
    view: View,
    written_members: WrittenMembers,
    election_safety: ElectionSafety,
    one_vote: OneVote,
    append_only: LeaderAppendOnly,
    chain: CommittedChain,
    completeness: LeaderCompleteness,
    term_and_vote: TermAndVote,
    exactly_once: ExactlyOnce,
    linearizability: Linearizability,
    access: Access,
    own_rules: OwnRules,
    steps: Steps,
    /// For each kind of message, whether it commits its sender to its term.
    binding: [bool; 256],
    findings: Findings,
}

impl Checkers {
    /// Checkers for a cluster of `voters` voters, numbered from 1.
    pub fn new(voters: u32) -> Self {
        Self::of(voters, Members::of_voters((1..=voters).map(NodeId)))
    }

    /// Checkers for a cluster of `nodes` nodes, numbered from 1, which begins with these members.
    pub fn of(nodes: u32, members: Members) -> Self {
        Self {
            view: View::of(nodes, members),
            written_members: WrittenMembers::default(),
            election_safety: ElectionSafety::default(),
            one_vote: OneVote::default(),
            append_only: LeaderAppendOnly::default(),
            chain: CommittedChain::default(),
            completeness: LeaderCompleteness::default(),
            term_and_vote: TermAndVote::new(nodes as usize),
            exactly_once: ExactlyOnce::default(),
            linearizability: Linearizability::default(),
            access: Access::default(),
            own_rules: OwnRules::default(),
            steps: Steps::new(nodes as usize),
            binding: [true; 256],
            findings: Findings::default(),
        }
    }

    /// Treats no message except a vote as a promise, unless the software says at the beginning of a run which
    /// ones are.
    pub fn trust_terms(&mut self) {
        self.binding = [false; 256];
    }

    /// Lets a node go by these members until its log names others. Quorums are still those of the cluster.
    pub fn start_with(&mut self, node: NodeId, members: Members) {
        self.view.start_with(node, members);
    }

    /// The nodes after the records up to here.
    #[inline]
    pub const fn view(&self) -> &View {
        &self.view
    }

    /// Judges single steps too, which needs the [payloads](Observer::payload) of messages. Unless
    /// `by_paper`, only the [promises of options](Self::hold_to) count.
    pub fn judge_steps(&mut self, by_paper: bool) {
        self.steps.follow_messages(self.view.nodes.len());
        self.findings.is_strict = by_paper;
    }

    /// Whether single steps are still judged. That ends once the records don't show all that a node knows.
    pub const fn judges_steps(&self) -> bool {
        self.steps.follows_messages()
    }

    /// Holds the steps of a node to the promises of these options from now on, or to none.
    pub fn hold_to(&mut self, node: NodeId, options: Option<Options>) {
        self.steps.hold_to(node, options);
    }

    /// Says how fast each node's clock is at first, in parts per million; 0 where the list ends.
    pub fn set_clocks(&mut self, drifts_ppm: &[i32]) {
        for (node, ppm) in (1..).map(NodeId).zip(drifts_ppm) {
            self.steps.set_clock(node, *ppm);
        }
    }

    /// Adds a mistake that another judge has found at this record, with the state of its models.
    pub fn accuse(&mut self, record: &Record, what: Wrong, models: Vec<ModelState>) {
        self.findings.add(Mistake { models, ..Mistake::new((record.id, record.time), what) });
    }

    /// Remembers committed entries even after all nodes have compacted them. Nodes that forget their past may
    /// commit others at the same indexes.
    pub fn keep_compacted_entries(&mut self) {
        self.chain.keeps_all = true;
    }

    /// The verdicts on the records up to here, in the order of [`Property::ALL`]. The soundness of the
    /// implementation is included only if it is violated, and members only if they have changed. The
    /// rule of an option follows if a step has broken it, and then the software's own rules.
    pub fn verdicts(&self) -> Vec<Check> {
        let mut findings = self.final_findings();
        let broken_option = findings.settle_risk();
        let checks = Property::ALL.into_iter().map(|property| findings.check(property));
        let rare = [Property::SoundImplementation, Property::Members].map(Property::name);
        checks
            .filter(|check| !rare.contains(&check.name) || !matches!(check.verdict, Verdict::Vacuous))
            .chain(broken_option)
            .chain(self.own_rules.checks())
            .collect()
    }

    /// The facts behind the verdict on the rule of this name, if it is violated.
    pub fn mistake(&self, rule: &str) -> Option<Mistake> {
        self.final_findings().first_against(rule).or(self.own_rules.first_against(rule)).cloned()
    }

    /// The same [`mistake`](Self::mistake), or an earlier wrong step from which it may follow.
    pub fn first_mistake(&self, rule: &str) -> Option<Mistake> {
        let mistake = self.mistake(rule)?;
        let risk = self.findings.risk.as_deref().filter(|risk| risk.may_lead_to(&mistake));
        Some(risk.cloned().unwrap_or(mistake))
    }

    /// The findings if the run ended here.
    fn final_findings(&self) -> Findings {
        let mut findings = self.findings.clone();
        self.access.clone().settle(&mut findings);
        durable::at_the_end(&self.view.nodes, &self.view.members, &self.chain, &mut findings);
        findings
    }

    /// The state that the software does not report. The verdict on a rule that needs it is vacuous.
    pub fn hidden(&self) -> Hidden {
        self.findings.hidden
    }

    /// The number of violations of all properties.
    #[inline]
    pub fn violations(&self) -> u64 {
        self.findings.violations
    }

    /// The record that showed the first violation.
    pub fn first_violation(&self) -> Option<RecordId> {
        self.findings.first.or(self.findings.risk.as_ref().map(|risk| risk.record))
    }

    /// The number of committed indexes.
    pub fn committed(&self) -> u64 {
        self.chain.last().0
    }

    /// A node has started with this term and vote. A blank node does not count: it owes nothing of what it
    /// promised before, and takes no further part.
    fn booted(&mut self, id: NodeId, epoch: Epoch, found: HardState, record: &Record) {
        let findings = &mut self.findings;
        if epoch > Epoch(1) {
            findings.examined(Property::Recovery);
            self.term_and_vote.booted(id, found, record, findings);
        }
        if found.vote == Some(id) {
            self.one_vote.own_is_durable(id, found.term, record, findings);
        }
    }

    /// Handles records of clients and of faults.
    #[inline(always)]
    fn observe_others(&mut self, record: &Record) {
        match record.body {
            Body::Invoked { operation, request } => {
                self.linearizability.invoked(operation, request, record.id)
            }
            Body::Returned { operation, outcome } => {
                let findings = &mut self.findings;
                self.linearizability.returned(operation, outcome, &self.chain, &record.apart(), findings);
            }
            _ => {
                self.steps.follow_fault(record, &self.findings);
                self.view.follow(record, |_| {});
            }
        }
    }

    /// Handles what became of a client's command.
    fn fate(&mut self, id: NodeId, record: &Record) {
        let (index, fate) = match record.body {
            Body::Executed { index, operation, .. } => (index, Fate::Executed(operation)),
            Body::Repeated { index, .. } => (index, Fate::Repeated),
            Body::Disowned { index, .. } => (index, Fate::Disowned),
            _ => return,
        };
        self.exactly_once.record_fate(id, index, fate, record, &mut self.findings);
    }

    #[inline(never)]
    fn other_note(&mut self, note: &Note<'_>) {
        match note.topic {
            Topic::Held(_) | Topic::Broken(_) => self.own_rules.noted(note, &mut self.findings),
            _ => self.steps.noted((&self.view, &self.chain), note, &mut self.findings),
        }
    }

    fn role_changed(&mut self, slot: usize, role: Role, term: Term, record: &Record) {
        let node = &self.view.nodes[slot];
        TermAndVote::check_running(node, term, record, &mut self.findings);
        if matches!(role, Role::Candidate | Role::Leader) {
            self.one_vote.stands(node, term, record, &mut self.findings);
        }
        if role == Role::Leader && !node.leads(term) {
            self.election_safety.elected(node, term, record, &mut self.findings);
            self.completeness.elected(node, term, &self.chain, record, &mut self.findings);
        }
    }

    #[inline(always)]
    fn committed_by(&mut self, slot: usize, entry: (Index, Term, u64), record: &Record) {
        let (index, term, _) = entry;
        let node = &self.view.nodes[slot];
        commit_order::committed(node, index, record, &mut self.findings);
        if self.chain.committed(node.id, entry, record, &mut self.findings) {
            self.completeness.committed(node.term(), (index, term), record, &mut self.findings);
            durable::committed(&self.view, node, (index, term), &record.apart(), &mut self.findings);
        }
    }

    /// Judges a record of a node by the state in which the node made it.
    #[inline(always)]
    fn judge_before(&mut self, id: NodeId, record: &Record) {
        let (slot, nodes) = (id.slot(), self.view.nodes.len());
        let Some(node) = self.view.nodes.get(slot) else { return };
        let findings = &mut self.findings;
        match record.body {
            Body::Delivered { from, kind, .. } => {
                self.access.arrives(nodes, from, kind, record, findings);
                if self.written_members.has_unchecked() {
                    self.written_members.check(node, &self.view.members, &record.apart(), findings);
                }
            }
            Body::Woke if self.written_members.has_unchecked() => {
                self.written_members.check(node, &self.view.members, &record.apart(), findings);
            }
            Body::Denied { .. } | Body::Rejected { .. } => self.access.rejected(record.cause),
            Body::Sent { to, kind, term, grants_vote, .. } => {
                if grants_vote || self.binding[usize::from(kind)] {
                    self.term_and_vote.sent(id, term);
                }
                if grants_vote && let Some(candidate) = to.as_node() {
                    if !node.disk.blank {
                        self.term_and_vote.granted(id, term, candidate, &record.apart(), findings);
                    }
                    self.one_vote.given(id, term, candidate, &record.apart(), findings);
                }
            }
            Body::Appended { index, term, hash, .. } => {
                self.append_only.changed(node, index, record, findings);
                if index <= node.commit {
                    self.chain.rewritten(id, (index, term, hash), &record.apart(), findings);
                }
            }
            Body::Truncated { from, .. } => {
                self.append_only.changed(node, from, &record.apart(), findings);
            }
            Body::SnapshotTaken { .. }
            | Body::SnapshotWritten { .. }
            | Body::Compacted { .. }
            | Body::Restored { .. } => self.snapshot(slot, &record.apart()),
            Body::HardStateWritten { term, vote, .. } if !node.disk.blank => {
                self.one_vote.writes(node, HardState { term, vote });
                self.term_and_vote.writes(id, HardState { term, vote }, &record.apart(), findings);
            }
            Body::Committed { index, term, hash } => self.committed_by(slot, (index, term, hash), record),
            Body::Applied { index, term, hash } => {
                commit_order::applied(node, index, record, findings);
                self.chain.compare(id, "applied", (index, term, hash), record, findings);
            }
            Body::Acknowledged { index, term, .. } => {
                self.chain.acknowledged(id, (index, term), &record.apart(), findings);
            }
            Body::Executed { .. } | Body::Repeated { .. } | Body::Disowned { .. } => {
                self.fate(id, &record.apart())
            }
            Body::RoleChanged { role, term, .. } => self.role_changed(slot, role, term, &record.apart()),
            Body::Believed { .. } => findings.is_misled = true,
            Body::Panicked { message } => {
                findings.accuse(record, Wrong::Panicked { node: id, message });
            }
            // A node with another disk is not asked for what it had before.
            Body::DiskReplaced { .. } => self.term_and_vote.forget(id),
            // Other records say nothing about safety.
            _ => {}
        }
    }

    /// Brings the view up to date, and judges what it finds out on the way.
    #[inline(always)]
    fn follow(&mut self, id: NodeId, record: &Record) {
        let findings = &mut self.findings;
        let mut cuts = false;
        self.view.follow(
            record,
            #[inline(always)]
            |news| match news {
                News::Entry { index, term, hash, first_hash } => {
                    log_matching::holds(id, (index, term, hash), first_hash, record, findings);
                }
                News::Durable(Change::HardState(HardState { term, vote })) if vote == Some(id) => {
                    self.one_vote.own_is_durable(id, term, &record.apart(), findings);
                }
                News::Durable(change) => cuts |= matches!(change, Change::Cut(_)),
                News::ImpossibleStart(recovered) => {
                    let (term, last, hash) =
                        (recovered.hard_state.term, recovered.last, Hash(recovered.hash));
                    findings.accuse(record, Wrong::ImpossibleStart { node: id, term, last, hash });
                }
            },
        );
        if cuts {
            self.cut_is_durable(id.slot(), &record.apart());
        }
    }

    /// Judges a record of a node by the state that it has led to.
    #[inline(always)]
    fn judge_after(&mut self, id: NodeId, record: &Record) {
        let Some(node) = self.view.nodes.get(id.slot()) else { return };
        if let Body::Truncated { .. }
        | Body::SnapshotWritten { .. }
        | Body::Membership { .. }
        | Body::MembersWritten { .. }
        | Body::Booted { .. }
        | Body::Crashed
        | Body::Stopped { .. } = record.body
        {
            self.written_members.may_have_changed(node, &self.view.members);
        }

        if let Body::Booted { epoch, blank: false, term, vote, .. } = record.body {
            self.booted(id, epoch, HardState { term, vote }, &record.apart());
        }
        self.steps.judge_after(&self.view, record, &mut self.findings);
    }
}

impl Observer for Checkers {
    fn begins(&mut self, software: &dyn Software) {
        self.binding = std::array::from_fn(|kind| software.binds(kind as u8));
        self.findings.hidden = software.hidden();
        self.own_rules = OwnRules::new(software.rules());
        self.steps.begins(software);
    }

    #[inline(always)]
    fn payload(&mut self, software: &dyn Software, kind: u8, payload: &[u8]) {
        self.steps.payload(software, kind, payload);
    }

    #[inline(always)]
    fn noted(&mut self, note: &Note<'_>) {
        // A leader notes nearly every answer, and then the note can stay in registers.
        match note.topic {
            Topic::Matched { .. } => self.steps.noted((&self.view, &self.chain), note, &mut self.findings),
            _ => self.other_note(&std::hint::black_box(*note)),
        }
    }

    #[inline(always)]
    fn observe(&mut self, record: &Record) {
        self.steps.judge_strictly(&self.view, record, &mut self.findings);
        if self.append_only.suspects() {
            self.append_only.settle(&record.apart(), &mut self.findings);
        }
        let Some(id) = record.node.as_node() else { return self.observe_others(record) };
        self.judge_before(id, record);
        self.steps.judge_before(&self.view, record, &mut self.findings);
        self.follow(id, record);
        self.judge_after(id, record);
    }
}
