//! Keeps the settings that a library has ignored out of a written scenario.
//!
//! In a cluster that is `like` a real system, reading turns off the system's settings that the implementation
//! can't express. If the file stated them as off, it would no longer model that system with Squall's Raft.

use super::described::{Entry, Group, Text};

use super::understand;
use squall_core::plan::{Implementation, Plan};
use squall_core::replica::Options;

/// The file of a plan's `scenario`, without deviations from its system that the implementation makes anyway.
pub(super) fn file(mut scenario: Text, plan: &Plan) -> String {
    let (system, implementation) = (plan.cluster.system, plan.cluster.implementation);
    if system.is_none() || implementation == Implementation::Squall {
        return scenario.file();
    }

    // Settings depend on each other, so only reading shows whether one can go.
    let read = |text: &Text| Some(understand(&text.file(), Some(implementation), |_, _| ()).ok()?.0);
    let Some(meant) = read(&scenario) else { return scenario.file() };
    for entry in Options::ENTRIES {
        if let Some(inherited) = entry.inherited(system)
            && let Some(shorter) = without_deviation(&scenario, entry, inherited)
            && read(&shorter).as_ref() == Some(&meant)
        {
            scenario = shorter;
        }
    }
    scenario.file()
}

/// The scenario without this setting of Raft; `None` if the setting has the `inherited` value.
fn without_deviation(scenario: &Text, entry: &Entry, inherited: &str) -> Option<Text> {
    let mut scenario = scenario.clone();
    let Text::Brackets { items, .. } = field(field(&mut scenario, "cluster")?, "raft")? else { return None };
    let place = items.iter().position(|(name, value)| name == entry.name && value.inline() != inherited)?;
    items.remove(place);
    Some(scenario)
}

fn field<'a>(text: &'a mut Text, wanted: &str) -> Option<&'a mut Text> {
    let Text::Brackets { items, .. } = text else { return None };
    items.iter_mut().find(|(name, _)| name == wanted).map(|(_, value)| value)
}
