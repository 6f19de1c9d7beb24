//! All that can be wrong, by rule. A row has a [`Weight`], a name, the facts and the sentence.
//!
//! Results and baselines store the names, so keep them.
//!
//! A sentence states only what the records show. It does not guess what the software thought.

use super::facts::{Entry, Fact, Facts, Hash, Naming};
use super::{Rule, Subject, Weight};
use crate::ids::{Address, Index, NodeId, NodeSet, OperationId, Term};
use crate::property::Property;
use crate::replica::{HardState, Members};
use crate::time::Duration;

/// Fixed words that name no node, term or entry, such as a verb.
type Words = &'static str;

const FORCED_MEMBERS: Rule = Rule::Promise("forced members", "a forced entry has a new term");
const BREAKER: Rule = Rule::Promise("circuit breaker", "breakers open, probe and close as set");
const BACKOFF: Rule = Rule::Promise("backoff", "clients wait and retry as set");
const RECONNECTION: Rule = Rule::Promise("reconnect backoff", "nodes wait to reconnect as set");
const SEND_QUEUE: Rule = Rule::Promise("send queue", "only a full queue drops requests");
const INBOX: Rule = Rule::Promise("inbox", "inboxes admit and serve as set");
const VALIDATION: Rule = Rule::Promise("validation", "invalid messages are rejected");
const RIGHTS: Rule = Rule::Promise("access by role", "a role gets only its own messages");

const TIMEOUT: Rule = Rule::Promise("election timeout", "no node stands before its timeout");
const PRE_VOTE: Rule = Rule::Promise("pre-vote", "a quorum agrees before a node stands");
const STICKINESS: Rule = Rule::Promise("stickiness", "no vote while a leader is current");
const TRANSFER: Rule = Rule::Promise("transfer", "a leader hands over as it was asked");
const CHANGES: Rule = Rule::Promise("changes", "members change as the options say");
const FLOW: Rule = Rule::Promise("flow limits", "a leader stays within its limits");

/// Whether the rule of this name rests on no assumption of Raft, so that no fault can waive it.
pub fn is_unconditional(rule: &str) -> bool {
    let access = Rule::Safety(Property::Access);
    [access, FORCED_MEMBERS, BREAKER, BACKOFF, RECONNECTION, SEND_QUEUE, INBOX, VALIDATION, RIGHTS]
        .map(Rule::name)
        .contains(&rule)
}

macro_rules! table {
    ($($rule:expr => { $($weight:ident $name:ident { $($fact:ident: $type:ty),* } $sentence:literal)* })*) => {
        /// What is wrong, with its facts.
        #[derive(Clone, Debug, PartialEq, Eq)]
        #[non_exhaustive]
        pub enum Wrong {
            $($($name { $($fact: $type),* },)*)*
        }

        impl Wrong {
            /// What is wrong in words, without a full stop. `name` gives each node its name.
            pub fn sentence(&self, name: Naming) -> String {
                match self {
                    $($(Self::$name { $($fact),* } => format!($sentence, $($fact = $fact.in_words(name)),*),)*)*
                }
            }

            /// The name of its row.
            pub const fn name(&self) -> &'static str {
                match self {
                    $($(Self::$name { .. } => stringify!($name),)*)*
                }
            }

            /// The nodes, terms and entries that it is about.
            pub fn facts(&self) -> Facts {
                let mut facts = Facts::default();
                match self {
                    $($(Self::$name { $($fact),* } => { $($fact.add_to(&mut facts);)* })*)*
                }
                facts
            }

            pub(in crate::check) fn rule(&self) -> Rule {
                match self {
                    $($(Self::$name { .. })|* => $rule.into(),)*
                }
            }

            pub(in crate::check) const fn weight(&self) -> Weight {
                match self {
                    $($(Self::$name { .. } => Weight::$weight,)*)*
                }
            }
        }
    };
}

