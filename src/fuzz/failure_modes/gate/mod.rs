//! The one comparison of two tables, for `--baseline`, `squall diff` and the plan.
//!
//! **Both clusters meet the same faults.** In its own table each has faults that follow its timers, so short
//! timers would seem to gain. The gate therefore makes `runs` of its own, and takes them from a table only
//! where they are the same.
//!
//! **Only the cluster counts.** Names and numbers of nodes do not, since `counterparts` pairs the groups and
//! the expectations. Another load does not, since both clusters get it, unless a row then newly
//! misses its goal.
//!
//! **No cluster fails on the runs that raised the suspicion.** Suspected rows get more on both sides, until
//! one regression is confirmed or all doubts are gone.
//!
//! Only `runs` simulates, and only `text` has words. The rest is pure: a [`Difference`] has a `row_change`
//! for each row, from its `failures` and its `figures`, and the lost `guarantees` of the whole cluster.

mod counterparts;
mod difference;
mod failures;
mod figures;
mod guarantees;
#[cfg(test)]
mod laws;
mod renames;
mod rounds;
mod row_change;
mod runs;
#[cfg(test)]
mod tests;
mod text;

pub(super) use counterparts::in_terms_of;
pub(crate) use difference::Difference;
pub(super) use guarantees::LostGuarantee;
pub(super) use renames::Renames;
pub(super) use rounds::Effort;
pub(super) use row_change::mostly_have_few_runs;
pub(crate) use runs::Gate;
pub(super) use runs::Side;
