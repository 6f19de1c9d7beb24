//! The files written for the findings of a campaign: for each way of failing, the scenario of its smallest run with a report.

use super::files::{Files, create_folder, write_file};
use super::output::FILED;
use super::run::page;
use crate::fuzz::{Campaign, Group, Signature};
use crate::report::text::Form;
use crate::report::{Host, Report, json, shell_word, text};
use crate::runner::{self, Hunt};
use squall_core::check::Verdict;
use squall_core::plan::{Found, Plan, Profile};
use squall_language::scenario;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// The plans of the smallest runs, by seed.
pub(super) type Plans = BTreeMap<u64, Plan>;

/// The plan of each group's smallest run. Those not `known` are made again, which takes a while if they were learned.
pub(super) fn plans(campaign: &Campaign, profile: &Profile, mut known: Plans) -> Plans {
    let mut hunt = Hunt::new(profile, campaign.strategy);
    hunt.events = campaign.events;
    let mut hunter = hunt.hunter();
    for seed in campaign.groups.values().map(|group| group.seed).collect::<BTreeSet<_>>() {
        known.entry(seed).or_insert_with(|| hunter.plan(seed));
    }
    known
}

/// The campaign's result as text: the smallest run of the first way of failing, the files written, and the summary. Without that run if
/// `brief`.
pub(super) fn render(
    campaign: &Campaign,
    plans: &Plans,
    files: &BTreeMap<Signature, String>,
    brief: bool,
    form: &Form<'_>,
) -> String {
    let mut text = String::new();
    for group in campaign.groups.values().take(1).filter(|_| !brief) {
        let head = format!("{}, seed {}", campaign.profile, group.seed);
        text += &format!("{head}: the smallest run of the first finding\n");
        text += &text::render_brief_among_others(&runner::report(&plans[&group.seed]), form);
        text += &format!("replay: {}\n\n", campaign.replay(group.seed));
    }
    let mut written = files.values().map(|file| format!("written: {file}\n")).collect::<String>();
    if let Some(first) = files.values().next() {
        let (program, file) = (campaign.implementation.program(), shell_word(first));
        // `--out-limit` may have left it out.
        let page = Path::new(first).with_extension(page::FORM);
        if page.exists() {
            written += &format!("watch it in a browser: {}\n", page.display());
        }
        written += &format!("see its cause: {program} explain {file}\n");
        written += &format!("make it small: {program} shrink {file} --out small.ron\n");
    }
    let gap = if written.is_empty() { "" } else { "\n" };
    format!("{text}{written}{gap}{}", campaign.render(form, brief))
}

/// Writes the smallest run of each way of failing: its scenario, its report as text and JSON, and the page to move through it. Returns the
/// scenarios' files, and how many reports were left out because `limit` bytes were reached. File names contain the shard, since all shards may share a folder. Files that
/// the command has read are never replaced.
pub(super) fn write_findings(
    campaign: &Campaign,
    plans: &Plans,
    (folder, known): (&Path, &Files),
    limit: u64,
) -> anyhow::Result<(BTreeMap<Signature, String>, u64)> {
    let mut files = BTreeMap::new();
    let mut left_out = 0;
    let of = if campaign.shard.is_whole() { String::new() } else { format!("-{}", campaign.shard.slug()) };
    let mut taken = BTreeSet::new();
    let mut bytes = 0;
    for (signature, group) in &campaign.groups {
        create_folder(folder)?;
        let base = format!("{}-{}{of}", Group::slug_of(&campaign.profile), Group::slug(signature));
        // Two panic messages may begin alike.
        let numbered = (1..).map(|n| if n == 1 { base.clone() } else { format!("{base}-{n}") });
        let is_known = |name: &str| {
            ["ron", "txt", "json", page::FORM]
                .iter()
                .any(|form| known.has(&folder.join(name).with_added_extension(form)))
        };
        let mut names = numbered.into_iter().filter(|name| !is_known(name));
        let name = names.find(|name| taken.insert(name.clone())).unwrap_or(base);
        let file = folder.join(&name).with_added_extension("ron");
        let report = Report { file: Some(file.display().to_string()), ..runner::report(&plans[&group.seed]) };
        let mut plan = plans[&group.seed].clone();
        plan.found = Some(Found {
            version: campaign.implementation.version(),
            seed: group.seed,
            digest: report.digest.value(),
        });
        let contents = [
            ("ron", head(campaign, signature, group, &report) + &scenario::write(&plan)),
            ("txt", text::render(&report, None, &FILED)),
            ("json", json::document(std::slice::from_ref(&report), &Host::default()) + "\n"),
            (page::FORM, page::again(&plan, &report)),
        ];
        for (extension, content) in contents {
            if extension != "ron" && bytes > limit {
                left_out += u64::from(extension == "txt");
                continue;
            }
            bytes += content.len() as u64;
            write_file(&folder.join(&name).with_added_extension(extension), &content)?;
        }
        files.insert(signature.clone(), file.display().to_string());
    }
    Ok((files, left_out))
}

/// The comment above a scenario that was found.
fn head(campaign: &Campaign, signature: &Signature, group: &Group, report: &Report) -> String {
    let made = if campaign.learns() { "Learned" } else { "Drawn" };
    let mut lines = vec![
        format!("{made} from the profile {} with seed {}.", campaign.profile, group.seed),
        format!("It fails by: {signature}."),
    ];
    for check in &report.checks {
        if let Verdict::Violated(violation) = &check.verdict
            && check.name == signature.to_string()
        {
            lines.push(format!("At {}: {}.", violation.time, violation.message));
        }
    }
    lines.push(format!("replay: {}", campaign.replay(group.seed)));
    lines.push(format!("digest: {}", report.digest));
    lines.iter().flat_map(|text| text.lines()).map(|line| format!("// {line}\n")).collect()
}
