//! etcd, by its `server/etcdmain/config.go` and `server/embed/config.go`; and k3s and PD, which embed it.

use super::super::draft::{Field, Server};
use super::super::settings::{Misspelt, Setting, Settings, Value};
use super::super::syntax::{Form, SOURCE, Syntax, UNKNOWN_ARGUMENTS};
use super::super::tools::{K3S, Reading};
use super::super::{Mistake, release};
use super::time;
use squall_core::collections::SortedSet;
use squall_core::plan::System;
use squall_core::time::Duration;
use squall_language::scenario::RealTimers;

/// About the size of an entry with the load of the scenario.
const ENTRY_BYTES: u64 = 100;

/// The greatest `snapshot_every` that a scenario gets.
const MOST_SNAPSHOT_BYTES: u64 = 1 << 30;

/// Few clusters have fewer voters, so a shorter list of members is probably incomplete.
const FEWEST_USUAL_VOTERS: u64 = 3;

/// By `sync` and `cut` in `server/storage/wal/wal.go`, and `server/etcdserver/api/snap`.
const WITHOUT_FSYNC: &str = "Without fsync etcd waits for its disk only for snapshots, for each new file of its \
    log, and when the kernel holds writes back. `SlowDisk` and `DiskStall` delay every write, so they don't \
    fit your cluster.";

/// Keys that mark a text as etcd's own configuration file.
const KEYS_OF_OWN_FILE: [&str; 7] = [
    "heartbeat-interval",
    "election-timeout",
    "pre-vote",
    "initial-cluster",
    "listen-peer-urls",
    "listen-client-urls",
    "snapshot-count",
];

pub(super) fn etcd(reading: &Reading, is_k3s: bool, settings: &mut Settings) -> Result<Server, Mistake> {
    // Mark what etcd ignores before any value is taken.
    prefer_own_file(settings)?;
    keep_last_arguments(settings);

    // k3s has five times etcd's defaults, by its `pkg/etcd/etcd.go`, which RKE2 shares.
    let is_k3s = is_k3s || reading.tool.is_some_and(|tool| tool.name == K3S.name);
    let factor = if is_k3s { 5 } else { 1 };
    let heartbeat = settings.number("heartbeat-interval", 100 * factor, 1..=10_000)?;
    let default = 1000 * factor;
    let election = settings.number("election-timeout", default, 1..=50_000)?;

    let is_old =
        release::is_before(release::first_with_pre_vote(System::Etcd), System::Etcd, reading, settings);
    let pre_vote = settings.switch("pre-vote", !is_old)?;
    let mut server =
        embedded(settings, millis(heartbeat), millis(election), Duration::from_millis(default), pre_vote)?;
    server.predates_pre_vote = release::is_before([3, 4, 0], System::Etcd, reading, settings);

    match &server.voters {
        None => server.voters = replicas(settings),
        // By kubeadm's `phases/etcd/local.go`.
        Some(listed) if listed.value < FEWEST_USUAL_VOTERS => {
            server.doubt_about_voters = Some(
                "initial-cluster omits any members that joined later: the first node of kubeadm lists only \
                 itself. If you have more, import the settings of the last one, or change `voters`",
            );
        }
        Some(_) => {}
    }
    take_options(settings, &mut server)?;

    server.differences.push(match is_old {
        true => "The image is older than etcd 3.5, so pre-vote is off unless it is set.",
        false => "The defaults are those of etcd 3.5 and later. In 3.4 pre-vote is off unless it is set.",
    });
    if is_k3s {
        server.differences.push("k3s and RKE2 have timers of their own: 500 ms and 5 s.");
    }
    Ok(server)
}

fn millis(number: Value<u64>) -> Value<Duration> {
    Value { value: Duration::from_millis(number.value), origin: number.origin }
}

