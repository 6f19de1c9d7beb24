//! Keeps the comments true in which `squall from` names the settings behind a field.

use squall_core::plan::Plan;
use squall_explain::remedy::rollout::deployable;

/// The text of the `new` plan, with its values in comments such as `// election-timeout = 1000 (default)`.
pub(super) fn with_current_comments(text: &str, old: &Plan, new: &Plan) -> String {
    let Some(system) = new.cluster.system else { return text.into() };
    let before = deployable::values(old, system);
    let mut changed = deployable::values(new, system);
    changed.retain(|value| !before.contains(value));

    let updated = |line: &str| {
        let (start, rest) = line.split_once(" = ")?;
        let name = start.trim_start().strip_prefix("// ")?;
        let (_, value) = changed.iter().find(|(key, _)| name.rsplit('.').next() == Some(key.last()))?;

        // Any further words are the user's.
        let (stated, line_end) = rest.split_at(rest.trim_end().len());
        let is_generated = !name.contains(' ') && !stated.trim_end_matches(" (default)").contains(' ');
        is_generated.then(|| format!("{start} = {}{line_end}", value.trim_matches('"')))
    };
    text.split_inclusive('\n').map(|line| updated(line).unwrap_or_else(|| line.into())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_generated_comments_of_changed_settings_follow() {
        let [old, new] = ["2", "1"].map(|seconds| {
            let text = format!(
                r#"(format: 1, name: "mine", duration: "9s", cluster: (like: Etcd, voters: 3,
                    raft: (election_timeout: ("{seconds}s", "{}s"))))"#,
                2 * seconds.parse::<u32>().unwrap()
            );
            squall_language::scenario::read(&text).unwrap().0
        });
        let kept = "// heartbeat-interval = 100 (default)\n// election-timeout = 500 was too short\n";
        assert_eq!(
            with_current_comments(&format!("  // election-timeout = 2000\r\n{kept}"), &old, &new),
            format!("  // election-timeout = 1000\r\n{kept}")
        );
    }
}
