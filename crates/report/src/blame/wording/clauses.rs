//! Makes a clause of each share of a blame, such as "n1 was paused, and messages piled up", and lists them.
//!
//! A share has *evidence*: the stretches of time in which its fault or setting hindered something. If such a
//! stretch is only a backlog, its `root` is the stretch of the fault that built the backlog up.

use super::faults::{befell_links, describe_on_links};
use super::nodes_of;
use super::settings::describe_backoff;
use crate::blame::Share;
use crate::blame::evidence::Evidence;
use crate::blame::history::History;
use crate::blame::period::Period;
use squall_core::collections::SharedSort;
use squall_core::ids::NodeSet;
use squall_core::time::Time;
use squall_core::trace::{Origin, Setting};
use squall_judges::format::moment;
use squall_judges::measure::ledger::{Grip, OPEN, Stretch};

/// Number of faults from which a storm hits "again and again".
const MANY_FAULTS: usize = 3;

/// The part of a share's evidence that its clause describes.
struct Described {
    evidence: Vec<Evidence>,
    /// The period to which the clause is limited; none if it may describe any time.
    within: Option<Period>,
}

impl History<'_> {
    /// The [clauses](Self::clause) of these shares as one list; none if there are no shares.
    pub(super) fn list(&self, shares: &[&Share], old_before: Time) -> Option<String> {
        list_with(shares, |share| self.clause(share, old_before))
    }

    /// Removes from `shares` those whose clause would repeat that of a share which is `named` already.
    pub(super) fn drop_repeats(&self, shares: &mut Vec<&Share>, named: &[&Share], old_before: Time) {
        let is_repeat = |share: &Share| {
            let clause = self.clause(share, old_before);
            let mut others = named.iter().map(|other| self.clause(other, old_before));
            others.any(|other| other == clause || adds_effect_to(&other, &clause))
        };
        shares.retain(|share| !is_repeat(share));
    }

    /// What the fault or setting of a share did.
    ///
    /// A fault that began before the time `old_before` is worded as a state, not as an event: "n1 was down"
    /// instead of "n1 crashed".
    pub(super) fn clause(&self, share: &Share, old_before: Time) -> String {
        let mut described = described_evidence(share);
        if share.fault().is_none() {
            return self.describe_setting(&described.evidence, described.within);
        }

        let lagging = take_lags_of_earlier_faults(&mut described.evidence, old_before);
        let Some(clause) = self.describe_faults(&described.evidence, share.period, old_before) else {
            return String::new();
        };
        let clause = self.with_aftermath(clause, &described, share.period, old_before);
        if lagging.is_empty() { clause } else { format!("{clause} while {lagging} had yet to catch up") }
    }

    /// What the faults behind this evidence did. They are one scripted fault, or the faults of one storm.
    /// None if no fault is behind the evidence.
    fn describe_faults(&self, evidence: &[Evidence], period: Period, old_before: Time) -> Option<String> {
        let mut origins: Vec<Origin> = evidence.iter().map(|piece| piece.root.by).collect();
        origins.sort_shared();
        origins.dedup();

        // The faults of a storm are alike, so the last speaks for all.
        let last = self.fault(*origins.last()?)?;
        let hits_same_links =
            |by: &Origin| self.fault(*by).is_some_and(|fault| fault.directed == last.directed);

        let mut clause = if !last.nodes.is_empty() {
            let is_old = origins.len() == 1 && last.from_ns.is_some_and(|began| began < old_before.nanos());
            self.describe_on_nodes(last, evidence, is_old.then_some(period))
        } else if origins.iter().all(hits_same_links) {
            describe_on_links(last, evidence, self.plan.cluster.nodes())
        } else {
            format!("links {}", befell_links(last.action).plural)
        };

        if origins.len() >= MANY_FAULTS {
            clause += " again and again";
        }
        Some(clause)
    }

    /// What the member with this lag had to do.
    pub(super) fn to_catch_up(&self, lag: &Stretch) -> &'static str {
        let needs_snapshot =
            lag.channel.nodes().any(|node| self.headway.was_outrun(node, (lag.from, lag.to)));
        if needs_snapshot { "to catch up by snapshot" } else { "to catch up" }
    }

    /// Extends the `clause` of a fault by what the fault left behind, such as a backlog, if that is all that
    /// stood in the way for some time of the `period`.
    ///
    /// "n1 was paused" becomes "n1 was paused, and messages piled up" for a full inbox. "n3 was cut off"
    /// becomes "n3 had yet to catch up after n3 was cut off" for a lag.
    fn with_aftermath(
        &self,
        clause: String,
        described: &Described,
        period: Period,
        old_before: Time,
    ) -> String {
        let outlasts_fault = |piece: &Evidence| {
            let time_after_fault = piece.stretch.to.min(period.to).since(piece.root.to);
            piece.is_indirect() && time_after_fault > self.min_election_timeout()
        };
        let is_all_indirect = described.evidence.iter().all(Evidence::is_indirect);

        // Always say if the leader calls one follower at a time. Otherwise the reader can't see why one
        // follower held up all others. Likewise, only TCP's backoff explains why a little loss stopped a
        // link.
        let is_worth_naming = |piece: &&Evidence| {
            is_all_indirect
                || outlasts_fault(piece)
                || piece.stretch.by == Origin::Setting(Setting::SerialCalls)
                || piece.stretch.by == Origin::Setting(Setting::TcpBackoff) && piece.root.grip == Grip::Drops
        };
        let Some(aftermath) = described.evidence.iter().find(is_worth_naming) else { return clause };
        let Evidence { stretch, root } = aftermath;

        // "n1 was down" would be untrue of a node that was back when the period began.
        let takes_down = self.fault(root.by).is_some_and(|fault| fault.action.takes_down());
        let over_by = if takes_down && root.from < old_before { period.from } else { old_before };

        match stretch.by {
            // It goes without saying that a flood or a slow host (`Grip::Changes`) fills an inbox. Mention
            // the overload only if it outlasted the fault.
            Origin::Setting(Setting::Inbox) if root.grip == Grip::Changes => {
                if outlasts_fault(aftermath) {
                    format!("{clause} until {}, and the overload outlasted that", moment(root.to))
                } else {
                    clause
                }
            }
            Origin::Setting(Setting::Inbox) => format!("{clause}, and messages piled up"),
            Origin::Setting(Setting::TcpBackoff) => {
                format!("{clause}, so {}", describe_backoff(&described.evidence))
            }
            Origin::Setting(_) => {
                format!("{clause}, so {}", self.describe_setting(&[*aftermath], described.within))
            }
            _ if is_all_indirect && is_old_lag(aftermath, over_by.max(old_before)) => {
                format!(
                    "{} had yet {} after {clause}",
                    nodes_of([stretch.channel]),
                    self.to_catch_up(stretch)
                )
            }
            _ => clause,
        }
    }
}