impl Wrong {
    /// The part of a node's state that shows this mistake; `None` if the model of Raft has no such part.
    pub(in crate::check) fn subject(&self) -> Option<Subject> {
        use Property::*;
        Some(match (self, self.rule()) {
            (Self::DisksLie { .. }, _) => return None,
            (
                Self::CommittedByCounting { .. }
                | Self::AcknowledgedToDeposed { .. }
                | Self::AcknowledgedInLaterTerm { .. },
                _,
            ) => Subject::Log,
            (Self::LedBeforeTermDurable { .. } | Self::VoteDuringLease { .. }, _) => Subject::Votes,
            (_, Rule::Safety(ElectionSafety | OneVote | TermAndVote | LeaderCompleteness)) => Subject::Votes,
            (_, TIMEOUT | PRE_VOTE | STICKINESS) => Subject::Votes,
            (_, Rule::Safety(Linearizability)) => Subject::Reads,
            (_, Rule::Safety(Members) | TRANSFER | CHANGES | FORCED_MEMBERS) => Subject::Members,
            (_, Rule::Safety(Access | SoundImplementation | ExactlyOnce)) => return None,
            (_, Rule::Safety(_) | FLOW) => Subject::Log,
            // The contract of a defence brings its own model.
            (_, Rule::Promise(..)) => return None,
        })
    }
}

impl std::fmt::Display for Wrong {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.sentence(|node| node.to_string()))
    }
}

