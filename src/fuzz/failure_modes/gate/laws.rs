//! The gate's laws, for drawn clusters and drawn edits. The figures are constructed from what a cluster is,
//! and never from what its parts are called.

use super::{Difference, in_terms_of};
use crate::fuzz::failure_modes::SavedTable;
use crate::fuzz::failure_modes::examples::{ExampleRow, row};
use squall_core::rng::{Stream, below};
use squall_failure_modes::{ClusterUnderTest, Demand, Excuses, clients_label};

const SEEDS: u64 = 200;
const MILLISECOND: u64 = 1_000_000;

/// A cluster of three voters at three sites, of which the first has a slow disk.
#[derive(Clone, Debug)]
struct Cluster {
    /// The numbers of these nodes, and the names of their sites.
    numbers: [u32; 3],
    sites: [&'static str; 3],
    /// Whether the second node has moved to the site of the first.
    shares_site: bool,
    groups: Vec<Group>,
    faults: [&'static str; 2],
    rate: u64,
    is_goal_reversed: bool,
}

#[derive(Clone, Debug)]
struct Group {
    name: &'static str,
    count: u64,
    /// The place of a node among the `numbers`.
    beside: Option<usize>,
    local_reads: bool,
    /// Its limit to downtime in seconds, and the longest outage that it has.
    limit: Option<u64>,
    outage: u64,
}

struct Dice(Stream);

impl Dice {
    fn new(seed: u64) -> Self {
        Self(Stream::new(seed, "laws of the gate", 0, 0))
    }

    fn below(&mut self, count: usize) -> usize {
        below(self.0.word(), count as u64) as usize
    }

    fn one_of<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len())]
    }

    fn shuffle<T>(&mut self, items: &mut [T]) {
        (1..items.len()).for_each(|last| items.swap(last, self.below(last + 1)));
    }
}

impl Cluster {
    fn draw(dice: &mut Dice) -> Self {
        let mut groups = Vec::new();
        for name in ["a", "b", "c"].into_iter().take(2 + dice.below(2)) {
            let (beside, local_reads) = (dice.one_of(&[None, Some(0), Some(1)]), dice.below(3) == 0);
            let outage = 2 + beside.map_or(0, |place| 4 - 2 * place as u64);
            let limit = dice.one_of(&[None, Some(3), Some(5), Some(9)]);
            groups.push(Group { name, count: dice.one_of(&[1, 2]), beside, local_reads, limit, outage });
        }
        let (numbers, sites, faults) = ([1, 2, 3], ["x", "y", "z"], ["f", "g"]);
        Self { numbers, sites, shares_site: false, groups, faults, rate: 40, is_goal_reversed: false }
    }

    /// The same cluster with other names, numbers and orders. Names may be swapped.
    fn rewritten(&self, dice: &mut Dice) -> Self {
        let (mut cluster, mut names) = (self.clone(), ["a", "b", "c", "d"]);
        dice.shuffle(&mut names);
        cluster.groups.iter_mut().zip(names).for_each(|(group, name)| group.name = name);
        dice.shuffle(&mut cluster.groups);
        dice.shuffle(&mut cluster.numbers);
        dice.shuffle(&mut cluster.sites);
        dice.shuffle(&mut cluster.faults);
        Self { is_goal_reversed: dice.below(2) == 0, ..cluster }
    }

    fn with_looser_goal(mut self, dice: &mut Dice) -> Self {
        for group in &mut self.groups {
            group.limit =
                group.limit.zip(dice.one_of(&[Some(0), Some(1), None])).map(|(limit, more)| limit + more);
        }
        self
    }

