//! Writes a shrunk scenario as a readable file, with a name, a description and the story of the failure.

use squall_core::check::Verdict;
use squall_core::collections::SortedMap;
use squall_core::plan::Plan;
use squall_core::trace::{Body, Record};
use squall_fuzzer::preface;
use squall_judges::{Assessment, Evidence, Judgement};
use squall_runner::Signature;

/// The beginning of every such file.
pub const BEGINNING: &str = "// Shrunk from ";

/// Names the kinds of messages.
type Names<'a> = &'a dyn Fn(u8) -> String;

/// Maximum number of records in a story. The last ones are kept.
const STORY: usize = 12;

/// A scenario with a longer name is refused.
const LONGEST_NAME: usize = 100;

/// Gives a plan a name and a description: what fails, and what that needs. Unless the plan `is_minimal`, the
/// description says only what it has.
pub fn named(mut plan: Plan, signature: &Signature, is_minimal: bool) -> Plan {
    let faults = kinds(&plan);
    let short: Vec<String> = if faults.is_empty() {
        vec!["calm".to_owned()]
    } else {
        faults.iter().map(|fault| fault.replace(' ', "-")).collect()
    };
    let mut name = format!("{}-{}", signature.slug(), short.join("-"));
    if name.len() > LONGEST_NAME {
        name = format!("{}-{}-faults", signature.slug(), plan.faults.len());
    }
    let rule = match signature {
        Signature::Safety(property) => {
            format!("Breaks the rule of {}: {}.", property.name(), property.about())
        }
        Signature::OwnRule(name) => format!("Breaks the rule of {name}."),
        Signature::Panicked(_) => "The run panics.".to_owned(),
        Signature::Livelock => "Time stops: there are endless events at one instant.".to_owned(),
        Signature::Expectation(expected) => format!("Fails the expectation {expected}."),
    };
    let nodes = counted(plan.cluster.nodes() as usize, "node");
    let faults = if faults.is_empty() { "no fault at all".to_owned() } else { faults.join(", ") };
    let load = if plan.clients.is_some() { "clients" } else { "no clients" };
    let bug = plan.cluster.raft.bug.map(|bug| format!(" The bug {bug:?} is planted.")).unwrap_or_default();
    let knobs = match &plan.cluster.knobs[..] {
        [] => String::new(),
        [knob] => format!(" The knob {knob} is on."),
        knobs => format!(" The knobs {} are on.", knobs.join(", ")),
    };
    plan.about = if is_minimal {
        format!("{rule} It takes {nodes}, {faults} and {load}.{knobs}{bug}")
    } else {
        format!("{rule} Shrinking stopped early at {nodes}, {faults} and {load}, so less may do.{knobs}{bug}")
    };
    plan.allows_data_loss &= plan.can_lose_data();
    Plan { name, ..plan }
}

/// The number of faults of each kind, such as `2 crashes`.
fn kinds(plan: &Plan) -> Vec<String> {
    let mut counts: SortedMap<&str, usize> = SortedMap::new();
    for fault in &plan.faults {
        *counts.get_or_default(fault.action.kind().noun()) += 1;
    }
    counts.into_iter().map(|(kind, count)| counted(count, kind)).collect()
}

/// `1 crash`, `2 crashes`.
fn counted(count: usize, what: &str) -> String {
    let plural = match what {
        _ if count == 1 => "",
        "crash" | "loss" => "es",
        "forgery" => return format!("{count} forgeries"),
        _ => "s",
    };
    format!("{count} {what}{plural}")
}

/// The comment at the beginning of a file: where the scenario comes from, how it fails, and the causes.
pub fn head(
    from: &str,
    plan: &Plan,
    signature: &Signature,
    (assessment, evidence): (&Assessment, Option<&Evidence>),
    kind: Names<'_>,
) -> String {
    let mut lines = vec![
        format!("{}{from} with seed {}.", BEGINNING.trim_start_matches("// "), plan.seed),
        format!("It fails by: {signature}."),
    ];
    lines.splice(1..1, preface(assessment).map(|preface| format!("{preface}.")));
    for check in &assessment.checks {
        if let Verdict::Violated(violation) = &check.verdict
            && check.name == signature.to_string()
        {
            lines.push(format!("At {}: {}.", violation.time, violation.message));
        }
    }
    for expected in &assessment.expectations {
        if expected.verdict == Judgement::Failed && signature.is_of(expected) {
            lines.push(format!("{}: {}.", expected.text, expected.why));
        }
    }
    lines.push(format!("version: {}", env!("CARGO_PKG_VERSION")));
    lines.push(format!("digest: {}", assessment.digest));
    lines.extend(plan.cluster.implementation.guest_package().map(|package| format!("by: {package}")));
    if let (Some(evidence), Some(_)) = (evidence, signature.rule()) {
        lines.push(String::new());
        lines.push("Chain of causes:".to_owned());
        let led = evidence.records.iter().filter(|record| evidence.chain.contains(&record.id));
        let last = led.clone().skip(led.count().saturating_sub(STORY));
        lines.extend(last.map(|record| step(record, kind)));
    }
    // The evidence against linearizability is a picture of several lines.
    lines.join("\n").split('\n').map(|line| format!("// {line}").trim_end().to_owned() + "\n").collect()
}

