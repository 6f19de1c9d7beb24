// @generated from commit 49f94ac6. Don't edit it: see tests/api/README.md.
use squall_core::history::{Judgement, State};
use squall_core::history::window::{Window};
use squall_core::ids::{Term};
use squall_core::plan::{Cell, Event, Guest, Implementation, Plan, Profile, Study};
use squall_core::replica::{Caller, Function, Reads, Role, Silent, Unrecoverable};
use squall_core::rpc::{Integrity};
use squall_core::rpc::store::{Reply};
use squall_core::time::{Duration};
use squall_core::trace::{Excerpt, Focus, Note, Rejection, Stretch};
use squall_core::world::{End};
use squall_fuzzer::runner::{BrokenRule, BrokenRules, Decisive, FileError, Finding, IdleCandidate, Look, Options, Panicked, Prover, Text, TextError, Tried};
use squall_judges::report::{Cause, Election, Evidence, ExtendedReport, Judges, Outcome, Point, Report};
use squall_language::adapters::{SharedSoftware, Unexpressed};
use squall_language::scenario::{DecodeError, Errors, Meant, Warning};
use std::ops::{FnMut};
use std::option::{Option};
function!(['a] fn squall::runner::attempts_like, (&Plan, &'a Options) -> impl FnMut(&Plan) -> squall_fuzzer::fuzz::Trial + use<'a>);
function!(fn squall::runner::decisive_record, (&Plan, &BrokenRule) -> Option<Decisive>);
function!(fn squall::runner::extend, (Report, &Plan, &Judges, &Options) -> ExtendedReport);
function!(fn squall::runner::extended_report, (&Plan) -> ExtendedReport);
function!(fn squall::runner::idle_candidate, (&Plan, &Report) -> Option<IdleCandidate>);
function!(fn squall::runner::kind_name_in, (Option<SharedSoftware>, u8) -> &'static str);
function!(fn squall::scenario::recover_within, (&str) -> Option<Duration>);
function!(fn squall::trace::digest::chain_content, (u64, Term, u64) -> u64);
same!(['a] type squall::runner::Prover<'a> = Prover<'a>);
same!(['a] type squall::trace::Note<'a> = Note<'a>);
same_in!(squall::adapters, squall_language::adapters: Place SharedSoftware Unexpressed);
same_in!(squall::plan, squall_core::plan: Action Arrival Backoff Breaker Budget Cell Chance ChangeRanges ClientGroup ClientRanges Clients ClockRanges Cluster ClusterRanges Core Corruption Cpu DiskPart Edge End Event Expectation Extras Fault FaultRanges FlowRanges Found FrameFault Goodput GroupName Guest HostRanges Implementation Integrity Jitter Lanes LimitRange Link Logs Machine Measure MeasuredFlushes Milestone Mix Moment Name Network NetworkRanges NodeState Overrides Plan Profile ReadRanges Request SessionRanges Sessions Settle Shape SnapshotRanges Span Start StartRanges StateCosts Storm StormRanges StormTrigger Study System Target Trigger Tuning WhenFull);
same_in!(squall::replica, squall_core::plan: DiskPart NodeState StateCosts System);
same_in!(squall::replica, squall_core::replica: Abort Base Bug Bytes Call Caller Change ChangeStep Changes Class Content Effect Effects EntryKind Flaw Flow Function HardState Hidden Journal Members Membership NoChange NoTransfer Options Order Quirks ReadBy ReadRight Reads Recovered Refusal Role Rule Silent Snapshot Status Topic Traffic TransferStep Unrecoverable VoteRefusal Voters Write);
same_in!(squall::report, squall_judges::report: Aborts Announced Answer Awaited Believed Blame Breakers Bucket Candidacy Cause Counters Coverage Denials Election Evidence Excuse Expected Explanation ExtendedReport FaultSpan Flooded FrameFaults Group GroupService Host Inbox Interruption Judgement Judges Lag Laggard Lane LastRecords Leadership Livelock Losses LostWrites Metrics NoChanges NoTransfers OfNode OneBreaker Order OrderState Outage Outcome Point Reached Rejections Reply Report RunVerdict Served Share SlowPeriod Source Standstill StandstillSums State Stretch Summary Suspect Task Timeline Timelines Waits Waived Waiver Window WriteAudit);
same_in!(squall::rng, squall_core::rng: Distribution Expansion Histogram Rate Stream);
same_in!(squall::runner, squall_fuzzer::runner: BrokenRule BrokenRules Checkpoints Decisive Difference FileError Finding Harm IdleCandidate Look Options Panicked Progress Proof Proven RandomRun Text TextError Tried Window);
same_in!(squall::runner, squall_language::adapters: SharedSoftware);
same_in!(squall::scenario, squall_language::scenario: DecodeError Errors Meant Problem Replacement Warning);
same_in!(squall::trace, squall_core::trace: ActionKind Body BreakerState Causes Chain Channel Condition CorruptionKind Denial Digest Disowned Excerpt FaultSource Focus Forgery Forgone Hindrance Impact Loss MembersPart Operation Origin Outcome Record Rejection Setting StopReason Story Stretch Trail);
value!(let squall::replica::MEMBERSHIP_CHANGES, &'static str);

#[cfg(feature = "defaults")]
mod with_defaults_or_all {
use squall::report::text::{Form};
use squall_judges::report::{ExtendedReport};
use squall_language::adapters::{SharedSoftware};
use squall_traces::{TraceWriter};
use std::process::{ExitCode};
use std::string::{String};
function!(fn squall::cli::main_with, (&'static str, SharedSoftware) -> ExitCode);
function!(fn squall::report::text::brief, (&ExtendedReport, &Form<'_>) -> String);
same!([W] type squall::trace::TraceWriter<W> = TraceWriter<W>);
}