table! {
    Property::ElectionSafety => {
        Harm SecondLeader { node: NodeId, term: Term, other: NodeId }
            "{node} became leader of term {term}, which had {other} as leader already"
        Strict LedWithoutQuorum { node: NodeId, term: Term, voters: NodeSet, members: Members }
            "{node} became leader of term {term} by the votes of {voters}, which are no quorum of {members}"
        Strict LedWithoutElection { node: NodeId, term: Term }
            "{node} acted as the leader of term {term}, which it has not won"
        Strict FollowedDeposed { node: NodeId, leader: NodeId, term: Term }
            "{node} took {leader} for the leader of term {term}, by a message of an earlier term"
    }

    Property::OneVote => {
        Breach SecondVote { node: NodeId, candidate: NodeId, term: Term, earlier: NodeId }
            "{node} voted for {candidate} in term {term}, in which it had voted for {earlier}"
        Breach VoteForNoCandidate { node: NodeId, candidate: NodeId, term: Term }
            "{node} restarted with a vote for {candidate} in term {term}, in which {candidate} has not stood"
        Strict VoteUnasked { node: NodeId, candidate: NodeId, term: Term }
            "{node} voted for {candidate} in term {term}, without a request of that term"
        Strict VoteInPastTerm { node: NodeId, candidate: NodeId, term: Term, own: Term }
            "{node} voted for {candidate} in term {term}, although it was in term {own} when the request \
             arrived"
        Doubt VoteOfCandidate { node: NodeId, candidate: NodeId, term: Term }
            "{node} voted for {candidate} in term {term}, in which it had stood itself"
        Doubt OwnVoteErased { node: NodeId, term: Term }
            "{node} erased its vote for itself in term {term} from its disk, and so could vote again"
    }

    Property::TermAndVote => {
        Breach VoteUnwritten { node: NodeId, candidate: NodeId, term: Term, written: HardState }
            "{node} voted for {candidate} in term {term}, but has written {written} to its disk"
        Breach VoteErased { node: NodeId, candidate: NodeId, term: Term }
            "{node} erased its vote for {candidate} in term {term} from its disk"
        Harm TermForgotten { node: NodeId, found: Term, term: Term }
            "{node} restarted in term {found}, but had sent messages in term {term}"
        Harm VoteForgotten { node: NodeId, found: HardState, candidate: NodeId }
            "{node} restarted with {found}, in which it had voted for {candidate}"
        Breach TermWentBack { node: NodeId, from: Term, to: Term }
            "the term of {node} went back from {from} to {to}"
        Strict AcknowledgedInLaterTerm { node: NodeId, index: Index, leader: NodeId, term: Term, own: Term }
            "{node} acknowledged entry {index} to {leader} in term {term}, but its own term is {own}"
        Doubt VoteNotDurable { node: NodeId, candidate: NodeId, term: Term }
            "{node} voted for {candidate} in term {term} before that vote was on its disk"
        Doubt TermNotDurable { node: NodeId, to: NodeId, term: Term }
            "{node} sent {to} a message of term {term} before that term was on its disk"
        Doubt QuestionBinds { node: NodeId, function: Words, term: Term }
            "{node} sent a {function} of term {term} before that term was on its disk. If such messages \
             promise nothing, the adapter has to say so: by `Software::binds`, or in Go by `PromisesNothing`"
    }

    Property::LeaderAppendOnly => {
        Breach LeaderOverwrote { node: NodeId, term: Term, from: Index }
            "{node}, leader of term {term}, overwrote or deleted its log from entry {from} on"
    }

    Property::LogMatching => {
        Harm LogsDiffer { node: NodeId, entry: Entry, hash: Hash, known: Hash }
            "{node} has an {entry} with log hash {hash}; another log with an entry of that index and term \
             has {known}"
        Strict LedBeforeTermDurable { node: NodeId, term: Term }
            "{node} became leader of term {term} before that term was on its disk. After a crash it \
             could lead the term again, with other entries"
        Strict SentWrongTerm { node: NodeId, after: Entry, own: Term }
            "{node} sent entries after {after}, but its own is of term {own}"
        Strict AcknowledgedBeyondLog { node: NodeId, index: Index, leader: NodeId, last: Index }
            "{node} acknowledged entry {index} to {leader}, but its log ends with entry {last}"
        Strict AcknowledgedOtherEntry { node: NodeId, index: Index, leader: NodeId, own: Term, theirs: Term }
            "{node} acknowledged entry {index} to {leader}, but its own is of term {own}, and the leader's \
             of term {theirs}"
        Doubt AppendedAfterConflict { node: NodeId, leader: NodeId, after: Entry, own: Term }
            "{node} took the entries that {leader} sent after {after}, although its own entry there is of \
             term {own}"
    }

    Property::CommittedChain => {
        Harm OtherEntryCommitted {
            node: NodeId, did: Words, entry: Entry, hash: Hash, first: NodeId, term: Term, known: Hash
        }
            "{node} {did} {entry} with log hash {hash}, but {first} had committed one of term {term} with \
             log hash {known} there; either may be wrong"
        Breach CommittedBeyondLog { node: NodeId, index: Index }
            "{node} committed entry {index}, but has no such entry"
        Breach NotCommitted { node: NodeId, did: Words, entry: Entry }
            "{node} {did} {entry}, which no node had committed"
        Harm CommittedReplaced { node: NodeId, entry: Entry, term: Term }
            "{node} had committed {entry}, and replaced it with another one of term {term}"
        Breach StatesDiffer { node: NodeId, did: Words, index: Index, hash: Hash, known: Hash }
            "{node} {did} entry {index} with state machine hash {hash}, but another node had {known} there"
        Doubt CommittedUnconfirmed { node: NodeId, entry: Entry, leader: NodeId, theirs: Term }
            "{node} committed its {entry} upon a message of {leader}, whose entry there is of term {theirs}"
    }

    Property::CommitOrder => {
        Breach CommitWentBack { node: NodeId, from: Index, to: Index }
            "the commit index of {node} went back from {from} to {to}"
        Breach AppliedOutOfOrder { node: NodeId, index: Index, last: Index }
            "{node} applied entry {index} after entry {last}"
        Breach StateWentBack { node: NodeId, from: Index, to: Index }
            "{node} took its state machine back from entry {from} to {to}"
    }

    Property::LeaderCompleteness => {
        Harm ElectedWithoutEntry { node: NodeId, term: Term, entry: Entry, found: Option<Term> }
            "{node} became leader of term {term} without {entry}, committed in an earlier term; {found}"
        Harm CommittedPastLeader {
            entry: Entry, term: Term, leader: NodeId, elected: Term, found: Option<Term>
        }
            "{entry} was committed in term {term}, but {leader} had become leader of term {elected} without \
             it; {found}"
        Breach ElectedByBetterLog { node: NodeId, leader: NodeId, term: Term, own: Entry, theirs: Entry }
            "{leader} became leader of term {term} by a vote of {node}, whose log was more up to date: it \
             ended with {own}, and that of {leader} with {theirs}"
        Strict VoteForWorseLog { node: NodeId, candidate: NodeId, term: Term, claimed: Entry, own: Entry }
            "{node} voted for {candidate} in term {term}, whose log ended with {claimed}. When the request \
             came, its own was more up to date, and ended with {own}"
        Strict ClaimedOtherLog { node: NodeId, claimed: Entry, own: Entry }
            "{node} asked for votes with a log up to {claimed}, but its log ends with {own}"
        Strict CommittedByCounting { node: NodeId, index: Index, earlier: Term, term: Term }
            "{node} committed entry {index} of the earlier term {earlier} by counting its copies, before a \
             quorum had an entry of its own term {term}"
        Strict AcknowledgedToDeposed { node: NodeId, index: Index, leader: NodeId, own: Term }
            "{node} acknowledged entry {index} to {leader}, which does not lead its term {own} and had not \
             sent that entry in time"
        Strict ClaimCanBeLost { node: NodeId, term: Term, claimed: Entry }
            "{node} asked for votes in term {term} with a log up to {claimed}, before that entry or that \
             term was on its disk. After a crash the votes could elect it without the entry"
        Doubt ClaimNotDurable { node: NodeId, term: Term, claimed: Entry }
            "{node} asked for votes in term {term} with a log up to {claimed}, before that was on its disk"
    }

    Property::Recovery => {
        Breach ImpossibleStart { node: NodeId, term: Term, last: Index, hash: Hash }
            "{node} recovered term {term} and a log up to entry {last} with hash {hash}, which is neither \
             what was flushed nor that with some of the writes under way"
        Breach CutBeyondSnapshot { node: NodeId, base: Index, snapshot: Index }
            "the log on the disk of {node} is cut up to entry {base}, but the durable snapshot ends at entry \
             {snapshot}: a crash would lose the entries between"
        Breach SnapshotLost { node: NodeId, index: Index, flushed: Index }
            "{node} recovered a snapshot up to entry {index}; one up to {flushed} was flushed"
        Strict LogBeforeTerm { node: NodeId, what: Words, entry: Entry, written: Term }
            "{node} wrote {what} up to {entry}, while the last term that it had written was {written}. It \
             could not start after a crash between the two writes"
        Doubt DisksLie { nodes: NodeSet }
            "from here on, flushes at {nodes} are reported but not made"
    }

    Property::DurableCommit => {
        Harm TooFewCopies { entry: Entry, holders: NodeSet, quorum: usize }
            "{entry} was committed while durable on {holders}, but a quorum needs {quorum}"
        Harm NoQuorumOfCopies { entry: Entry, holders: NodeSet, members: Members }
            "{entry} was committed while durable on {holders}: no quorum of {members}"
        Risk AcknowledgedEarly { node: NodeId, index: Index }
            "{node} acknowledged entry {index} to its leader before that was durable"
        Strict AcknowledgedUnflushed { node: NodeId, entry: Entry }
            "{node} acknowledged {entry} to its leader before that was durable"
        Risk CountedMissingCopy { node: NodeId, follower: NodeId, entry: Entry }
            "{node} counts {follower} for {entry}, which was never durable there"
        Strict DroppedAcknowledged { node: NodeId, from: Index, index: Index, term: Term }
            "{node} dropped its entries from {from} on, although it had acknowledged entry {index} to the \
             leader of its term {term}"
        Doubt DroppedWithoutConflict { node: NodeId, from: Index, last: Index, leader: NodeId }
            "{node} dropped its entries {from} to {last}, although its leader {leader} has the same entry \
             {from}"
        Doubt CountedOwnCopy { node: NodeId, index: Index }
            "{node} committed entry {index} before its own copy was on its disk, and had no quorum without \
             that"
        Doubt CountedOldAnswer { node: NodeId, index: Index, term: Term, follower: NodeId, earlier: Term }
            "{node} committed entry {index} in term {term} without a quorum: {follower} had acknowledged \
             that index only in term {earlier}"
        Doubt CommittedUnacknowledged { node: NodeId, index: Index, holders: NodeSet, members: Members }
            "{node} committed entry {index}, but knew it to be durable on {holders}: no quorum of {members}"
    }

    Property::AcknowledgedWrites => {
        Breach AnsweredUncommitted { node: NodeId, entry: Entry }
            "{node} acknowledged {entry}, but nothing is committed there"
        Harm AnsweredOtherEntry { node: NodeId, entry: Entry, term: Term }
            "{node} acknowledged {entry}, but the committed entry there is of term {term}"
        Harm WriteReplaced { node: NodeId, did: Words, entry: Entry }
            "{entry} was acknowledged to a client, but {node} {did} another one in its place"
        Harm WriteOnTooFewDisks { entry: Entry, holders: usize, disks: usize }
            "{entry} was acknowledged to a client, but at the end only {holders} of {disks} disks hold it"
        Harm WriteCanBeOutvoted { entry: Entry, candidate: NodeId }
            "{entry} was acknowledged to a client, but at the end {candidate} could be elected by nodes \
             without it"
    }

    Property::ExactlyOnce => {
        Harm FatesDiffer { node: NodeId, index: Index, fate: Words, other: NodeId, known: Words }
            "the command of entry {index} was {fate} on {node}, but {known} on {other}"
        Breach ExecutedAgain { node: NodeId, operation: OperationId, index: Index, first: Index }
            "{node} executed operation {operation} by entry {index}, but it had already taken effect by \
             entry {first}"
        Breach ExecutedLongAgo { node: NodeId, operation: OperationId, index: Index, before: Index }
            "{node} executed operation {operation} by entry {index}, but it had already taken effect by an \
             entry before {before}"
    }

    Property::Linearizability => {
        Harm NoOrder { operation: u64, found: String, why: String, picture: String }
            "operation {operation} found {found}, but {why}. No order of these operations explains their \
             results{picture}"
        Risk LeaseOutlived { node: NodeId, term: Term, later: Term }
            "{node} answered a read by its lease of term {term}, although the leader of term {later} had \
             answered a client already"
        Risk VoteDuringLease {
            node: NodeId, candidate: NodeId, term: Term, since: Duration, leader: NodeId, lasts: Duration
        }
            "{node} voted for {candidate} in term {term} only {since} after it had promised {leader} to give \
             no vote for {lasts}"
        Strict LeaseExpired { node: NodeId, bound: NodeSet, members: Members }
            "{node} answered a read by its lease, although only {bound} had promised to elect nobody else up \
             to then: no quorum of {members}"
        Strict LeaseWithoutOffice { node: NodeId }
            "{node} answered a read by its lease, although it does not lead"
        Strict LeaseAfterTransfer { node: NodeId }
            "{node} answered a read by its lease, although it has asked a successor to campaign in this term"
        Strict ReadUnconfirmed { node: NodeId, confirmers: NodeSet, members: Members }
            "{node} answered a read for which only {confirmers} had confirmed that it leads: no quorum of \
             {members}. The others had answered nothing that it asked after the read began"
        Strict ReadWithoutWaiting { node: NodeId }
            "{node} answered a read as soon as it arrived, without a lease or a quorum's confirmation"
        Strict ReadConfirmedByLearner { node: NodeId, confirmers: NodeSet, members: Members }
            "{node} answered a read for which {confirmers} had confirmed that it leads. These are a majority \
             only with nodes that have no vote among {members}"
        Strict ReadByOldAnswer { node: NodeId }
            "{node} answered a read, although all that it had heard from other nodes was sent before the \
             read began"
        Strict ReadMissedWrite { node: NodeId, applied: Index, owed: Index }
            "{node} answered a read as of entry {applied}, although entry {owed} had been acknowledged to a \
             client before the read was sent"
        Doubt ReadMissedCommit { node: NodeId, applied: Index, how: Words, owed: Index }
            "{node} answered a read as of entry {applied}, {how}. Entry {owed} was committed before the read \
             was sent"
        Doubt OldReadIndex { node: NodeId, follower: NodeId, index: Index, owed: Index }
            "{node} gave {follower} the read index {index}, although entry {owed} was committed before the \
             read was sent"
    }

    Property::Access => {
        Breach AcceptedForbidden { node: Address, from: Address, senders: Words }
            "{node} accepted a message from {from} of a kind that only {senders} may send"
        Doubt AcceptedAltered { node: NodeId }
            "{node} accepted a corrupted or forged message"
    }

    Property::SoundImplementation => {
        Harm Panicked { node: NodeId, message: Words }
            "{node} panicked: {message}"
        Doubt PanickedOver { node: Address, from: Address }
            "{node} panicked over this message from {from}"
        // The software reports it under the name of a rule of its own.
        Harm OwnRuleBroken { node: NodeId, message: String }
            "{node} {message}"
    }

    Property::Members => {
        Breach OtherMembers { node: NodeId, reported: Members, members: Members, source: Option<Index> }
            "{node} has the configuration {reported}, but its log and snapshot name {members} ({source})"
        Breach OtherMembersInSnapshot { node: NodeId, last: Index, named: Members, due: Members }
            "{node} wrote a snapshot up to entry {last} with {named}, but up to there the log names {due}"
        Breach ElectedByOldMembers {
            node: NodeId, term: Term, voters: NodeSet, index: Index, members: Members
        }
            "{node} became leader of term {term} by the votes of {voters}, but entry {index} of its log \
             names {members}, who have a quorum without these"
        Risk StoodWithoutVote { node: NodeId }
            "{node} stood for election, although it has never been a voter"
        Risk ChangedTooMuch { node: NodeId, old: Members, new: Members }
            "{node} changed from {old} to {new} in one step, although their quorums need not meet"
        Risk ChangedTooSoon { node: NodeId, old: Members, new: Members }
            "{node} changed from {old} to {new} before the last change was committed"
        Doubt ChangedBeforeCommit { node: NodeId, new: Members, term: Term }
            "{node} changed to {new} before it had committed an entry of its own term {term}"
    }

    TIMEOUT => {
        Risk StoodEarly { node: NodeId, since: Duration, did: Words, other: NodeId, timeout: Duration }
            "{node} stood for election only {since} after it had {did} {other}, with a timeout of at least \
             {timeout}"
    }

    PRE_VOTE => {
        Risk PreVoteForWorseLog { node: NodeId, candidate: NodeId }
            "{node} gave {candidate} a pre-vote, whose log was behind"
        Risk StoodWithoutPreVotes { node: NodeId, term: Term }
            "{node} stood for term {term}, although no quorum had just given it pre-votes"
    }

    STICKINESS => {
        Risk VoteAgainstLeader {
            node: NodeId, did: Words, candidate: NodeId, since: Duration, leader: NodeId
        }
            "{node} {did} {candidate} only {since} after it had heard from its leader {leader}"
    }

    TRANSFER => {
        Risk TransferOfPastTerm { node: NodeId, term: Term }
            "{node} went on with a transfer of its earlier term {term}"
        Risk OtherSuccessor { node: NodeId, asked: NodeId, chosen: NodeSet }
            "{node} asked {asked} to campaign, but had chosen {chosen}"
    }

    CHANGES => {
        Risk SecondChange { node: NodeId }
            "{node} began a change of members before its last had ended"
        Risk MembersBeforeCommit { node: NodeId, index: Index }
            "{node} used the configuration of entry {index} before that was committed"
    }

    FLOW => {
        Risk TooMuchUncommitted { node: NodeId, waiting: u64, most: u32 }
            "{node} accepted a command while {waiting} were uncommitted, with `max_uncommitted_bytes: \
             {most}`"
        Risk BatchTooLarge { node: NodeId, count: u64, bytes: u32, most: u32 }
            "{node} sent {count} entries in a message of {bytes} bytes, with `max_batch_bytes: {most}`"
        Risk TooMuchInFlight { node: NodeId, follower: NodeId, waiting: usize, option: Words, most: u32 }
            "{node} sent {follower} more entries while {waiting} appends waited for its answer, with \
             `{option}: {most}`"
    }

    FORCED_MEMBERS => {
        Breach ForcedInOldTerm { node: NodeId, entry: Entry }
            "{node} appended its forced members as {entry}. That term had a leader, so another survivor may \
             have a different entry with the same index and term"
    }

    BREAKER => { Breach BreakerFailed { who: Address, deed: String } "{who} {deed}" }
    BACKOFF => { Breach BackoffFailed { who: Address, deed: String } "{who} {deed}" }
    RECONNECTION => { Breach ReconnectionFailed { who: Address, deed: String } "{who} {deed}" }
    SEND_QUEUE => { Breach SendQueueFailed { who: Address, deed: String } "{who} {deed}" }
    INBOX => { Breach InboxFailed { who: Address, deed: String } "{who} {deed}" }
    VALIDATION => { Breach ValidationFailed { who: Address, deed: String } "{who} {deed}" }
    RIGHTS => { Breach RightsFailed { who: Address, deed: String } "{who} {deed}" }
}
