//! A report together with the facts that `Report` has no fields for.

use super::groups::GroupService;
use super::lost_writes::LostWrites;
use super::{Judges, Report};
use std::cmp::Ordering;
use std::ops::Deref;

/// A [`Report`] and further facts about its run. Programs may write out a `Report` field by field, so new facts go here.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ExtendedReport {
    /// The report.
    pub report: Report,
    /// The acknowledged writes that were lost; none if there are none, or if they were not counted.
    pub lost_writes: Option<LostWrites>,
    /// The service of each named group of clients, then of the clients in no group, then of single clients that were cut off.
    pub groups: Vec<GroupService>,
}

impl ExtendedReport {
    /// Extends the report that was made from these judges. A [`WriteAudit`](super::WriteAudit) finds the lost writes.
    pub fn new(report: Report, judges: &Judges, lost_writes: Option<LostWrites>) -> Self {
        let groups = judges.metrics().groups(report.end());
        Self { report, lost_writes, groups }
    }

    /// The group with the longest time without service; of several, the one with the lowest share of operations done.
    pub fn worst_group(&self) -> Option<&GroupService> {
        let asked = self.groups.iter().filter(|group| group.invoked > 0);
        asked.min_by(|a, b| b.downtime().cmp(&a.downtime()).then_with(|| by_share(a, b)))
    }

    /// The group with the lowest share of operations done.
    pub fn least_served_group(&self) -> Option<&GroupService> {
        self.groups.iter().filter(|group| group.invoked > 0).min_by(|a, b| by_share(a, b))
    }
}

fn by_share(a: &GroupService, b: &GroupService) -> Ordering {
    (u128::from(a.done) * u128::from(b.invoked)).cmp(&(u128::from(b.done) * u128::from(a.invoked)))
}

/// The report without further facts.
impl From<Report> for ExtendedReport {
    fn from(report: Report) -> Self {
        Self { report, lost_writes: None, groups: Vec::new() }
    }
}

impl Deref for ExtendedReport {
    type Target = Report;

    fn deref(&self) -> &Report {
        &self.report
    }
}
