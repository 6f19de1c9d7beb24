//! Consul, Nomad and Vault. Each multiplies the timeouts of hashicorp/raft by a number.

use super::super::automation::Cleanup;
use super::super::draft::Server;
use super::super::settings::{Misspelt, Setting, Settings, Value};
use super::super::syntax::{COMMAND, Form, Syntax};
use super::super::tools::Reading;
use super::super::{Mistake, mounts, release};
use super::count;
use squall_core::collections::SortedSet;
use squall_core::plan::System;
use squall_core::time::Duration;
use squall_language::scenario::RealTimers;

/// The default multiplier of Consul and Vault, and that of Nomad.
const USUAL_MULTIPLIER: u64 = 5;
const NOMAD_MULTIPLIER: u64 = 1;

/// The keys of Autopilot's cleanup. Vault has them only as flags of `autopilot set-config`.
const AUTOPILOT: [&str; 3] = [
    "autopilot.cleanup_dead_servers",
    "autopilot.min_quorum",
    "autopilot.dead_server_last_contact_threshold",
];

/// A system whose early releases lack the pre-vote of hashicorp/raft 1.7.
struct LatePreVote {
    system: System,
    /// For a user whose settings name no earlier release.
    note: &'static str,
}

const CONSUL: LatePreVote = LatePreVote {
    system: System::Consul,
    note: "Consul before 1.20.2 has no pre-vote. Write `pre_vote: false` for it.",
};
const NOMAD: LatePreVote = LatePreVote {
    system: System::Nomad,
    note: "Nomad before 1.9 has no pre-vote. Write `pre_vote: false` for it.",
};
const VAULT: LatePreVote = LatePreVote {
    system: System::Vault,
    note: "Vault before 1.18 has no pre-vote. Write `pre_vote: false` for it.",
};

/// By Consul's `agent/config/builder.go`.
pub(super) fn consul(reading: &Reading, settings: &mut Settings) -> Result<Server, Mistake> {
    if_misspelt(settings, Misspelt::Refused);

    // Unlike Nomad and Vault it converts no text, by `Parse` in its `agent/config`.
    for setting in settings.all_mut().filter(|setting| setting.entry.syntax == Syntax::Hcl) {
        setting.is_typed = true;
    }

    // Consul's own key overrides a tool's.
    let own_key = "performance.raft_multiplier";
    let (key, default) =
        reading.multiplier.filter(|_| !settings.has(own_key)).unwrap_or((own_key, USUAL_MULTIPLIER));
    let multiplier = settings.number(key, default, 1..=RealTimers::GREATEST_MULTIPLIER)?;
    let disabled = settings.switch("raft_prevote_disabled", false)?;
    let voters =
        settings.replicas(&["server.replicas", "replica-count"]).or(count(settings, "bootstrap_expect")?);

    let server_switch = settings.own().filter(|setting| setting.local == "server").last();
    if server_switch.is_some_and(|switch| switch.boolean() == Some(false)) {
        settings.warn(
            "these are the settings of a client, which takes no part in Raft. Import those of a server"
                .into(),
        );
    }

    let development = settings.own().find(|setting| setting.entry.form.is_flag() && setting.name == "dev");
    if let Some(place) = development.map(Setting::place) {
        settings.note_unsimulated("-dev");
        settings
            .warn(format!("{place}: -dev is not simulated. It starts a single server, for development only"));
    }

    let pre_vote = Value { value: !disabled.value, ..disabled };
    let cleanup = cleanup(System::Consul, settings)?;
    let server = Server { voters, cleanup, ..scaled(multiplier, USUAL_MULTIPLIER, pre_vote) };
    Ok(CONSUL.applied_to(server, reading, settings))
}

/// How Autopilot removes dead servers, if it does. That is the default, except in Vault.
fn cleanup(system: System, settings: &mut Settings) -> Result<Option<Value<Cleanup>>, Mistake> {
    let [switch, least, threshold] = AUTOPILOT;
    for key in AUTOPILOT {
        settings.skip_variables(key);
    }
    let is_vault = system == System::Vault;
    let is_on = settings.switch(switch, !is_vault)?;
    let min_quorum = settings.number(least, if is_vault { 3 } else { 0 }, 0..=u64::MAX)?.value;

    // Gossip has to find the server failed, and Autopilot looks every 10 s. Nomad has the timers for a WAN.
    let after = match system {
        System::Vault => {
            let time = |text: &str| text.parse().map(Duration::from_secs).or_else(|_| text.parse()).ok();
            settings.value(threshold, Duration::from_secs(24 * 3600), "a time such as \"10m\"", time)?.value
        }
        System::Nomad => Duration::from_secs(50),
        _ => Duration::from_secs(20),
    };
    Ok(is_on.value.then_some(Value { value: Cleanup { after, min_quorum }, origin: is_on.origin }))
}

