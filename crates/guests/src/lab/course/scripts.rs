//! What the course's tests bring about: their faults, their commands and their pauses, in milliseconds.
//!
//! Tests that only count RPCs, bytes or indexes are left out, since `limits` holds those demands.

use super::tester::{Ending, Network, Symptom, Tester, UnlessEnded};
use squall_system::lab::Part::{self, Elections, Log, Persistence, Snapshots};

/// One of the course's tests.
pub(super) struct Test {
    /// Its name, without `Test` and the number of the lab.
    pub(super) name: &'static str,
    pub(super) part: Part,
    pub(super) servers: u32,
    /// The first year in which the lab has it.
    pub(super) since: u16,
    pub(super) script: fn(&mut Tester<'_>) -> UnlessEnded,
}

const fn test(
    name: &'static str,
    part: Part,
    servers: u32,
    script: fn(&mut Tester<'_>) -> UnlessEnded,
) -> Test {
    Test { name, part, servers, since: 0, script }
}

/// The tests of each part, the quick ones first.
pub(super) static TESTS: [Test; 19] = [
    test("ReElection", Elections, 3, re_election),
    Test { since: 2021, ..test("ManyElections", Elections, 7, many_elections) },
    test("FailAgree", Log, 3, follower_away),
    test("FailNoAgree", Log, 5, majority_away),
    test("Rejoin", Log, 3, deposed_leader_returns),
    test("Backup", Log, 5, long_conflicts),
    test("Persist1", Persistence, 3, each_role_restarts),
    test("Persist2", Persistence, 5, laggards_restart),
    test("Persist3", Persistence, 3, only_holder_restarts),
    test("UnreliableAgree", Persistence, 5, lossy_agreement),
    test("Figure8", Persistence, 5, |tester| leaders_keep_failing(tester, Away::Down)),
    test("Figure8Unreliable", Persistence, 5, |tester| leaders_keep_failing(tester, Away::CutOff)),
    test("UnreliableChurn", Persistence, 5, churn),
    test("SnapshotBasic", Snapshots, 3, |tester| snapshots(tester, None, Network::Reliable)),
    Test { since: 2022, ..test("SnapshotAllCrash", Snapshots, 3, all_restart) },
    test("SnapshotInstall", Snapshots, 3, |tester| snapshots(tester, Some(Away::CutOff), Network::Reliable)),
    test("SnapshotInstallCrash", Snapshots, 3, |tester| {
        snapshots(tester, Some(Away::Down), Network::Reliable)
    }),
    test("SnapshotInstallUnreliable", Snapshots, 3, |tester| {
        snapshots(tester, Some(Away::CutOff), Network::Lossy)
    }),
    test("SnapshotInstallUnCrash", Snapshots, 3, |tester| {
        snapshots(tester, Some(Away::Down), Network::Lossy)
    }),
];

/// How a server is taken away.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Away {
    CutOff,
    Down,
}

impl Away {
    fn take(self, server: usize, tester: &mut Tester<'_>) {
        match self {
            Self::CutOff => tester.cut_off(server),
            Self::Down => tester.crash(server),
        }
    }
}

/// The leader leaves and returns. Then two of three leave, and return one by one.
fn re_election(tester: &mut Tester<'_>) -> UnlessEnded {
    let first = tester.leader()?;
    tester.cut_off(first);
    tester.leader()?;
    tester.bring_back(first)?;

    let second = tester.leader()?;
    let follower = tester.after(second, 1);
    tester.cut_off(second);
    tester.cut_off(follower);
    tester.sleep(2_000)?;
    if !tester.leaders()?.is_empty() {
        return Err(Ending::Failed(Symptom::WithoutMajority));
    }

    for server in [follower, second] {
        tester.bring_back(server)?;
        tester.leader()?;
    }
    Ok(())
}

/// Up to three of seven leave, nine times over.
fn many_elections(tester: &mut Tester<'_>) -> UnlessEnded {
    tester.leader()?;
    for _ in 0..9 {
        for _ in 0..3 {
            let server = tester.any_server();
            tester.cut_off(server);
        }
        tester.leader()?;
        tester.bring_all_back()?;
    }
    tester.leader().map(drop)
}

/// A follower misses four commands.
fn follower_away(tester: &mut Tester<'_>) -> UnlessEnded {
    tester.agree_at_once(3)?;
    let leader = tester.leader()?;
    tester.cut_off(tester.after(leader, 1));
    for pause in [0, 1_000, 0, 0] {
        tester.agree_at_once(2)?;
        tester.sleep(pause)?;
    }

    tester.bring_all_back()?;
    tester.agree(3)?;
    tester.sleep(1_000)?;
    tester.agree(3)
}

/// A leader gets a command while it has only one of four followers.
fn majority_away(tester: &mut Tester<'_>) -> UnlessEnded {
    tester.agree_at_once(5)?;
    let leader = tester.leader()?;
    (1..=3).for_each(|places| tester.cut_off(tester.after(leader, places)));

    let index = tester.start(leader)?;
    tester.sleep(2_000)?;
    if index.is_some_and(|index| tester.holders(index) > 0) {
        return Err(Ending::Failed(Symptom::WithoutMajority));
    }

    tester.bring_all_back()?;
    let leader = tester.leader()?;
    tester.start(leader)?;
    tester.agree(5)
}

/// A leader with three entries of its own returns just when its successor leaves.
fn deposed_leader_returns(tester: &mut Tester<'_>) -> UnlessEnded {
    tester.agree(3)?;
    let first = tester.leader()?;
    tester.cut_off(first);
    tester.start_many(first, 3)?;
    tester.agree(2)?;

    let second = tester.leader()?;
    tester.cut_off(second);
    tester.bring_back(first)?;
    tester.agree(2)?;
    tester.bring_back(second)?;
    tester.agree(3)
}

/// Two minorities in turn get 50 entries that have to be replaced.
fn long_conflicts(tester: &mut Tester<'_>) -> UnlessEnded {
    const ENTRIES: u64 = 50;

    tester.agree(5)?;
    let first = tester.leader()?;
    let pair = [first, tester.after(first, 1)];
    let trio = [2, 3, 4].map(|places| tester.after(first, places));
    keep_only(tester, &pair)?;
    tester.start_many(first, ENTRIES)?;
    tester.sleep(500)?;

    keep_only(tester, &trio)?;
    (0..ENTRIES).try_for_each(|_| tester.agree(3))?;
    let second = tester.leader()?;
    let witness = if second == trio[0] { trio[1] } else { trio[0] };
    tester.cut_off(witness);
    tester.start_many(second, ENTRIES)?;
    tester.sleep(500)?;

    keep_only(tester, &[pair[0], pair[1], witness])?;
    (0..ENTRIES).try_for_each(|_| tester.agree(3))?;
    tester.bring_all_back()?;
    tester.agree(5)
}

/// Connects these servers, and cuts all others off.
fn keep_only(tester: &mut Tester<'_>, servers: &[usize]) -> UnlessEnded {
    for server in (0..tester.servers).filter(|server| !servers.contains(server)) {
        tester.cut_off(server);
    }
    servers.iter().try_for_each(|server| tester.bring_back(*server))
}

/// All restart, then the leader, then a leader and a follower that have each missed a command.
fn each_role_restarts(tester: &mut Tester<'_>) -> UnlessEnded {
    tester.agree(3)?;
    (0..3).try_for_each(|server| tester.restart(server))?;
    tester.agree(3)?;

    let leader = tester.leader()?;
    tester.restart(leader)?;
    tester.agree(3)?;

    for places in [0, 1] {
        let leader = tester.leader()?;
        let absent = tester.after(leader, places);
        tester.cut_off(absent);
        tester.agree(2)?;
        tester.restart(absent)?;
    }
    tester.agree(3)
}

/// Two servers that have missed a command restart, and are joined by one that has it.
fn laggards_restart(tester: &mut Tester<'_>) -> UnlessEnded {
    for _ in 0..5 {
        tester.agree(5)?;
        let leader = tester.leader()?;
        let [first, second, third, fourth] = [1, 2, 3, 4].map(|places| tester.after(leader, places));
        keep_only(tester, &[leader, third, fourth])?;
        tester.agree(3)?;

        keep_only(tester, &[])?;
        tester.restart(first)?;
        tester.restart(second)?;
        tester.sleep(1_000)?;
        tester.restart(third)?;
        tester.agree(3)?;
        tester.bring_all_back()?;
    }
    tester.agree(5)
}

/// Both servers that have a command crash, and one of them returns to the third.
fn only_holder_restarts(tester: &mut Tester<'_>) -> UnlessEnded {
    tester.agree(3)?;
    let leader = tester.leader()?;
    let [holder, laggard] = [1, 2].map(|places| tester.after(leader, places));
    tester.cut_off(laggard);
    tester.agree(2)?;

    tester.crash(leader);
    tester.crash(holder);
    keep_only(tester, &[laggard, leader])?;
    tester.agree(2)?;
    tester.bring_all_back()?;
    tester.agree(3)
}

/// Five commands at a time on a lossy network. Only one of the five is waited for.
fn lossy_agreement(tester: &mut Tester<'_>) -> UnlessEnded {
    tester.set_network(Network::Lossy);
    for _ in 0..49 {
        for leader in tester.leaders()?.into_values() {
            tester.start_many(leader, 4)?;
        }
        tester.agree(1)?;
    }
    tester.set_network(Network::Reliable);
    tester.agree(5)
}

/// A thousand quick rounds in which each leader gets a command, and is soon taken away. Where leaders are
/// only cut off, the network is lossy, and from the 200th round on it reorders.
fn leaders_keep_failing(tester: &mut Tester<'_>, away: Away) -> UnlessEnded {
    let is_unreliable = away == Away::CutOff;
    if is_unreliable {
        tester.set_network(Network::Lossy);
    }
    tester.agree(1)?;

    for round in 0..1_000 {
        if is_unreliable && round == 200 {
            tester.set_network(Network::Reordering);
        }

        let mut leader = None;
        for server in 0..tester.servers {
            if tester.start(server)?.is_some() && !tester.is_away(server) {
                leader = Some(server);
            }
        }

        // One pause in ten is long enough for a commit.
        let longest = if tester.draw(10) == 0 { 500 } else { 13 };
        let pause = tester.draw(longest);
        tester.sleep(pause)?;

        if let Some(leader) = leader
            && (!is_unreliable || tester.draw(2) == 0)
        {
            away.take(leader, tester);
        }
        if tester.present().len() < 3 {
            let server = tester.any_server();
            tester.bring_back(server)?;
        }
    }

    tester.bring_all_back()?;
    tester.agree(5)
}

/// Servers leave, crash and return at random on a lossy network, under the load of three clients.
fn churn(tester: &mut Tester<'_>) -> UnlessEnded {
    tester.set_network(Network::Lossy);
    for _ in 0..20 {
        let [cut, back, crashed] = [(); 3].map(|()| tester.any_server());
        if tester.draw(5) == 0 {
            tester.cut_off(cut);
        }
        if tester.draw(2) == 0 {
            tester.bring_back(back)?;
        }
        if tester.draw(5) == 0 {
            tester.crash(crashed);
        }

        // A client waits about 90 ms for its command, so together they send one every 30 ms.
        for _ in 0..23 {
            (0..tester.servers).try_for_each(|server| tester.start(server).map(drop))?;
            tester.sleep(30)?;
        }
    }

    tester.sleep(1_000)?;
    tester.set_network(Network::Reliable);
    tester.bring_all_back()?;
    tester.sleep(1_000)?;
    tester.agree(5)
}

/// Thirty bursts of about ten commands. For each a server may be away, and every third time it is the leader.
fn snapshots(tester: &mut Tester<'_>, away: Option<Away>, network: Network) -> UnlessEnded {
    tester.set_network(network);
    tester.agree(3)?;
    let mut leader = tester.leader()?;

    for round in 0..30 {
        let follower = tester.after(leader, 1);
        let (victim, sender) = if round % 3 == 1 { (leader, follower) } else { (follower, leader) };
        if let Some(away) = away {
            away.take(victim, tester);
            tester.agree(2)?;
        }

        let burst = 5 + tester.draw(10);
        tester.start_many(sender, burst)?;
        tester.agree(tester.present().len())?;

        if away.is_some() {
            tester.bring_back(victim)?;
            tester.agree(3)?;
            leader = tester.leader()?;
        }
    }
    Ok(())
}

/// All servers restart after about ten commands, five times over.
fn all_restart(tester: &mut Tester<'_>) -> UnlessEnded {
    tester.agree(3)?;
    for _ in 0..5 {
        let commands = 6 + tester.draw(10);
        (0..commands).try_for_each(|_| tester.agree(3))?;
        (0..3).for_each(|server| tester.crash(server));
        tester.bring_all_back()?;
        tester.agree(3)?;
    }
    Ok(())
}
