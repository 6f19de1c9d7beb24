//! Runs remedies with more and more seeds, and gives further seeds only to those whose result is still open.
//!
//! Dropping a remedy never makes another seem to help. Stopping early could, so it needs evidence that luck
//! gives only once in a thousand times (the boundary of Haybittle and Peto). The tests here show by
//! simulation what both do to verdicts and intervals.
//!
//! If the events don't last for all remedies, the most promising get them, and the others are left out.

use super::goal::{Goal, has_no_effect, helps, is_plainly_worse, may_help};
use super::rounds::rounds;
use crate::remedy::Remedy;
use crate::remedy::propose::measures::Kind;
use squall_core::collections::SharedSort;
use squall_core::statistics::FEWEST_PAIRS;
use squall_experiment::{EARLY_ERROR, Trials, Yardstick};
use std::cmp::Reverse;
use std::ops::Range;

/// Number of seeds that show which remedies are plainly worse.
const FIRST_SEEDS: u64 = 2;

/// Number of seeds that show which remedies have no effect.
const SEEDS_FOR_EFFECT: u64 = 3;

/// The fewest seeds that give a confidence interval.
const SEEDS_FOR_INTERVAL: u64 = FEWEST_PAIRS as u64;

/// Events are set aside to take this many remedies to a verdict.
const FINALISTS: usize = 3;

/// Makes the runs of a race.
pub(crate) trait Track {
    /// Runs the scenario as it stands and with each remedy. Seeds count from 0. `None` if interrupted.
    fn run(&self, remedies: &[&Remedy], seeds: Range<u64>) -> Option<Round>;

    /// The events that further runs may take.
    fn events_left(&self) -> u64 {
        u64::MAX
    }

    /// The cost of a run without a remedy.
    fn usual_cost(&self) -> u64 {
        1
    }

    /// Number of seeds, from the first on, whose runs without a remedy are made and paid for already.
    fn seeds_ahead(&self) -> u64 {
        0
    }
}

/// The runs with some seeds.
pub(crate) struct Round {
    pub(crate) present: Trials,
    /// The runs with each remedy; fewer than there are seeds if the events ran out.
    pub(crate) with_remedy: Vec<Trials>,
}

/// Remedies, and the runs that they have had.
pub(crate) struct Race {
    pub(super) goal: Goal,
    /// Whether remedies drop out. Otherwise each gets all seeds.
    hurries: bool,
    /// The runs without a remedy.
    pub(crate) present: Trials,
    pub(crate) entrants: Vec<Entrant>,
}

/// A remedy in a race.
pub(crate) struct Entrant {
    pub(crate) remedy: Remedy,
    pub(crate) trials: Trials,
    pub(crate) state: State,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum State {
    /// It has had as many seeds as the scenario without a remedy.
    Running,
    /// Its runs show that it needs no more.
    Beaten,
    /// The events did not last for it.
    LeftOut,
}

impl Race {
    /// A race without any runs. If events are short, repairs get the first runs, and then the first remedies.
    pub(crate) fn new(goal: Goal, remedies: Vec<Remedy>, hurries: bool) -> Self {
        let mut race = Self { goal, hurries, present: Trials::default(), entrants: Vec::new() };
        for remedy in remedies {
            race.enter(remedy, Trials::default());
        }
        race
    }

    /// Adds a remedy, with its runs for the seeds that the race has had.
    pub(crate) fn enter(&mut self, remedy: Remedy, trials: Trials) {
        let state = if trials.seeds() == self.present.seeds() { State::Running } else { State::LeftOut };
        self.entrants.push(Entrant { remedy, trials, state });
        self.align();
    }

    /// Measures all runs by one yardstick. By its own latency, a slower cluster would have less downtime.
    fn align(&mut self) {
        let with_remedy = self.entrants.iter_mut().map(|entrant| &mut entrant.trials);
        Yardstick::align(with_remedy.chain([&mut self.present]));
    }