/// Warns if the services of Compose have neither flags nor a configuration. Consul's image then starts a
/// server for development, unless their command starts none at all.
pub(super) fn warn_of_unknown_start(reading: &Reading, settings: &mut Settings) {
    let all: Vec<&Setting> = settings.all().collect();
    let has_services = all.iter().any(|setting| setting.entry.form == Form::Server);
    let configures = |setting: &&Setting| {
        // The flags of another program, such as `tail -f`, have a single letter.
        (setting.entry.form.is_flag() && setting.name.len() > 1) || setting.entry.syntax == Syntax::Hcl
    };
    let is_configured = reading.multiplier.is_some()
        || all.iter().any(configures)
        || !mounts::configurations(System::Consul, &all).is_empty();
    if has_services && !is_configured {
        settings.warn(
            "Squall found nothing that starts a cluster of servers, so the scenario has Consul's defaults. Import \
             the command or the configuration that your servers get"
                .into(),
        );
    }
}

/// By Nomad's `command/agent/agent.go`.
pub(super) fn nomad(reading: &Reading, settings: &mut Settings) -> Result<Server, Mistake> {
    if_misspelt(settings, Misspelt::Refused);
    let mut multiplier =
        settings.number("server.raft_multiplier", NOMAD_MULTIPLIER, 0..=RealTimers::GREATEST_MULTIPLIER)?;
    if multiplier.value == 0 {
        multiplier = Value { value: 1, origin: multiplier.origin + ", which means 1" };
    }
    let voters = count(settings, "server.bootstrap_expect")?;
    let cleanup = cleanup(System::Nomad, settings)?;
    let server = Server { voters, cleanup, ..scaled(multiplier, NOMAD_MULTIPLIER, assumed_pre_vote()) };
    Ok(NOMAD.applied_to(server, reading, settings))
}

/// By Vault's `physical/raft/raft.go`.
pub(super) fn vault(reading: &Reading, unseals: bool, settings: &mut Settings) -> Result<Server, Mistake> {
    if_misspelt(settings, Misspelt::Ignored);
    refuse_second_storage(settings)?;
    keep_last_storage(settings)?;

    let multiplier = settings.number("raft.performance_multiplier", USUAL_MULTIPLIER, 1..=100)?;
    let voters =
        settings.replicas(&["server.ha.replicas", "server.replica-count", "spec.replicas", "spec.size"]);
    let cleanup = cleanup(System::Vault, settings)?;
    let server = Server { voters, cleanup, ..scaled(multiplier, USUAL_MULTIPLIER, assumed_pre_vote()) };
    let mut server = VAULT.applied_to(server, reading, settings);
    server.differences.push(
        "A new leader of Vault first loads its mounts. With many of them it serves later than in the scenario.",
    );

    if !unseals {
        settings.note_unsimulated("unsealing after a restart");
        server
            .differences
            .push("Without auto-unseal a server stays sealed after a restart, and does not vote.");
    }
    Ok(server)
}

/// Whether a setting lets Vault unseal itself.
pub(super) fn unseals(setting: &Setting) -> bool {
    let names_seal = setting.local.split('.').any(|section| ["seal", "unseal-config"].contains(&section));
    (names_seal && !setting.local.contains("shamir")) || setting.last() == "vault-seal-type"
}

impl LatePreVote {
    /// The server without pre-vote, if its settings name an earlier release.
    fn applied_to(&self, mut server: Server, reading: &Reading, settings: &Settings) -> Server {
        let first = release::first_with_pre_vote(self.system);
        server.predates_pre_vote = release::is_before(first, self.system, reading, settings);
        if server.predates_pre_vote {
            server.pre_vote =
                Value { value: false, origin: "the release of your image has no pre-vote".into() };
        } else {
            server.differences.push(self.note);
        }
        server
    }
}

/// What helps against any second block of storage.
const MERGE_STORAGE: &str = "put all its settings into one `storage` block";

fn is_of_storage(setting: &Setting) -> bool {
    setting.local.starts_with("storage.")
}

