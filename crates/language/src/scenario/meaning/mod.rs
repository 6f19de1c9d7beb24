//! Checks what the parts of a file say together, and makes the plan or the profile. It goes on after an error, so that all of them are
//! reported at once; the plan is thrown away then.

mod adapters;
mod changes;
mod cluster;
mod doubles;
mod doubtful_changes;
mod drifts;
mod effort;
mod expectations;
mod extras;
mod faults;
mod hosts;
mod links;
mod load;
mod logs;
mod moments;
mod names;
mod network;
mod overlaps;
mod possible;
mod profile;
mod setting;
mod settle;
mod storms;
mod targets;
mod triggers;
mod waits;

pub(super) use changes::refused;
pub(super) use effort::limit;
pub(super) use overlaps::overlapping;
pub(super) use profile::profile;

use super::notes::Notes;
use super::path::Path;
use super::shape::Scenario;
use setting::Setting;
use squall_core::ids::NodeId;
use squall_core::plan::{Event, Fault, Implementation, Plan};
use squall_core::rng::Distribution;
use squall_core::time::Duration;

/// The most characters in the text about a scenario.
const LONGEST_ABOUT: usize = 4_000;

/// The shortest mean time between two faults of a storm, or two changes of a flapping link.
const SHORTEST_MEAN: Duration = Duration::from_millis(1);

/// By how many parts per million a clock drifts at most.
const MOST_DRIFT: u64 = 500_000;

/// Whether this can happen in some run of a plan, as far as that is known beforehand.
pub(super) fn is_possible(event: Event, plan: &Plan) -> bool {
    possible::impossible(event, plan).is_none()
}

/// The plan of a scenario; `implementation` overrides the scenario's. Valid only if no error was noted.
pub(super) fn plan(
    scenario: Scenario,
    implementation: Option<Implementation>,
    notes: &mut Notes<'_>,
) -> Plan {
    let root = Path::Root;
    about(&scenario.about, notes);
    let mut extras = extras::extras(&scenario, notes);
    let mut cluster = cluster::cluster(&root.field("cluster"), scenario.cluster, notes);
    cluster.implementation = implementation.unwrap_or(cluster.implementation);
    let network = network::network(&root.field("network"), scenario.network, cluster.nodes(), notes);
    cluster::election_margin(&cluster, &network, notes);
    let clients = scenario.clients.map(|clients| load::clients(&root.field("clients"), clients, notes));
    network::duplicates(&network, clients.as_ref(), notes);
    let names = names::names(&root.field("names"), &scenario.names, &cluster, notes);
    let settle = settle::settle(&root.field("settle"), scenario.settle, (scenario.duration, &cluster), notes);
    let setting = Setting {
        run: scenario.duration,
        settle: settle.map(|settle| settle.from),
        names: &names,
        ..Setting::new(&cluster)
    };
    let path = root.field("faults");
    let may_overlap: Vec<bool> = (scenario.faults.iter().enumerate())
        .map(|(place, fault)| fault.overlap || notes.is_unread(&path.item(place)))
        .collect();
    let may_overlap = |place: usize| may_overlap[place];
    let refused: Vec<bool> = scenario.faults.iter().map(|fault| fault.refused).collect();
    let refused = |place: usize| refused[place];
    let mut faults: Vec<Fault> = scenario.faults.into_iter().map(fault).collect();
    faults::check(&path, &mut faults, may_overlap, &setting, notes);
    let storms = storms::storms(&root.field("storm"), scenario.storm, &mut extras, &setting, notes);
    if !notes.are_in_part() {
        changes::check(&path, (&cluster, &faults, &storms), refused, &setting, notes);
        waits::changes(&path, (&faults, &storms), refused, notes);
    }
    if notes.is_clean() {
        doubtful_changes::warn(&path, (&cluster, &faults, &storms), refused, &setting, notes);
        names::unused(&root.field("names"), &names, (&faults, &storms), notes);
    }
    doubles::warn(&path, &faults, may_overlap, &setting, notes);
    overlaps::drifts(&path, &faults, &cluster, may_overlap, &setting, notes);
    let mut plan = Plan {
        name: scenario.name,
        about: scenario.about,
        seed: scenario.seed,
        duration: scenario.duration,
        events: scenario.events,
        cluster,
        network,
        clients,
        faults,
        storms,
        settle,
        expectations: scenario.expect,
        names: Vec::new(),
        found: scenario.found,
        extras,
    };
    hosts::check_faults(&plan, &setting, notes);
    settle::quorum(&root.field("settle").field("core"), &plan, notes);
    expectations::check(&root.field("expect"), &plan, &setting, notes);
    plan.names = names;
    doubtful_changes::leader_all_along(&root.field("expect"), &plan, notes);
    cluster::doubtful_reads(&plan, notes);
    load::doubtful_retries(&root.field("clients"), &plan, notes);
    if !notes.are_in_part() {
        adapters::check(&plan, implementation.is_some(), notes);
    }
    plan
}

fn fault(it: super::shape::Fault) -> Fault {
    Fault { id: it.id, start: it.start.0, spread: it.spread, end: it.end.0, action: it.r#do }
}

/// Notes a text about a file that is too long or can't be shown.
pub(super) fn about(about: &str, notes: &mut Notes<'_>) {
    let path = Path::Root.field("about");
    if about.chars().count() > LONGEST_ABOUT {
        let message = format!("`about` has at most {LONGEST_ABOUT} characters");
        notes.error(&path, message, "put the rest into a comment, which may be of any length");
    }
    if about.chars().any(|c| c.is_control() && !matches!(c, '\n' | '\r' | '\t')) {
        let help = "only line ends and tabs are allowed among them";
        notes.error(&path, "the text holds control characters", help);
    }
}

/// The mean of a distribution, its cut-off left aside.
fn mean(distribution: &Distribution) -> Duration {
    match *distribution {
        Distribution::Constant(delay) => delay,
        Distribution::Uniform(min, max) => Duration::from_nanos(min.nanos() / 2 + max.nanos() / 2),
        Distribution::Exponential { mean, .. } | Distribution::Normal { mean, .. } => mean,
    }
}

/// Whether there is a node of this number. If not, notes an error.
fn node(path: &Path<'_>, node: NodeId, nodes: u32, notes: &mut Notes<'_>) -> bool {
    let is_there = (1..=nodes).contains(&node.0);
    if !is_there {
        let all = if nodes == 1 { "only node 1".to_string() } else { format!("nodes 1 to {nodes}") };
        let message = format!("there is no node {}: the cluster has {all}", node.0);
        let help = "name one of these, or ask for more with `voters`, `learners` or `spares`";
        notes.error(path, message, help);
    }
    is_there
}
