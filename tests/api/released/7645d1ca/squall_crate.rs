// @generated from commit 7645d1ca. Don't edit it: see tests/api/README.md.
use squall_fuzzer::runner::{JudgedRun, Run};
same!(['plan, 'run] type squall::Run<'plan, 'run> = Run<'plan, 'run>);
same!(['plan] type squall::JudgedRun<'plan> = JudgedRun<'plan>);
same_in!(squall, squall_fuzzer: FailureMode FuzzReport Fuzzer);
same_in!(squall::report, squall_judges::report: Aborts Announced Answer Awaited Believed Blame Breakers Bucket Candidacy Cause ClientOutage Counters Coverage Denials Election Evidence Excuse Expected Explanation ExtendedReport FaultSpan Flooded FrameFaults Group GroupService Host Inbox Interruption Judgement Judges Lag Laggard Lane LastRecords Leadership Livelock Losses LostWrites Metrics NoChanges NoTransfers OfNode OneBreaker Order OrderState Outage Outcome Point Reached Rejections Reply Report RunVerdict Served ServiceFigures Share SlowPeriod Source Standstill StandstillSums State Stretch Summary Suspect Task Timeline Timelines Waits Waived Waiver Window WriteAudit);