/// By `ParseStorage` in Vault's `command/server/config.go`.
fn refuse_second_storage(settings: &Settings) -> Result<(), Mistake> {
    let mut configurations = SortedSet::new();
    for setting in settings.all().filter(|setting| is_of_storage(setting)) {
        let entry = &setting.entry;
        let is_block = entry.syntax == Syntax::Hcl
            && entry.form == Form::Section
            && setting.local.split('.').count() == 2;

        // Helm values hold several configurations in one file.
        if is_block && !configurations.insert((setting.part, &entry.key[..entry.outer])) {
            let message = "Vault does not start with two `storage` blocks in one file".into();
            return Err(setting.mistake(message, MERGE_STORAGE));
        }
    }
    Ok(())
}

/// The storage of a later file replaces that of earlier ones as a whole, by `Merge` in the same source file.
fn keep_last_storage(settings: &mut Settings) -> Result<(), Mistake> {
    let is_in_own_file = |setting: &Setting| is_of_storage(setting) && setting.entry.outer == 0;
    let Some(last) = settings.own().filter(|setting| is_in_own_file(setting)).last() else { return Ok(()) };
    let last_file = last.part.file;

    let path = settings.own().filter(|setting| setting.local == "storage.raft.path").last();
    if last.local.starts_with("storage.raft.") && path.is_some_and(|path| path.part.file < last_file) {
        let message =
            "this `storage` block replaces the earlier one, and Vault does not start without `path`";
        return Err(last.mistake(message.into(), MERGE_STORAGE));
    }

    for setting in settings.all_mut().filter(|setting| is_in_own_file(setting)) {
        setting.ignored =
            (setting.part.file < last_file).then_some("a later file replaces this `storage` block");
    }
    Ok(())
}

/// Refuses a Vault whose settings name some storage, but not Raft.
pub(super) fn refuse_other_storage(settings: &Settings) -> Result<(), Mistake> {
    let in_effect = || settings.all().filter(|setting| setting.ignored.is_none());
    if in_effect().any(|setting| setting.is_raft_storage() || setting.local.contains("storage.raft")) {
        return Ok(());
    }

    // With `-dev` Vault keeps its data in memory.
    let other = in_effect().find(|setting| {
        let is_dev = setting.entry.form.is_flag() && setting.name == "dev";
        ["storage.", "ha-storage.", "backend."].iter().any(|block| setting.local.starts_with(block)) || is_dev
    });
    let Some(other) = other else { return refuse_default_command(settings) };
    let help = "only `storage \"raft\"` has one; if Consul or etcd stores the data, import their settings";
    Err(other.mistake("this Vault has no Raft of its own".into(), help))
}

/// Refuses a service of Compose if nothing changes its image's command, `server -dev`, or gives that a
/// configuration. By the `Dockerfile` of hashicorp/vault.
fn refuse_default_command(settings: &Settings) -> Result<(), Mistake> {
    let all: Vec<&Setting> = settings.all().collect();
    let may_start_otherwise = |setting: &&Setting| {
        setting.entry.key == COMMAND
            || setting.entry.syntax == Syntax::Hcl
            || ["build", "extends", "configs", "env-file"]
                .iter()
                .any(|key| setting.name.split('.').any(|own| own == *key))
    };
    if all.iter().any(may_start_otherwise) || !mounts::configurations(System::Vault, &all).is_empty() {
        return Ok(());
    }

    let image = all.into_iter().find(|setting| {
        let repository = setting.entry.value.split(':').next().unwrap_or_default();
        let is_image = setting.name.starts_with("services.") && setting.last() == "image";
        is_image && ["vault", "hashicorp/vault"].contains(&repository)
    });
    let Some(image) = image else { return Ok(()) };
    let message = "this Vault has no Raft of its own: without a command its image keeps the data in memory";
    Err(image.mistake(message.into(), "add the file that gives it a command and a configuration"))
}

/// Says what the system does with a misspelt key in its own files.
fn if_misspelt(settings: &mut Settings, fate: Misspelt) {
    for setting in settings.all_mut().filter(|setting| setting.entry.syntax == Syntax::Hcl) {
        setting.if_misspelt = fate;
    }
}

fn assumed_pre_vote() -> Value<bool> {
    Value { value: true, origin: "assumed: the default of hashicorp/raft".into() }
}

/// By `DefaultConfig` of hashicorp/raft: timeouts of a second, and ten heartbeats in that time.
fn scaled(multiplier: Value<u64>, default_multiplier: u64, pre_vote: Value<bool>) -> Server {
    let scaled = |millis: u64| Duration::from_millis(millis * multiplier.value);
    let heartbeat = Value { value: scaled(100), origin: multiplier.origin.clone() };
    let timeout = Value { value: (scaled(1000), scaled(2000)), origin: multiplier.origin.clone() };
    Server::new(heartbeat, timeout, Duration::from_secs(default_multiplier), pre_vote)
}
