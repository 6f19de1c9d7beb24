//! Whether a placement rule of Kubernetes selects the servers' pods. It keeps apart only those that it
//! selects.
//!
//! By `LabelSelectorAsSelector` in apimachinery, the scheduler's `podtopologyspread/common.go`, and the
//! description of `PodAffinityTerm`.

use super::sections::Section;
use super::settings::Setting;
use super::syntax::is_unrendered;
use squall_core::plan::System;
use std::collections::BTreeMap;

/// The labels that controllers add. The first ones differ from pod to pod.
const OF_EACH_POD: [&str; 2] = ["statefulset.kubernetes.io/pod-name", "apps.kubernetes.io/pod-index"];
const OF_REVISION: [&str; 2] = ["controller-revision-hash", "pod-template-hash"];

/// The labels by which charts and operators tell their programs apart.
const OF_PROGRAM: [&str; 4] = ["app", "component", "app.kubernetes.io/name", "app.kubernetes.io/component"];

/// Whether a topology spread constraint or a term of an anti-affinity selects the pods that it is written
/// for. `own` are the settings of their member.
pub(super) fn selects_servers(system: System, rule: &Section<'_>, own: &[&Setting]) -> bool {
    let own = Vec::from_iter(own.iter().copied().filter(|setting| setting.part == rule.head.part));
    let value = |name: &str| {
        own.iter().find(|setting| setting.name == name).map(|setting| setting.entry.value.as_str())
    };
    let is_spread = rule.head.last() == "topology-spread-constraints";

    // TiDB Operator writes the selector itself.
    if is_spread && value("kind") == Some("TidbCluster") {
        return true;
    }
    let Some(selector) = rule.inner().find(|section| section.head.last() == "label-selector") else {
        return false;
    };

    // Without `metadata.namespace` the pods may be in any of them.
    let namespaces = Vec::from_iter(rule.fields("namespaces").map(|name| name.entry.value.as_str()));
    let is_listed = |own: &str| namespaces.iter().any(|name| *name == own || is_unrendered(name));
    let has_namespace_selector = rule.fields("namespace-selector").next().is_some();
    if !namespaces.is_empty() && !has_namespace_selector && !value("metadata.namespace").is_none_or(is_listed)
    {
        return false;
    }

    let stated = own.iter().filter(|setting| !setting.name.contains("volume-claim-templates.")).filter_map(
        |setting| {
            let holders =
                ["template.metadata.labels.", "spec.selector.matchLabels.", "podLabels.", "extraLabels."];
            let of_pod =
                setting.entry.key.strip_prefix("metadata.labels.").filter(|_| value("kind") == Some("Pod"));
            let name =
                holders.iter().find_map(|holder| Some(setting.entry.key.split_once(holder)?.1)).or(of_pod)?;
            Some((name, setting.entry.value.as_str()))
        },
    );
    let is_manifest = own.iter().any(|setting| setting.name.ends_with("spec.containers"));
    let pods = Pods { system, labels: stated.collect(), has_other_labels: !is_manifest };

    let mut requirements = Vec::new();
    for label in selector.below("match-labels") {
        let name = label.entry.key.split_once("matchLabels.").unwrap_or_default().1;
        requirements.push(pods.meet(name, "In", &[&label.entry.value]));
    }
    for expression in selector.inner().filter(|section| section.head.last() == "match-expressions") {
        let [name, operator] = ["key", "operator"].map(|key| expression.value(key).unwrap_or_default());
        let values = Vec::from_iter(expression.fields("values").map(|value| value.entry.value.as_str()));
        requirements.push(pods.meet(name, operator, &values));
    }

    // These ask for the pod's own value of a label, or for another one. A label that it lacks is skipped.
    let present = |list| {
        rule.fields(list).map(|name| name.entry.value.as_str()).filter(|name| pods.meet(name, "Exists", &[]))
    };
    requirements.extend(present("match-label-keys").map(|name| !OF_EACH_POD.contains(&name)));
    requirements.extend(present("mismatch-label-keys").map(|name| OF_EACH_POD.contains(&name)));

    // An empty selector matches all pods. But since Kubernetes 1.27 most releases count none for a spread.
    requirements.iter().all(|is_met| *is_met) && !(is_spread && requirements.is_empty())
}

struct Pods<'a> {
    system: System,
    labels: BTreeMap<&'a str, &'a str>,
    /// Whether a chart or an operator adds labels that the files don't show.
    has_other_labels: bool,
}

impl Pods<'_> {
    /// Whether all of them meet a requirement on a label.
    fn meet(&self, name: &str, operator: &str, values: &[&str]) -> bool {
        let is_added = OF_EACH_POD.contains(&name) || OF_REVISION.contains(&name);
        let may_be_added = self.has_other_labels
            && (name.starts_with("app.kubernetes.io/")
                || ["app", "component", "release", "chart"].contains(&name));
        let names_servers = |value: &str| {
            let names = ["server", "tidb-cluster", &self.system.name().to_lowercase()];
            !OF_PROGRAM.contains(&name) || names.contains(&value) || is_unrendered(value)
        };
        let has_value = match self.labels.get(name) {
            Some(own) => values.contains(own),
            None => may_be_added && values.iter().any(|value| names_servers(value)),
        };

        let exists = is_added || may_be_added || self.labels.contains_key(name);
        match operator {
            "In" => has_value,
            "NotIn" => !has_value && !OF_EACH_POD.contains(&name),
            "Exists" => exists,
            "DoesNotExist" => !exists,
            _ => false,
        }
    }
}