    /// Forgets all runs, to begin again on another track with the remedies that are still running.
    pub(crate) fn restart(&mut self) {
        self.present = Trials::default();
        for entrant in &mut self.entrants {
            entrant.trials = Trials::default();
        }
    }

    /// Goes on until the result is clear, up to this many seeds in all. `None` if interrupted.
    pub(crate) fn go_on(&mut self, seeds: u64, track: &impl Track) -> Option<()> {
        let done = self.present.seeds();
        let first = if self.hurries { 1 } else { seeds };
        for round in rounds(0..seeds, first).filter(|round| round.end > done) {
            let round = round.start.max(done)..round.end;
            let field = self.affordable(&round, track);
            if self.would_lose_verdicts(field.len()) {
                break;
            }

            let remedies: Vec<&Remedy> = field.iter().map(|&place| &self.entrants[place].remedy).collect();
            let results = track.run(&remedies, round)?;
            let finishers =
                results.with_remedy.iter().filter(|trials| trials.seeds() == results.present.seeds()).count();
            if self.would_lose_verdicts(finishers) {
                break;
            }
            self.record(&field, results);

            if self.hurries {
                self.drop_beaten();
                if self.is_decided() {
                    break;
                }
            }
        }
        Some(())
    }

    /// Whether some remedy has passed with every seed, and has met the faults.
    pub(crate) fn has_cure(&self) -> bool {
        self.running()
            .any(|entrant| entrant.trials.always_pass() && !entrant.trials.had_it_easier(&self.present))
    }

    /// The places of all entrants, the most promising first. Variants of a better one come last.
    pub(crate) fn by_promise(&self) -> Vec<usize> {
        let mut places: Vec<usize> = (0..self.entrants.len()).collect();
        places.sort_by_cached_key(|&place| {
            let Entrant { remedy, trials, .. } = &self.entrants[place];
            let passes = self.goal.must_pass.then(|| trials.passes());
            let is_last_resort = self.goal.must_pass && trials.always_pass() && remedy.cost.is_last_resort();
            let change = trials.change_from(&self.present, self.goal.loss()).difference() as i64;

            // Before any run, the likeliest help is to end a fault that is blamed.
            let is_repair = matches!(remedy.kind, Kind::Repair(_));
            (Reverse(passes), is_last_resort, change, Reverse(is_repair))
        });

        let ranked = places.clone();
        places.sort_shared_by_key(|&place| {
            let mut better = ranked.iter().take_while(|&&other| other != place);
            better.any(|&other| self.entrants[other].remedy.is_like(&self.entrants[place].remedy))
        });
        places
    }

    fn running(&self) -> impl Iterator<Item = &Entrant> {
        self.entrants.iter().filter(|entrant| entrant.state == State::Running)
    }

    /// The places of the running entrants for which the events are likely to last through this round.
    fn affordable(&self, round: &Range<u64>, track: &impl Track) -> Vec<usize> {
        let this_round = round.end - round.start;
        let to_verdict = round.end.max(self.goal.fewest_seeds()) - round.start;

        // Before the first runs little speaks for any remedy, so a wide field matters more than finalists.
        let finalists = if round.start == 0 { 1 } else { FINALISTS };
        let without_remedy = to_verdict.saturating_sub(track.seeds_ahead().saturating_sub(round.start));
        let mut left = track.events_left().saturating_sub(track.usual_cost().saturating_mul(without_remedy));
        let mut field = Vec::new();
        for place in self.by_promise() {
            let Entrant { trials, state, .. } = &self.entrants[place];
            let each = if round.start == 0 { track.usual_cost() } else { trials.mean(|run| run.cost) as u64 };
            let cost = each.saturating_mul(if field.len() < finalists { to_verdict } else { this_round });
            if *state == State::Running && cost <= left {
                left -= cost;
                field.push(place);
            }
        }
        field
    }

    /// Whether it is better to stop than to go on with only this many remedies, since the seeds so far are
    /// enough to judge them all.
    fn would_lose_verdicts(&self, going_on: usize) -> bool {
        let running = self.running().count();
        match self.present.seeds() {
            SEEDS_FOR_INTERVAL.. => going_on < running,
            done => done >= self.goal.fewest_seeds() && going_on < running.min(FINALISTS),
        }
    }

