//! Finds the sections of a file that concern the servers, among those for other programs.

use super::settings::Setting;
use super::syntax::{COMMAND, Syntax};
use squall_core::plan::System;

/// The sections in which charts, operators and TiUP configure single programs.
const PROGRAMS: [&str; 27] = [
    "api-gateway",
    "backup",
    "client",
    "connect-inject",
    "controller",
    "csi",
    "defrag",
    "disaster-recovery",
    "discovery",
    "helper",
    "ingress-gateways",
    "init-containers",
    "injector",
    "job-template",
    "mesh-gateway",
    "metrics",
    "monitor",
    "pd",
    "pump",
    "sync-catalog",
    "terminating-gateways",
    "ticdc",
    "tidb",
    "tiflash",
    "tikv",
    "tiproxy",
    "volume-permissions",
];

/// A section with the settings in it. Each item of a list is a section of its own.
pub(super) struct Section<'a> {
    pub(super) head: &'a Setting,
    content: &'a [&'a Setting],
}

/// A member's settings without those of sidecars and of other programs.
pub(super) fn of_server(system: System, mut settings: Vec<&Setting>) -> Vec<&Setting> {
    let own = system.name().to_lowercase();

    // If the system is a subchart, the rest of that document is for other programs.
    let subchart = settings.iter().find(|setting| setting.is_yaml_section() && setting.name == own);
    if let Some(part) = subchart.map(|section| section.part) {
        settings.retain(|setting| setting.part != part || setting.name_within(&own).is_some());
    }

    let mut is_sidecar = false;
    settings.retain(|setting| {
        if setting.is_yaml_section() && setting.last() == "containers" {
            is_sidecar = setting.entry.is_for_others;
        }
        let is_of_other_program = !setting.name.starts_with("services.")
            && setting.name.split('.').any(|section| section != own && PROGRAMS.contains(&section));
        !(is_of_other_program || is_sidecar && setting.name.contains("containers."))
    });
    settings
}

/// The sections among these settings, at any depth.
pub(super) fn all<'a>(settings: &'a [&'a Setting]) -> impl Iterator<Item = Section<'a>> {
    let is_head = |setting: &Setting| setting.is_section() && setting.entry.syntax != Syntax::Shell;
    let heads = settings.iter().enumerate().filter(move |(_, setting)| is_head(setting));
    heads.map(|(at, &head)| {
        // The words of a command don't know their section.
        let is_inside = |setting: &&&Setting| {
            setting.entry.syntax == Syntax::Shell
                || setting.name_within(&head.name).is_some_and(|rest| !rest.is_empty())
        };
        let rest = &settings[at + 1..];
        Section { head, content: &rest[..rest.iter().take_while(is_inside).count()] }
    })
}

impl<'a> Section<'a> {
    pub(super) const fn is_empty(&self) -> bool {
        self.content.is_empty()
    }

    /// The command of a probe.
    pub(super) fn command(&self) -> Option<&'a str> {
        let command = self.content.iter().copied().find(|setting| setting.entry.key == COMMAND)?;
        Some(&command.entry.value)
    }

    /// The settings with this key, of which a list has several.
    pub(super) fn fields(&self, key: &str) -> impl Iterator<Item = &'a Setting> {
        self.content.iter().copied().filter(move |setting| setting.name_within(&self.head.name) == Some(key))
    }

    /// The settings below this key, at any depth.
    pub(super) fn below(&self, key: &str) -> impl Iterator<Item = &'a Setting> {
        let path = format!("{}.{key}.", self.head.name);
        self.content.iter().copied().filter(move |setting| setting.name.starts_with(&path))
    }

    /// The sections within it, at any depth.
    pub(super) fn inner(&self) -> impl Iterator<Item = Self> + use<'a> {
        all(self.content)
    }

    pub(super) fn switch(&self, key: &str) -> Option<bool> {
        self.fields(key).next()?.boolean()
    }

    pub(super) fn value(&self, key: &str) -> Option<&'a str> {
        self.fields(key).next().map(|setting| setting.entry.value.as_str())
    }
}
