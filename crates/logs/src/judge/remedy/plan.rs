//! The least drastic steps from the members' last states to a working quorum. It knows nothing of logs.
//!
//! - Members come back with their own data before anything else happens.
//! - The membership changes only with a quorum, and never so that fewer failures are tolerated.
//! - Only data that is unusable already is set aside.
//! - A recovery, which can lose writes, is left for when no quorum can come back.

/// What a member needs in order to work.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Condition {
    /// Nothing is known against it.
    Sound,
    Sealed,
    Stopped,
    /// It has its data, but something holds it back, such as a full disk or a certificate.
    Impaired,
    /// It does not answer, and no line of its own says why.
    Missing,
    /// It was added, and has never answered.
    NeverRan,
    /// Its data is lost or damaged.
    Damaged,
    /// It has the data and the id of another member.
    Copy,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Seat {
    pub(super) votes: bool,
    pub(super) condition: Condition,
}

/// What to do with a member. A plan has its actions in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Action {
    Stop,
    Unseal,
    Start,
    Repair,
    Find,
    /// Gives up on this member, and forces a new cluster from the remaining data or a backup.
    Recover,
    Remove,
    /// Removes it, and adds it again without its data.
    Replace,
    Promote,
}

/// The actions in order, each with the index of its seat.
pub(super) fn plan(seats: &[Seat]) -> Vec<(Action, usize)> {
    let voters_in = |conditions: &[Condition]| {
        seats.iter().filter(|seat| seat.votes && conditions.contains(&seat.condition)).count()
    };
    let voters = seats.iter().filter(|seat| seat.votes).count();
    let unusable = voters_in(&[Condition::Damaged, Condition::Copy]);
    let never_ran = voters_in(&[Condition::NeverRan]);
    let needs_new_voters = (unusable + never_ran) * 2 >= voters;
    let is_quorum_lost = unusable * 2 >= voters;

    let mut steps = Vec::new();
    for (at, seat) in seats.iter().enumerate() {
        // Two processes with one id can vote twice, so safety comes before the quorum.
        if seat.condition == Condition::Copy {
            steps.push((Action::Stop, at));
        }
        let action = match seat.condition {
            Condition::Sound => continue,
            Condition::Sealed => Action::Unseal,
            Condition::Stopped => Action::Start,
            Condition::Impaired => Action::Repair,
            Condition::Missing => Action::Find,
            Condition::NeverRan if needs_new_voters => Action::Start,
            Condition::NeverRan => Action::Remove,
            Condition::Damaged | Condition::Copy if is_quorum_lost => Action::Recover,
            Condition::Damaged | Condition::Copy => Action::Replace,
        };
        steps.push((action, at));
    }

    // One more voter tolerates one more failure only if their number was even.
    let remaining = if needs_new_voters { voters } else { voters - never_ran };
    if remaining % 2 == 0 && !is_quorum_lost {
        let learner = seats.iter().position(|seat| !seat.votes && seat.condition == Condition::Sound);
        steps.extend(learner.map(|at| (Action::Promote, at)));
    }

    steps.sort_unstable();
    steps
}

#[cfg(test)]
mod tests {
    use super::Condition::*;
    use super::*;

    /// Every cluster of one to five voters, with and without a learner.
    fn all_clusters() -> Vec<Vec<Seat>> {
        let grown = |clusters: &[Vec<Seat>], votes| -> Vec<Vec<Seat>> {
            let conditions = [Sound, Sealed, Stopped, Impaired, Missing, NeverRan, Damaged, Copy];
            let with_one_more = |seats: &Vec<Seat>| {
                conditions.map(|condition| [&seats[..], &[Seat { votes, condition }]].concat())
            };
            clusters.iter().flat_map(with_one_more).collect()
        };

        let mut all = Vec::new();
        let mut of_size = vec![Vec::new()];
        for _ in 1..=5 {
            of_size = grown(&of_size, true);
            all.extend(grown(&of_size, false));
            all.extend(of_size.clone());
        }
        all
    }

    /// The number of working voters beyond a quorum; negative without one.
    fn margin(seats: &[Seat]) -> isize {
        let voters = seats.iter().filter(|seat| seat.votes);
        let quorum = voters.clone().count() / 2 + 1;
        voters.filter(|seat| seat.condition == Sound).count() as isize - quorum as isize
    }

    /// Carries out an action as a real cluster would, and fails if that would refuse it or lose good data.
    fn carry_out(action: Action, at: usize, seats: &mut [Seat]) {
        let has_quorum = margin(seats) >= 0;
        let Seat { votes, condition } = seats[at];
        seats[at] = match (action, condition) {
            (Action::Stop, Copy) => Seat { votes, condition: Damaged },
            (Action::Unseal, Sealed)
            | (Action::Start, Stopped | NeverRan)
            | (Action::Repair, Impaired)
            | (Action::Find, Missing) => Seat { votes, condition: Sound },
            (Action::Remove, NeverRan) if has_quorum => Seat { votes: false, condition },
            (Action::Replace, Damaged) if has_quorum => Seat { votes, condition: Sound },
            (Action::Promote, Sound) if has_quorum && !votes => Seat { votes: true, condition },
            (Action::Recover, Damaged) => Seat { votes, condition: Sound },
            _ => panic!("{action:?} of seat {at} in {seats:?}"),
        };
    }

    #[test]
    fn every_plan_ends_with_all_voters_working_and_no_step_lowers_the_margin() {
        for mut seats in all_clusters() {
            for (action, at) in plan(&seats) {
                let before = margin(&seats);
                carry_out(action, at, &mut seats);
                let least_gain = isize::from(action == Action::Promote);
                assert!(margin(&seats) >= before + least_gain, "{action:?} led to {seats:?}");
            }
            assert!(margin(&seats) >= 0, "{seats:?}");
            assert!(seats.iter().all(|seat| !seat.votes || seat.condition == Sound), "{seats:?}");
        }
    }

    #[test]
    fn a_recovery_is_proposed_only_if_all_gentler_steps_together_give_no_quorum() {
        for mut seats in all_clusters() {
            let recovers = plan(&seats).iter().any(|(action, _)| *action == Action::Recover);
            for seat in seats.iter_mut().filter(|seat| !matches!(seat.condition, Damaged | Copy)) {
                seat.condition = Sound;
            }
            assert_eq!(recovers, margin(&seats) < 0, "{seats:?}");
        }
    }
}