/// A record of a story, without the numbers that matter only in a trace.
fn step(record: &Record, kind: Names<'_>) -> String {
    let is_message = matches!(record.body, Body::Sent { .. } | Body::Delivered { .. });
    let what = if is_message { record.body.gist(kind) } else { record.body.line(kind) };
    format!("{:>16} {:<3} {what}", record.time.to_string(), record.node.to_string())
}

/// A comment with the differences between the original plan and the shrunk one.
pub fn cuts(from: &Plan, to: &Plan) -> String {
    let clients = |plan: &Plan| plan.clients.as_ref().map_or(0, |clients| u64::from(clients.count));
    let numbers = [
        ("faults", from.faults.len() as u64, to.faults.len() as u64),
        ("nodes", u64::from(from.cluster.nodes()), u64::from(to.cluster.nodes())),
        ("clients", clients(from), clients(to)),
    ];
    let (mut cut, mut changed) = (Vec::new(), Vec::new());
    for (what, before, after) in numbers {
        let list = if after < before { &mut cut } else { &mut changed };
        list.extend((before != after).then(|| format!("{what} {before} -> {after}")));
    }
    let list = if to.duration < from.duration { &mut cut } else { &mut changed };
    let durations = format!("duration {} -> {}", from.duration, to.duration);
    list.extend((from.duration != to.duration).then_some(durations));
    changed.extend((from.seed != to.seed).then(|| format!("seed {} -> {}", from.seed, to.seed)));
    let lines = [("Cut", cut), ("Changed", changed)];
    let lines = lines.iter().filter(|(_, what)| !what.is_empty());
    let text: String = lines.map(|(name, what)| format!("// {name}: {}.\n", what.join(", "))).collect();
    if text.is_empty() { text } else { format!("//\n{text}") }
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_core::property::Property;
    use squall_core::time::Duration;
    use squall_language::scenario;

    #[test]
    fn every_line_of_a_head_is_a_comment() {
        let (plan, _) = scenario::read(squall_scenarios::script("local-read")).expect("a scenario");
        let found = crate::shrink::attempt::find(&plan);
        let failed = (&found.assessment, found.evidence.as_ref());
        let signature = Signature::Safety(Property::Linearizability);
        let head =
            head("x.ron", &plan, &signature, failed, &|kind| squall_runner::kind_name(kind).to_owned());
        assert!(head.contains("\n// operation "), "the evidence has several lines:\n{head}");
        assert!(head.lines().all(|line| line.starts_with("//")), "{head}");
        assert_eq!(scenario::read(&(head + &scenario::write(&plan))).expect("a scenario").0, plan);
    }

    #[test]
    fn a_run_with_many_kinds_of_faults_gets_a_name_that_can_be_read() {
        let actions = ["Crash", "Pause", "Mute", "Deaf", "DiskStall", "DiskFull", "Hang", "Wipe"];
        let faults = actions.iter().zip(1..);
        let faults =
            faults.map(|(action, at)| format!(r#"(at: "{at}s", for: "1ms", do: {action}(Node(1)))"#));
        let text = format!(
            r#"(format: 1, name: "x", duration: "9s", cluster: (voters: 3), faults: [{}])"#,
            Vec::from_iter(faults).join(", ")
        );
        let (plan, _) = scenario::read(&text).expect("a scenario");

        let plan = named(plan, &Signature::Safety(Property::Linearizability), false);
        assert_eq!(
            scenario::read(&scenario::write(&plan)).expect("a scenario").0.name,
            "linearizability-8-faults"
        );
    }

    #[test]
    fn growth_counts_as_a_change() {
        let text = r#"(format: 1, name: "x", duration: "5s", cluster: (voters: 3), clients: (count: 2),
            faults: [(at: "1s", for: "1s", do: Crash(Leader))])"#;
        let (plan, _) = squall_language::scenario::read(text).expect("a scenario");
        assert_eq!(cuts(&plan, &plan), "");
        let longer = Plan { seed: 7, duration: Duration::from_secs(6), faults: Vec::new(), ..plan.clone() };
        let expected = "//\n// Cut: faults 1 -> 0.\n// Changed: duration 5s -> 6s, seed 0 -> 7.\n";
        assert_eq!(cuts(&plan, &longer).replace(&format!("seed {}", plan.seed), "seed 0"), expected);
        let shorter = Plan { duration: Duration::from_secs(1), ..plan.clone() };
        assert_eq!(cuts(&plan, &shorter), "//\n// Cut: duration 5s -> 1s.\n");
    }
}