    /// Takes the results of a round for the entrants at these places, and leaves out those who lack any.
    fn record(&mut self, field: &[usize], round: Round) {
        self.present.0.extend(round.present.0);
        for (&place, trials) in field.iter().zip(round.with_remedy) {
            self.entrants[place].trials.0.extend(trials.0);
        }
        for entrant in &mut self.entrants {
            if entrant.state == State::Running && entrant.trials.seeds() < self.present.seeds() {
                entrant.state = State::LeftOut;
            }
        }
        self.align();
    }

    fn drop_beaten(&mut self) {
        let has_cure = self.has_cure();
        let Self { goal, present, entrants, .. } = self;
        for Entrant { trials, state, .. } in entrants.iter_mut().filter(|one| one.state == State::Running) {
            let is_beaten = match present.seeds() {
                ..FIRST_SEEDS => false,

                // After a failure a smaller loss is only a consolation, for want of a cure.
                _ if goal.must_pass && trials.passes() > present.passes() => false,
                _ if goal.must_pass && has_cure => true,

                // The first seeds are too few to show more than great harm, or no effect at all.
                FIRST_SEEDS => is_plainly_worse(trials, present, *goal),
                SEEDS_FOR_EFFECT => has_no_effect(trials, present, *goal),
                _ => !may_help(trials, present, *goal),
            };
            if is_beaten {
                *state = State::Beaten;
            }
        }
    }

