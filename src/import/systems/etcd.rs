//! etcd, by its `server/etcdmain/config.go` and `server/embed/config.go`; and k3s and PD, which embed it.

use super::super::Mistake;
use super::super::draft::{Field, Server};
use super::super::settings::{Misspelt, Setting, Settings, Value};
use super::super::syntax::{Form, Syntax};
use super::time;
use squall_core::collections::SortedSet;
use squall_core::time::Duration;

/// About the size of an entry with the load of the scenario.
const ENTRY_BYTES: u64 = 100;

pub(super) fn etcd(settings: &mut Settings) -> Result<Server, Mistake> {
    prefer_own_file(settings)?;
    keep_last_arguments(settings);
    // By k3s's `pkg/etcd/etcd.go`, which RKE2 shares.
    let is_k3s = settings.all().any(Setting::is_of_k3s);
    let factor = if is_k3s { 5 } else { 1 };
    let heartbeat = settings.number("heartbeat-interval", 100 * factor, 1..=10_000)?;
    let election = settings.number("election-timeout", 1000 * factor, 1..=50_000)?;
    let millis = |it: Value<u64>| Value { value: Duration::from_millis(it.value), origin: it.origin };
    let is_old = settings.own().any(names_release_without_pre_vote);
    let pre_vote = settings.switch("pre-vote", !is_old)?;
    let mut server = embedded(settings, millis(heartbeat), millis(election), pre_vote)?;
    let has_listed_members = server.voters.is_some();
    let is_subchart = settings.all().any(|it| it.name.starts_with("etcd.replica"));
    server.voters = server.voters.or_else(|| match is_subchart {
        true => settings.replicas(&["etcd.replica-count", "etcd.replicas"]),
        false => settings.replicas(&["replica-count", "replicas", "spec.replicas", "spec.size"]),
    });
    if has_listed_members && server.voters.as_ref().is_some_and(|voters| voters.value < 3) {
        // By kubeadm's `phases/etcd/local.go`.
        server.doubt_about_voters = Some(
            "initial-cluster lacks the members that joined later: the first node of kubeadm lists only \
             itself. If you have more, import the settings of the last one, or change `voters`",
        );
    }
    take_options(settings, &mut server)?;
    server.differences.push(match is_old {
        true => "The image is older than etcd 3.5, so pre-vote is off unless it is set.",
        false => "The defaults are those of etcd 3.5 and later. In 3.4 pre-vote is off unless it is set.",
    });
    server.differences.extend(is_k3s.then_some("k3s and RKE2 have timers of their own: 500 ms and 5 s."));
    Ok(server)
}

/// The list `etcd-arg` of a later file replaces earlier lists, and `etcd-arg+` adds to them. By k3s's
/// `pkg/configfilearg/parser.go`.
fn keep_last_arguments(settings: &mut Settings) {
    let replacing = settings.all().filter(|setting| setting.entry.frame.contains("etcd-arg:"));
    let Some(last_file) = replacing.map(|setting| setting.part.0).max() else { return };

    for setting in settings.all_mut() {
        if setting.entry.frame.contains("etcd-arg") && setting.part.0 < last_file {
            setting.ignored = Some("a later file replaces this list; write `etcd-arg+` there to add to it");
        }
    }
}

/// Whether a setting is an image of etcd before 3.5.
fn names_release_without_pre_vote(setting: &Setting) -> bool {
    let image = setting.entry.value.rsplit('/').next().filter(|_| setting.last() == "image");
    let tag = image.and_then(|it| it.strip_prefix("etcd:")).map(|it| it.trim_start_matches('v'));
    let minor = tag.and_then(|it| it.strip_prefix("3.")?.split(['.', '-']).next()?.parse::<u32>().ok());
    minor.is_some_and(|minor| minor < 5)
}

