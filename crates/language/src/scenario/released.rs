//! Findings, resolved runs and baselines that earlier releases wrote keep their meaning.
//!
//! Releases up to 0.1.21 passed a run that lost data under a waiver, or that tested nothing. Up to 0.1.22,
//! `like` brought no transport. Their files could not say so, and the reader says it for them.

use super::edit::{Key, with_value};
use super::meaning_of;
use super::notes::Notes;
use super::path::NETWORK;
use super::schema::Scenario;
use super::vocabulary::Language;
use squall_core::plan::{Plan, Transport};

/// The last release without `allow_data_loss`.
const LAST_LENIENT: [u64; 3] = [0, 1, 21];

/// The last release in which `like` brought no transport.
const LAST_WITHOUT_TRANSPORT: [u64; 3] = [0, 1, 22];

/// The number that stands for all releases that named none in the comment at the head of a file.
const UNNAMED: &str = "0.1.21";

/// Adds to a scenario what its `text` would say if this version had written it.
pub(super) fn keep_transport(scenario: &mut Scenario, text: &str, notes: &Notes<'_>) {
    let finder = scenario.found.as_ref().map(|found| found.version.as_str());
    let writer = writer_of_script(text).map(|(_, version)| version).or(finder);
    if writer.is_some_and(predates_transport_of_systems) && !names_transport(notes) {
        scenario.network.transport = Transport::Datagrams;
    }
}

/// The same for the plan of that text.
pub(super) fn keep_verdict(plan: &mut Plan, text: &str) {
    let script = writer_of_script(text).filter(|(_, version)| is_at_most(version, LAST_LENIENT));
    let is_finding = plan.found.as_ref().is_some_and(|found| is_at_most(&found.version, LAST_LENIENT));

    plan.allows_data_loss |= (script.is_some() || is_finding) && plan.can_lose_data();
    plan.passes_untested = matches!(script, Some((WrittenRun::Resolved, _)));
}

/// Whether `like` brought no transport in this version.
pub fn predates_transport_of_systems(version: &str) -> bool {
    is_at_most(version, LAST_WITHOUT_TRANSPORT)
}

/// The text of a scenario with the transport that it had in such a version; `None` if that is the same.
pub fn with_datagrams(text: &str) -> Option<String> {
    let inherits = |scenario: Scenario, notes: &mut Notes<'_>| {
        scenario.cluster.like.is_some() && !names_transport(notes)
    };
    let path = ["network", "transport"].map(|field| Key::Field(field.into()));
    meaning_of(text, Language::Scenario, inherits).ok()?.0.then(|| with_value(text, &path, "Datagrams"))
}

fn names_transport(notes: &Notes<'_>) -> bool {
    notes.is_written(&NETWORK.field("transport"))
}

/// Whether a version is this release or an earlier one. The package of another implementation may follow
/// its number.
fn is_at_most(version: &str, release: [u64; 3]) -> bool {
    let numbers = version.split(' ').take(1).flat_map(|number| number.split('.')).map(str::parse);
    numbers
        .collect::<Result<Vec<u64>, _>>()
        .is_ok_and(|numbers| numbers.len() == 3 && numbers[..] <= release[..])
}

/// A run that Squall has written down as a scenario.
#[derive(Clone, Copy)]
enum WrittenRun {
    Resolved,
    Shrunk,
}

/// What the comment at the head of a text says that it is, and which version has written it.
fn writer_of_script(text: &str) -> Option<(WrittenRun, &str)> {
    let mut head = text.lines().map(str::trim).take_while(|line| line.starts_with("//"));
    let script = match head.next()? {
        first if first.ends_with(", every fault as it happened.") => WrittenRun::Resolved,
        first if first.starts_with("// Shrunk from ") && first.contains(" with seed ") => WrittenRun::Shrunk,
        _ => return None,
    };
    Some((script, head.find_map(|line| line.strip_prefix("// version: ")).unwrap_or(UNNAMED)))
}

#[cfg(test)]
mod tests {
    use crate::scenario::read;

    /// Whether a scenario with this head and these fields may lose data, and whether it may test nothing.
    fn leniency(head: &str, fault: &str, fields: &str) -> (bool, bool) {
        let text = format!(
            r#"{head}(format: 1, name: "old", duration: "5s", cluster: (voters: 3),
                faults: [(at: "1s", for: "1s", do: {fault}(All))], {fields})"#
        );
        let (plan, _) = read(&text).expect("a scenario");
        (plan.allows_data_loss, plan.passes_untested)
    }

    #[test]
    fn like_brings_tcp_unless_the_file_names_a_transport_or_an_earlier_release_wrote_it() {
        let found = |version| format!(r#"found: (version: "{version}", seed: 0, digest: "{:032}")"#, 0);
        let resolved = "// a.ron with seed 1, every fault as it happened.\n";
        for (head, fields, is_tcp) in [
            (String::new(), String::new(), true),
            (String::new(), "network: (default: (loss: 0.3))".into(), true),
            (String::new(), "network: (transport: Datagrams)".into(), false),
            (String::new(), found("0.1.22"), false),
            (String::new(), found("0.1.22") + ", network: (transport: Tcp)", true),
            (String::new(), found("0.1.23"), true),
            (resolved.into(), String::new(), false),
            (format!("{resolved}// version: 0.1.22\n"), String::new(), false),
            (format!("{resolved}// version: 0.1.23\n"), String::new(), true),
            ("// Shrunk from a.ron with seed 1.\n".into(), String::new(), false),
        ] {
            let text = format!(
                r#"{head}(format: 1, name: "a", duration: "5s", cluster: (like: Etcd, voters: 3), {fields})"#
            );
            let (plan, warnings) = read(&text).unwrap();
            assert_eq!((plan.network.transport.is_tcp(), warnings.len()), (is_tcp, 0), "{text}");
            assert_eq!(read(&crate::scenario::write(&plan)).unwrap().0.network, plan.network, "{text}");
        }
    }

    #[test]
    fn only_findings_of_the_lenient_releases_may_lose_data_without_saying_so() {
        let found = |version| format!(r#"found: (version: "{version}", seed: 0, digest: "{:032}")"#, 0);
        for (version, is_old) in [
            ("0.1.3", true),
            ("0.1.21 with raft 0.7.0", true),
            ("0.1.22", false),
            ("0.2.0", false),
            ("mine", false),
        ] {
            assert_eq!(leniency("", "Amnesia", &found(version)), (is_old, false), "{version}");
        }
        assert_eq!(leniency("", "Crash", &found("0.1.3")), (false, false));
    }

    #[test]
    fn only_resolved_and_shrunk_runs_without_a_version_keep_the_old_rules() {
        let first = "// a.ron with seed 1, every fault as it happened.\r\n";
        assert_eq!(leniency(&format!("{first}// verdict: pass\n"), "Amnesia", ""), (true, true));
        assert_eq!(
            leniency(&format!("{first}// version: 0.1.22\n// verdict: pass\n"), "Amnesia", ""),
            (false, false)
        );
        assert_eq!(leniency("", "Amnesia", ""), (false, false));

        let first = "// Shrunk from a.ron with seed 1.\n// It fails by: livelock.\n";
        assert_eq!(leniency(first, "Amnesia", ""), (true, false));
        assert_eq!(leniency(&format!("{first}// version: 0.1.22\n"), "Amnesia", ""), (false, false));
    }
}