    /// Whether the winners are beyond doubt. Further seeds are then better spent on confirming them.
    fn is_decided(&self) -> bool {
        let Self { goal, present, .. } = self;
        if present.seeds() < SEEDS_FOR_INTERVAL {
            return false;
        }

        if goal.must_pass && self.running().any(|entrant| entrant.trials.passes() > 0) {
            return self.has_cure() && present.passes() == 0;
        }
        self.running().all(|entrant| helps(&entrant.trials, present, *goal, EARLY_ERROR))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::remedy::FEW_SEEDS;
    use crate::remedy::cost::Burden;
    use squall_core::rng::{Stream, below};
    use squall_experiment::{ERROR, Trial};
    use std::cell::{Cell, RefCell};

    const RACES: u64 = 1_000;

    /// A track whose runs a closure makes up. Each costs one event, and it panics if they are overdrawn.
    struct MadeUp<F>(RefCell<F>, Cell<u64>);

    impl<F: FnMut(Option<&Remedy>) -> Trial> Track for MadeUp<F> {
        fn run(&self, remedies: &[&Remedy], seeds: Range<u64>) -> Option<Round> {
            let run = |remedy| {
                self.1.set(self.1.get() - 1);
                Trial { cost: 1, ..self.0.borrow_mut()(remedy) }
            };
            let mut round =
                Round { present: Trials::default(), with_remedy: vec![Trials::default(); remedies.len()] };
            for _ in seeds {
                round.present.0.push(run(None));
                for (trials, remedy) in round.with_remedy.iter_mut().zip(remedies) {
                    trials.0.push(run(Some(*remedy)));
                }
            }
            Some(round)
        }

        fn events_left(&self) -> u64 {
            self.1.get()
        }
    }

    fn raced(mut race: Race, events: u64, run: impl FnMut(Option<&Remedy>) -> Trial) -> Race {
        race.go_on(20, &MadeUp(RefCell::new(run), Cell::new(events))).unwrap();
        race
    }

    #[test]
    fn scarce_events_go_to_the_best_remedy_and_nothing_is_said_of_those_left_out() {
        let remedies: Vec<Remedy> =
            (1..=9).map(|gain| Remedy::example(&"+".repeat(gain), Burden::Work)).collect();
        for events in 28..110 {
            let race = raced(Race::new(Goal::SERVICE, remedies.clone(), true), events, |remedy| {
                let gain = remedy.map_or(0, |remedy| remedy.measure.name.len() as u64);
                Trial { leaderless: 1_000 - 100 * gain, ..Trial::default() }
            });
            assert_eq!(race.entrants[8].trials.seeds(), SEEDS_FOR_INTERVAL, "{events}");
            assert!(race.entrants.iter().all(|entrant| entrant.state != State::Beaten), "{events}");
        }
    }

    /// What came of many races of one remedy.
    #[derive(Debug, Default)]
    struct Shares {
        /// The percentage of races in which the remedy seemed to help.
        helps: f64,
        /// The percentage of its confidence intervals that held the true gain.
        covered: f64,
        /// Its mean number of runs.
        runs: f64,
    }

    /// A run with an outage of about 500, less what a remedy has `saved`. One election in ten splits its
    /// votes.
    fn random_trial(stream: &mut Stream, saved: i64) -> Trial {
        let [wait, splits] = stream.words();
        let split_vote = if below(splits, 10) == 0 { 250 } else { 0 };
        let outage = 400 + below(wait, 150) + split_vote;
        Trial { length: 20_000, leaderless: outage.saturating_add_signed(-saved), ..Trial::default() }
    }

    /// Races a remedy that saves this much of each outage. Runs with and without it have separate luck.
    fn shares(saved: i64, hurries: bool) -> Shares {
        let mut shares = Shares::default();
        let mut intervals = 0.0;
        let remedies = vec![Remedy::example("any", Burden::Work)];
        for number in 0..RACES {
            let mut stream = Stream::new(number, "race", 0, 0);
            let Race { present, entrants, .. } =
                raced(Race::new(Goal::SERVICE, remedies.clone(), hurries), u64::MAX, |remedy| {
                    random_trial(&mut stream, remedy.map_or(0, |_| saved))
                });

            let remedy = &entrants[0].trials;
            let helps = entrants[0].state == State::Running && helps(remedy, &present, Goal::SERVICE, ERROR);
            shares.helps += f64::from(helps) * 100.0 / RACES as f64;
            shares.runs += remedy.seeds() as f64 / RACES as f64;
            if let Some(interval) = present.change_from(remedy, Trial::unserved).interval() {
                shares.covered += f64::from(interval.holds(saved as f64)) * 100.0;
                intervals += 1.0;
            }
        }
        Shares { covered: shares.covered / intervals, ..shares }
    }

    #[test]
    fn a_remedy_without_a_gain_seldom_seems_to_help() {
        // 25 is the least gain that counts.
        for saved in [0, 25] {
            let shares = shares(saved, true);
            assert!(shares.helps <= 5.5, "{saved}: {shares:?}");
        }
    }

    #[test]
    fn gains_are_found_as_often_and_their_intervals_hold() {
        for saved in [50, 100, 150, 300] {
            let quick = shares(saved, true);
            let whole = shares(saved, false);
            println!("{saved}: {quick:?} instead of {whole:?}");
            assert!(quick.helps >= whole.helps - 5.0, "{saved}: {quick:?} instead of {whole:?}");
            assert!(quick.covered >= 92.0, "{saved}: {quick:?}");
        }
    }

    /// The number of runs that a remedy gets which changes nothing, in runs with this downtime.
    fn runs_of_useless_remedy(unserved: u64) -> u64 {
        let trial = Trial { leaderless: unserved, ..Trial::default() };
        let race = Race::new(Goal::SERVICE, vec![Remedy::example("useless", Burden::Work)], true);
        raced(race, u64::MAX, |_| trial.clone()).entrants[0].trials.seeds()
    }

    #[test]
    fn only_seeds_with_trouble_show_that_a_remedy_has_no_effect() {
        assert_eq!(runs_of_useless_remedy(500), SEEDS_FOR_EFFECT);
        assert_eq!(runs_of_useless_remedy(0), FEW_SEEDS);
    }

    #[test]
    fn plain_cases_take_few_runs() {
        assert!(shares(-500, true).runs < 2.5);
        assert!(shares(300, true).runs < 11.0);
    }
}