/// By PD's `server/config/config.go`.
pub(super) fn pd(settings: &mut Settings) -> Result<Server, Mistake> {
    settings
        .all_mut()
        .filter(|it| it.entry.syntax == Syntax::Toml)
        .for_each(|it| it.if_misspelt = Misspelt::Ignored);
    let heartbeat = time(settings, "tick-interval", Duration::from_millis(500))?;
    let election = time(settings, "election-interval", Duration::from_secs(3))?;
    let pre_vote = settings.switch("enable-prevote", true)?;
    let mut server = embedded(settings, heartbeat, election, pre_vote)?;
    server.voters = server.voters.or_else(|| settings.replicas(&["spec.pd.replicas"]));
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
    pre_vote: Value<bool>,
) -> Result<Server, Mistake> {
    if election.value < heartbeat.value.saturating_mul(5) || election.value > Duration::from_secs(50) {
        let message = format!("etcd refuses {} with {}", election.origin, heartbeat.origin);
        return Err(settings.mistake(
            message,
            "make the election timeout at least 5 times the heartbeat interval, and at most 50 s",
        ));
    }
    // A member with several addresses is listed once for each.
    let members =
        settings.text("initial-cluster")?.unwrap_or_default().split(',').filter(|it| !it.trim().is_empty());
    let members: Option<SortedSet<&str>> = members.map(|it| Some(it.split_once('=')?.0.trim())).collect();
    let members = members.map(|names| names.len() as u64).filter(|count| *count > 0);
    // etcd counts whole heartbeat intervals.
    let shortest = heartbeat.value.saturating_mul(election.value.nanos() / heartbeat.value.nanos());
    let timeout = Value { value: (shortest, shortest.saturating_mul(2)), origin: election.origin };
    let voters = members.map(|value| Value { value, origin: "the members in initial-cluster".into() });
    Ok(Server { voters, ..Server::new(heartbeat, timeout, pre_vote) })
}

/// Takes the settings that appear in the scenario only if they differ from what `like` brings.
fn take_options(settings: &mut Settings, server: &mut Server) -> Result<(), Mistake> {
    let learners = settings.number("max-learners", 1, 0..=255)?;
    server.options.extend((learners.value != 1).then(|| Field::new("max_learners", learners)));
    let strict = settings.switch("strict-reconfig-check", true)?;
    if !strict.value {
        server.options.push(Field::new("unchecked_changes", Value { value: true, ..strict }));
    }
    let entries = settings.number("snapshot-count", 0, 0..=u64::MAX)?;
    if entries.value > 0 {
        let value = entries.value.saturating_mul(ENTRY_BYTES).min(1 << 30);
        let origin = format!("{}, at about {ENTRY_BYTES} bytes an entry", entries.origin);
        server.options.push(Field::new("snapshot_every", Value { value, origin }));
    }
    let no_fsync = settings.switch("unsafe-no-fsync", false)?;
    server.without_fsync = no_fsync.value.then_some(no_fsync.origin);
    Ok(())
}

/// With a configuration file etcd ignores flags, variables and unknown keys. Without one it refuses unknown
/// flags.
fn prefer_own_file(settings: &mut Settings) -> Result<(), Mistake> {
    const TYPICAL: [&str; 7] = [
        "heartbeat-interval",
        "election-timeout",
        "pre-vote",
        "initial-cluster",
        "listen-peer-urls",
        "listen-client-urls",
        "snapshot-count",
    ];
    let is_key =
        |it: &Setting| it.entry.form == Form::Key && it.entry.syntax != Syntax::Shell && !it.is_variable();
    // Charts write `electionTimeout`.
    let is_typical = |it: &&Setting| {
        let written = &it.entry.key[it.entry.outer..];
        is_key(it) && TYPICAL.contains(&written.replace('_', "-").as_str())
    };
    let files: SortedSet<_> = settings.own().filter(is_typical).map(|it| (it.part, it.entry.outer)).collect();
    if files.is_empty() && settings.has("config-file") {
        let message = "with a config-file, etcd ignores all flags and variables".into();
        return Err(settings.mistake(message, "import that file instead"));
    }
    for setting in settings.all_mut() {
        let is_in_file = is_key(setting) && files.contains(&(setting.part, setting.entry.outer));
        let is_within_value = setting.entry.outer > 0 && files.contains(&(setting.part, 0));
        let is_nested = is_within_value || is_in_file && setting.local.contains('.');
        let is_outside = setting.entry.form.is_flag() || setting.is_variable();
        setting.ignored = if is_nested {
            Some("etcd reads it only at the top of its file")
        } else {
            (is_outside && !files.is_empty())
                .then_some("with a configuration file etcd reads no flags or variables")
        };
        if is_in_file {
            setting.if_misspelt = Misspelt::Ignored;
        } else if setting.entry.form.is_flag() && !setting.last().starts_with("etcd-") {
            setting.if_misspelt = Misspelt::Refused;
        }
    }
    Ok(())
}
