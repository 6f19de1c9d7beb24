//! Finds what restarts, empties or removes servers by itself, and writes it as storms of the cluster.

use super::layout::Layout;
use super::sections::{self, Section};
use super::settings::{Setting, Settings, Value};
use squall_core::plan::{NodeState, System};
use squall_core::time::Duration;

/// The time for the kubelet to start a container again. It is an assumption.
const RESTART: Duration = Duration::from_secs(2);

/// A storm of the scenario.
pub(super) struct Rule {
    /// The state of a node that it waits for, if any. Each has at most one rule.
    state: Option<NodeState>,
    pub(super) text: String,
    pub(super) origin: String,
}

/// How Autopilot removes dead servers.
pub(super) struct Cleanup {
    /// The time for which a server may be down.
    pub(super) after: Duration,
    /// The fewest voters that it leaves.
    pub(super) min_quorum: u64,
}

/// A probe of Kubernetes. Its times are in seconds.
#[derive(Clone, Copy, Debug)]
pub(super) struct Probe {
    pub(super) delay: u64,
    pub(super) period: u64,
    pub(super) failures: u64,
    pub(super) needs_leader: bool,
}

/// The probes that a tool gives each server, unless the settings say otherwise.
#[derive(Clone, Copy, Debug)]
pub(super) struct Probes {
    pub(super) liveness: Probe,
    pub(super) startup: Probe,
    pub(super) has_startup: bool,
}

impl Probe {
    /// The defaults of Kubernetes.
    const PLAIN: Self = Self { delay: 0, period: 10, failures: 3, needs_leader: false };

    /// The probe of a section that leaves out what this one has.
    fn overridden_by(self, section: &Section<'_>, system: System) -> Self {
        let number = |key, default| {
            section.value(key).and_then(|text| text.parse::<u32>().ok()).map_or(default, u64::from)
        };

        // Kubernetes takes a zero for a field that is left out.
        let or_plain = |value, plain| if value == 0 { plain } else { value };
        Self {
            delay: number("initial-delay-seconds", self.delay),
            period: or_plain(number("period-seconds", self.period), Self::PLAIN.period),
            failures: or_plain(number("failure-threshold", self.failures), Self::PLAIN.failures),
            needs_leader: self.needs_leader || needs_leader(system, section),
        }
    }

    /// For how long a server may fail it.
    const fn patience(self) -> Duration {
        Duration::from_secs(self.period.saturating_mul(self.failures))
    }
}

/// The rules for the probes of a server that has these settings and perhaps a tool's, and a warning if one
/// needs a leader.
pub(super) fn of_probes(
    system: System,
    own: &[&Setting],
    tool: Option<&Value<Probes>>,
) -> (Vec<Rule>, Option<String>) {
    let of_tool = |probe: fn(Probes) -> Probe| tool.map(|tool| (probe(tool.value), &*tool.origin));
    let has_startup = tool.is_some_and(|tool| tool.value.has_startup);
    let liveness = find("liveness-probe", system, own, of_tool(|all| all.liveness), true);
    let startup = find("startup-probe", system, own, of_tool(|all| all.startup), has_startup);

    let mut rules = Vec::new();
    let mut restart = |id, state, after: Duration, origin| {
        let text = format!(
            r#"id: "{id}", on: Stays({state}, "{after}"), for: Constant("{RESTART}"), do: Crash(EventNode)"#
        );
        rules.push(Rule { state: Some(state), text, origin });
    };
    let first_look = |probe: Probe| Duration::from_secs(probe.delay).saturating_add(probe.patience());
    if let Some(Value { value, origin }) = &startup {
        restart("startup probe", NodeState::Starting, first_look(*value), origin.clone());
    }
    let Some(Value { value: probe, origin }) = liveness else { return (rules, None) };
    restart("liveness probe", NodeState::Paused, probe.patience(), origin.clone());
    if !probe.needs_leader {
        return (rules, None);
    }

    restart(
        "probe without a leader",
        NodeState::Leaderless,
        probe.patience(),
        "the same probe, which needs a leader".into(),
    );
    if startup.is_none() {
        restart(
            "probe at the start",
            NodeState::Starting,
            first_look(probe),
            "the same probe, without a startup probe".into(),
        );
    }
    let cure = if system == System::Etcd {
        ". If your etcd has /livez or /health?serializable=true, probe that"
    } else {
        ""
    };
    let warning = format!(
        "the liveness probe ({origin}) fails without a leader, so it restarts healthy members after about {} of \
         an outage, which prolongs the outage{cure}",
        probe.patience()
    );
    (rules, Some(warning))
}

