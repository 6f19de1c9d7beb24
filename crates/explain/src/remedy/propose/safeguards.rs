//! Proposes the settings that protect the safety rules, for a run that has broken one.

use super::measures::{Kind, LOG_CHECK};
use super::proposals::Proposals;
use crate::remedy::cost::{Burden, Cost};
use squall_core::plan::{Integrity, Sessions};
use squall_core::replica::ReadBy;
use squall_judges::{Judgement, RunVerdict};
use squall_report::Report;

/// Proposes each safeguard that the plan lacks.
pub(super) fn propose(report: &Report, proposals: &mut Proposals<'_>) {
    // A rule that is waived still fails a run that expects it to hold.
    let mut failed = report.expectations.iter().filter(|expected| expected.verdict == Judgement::Failed);
    if report.verdict != RunVerdict::Safety && !failed.any(|expected| expected.expectation.holds().is_some())
    {
        return;
    }

    let cost = Cost::new(Burden::Slight, LOG_CHECK.1);
    proposals.add(Kind::Setting, LOG_CHECK.0, cost, |plan| {
        plan.cluster.raft.quirks.vote_ignores_logs = false;
    });

    let cost = Cost::new(Burden::Slight, "a round trip for reads");
    proposals.add(Kind::Setting, "reads that a quorum confirms", cost, |plan| {
        let reads = &mut plan.cluster.raft.reads;
        if matches!(reads.by, ReadBy::Lease | ReadBy::Local) {
            reads.by = ReadBy::Index;
        }
        plan.groups_mut().iter_mut().for_each(|group| group.local_reads = false);
    });

    let cost = Cost::new(Burden::Slight, "memory for each client");
    proposals.add(Kind::Setting, "sessions that recognise repeated requests", cost, |plan| {
        if let Some(clients) = plan.clients.as_mut().filter(|clients| clients.repeat()) {
            clients.sessions.get_or_insert(Sessions { most: 1_000 });
        }
    });

    // The real systems have no sessions.
    let cost = Cost::new(Burden::Risk, "an operation fails if its node stays silent");
    proposals.add(Kind::Removal, "clients that repeat no unanswered request", cost, |plan| {
        let is_real = plan.cluster.system.is_some();
        if let Some(clients) = plan.clients.as_mut().filter(|clients| is_real && clients.sessions.is_none()) {
            clients.retry_after = None;
        }
    });

    let cost = Cost::new(Burden::Work, "nodes with another list have to join anew");
    proposals.add(Kind::Setting, "the same list of voters on all nodes", cost, |plan| {
        plan.cluster.overrides.values_mut().for_each(|own| own.voters = None);
    });

    // A checksum stops damage, but only a key stops an attacker.
    let messages = report.counters.frame_faults;
    if messages.believed > 0 {
        let (name, cost, integrity) = match messages.forged {
            0 => ("checksums on messages", "4 bytes each", Integrity::Crc32c),
            _ => ("authenticated messages", "a shared secret", Integrity::Keyed { secret: "secret".into() }),
        };
        let cost = Cost::new(Burden::Slight, cost);
        proposals.add(Kind::Setting, name, cost, |plan| plan.cluster.integrity = integrity);
    }
}
