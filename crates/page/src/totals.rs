//! The figures of a whole run: what clients got, and what each fault and each defence did.

use serde::Serialize;
use squall_judges::format::{counted, percent, short};
use squall_report::Report;

/// Lines of text by their subject. The page leaves out a subject without lines.
#[derive(Default, Serialize)]
pub(super) struct Totals {
    clients: Vec<String>,
    faults: Vec<String>,
    defences: Vec<String>,
}

impl Totals {
    pub(super) fn new(report: &Report) -> Self {
        let mut totals = Self { clients: service_lines(report), ..Self::default() };
        for effect in report.effects.iter().filter(|effect| effect.took_effect) {
            let lines = if effect.action.is_some() { &mut totals.faults } else { &mut totals.defences };
            lines.push(format!("{}: {}", effect.title(), effect.text));
        }
        totals
    }
}

fn service_lines(report: &Report) -> Vec<String> {
    let clients = &report.clients;
    let (Some(done), Some(time)) = (clients.share_of_operations(), clients.share_of_time()) else {
        return Vec::new();
    };

    let mut lines = vec![
        format!("{} of {} succeeded", percent(done), counted(clients.operations, "operation")),
        format!("service {} of the time", percent(time)),
    ];
    if !report.client_outages.is_empty() {
        let periods = counted(report.client_outages.len() as u64, "period");
        lines.push(format!("outages: {} in {periods}", short(clients.downtime)));
    }
    lines.extend(clients.mean_wait.map(|wait| format!("wait: {} on average", short(wait))));
    if let Some(median) = clients.latency_p50 {
        let tail = clients.latency_p99.map_or(String::new(), |p99| format!(", p99 {}", short(p99)));
        lines.push(format!("latency: p50 {}{tail}", short(median)));
    }
    lines
}