/// The probe of this name, unless it is off. A chart's `customLivenessProbe` replaces its `livenessProbe`.
fn find(
    name: &str,
    system: System,
    own: &[&Setting],
    of_tool: Option<(Probe, &str)>,
    is_on_by_default: bool,
) -> Option<Value<Probe>> {
    let named = |name: &str| {
        let all = sections::all(own).filter(|section| section.head.last() == name && !section.is_empty());
        Vec::from_iter(all)
    };
    let custom = named(&format!("custom-{name}"));
    let (sections, of_tool) = if custom.is_empty() { (named(name), of_tool) } else { (custom, None) };

    let is_stated = sections.iter().rev().find_map(|section| section.switch("enabled"));
    let is_on = is_stated.unwrap_or(if of_tool.is_some() { is_on_by_default } else { !sections.is_empty() });
    let usual = of_tool.map_or(Probe::PLAIN, |(probe, _)| probe);
    let value = sections.iter().fold(usual, |probe, section| probe.overridden_by(section, system));
    let origin = sections.last().map(|section| section.head.place());
    let origin = origin.or_else(|| Some(of_tool?.1.to_owned()))?;
    is_on.then_some(Value { value, origin })
}

/// Whether a probe is known to fail without a leader, as a linearizable read does.
///
/// By etcd's `etcdhttp/health.go` and etcdctl's `ep_command.go`. Bitnami's `healthcheck.sh` runs
/// `etcdctl endpoint health`.
fn needs_leader(system: System, probe: &Section<'_>) -> bool {
    let command = probe.command().unwrap_or_default();
    if system != System::Etcd {
        return command.contains("operator raft list-peers") && !command.contains("-stale");
    }

    let target = probe.value("http-get.path").unwrap_or_default();
    let (path, query) = target.split_once('?').unwrap_or((target, ""));
    let has = |parameter| query.split('&').any(|own| own == parameter);
    match path.trim_start_matches('/') {
        "health" => !has("serializable=true"),
        "readyz" => !has("exclude=linearizable_read"),
        "readyz/linearizable_read" => true,
        _ => {
            let reads =
                command.contains("etcdctl") && command.contains(" get ") && !command.contains("consistency");
            reads
                || command.contains("endpoint health")
                || command.contains("bitnami/scripts/etcd/healthcheck.sh")
        }
    }
}

/// The rule for servers whose data are on volumes that don't outlast them. If a tool `readmits` a member that
/// is empty, only the loss of all at once does harm.
pub(super) fn of_temporary_volume(place: &str, readmits: bool) -> Rule {
    let (event, target, assumed) = if readmits {
        (r#"InState(state: Down, lasting: "1s")"#, "All", "servers that are all down get new volumes")
    } else {
        ("NodeCrashed", "EventNode", "a server that goes down gets a new volume")
    };
    let text = format!(r#"id: "lost volume", on: {event}, for: Constant("1ms"), do: Wipe({target})"#);
    Rule { state: None, text, origin: format!("{place} (assumed: {assumed})") }
}

/// Adds the rules by which Autopilot removes a failed server, and lets it in again once it is back. It keeps
/// at least `min_quorum` voters, by `adjudicateRemoval` in its `reconcile.go`.
pub(super) fn clean_up(system: System, cleanup: &Value<Cleanup>, layout: &Layout, settings: &mut Settings) {
    let (Cleanup { after, min_quorum }, voters) = (&cleanup.value, layout.voters.value);
    if voters < 3 || *min_quorum >= voters {
        return;
    }

    // A rule can neither count the voters, nor tell a server that is back from one that never votes.
    if *min_quorum > voters / 2 + 1 || layout.learners.is_some() {
        settings.note_unsimulated("the removal of dead servers");
        return settings.warn(format!(
            "{}: the removal of dead servers is not simulated with servers that don't vote, or with a \
             min_quorum above the quorum",
            cleanup.origin
        ));
    }

    let rule = |id, state, time: Duration, action, origin: &str| Rule {
        state: Some(state),
        text: format!(r#"id: "{id}", on: Stays({state}, "{time}"), {action}(EventNode)"#),
        origin: origin.into(),
    };
    settings.automate([rule(
        "cleanup",
        NodeState::Down,
        *after,
        "while: Voter, do: Remove",
        &cleanup.origin,
    )]);

    // A server of Vault that was removed needs an operator to join again.
    if system != System::Vault {
        let [soon, stable] = [1, 5].map(Duration::from_secs);
        settings.automate([
            rule(
                "rejoining",
                NodeState::NoMember,
                soon,
                "while: Up, do: AddLearner",
                "a server that is back joins again",
            ),
            rule(
                "promotion",
                NodeState::Learner,
                stable,
                "while: Serving, do: Promote",
                "and Autopilot gives it its vote",
            ),
        ]);
    }
}

impl Settings {
    /// Adds rules that all servers get. If servers differ, the first counts. Returns whether any is new.
    pub(super) fn automate(&mut self, rules: impl IntoIterator<Item = Rule>) -> bool {
        let before = self.automation.len();
        for rule in rules {
            if self.automation.iter().all(|known| known.state != rule.state) {
                self.automation.push(rule);
            }
        }
        self.automation.len() > before
    }
}