/// Whether the evidence is the lag of a member, and the fault that caused the lag was over by this time.
fn is_old_lag(piece: &Evidence, time: Time) -> bool {
    let is_lag = piece.is_indirect() && !matches!(piece.stretch.by, Origin::Setting(_));
    is_lag && piece.stretch.from <= time && piece.root.to <= time
}

/// Takes the lags out of a storm's evidence that its earlier faults have left, if a later fault did more.
/// Returns the members that only lagged: "n1 n2 crashed" would say that they were down, too.
fn take_lags_of_earlier_faults(evidence: &mut Vec<Evidence>, old_before: Time) -> NodeSet {
    let (lags, others): (Vec<Evidence>, Vec<Evidence>) =
        evidence.iter().partition(|piece| is_old_lag(piece, old_before));
    let is_of_other_fault = |lag: &Evidence| others.iter().all(|piece| piece.root.by != lag.root.by);
    if others.is_empty() || !lags.iter().all(is_of_other_fault) {
        return NodeSet::EMPTY;
    }

    let lagging = nodes_of(lags.iter().map(|lag| lag.stretch.channel));
    let hit = nodes_of(others.iter().map(|piece| piece.root.channel));
    *evidence = others;
    lagging.iter().filter(|node| !hit.contains(*node)).collect()
}

