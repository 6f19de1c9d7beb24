//! Findings and resolved runs that releases up to 0.1.21 wrote keep their verdicts.
//!
//! These releases passed a run that lost data under a waiver, or that tested nothing. Their files could not
//! say that this is meant, so the reader says it for them.

use squall_core::plan::Plan;

/// The last release without `allow_data_loss`.
const LAST_LENIENT: [u64; 3] = [0, 1, 21];

/// Adds to a plan what its `text` would say if this version had written it.
pub(super) fn keep_verdict(plan: &mut Plan, text: &str) {
    let origin = first_line_without_version(text).unwrap_or_default();
    let is_resolved = origin.ends_with(", every fault as it happened.");
    let is_shrunk = origin.starts_with("// Shrunk from ") && origin.contains(" with seed ");
    let is_finding = is_shrunk || plan.found.as_ref().is_some_and(|found| is_lenient(&found.version));

    plan.allows_data_loss |= (is_resolved || is_finding) && plan.can_lose_data();
    plan.passes_untested = is_resolved;
}

/// Whether this is one of those releases. The package of another implementation may follow its number.
fn is_lenient(version: &str) -> bool {
    let numbers = version.split(' ').take(1).flat_map(|number| number.split('.')).map(str::parse);
    numbers.collect::<Result<Vec<u64>, _>>().is_ok_and(|numbers| numbers[..] <= LAST_LENIENT[..])
}

/// The first line of the text, unless the comment at its head names a version, as that of later releases
/// does.
fn first_line_without_version(text: &str) -> Option<&str> {
    let mut head = text.lines().map(str::trim).take_while(|line| line.starts_with("//"));
    head.next().filter(|_| head.all(|line| !line.starts_with("// version: ")))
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