/// The number of members that a chart or an operator starts.
fn replicas(settings: &mut Settings) -> Option<Value<u64>> {
    // If etcd is a subchart, the replicas at the top are those of another program.
    let is_subchart = settings.all().any(|setting| setting.name.starts_with("etcd.replica"));
    if is_subchart {
        settings.replicas(&["etcd.replica-count", "etcd.replicas"])
    } else {
        settings.replicas(&[
            "replica-count",
            "statefulset.replica-count",
            "replicas",
            "spec.replicas",
            "spec.size",
        ])
    }
}

/// The list `etcd-arg` of a later file replaces earlier lists, and `etcd-arg+` adds to them. By k3s's
/// `pkg/configfilearg/parser.go`.
fn keep_last_arguments(settings: &mut Settings) {
    let replacing = settings.all().filter(|setting| setting.entry.frame.contains("etcd-arg:"));
    let Some(last_file) = replacing.map(|setting| setting.part.file).max() else { return };

    for setting in settings.all_mut() {
        if setting.entry.frame.contains("etcd-arg") && setting.part.file < last_file {
            setting.ignored = Some("a later file replaces this list; write `etcd-arg+` there to add to it");
        }
    }
}

/// By PD's `server/config/config.go`.
pub(super) fn pd(settings: &mut Settings) -> Result<Server, Mistake> {
    for setting in settings.all_mut().filter(|setting| setting.entry.syntax == Syntax::Toml) {
        setting.if_misspelt = Misspelt::Ignored;
    }

    let heartbeat = time(settings, "tick-interval", Duration::from_millis(500))?;
    let default = Duration::from_secs(3);
    let election = time(settings, "election-interval", default)?;
    let pre_vote = settings.switch("enable-prevote", true)?;

    let mut server = embedded(settings, heartbeat, election, default, pre_vote)?;
    server.voters = server.voters.or_else(|| settings.replicas(&["spec.pd.replicas", "pd.replicas"]));
    settings.note_unsimulated("the lease of PD's own leader");
    server
        .differences
        .push("PD serves again only after its own leader's lease has also run out, which is not simulated.");
    Ok(server)
}

/// What etcd makes of these timers and of `initial-cluster`.
fn embedded(
    settings: &mut Settings,
    heartbeat: Value<Duration>,
    election: Value<Duration>,
    default_timeout: Duration,
    pre_vote: Value<bool>,
) -> Result<Server, Mistake> {
    let timers = RealTimers::new(heartbeat.value, (election.value, election.value.saturating_mul(2)));
    if timers.refusal(System::Etcd).is_some() {
        let message = format!("etcd refuses {} with {}", election.origin, heartbeat.origin);
        return Err(settings.mistake(
            message,
            "make the election timeout at least 5 times the heartbeat interval, and at most 50 s",
        ));
    }

    settings.skip_templates("initial-cluster");
    let members = settings.text("initial-cluster")?.and_then(count_members);
    let voters = members.map(|value| Value { value, origin: "the members in initial-cluster".into() });

    // etcd counts whole heartbeat intervals.
    let shortest = heartbeat.value.saturating_mul(election.value.nanos() / heartbeat.value.nanos());
    let timeout = Value { value: (shortest, shortest.saturating_mul(2)), origin: election.origin };
    Ok(Server {
        lists_members: voters.is_some(),
        voters,
        ..Server::new(heartbeat, timeout, default_timeout, pre_vote)
    })
}

/// The number of members in a list such as `a=URL,b=URL`; `None` if it is empty or has another form.
fn count_members(list: &str) -> Option<u64> {
    // A member with several addresses is listed once for each.
    let mut names = Vec::new();
    for member in list.split(',').filter(|member| !member.trim().is_empty()) {
        let (name, _address) = member.split_once('=')?;
        names.push(name.trim());
    }
    let count = SortedSet::from_iter(names).len() as u64;
    (count > 0).then_some(count)
}