/// The evidence that the clause of a share describes. For a source that prolonged a period, that is only what
/// it did from the beginning of that period on.
fn described_evidence(share: &Share) -> Described {
    let reaches_period = |piece: &Evidence| piece.stretch.to > share.period.from;

    let mut evidence = share.evidence.clone();
    if share.is_trigger || !evidence.iter().any(reaches_period) {
        return Described { evidence, within: None };
    }

    evidence.retain(reaches_period);
    Described { evidence, within: Some(share.period) }
}

/// The clauses of these shares as one list, such as "A, B, and C"; none if there are no shares. Faults come
/// in the order in which they began, and settings last. Each clause comes once.
pub(super) fn list_with(shares: &[&Share], clause_of: impl Fn(&Share) -> String) -> Option<String> {
    let mut shares = shares.to_vec();
    shares.sort_shared_by_key(|share| share.fault().map_or(OPEN, |fault| fault.from));

    let mut clauses: Vec<String> = Vec::new();
    for share in shares {
        let clause = clause_of(share);
        if !clauses.contains(&clause) {
            clauses.push(clause);
        }
    }

    let all = clauses.clone();
    clauses.retain(|clause| !all.iter().any(|other| adds_effect_to(other, clause)));

    let last = clauses.pop()?;
    Some(if clauses.is_empty() { last } else { format!("{}, and {last}", clauses.join(", ")) })
}

/// Whether `longer` is "A, so B" for the clause "A", which then adds nothing beside it.
fn adds_effect_to(longer: &str, clause: &str) -> bool {
    longer.strip_prefix(clause).is_some_and(|rest| rest.starts_with(", so "))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::blame::Source;
    use crate::blame::fixtures::{link, ms, period, stretch};
    use crate::blame::suspect::Suspect;
    use squall_core::time::Duration;
    use squall_core::trace::FaultSource;

    /// A share without evidence in the period from 100 ms to 200 ms.
    fn share(source: Source) -> Share {
        let period = period(100, 200);
        Share { source, time: Duration::ZERO, is_trigger: false, record: None, evidence: Vec::new(), period }
    }

    fn fault(name: &str, began: u64) -> Share {
        share(Source::Fault(Suspect { source: FaultSource::Fault(0), from: ms(began), name: name.into() }))
    }

    #[test]
    fn a_list_has_each_clause_once_in_order_of_time_and_settings_last() {
        let name = |share: &Share| share.fault().map_or("loss".into(), |fault| fault.name.clone());
        let shares =
            [share(Source::Setting(Setting::Loss)), fault("cut", 9), fault("crash", 5), fault("cut", 7)];

        assert_eq!(list_with(&shares.each_ref(), name).as_deref(), Some("crash, cut, and loss"));
        assert_eq!(list_with(&[&shares[1]], name).as_deref(), Some("cut"));
        assert_eq!(list_with(&[], name), None);
    }

    #[test]
    fn only_a_trigger_is_also_described_by_what_it_did_before_the_period() {
        let loss = |period| Evidence::direct(stretch(Origin::Fault(0), Grip::Drops, link(1, 2), period));
        let evidence = vec![loss(period(0, 100)), loss(period(90, 110))];
        let prolonging = Share { evidence: evidence.clone(), ..fault("loss", 0) };
        let trigger = Share { is_trigger: true, ..prolonging.clone() };

        assert_eq!(described_evidence(&prolonging).evidence, evidence[1..]);
        assert_eq!(described_evidence(&trigger).evidence, evidence);
    }
}