    fn under_test(&self) -> ClusterUnderTest {
        let group = |Group { name, count, beside, local_reads, .. }: &Group| {
            let beside = beside.map_or(String::new(), |place| format!("beside: {}", self.numbers[place]));
            format!("(name: {name:?}, count: {count}, local_reads: {local_reads}, {beside})")
        };
        let ([slow, second, third], [x, y, z], [f, g]) = (self.numbers, self.sites, self.faults);
        let sites = match self.shares_site {
            true => format!("(name: {x:?}, nodes: [{slow}, {second}])"),
            false => format!("(name: {x:?}, nodes: [{slow}]), (name: {y:?}, nodes: [{second}])"),
        };

        let mut goal = Vec::from_iter(self.groups.iter().filter_map(Group::expectation));
        goal.push(format!(r#"LeaderWithin("1s", after: Fault({f:?}))"#));
        if self.is_goal_reversed {
            goal.reverse();
        }

        let text = format!(
            r#"(format: 1, name: "drawn", duration: "20s", network: (sites: [{sites}, (name: {z:?}, nodes: [{third}])]),
            cluster: (voters: 3, raft: (read: Index), nodes: [(node: {slow}, disk: (flush: "20ms"))]),
            clients: (count: {}, arrival: OpenLoop(rate: {}), groups: [{}]), expect: [{}],
            faults: [(id: {f:?}, at: "5s", for: "1s", do: Pause(Leader)), (id: {g:?}, at: "9s", for: "1s", do: Deaf(Leader))])"#,
            self.groups.iter().map(|group| group.count).sum::<u64>(),
            self.rate,
            Vec::from_iter(self.groups.iter().map(group)).join(", "),
            goal.join(", ")
        );
        let (plan, _) = squall_language::scenario::read(&text).unwrap_or_else(|errors| panic!("{errors}"));
        ClusterUnderTest::new(&plan, &text, None)
    }

    /// One row, which misses the limit on leaders, and that of each group whose outage is longer.
    fn table(&self) -> SavedTable {
        let under_test = self.under_test();
        let demand = |words: &str| {
            Demand::Goal(under_test.goal.kept.iter().find(|text| text.contains(words)).expect(words).clone())
        };

        let mut crash: ExampleRow = row("leader-crash").missing(&demand("LeaderWithin"), 40);
        for Group { name, limit, outage, .. } in &self.groups {
            // Clients that ask less often notice a recovery later, but wait no longer for an answer.
            let (label, noticed) = (clients_label(Some(name)), outage * 1_000 * MILLISECOND * 40 / self.rate);
            crash = crash.measured("outage_ns", Some(&label), noticed).measured(
                "mean_wait_ns",
                Some(&label),
                outage * 100 * MILLISECOND,
            );
            if limit.is_some_and(|limit| *outage > limit) {
                crash = crash.missing(&demand(&format!("clients: {name:?}")), 40);
            }
        }
        SavedTable::new(&under_test, &[crash.build()])
    }
}

impl Group {
    fn expectation(&self) -> Option<String> {
        Some(format!(r#"Downtime(clients: {:?}, of: Writes, at_most: "{}s")"#, self.name, self.limit?))
    }
}

/// Whether nothing has regressed, and the baseline excuses each demand that is missed.
fn passes(old: &Cluster, new: &Cluster) -> bool {
    let [old, new] = [old, new].map(Cluster::table);
    let known = in_terms_of(&old, &new);
    let excuses = Excuses::default().after_comparison(&new.rows, &[], |demand| known.demands(demand, &new));
    let is_excused =
        new.rows[0].failures.missed.iter().all(|missed| excuses.cover(new.rows[0].id, &missed.demand));
    is_excused && !Difference::new(&old, &new, 0.0).regressed
}

fn for_drawn_clusters(check: impl Fn(&Cluster, &mut Dice)) {
    for seed in 0..SEEDS {
        let mut dice = Dice::new(seed);
        check(&Cluster::draw(&mut dice), &mut dice);
    }
}

#[test]
fn the_same_cluster_gets_the_same_verdict() {
    for_drawn_clusters(|old, dice| {
        let new = old.rewritten(dice);
        assert!(passes(old, &new), "{old:?}\n{new:?}");
        let difference = Difference::new(&old.table(), &new.table(), 0.0);
        assert!(!difference.has_gain() && !difference.goal_changed, "{old:?}\n{new:?}");
    });
}

#[test]
fn asking_less_is_no_regression() {
    for_drawn_clusters(|old, dice| {
        let new = Cluster { rate: dice.one_of(&[40, 34, 10]), ..old.rewritten(dice).with_looser_goal(dice) };
        assert!(passes(old, &new), "{old:?}\n{new:?}");
    });
}

#[test]
fn with_the_lighter_load_on_both_sides_nothing_is_left_to_compare() {
    for_drawn_clusters(|old, dice| {
        let [old, new] =
            [old, &Cluster { rate: dice.one_of(&[39, 34, 10]), ..old.clone() }].map(Cluster::under_test);
        assert!(new.has_lighter_load_than(&old) && !old.has_lighter_load_than(&new));
        assert!(old.with_load_of(&new).runs_like(&new));
    });
}

#[test]
fn a_harm_stays_a_harm_beside_a_harmless_edit_and_beside_a_group_that_has_it_already() {
    for_drawn_clusters(|old, dice| {
        let mut harmed = old.clone();
        let group = &mut harmed.groups[dice.below(old.groups.len())];
        match dice.below(5) {
            0 if !group.local_reads => group.local_reads = true,
            1 if group.beside != Some(0) => (group.beside, group.outage) = (Some(0), 12),
            2 => harmed.shares_site = true,
            // A stricter goal that is missed.
            3 if group.limit.is_none_or(|limit| limit >= group.outage) => group.limit = Some(1),
            _ => group.outage *= 2,
        }
        let new = Cluster { rate: dice.one_of(&[40, 34]), ..harmed.rewritten(dice) };
        assert!(!passes(old, &new), "{old:?}\n{new:?}");
    });
}