/// Takes the settings that appear in the scenario only if they differ from what `like` brings.
fn take_options(settings: &mut Settings, server: &mut Server) -> Result<(), Mistake> {
    let learners = settings.number("max-learners", 1, 0..=255)?;
    if learners.value != 1 {
        server.options.push(Field::new("max_learners", learners));
    }

    let strict = settings.switch("strict-reconfig-check", true)?;
    if !strict.value {
        server.options.push(Field::new("unchecked_changes", Value { value: true, ..strict }));
    }

    // etcd counts the entries between two snapshots, and Squall their bytes.
    let entries = settings.number("snapshot-count", 0, 0..=u64::MAX)?;
    if entries.value > 0 {
        let value = entries.value.saturating_mul(ENTRY_BYTES).min(MOST_SNAPSHOT_BYTES);
        let origin = format!("{}, at about {ENTRY_BYTES} bytes an entry", entries.origin);
        server.options.push(Field::new("snapshot_every", Value { value, origin }));
    }

    let no_fsync = settings.switch("unsafe-no-fsync", false)?;
    if no_fsync.value {
        server.without_fsync = Some(no_fsync.origin);
        server.differences.push(WITHOUT_FSYNC);
    }
    Ok(())
}

/// With a configuration file etcd ignores flags, variables and unknown keys. Without one it refuses unknown
/// flags.
fn prefer_own_file(settings: &mut Settings) -> Result<(), Mistake> {
    // Such a file may stand within a value, as in a config map. So it is identified by its part and by
    // `outer`, the length of that value's key, which is 0 for a file of its own.
    let marks = settings.own().filter(|setting| marks_own_file(setting));
    let files: SortedSet<_> = marks.map(|setting| (setting.part, setting.entry.outer)).collect();
    if files.is_empty() && settings.has("config-file") {
        let message = "with a config-file, etcd ignores all flags and variables".into();
        return Err(settings.mistake(message, "import that file instead"));
    }

    // A command that is known in full shows whether etcd reads the file at all.
    let may_name_file = |setting: &Setting| {
        let keys = ["config-file", "environment-file", "env-file", SOURCE, UNKNOWN_ARGUMENTS];
        keys.iter().any(|key| setting.name.ends_with(key)) || setting.name.contains(".env-from.")
    };
    let is_unread = !files.is_empty()
        && settings.all().any(|setting| setting.begins_command() && setting.entry.value == "etcd")
        && !settings.with_removed().any(may_name_file);

    for setting in settings.all_mut() {
        let is_in_file = is_plain_key(setting) && files.contains(&(setting.part, setting.entry.outer));
        let is_within_section = is_in_file && setting.local.contains('.');
        let is_within_value = setting.entry.outer > 0 && files.contains(&(setting.part, 0));
        let is_flag_or_variable = setting.entry.form.is_flag() || setting.is_variable();
        setting.ignored = if is_unread {
            is_in_file.then_some("etcd's command names no --config-file")
        } else if is_within_section || is_within_value {
            Some("etcd reads it only at the top of its file")
        } else if is_flag_or_variable && !files.is_empty() {
            Some("with a configuration file etcd reads no flags or variables")
        } else {
            None
        };

        // A flag that begins with `--etcd-` is another program's, so etcd can't refuse it.
        if is_in_file && !is_unread {
            setting.is_typed = true;
            setting.if_misspelt = Misspelt::Ignored;
        } else if setting.entry.form.is_flag() && !setting.last().starts_with("etcd-") {
            setting.if_misspelt = Misspelt::Refused;
        }
    }
    Ok(())
}

/// Whether a setting shows that it stands in etcd's own configuration file.
fn marks_own_file(setting: &Setting) -> bool {
    // The key is not normalised, since `electionTimeout` is a sign of a chart.
    let key = setting.written_key().replace('_', "-");
    is_plain_key(setting) && KEYS_OF_OWN_FILE.contains(&key.as_str())
}

/// Whether a setting is a key in a file, and neither an argument nor a variable.
fn is_plain_key(setting: &Setting) -> bool {
    setting.entry.form == Form::Key && setting.entry.syntax != Syntax::Shell && !setting.is_variable()
}
