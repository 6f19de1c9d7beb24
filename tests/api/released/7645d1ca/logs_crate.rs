// @generated from commit 7645d1ca. Don't edit it: see tests/api/README.md.
use squall_logs::{Campaigns, Cluster, Complaint, Explanation, FailedWrites, Finding, Member, Origin, Outage, Reign, Span, Standing, State, StatePeriod, System, Time};
use std::option::{Option};
use std::string::{String};
use std::vec::{Vec};
fields!(struct Cluster {system: System, program: Option<String>, standing: Standing, is_superseded: bool, steps: Vec<String>, version: Option<String>, election_timeout: Option<Span>, likely_election_timeout: Span, election_timeout_origin: Origin, heartbeat: Option<Span>, pre_vote: Option<bool>, from: Time, until: Time, members: Vec<Member>, leaders: Vec<Reign>, outages: Vec<Outage>, campaigns_in_vain: Vec<Campaigns>, failed_writes: Vec<FailedWrites>, findings: Vec<Finding>, complaints: Vec<Complaint>, notes: Vec<String>} ..);
fields!(struct Finding {title: String, members: Vec<String>, outages: usize, without_leader: Span, campaigns_in_vain: usize, without_writes: Span, cases: usize, cases_as_certain: usize, example: Explanation, advice: Option<String>, can_lose_data: bool, goes_on: bool, is_resolved: bool} ..);
fields!(struct Member {name: String, id: Option<String>, is_learner: bool, files: Vec<String>, clock_ahead: Span, states: Vec<StatePeriod>, starts: Vec<Time>, slow_syncs: usize, slowest_sync: Option<Span>} ..);
fields!(struct Standing {can_write: Option<bool>, is_healthy: bool, leader: Option<String>, voters: Option<usize>, spare_failures: Option<usize>, separate_leaders: Vec<String>, reason: String} ..);
numbers!(State: Unknown 0, Serving 1, Waiting 2, Silent 3, CutOff 4, Behind 5, OutOfSpace 6, Down 7, Sealed 8, InAnotherCluster 9, FailingToStart 10, Removed 11, Stuck 12, Duplicate 13);
variants!(enum State {Unknown, Serving, Waiting, Silent, CutOff, Behind, OutOfSpace, Down, Sealed, InAnotherCluster, FailingToStart, Removed, Stuck, Duplicate; _});
