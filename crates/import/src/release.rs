//! The release of a server, as far as its settings name one. Defaults and known keys depend on it.

use super::settings::{Setting, Settings};
use super::tools::Reading;
use squall_core::plan::System;

/// A major, a minor and a patch number.
pub(super) type Release = [u32; 3];

/// The words after a system's name in the names of its images: editions and processors.
const BUILDS: [&str; 6] = ["enterprise", "amd64", "arm", "arm64", "ppc64le", "s390x"];

/// The first release of a system in which pre-vote is on by default. For HashiCorp's systems that is the
/// first with hashicorp/raft 1.7.
pub(super) const fn first_with_pre_vote(system: System) -> Release {
    match system {
        System::Etcd => [3, 5, 0],
        System::Consul => [1, 20, 2],
        System::Nomad => [1, 9, 0],
        System::Vault => [1, 18, 0],
        _ => [0, 0, 0],
    }
}

/// Whether a line of any format names a release before that one, as `etcd-v3.4.15.tar.gz` and
/// `CONSUL_VERSION=1.9.5` do. Charts have numbers of their own.
pub(super) fn is_named_without_pre_vote(system: System, line: &str) -> bool {
    const SEPARATORS: [char; 8] = ['-', '_', '/', ':', '=', ' ', '"', '\''];

    let line = line.to_lowercase();
    let is_old = |after_name: &str| {
        let words = ["agent", "server", "version", "ver", "v"];
        let rest = words.iter().fold(after_name, |rest, word| {
            let rest = rest.trim_start_matches(SEPARATORS);
            rest.strip_prefix(word).unwrap_or(rest)
        });

        // A single number may be an index, and four are an address.
        let numbers = rest.split(|letter: char| !letter.is_ascii_digit() && letter != '.').next();
        let numbers = numbers.map(|numbers| numbers.trim_end_matches('.'));
        let numbers = numbers.filter(|numbers| (1..=2).contains(&numbers.matches('.').count()));
        numbers.and_then(parse).is_some_and(|release| release < first_with_pre_vote(system))
    };
    !line.contains("chart") && line.split(&system.name().to_lowercase()).skip(1).any(is_old)
}

/// Whether the chosen member is known to run a release before this one.
pub(super) fn is_before(release: Release, system: System, reading: &Reading, settings: &Settings) -> bool {
    of_member(system, reading, settings).is_some_and(|own| own < release)
}

/// The release of the chosen member, if its settings name one.
pub(super) fn of_member(system: System, reading: &Reading, settings: &Settings) -> Option<Release> {
    let of_server = |setting: &&Setting| !setting.entry.is_for_others && !setting.name.starts_with("client.");
    let tags = settings.own().filter(of_server).filter_map(|setting| {
        let tag = tag(setting, system, reading, settings)?;

        // A version for the servers overrides one for all programs of a chart or an operator.
        let is_general = setting.name.starts_with("global.") || setting.name == "spec.version";
        Some((!is_general, tag))
    });
    let last = tags.max_by_key(|(is_specific, _)| *is_specific);
    match last {
        Some((_, tag)) => parse(tag),
        None if system == System::Etcd => etcd_of_kubeadm(settings),
        None => None,
    }
}

/// The etcd that kubeadm installs for an old Kubernetes, by `SupportedEtcdVersion` in its `constants.go`.
/// Releases before 3.3 count as that one, whose defaults they share.
fn etcd_of_kubeadm(settings: &Settings) -> Option<Release> {
    let version = settings.own().filter(|setting| setting.name == "kubernetes-version").last()?;
    match parse(version.entry.value.trim_start_matches("stable-"))? {
        [1, ..=16, _] => Some([3, 3, 0]),
        [1, 17..=21, _] => Some([3, 4, 0]),
        _ => None,
    }
}

/// The version of the system that a setting names, such as `v3.4.13`.
fn tag<'a>(setting: &'a Setting, system: System, reading: &Reading, settings: &Settings) -> Option<&'a str> {
    let value = setting.entry.value.as_str();
    let is_version = match setting.name.as_str() {
        "spec.version" | "spec.tikv.version" => system == System::Tikv,
        "etcd.local.image-tag" => system == System::Etcd,

        // A chart names its repository apart from the tag, or leaves it at the default.
        "image.tag" | "server.image.tag" => {
            let key = setting.name.replace(".tag", ".repository");
            match settings.own().filter(|other| other.name == key).last() {
                Some(repository) => is_image_of(system, &repository.entry.value),
                None => reading.tool.is_some_and(|tool| tool.starts_only(system)),
            }
        }

        // Vault's chart has no such key, and ignores it.
        "global.image" if system != System::Consul => false,
        _ if setting.last() == "image" => {
            let (image, tag) = value.rsplit('/').next()?.split_once(':')?;
            return is_image_of(system, image).then_some(tag);
        }
        _ => false,
    };
    is_version.then_some(value)
}

fn is_image_of(system: System, image: &str) -> bool {
    let name = image.rsplit('/').next().unwrap_or(image);
    let name =
        name.rsplit_once('-').filter(|(_, build)| BUILDS.contains(build)).map_or(name, |(name, _)| name);
    name.eq_ignore_ascii_case(system.name())
}

/// The release in a tag such as `v1.15.4-ent`; `None` for one such as `latest`.
fn parse(tag: &str) -> Option<Release> {
    let numbers = tag.trim_start_matches('v').split(['-', '_', '+', '@']).next()?;

    // A tag such as `1.20` moves on to each later patch.
    let mut release = [u32::MAX; 3];
    for (part, number) in release.iter_mut().zip(numbers.split('.')) {
        *part = number.parse().ok()?;
    }
    Some(release)
}
