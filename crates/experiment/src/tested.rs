//! What the runs of a plan test, in words.

use squall_core::plan::{Arrival, Integrity, Plan};
use squall_judges::parameters;
use squall_language::scenario::write_test;

/// Settings, each with its name and its lines.
pub type Tested = Vec<(&'static str, Vec<String>)>;

/// The parameters of a plan, with its load and each of its faults, and then its goal.
pub fn tested(plan: &Plan) -> Tested {
    let [faults, storms, goal] = write_test(plan);
    let mut all = Tested::new();
    for (name, text) in parameters::of(plan) {
        let mut lines = vec![text];
        match name {
            "call timeout" => all.push(("message checks", vec![integrity(&plan.cluster.integrity).into()])),
            "clients" => all.extend(load(plan).map(|load| ("load", vec![load]))),
            "faults" => lines.extend(faults.iter().chain(&storms).cloned()),
            _ => {}
        }
        all.push((name, lines));
    }
    all.push(("goal", if goal.is_empty() { vec!["none beyond the safety rules".into()] } else { goal }));
    all
}

const fn integrity(integrity: &Integrity) -> &'static str {
    match integrity {
        Integrity::Unchecked => "none",
        Integrity::Crc32c => "a checksum on each message",
        Integrity::Keyed { .. } => "an authentication code on each message",
    }
}

/// The rate of all clients together; none unless they keep to one.
fn load(plan: &Plan) -> Option<String> {
    let clients = plan.clients.as_ref().filter(|clients| !clients.only_requests)?;
    let Arrival::OpenLoop { mean } = clients.arrival else { return None };
    let rate = (f64::from(clients.count) / mean.as_secs_f64() * 100.0).round() / 100.0;
    Some(format!("{rate} operations a second in all, however slow the answers are"))
}
