//! The files written for the findings of a campaign: for each way of failing, the scenario of its smallest
//! run with a report.

use super::Output;
use super::fuzz::hunt_of;
use crate::campaign::{Campaign, Group};
use crate::files::uses::Files;
use crate::files::{create_folder, write_file};
use crate::render::page::FILED;
use crate::render::{json, run_page, text};
use squall_core::check::Verdict;
use squall_core::collections::SortedSet;
use squall_core::plan::{Found, Plan, Profile};
use squall_fuzzer::fuzz::{Failure, Signature};
use squall_fuzzer::runner;
use squall_judges::report::format::counted;
use squall_judges::report::{ExtendedReport, Host, Report, shell_word};
use squall_language::scenario;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// The plans of the smallest runs, by seed.
pub(super) type Plans = BTreeMap<u64, Plan>;

/// The smallest run of each way of failing.
pub(super) struct Findings<'a> {
    campaign: &'a Campaign,
    plans: Plans,
    /// The report of the first finding that was written, so that printing it takes no further run.
    first_report: Option<ExtendedReport>,
    /// The scenarios that were written.
    pub(super) files: BTreeMap<Signature, String>,
}

impl<'a> Findings<'a> {
    /// Makes the plans that are not `known` again, which takes a while if they were learned. Of another
    /// version's runs it keeps only those that this version repeats.
    pub(super) fn new(campaign: &'a Campaign, profile: &Profile, mut known: Plans) -> Self {
        let mut hunter = hunt_of(campaign, profile).hunter();
        for seed in campaign.groups.values().map(|group| group.seed).collect::<SortedSet<_>>() {
            if campaign.hanging != Some(seed) {
                known.entry(seed).or_insert_with(|| hunter.plan(seed));
            }
        }
        if campaign.made_by.is_some() {
            for (signature, group) in &campaign.groups {
                known.retain(|seed, plan| *seed != group.seed || is_repeated(plan, signature, group));
            }
        }
        Self { campaign, plans: known, first_report: None, files: BTreeMap::new() }
    }

    /// The note on runs that another version made.
    fn other_version(&self) -> Option<String> {
        let (then, now) = (self.campaign.made_by.as_ref()?, env!("CARGO_PKG_VERSION"));
        let mut note = format!("note: Squall {then} made these runs; in {now} a seed may give another run");
        let lost =
            self.campaign.groups.values().filter(|group| !self.plans.contains_key(&group.seed)).count();
        if lost > 0 {
            let lost = counted(lost as u64, "finding");
            note += &format!("\nnote: {now} can't repeat {lost}, and writes no scenario for such a finding");
            note += &format!("\nhelp: for its scenario, run its `replay` command with Squall {then}");
        }
        Some(note)
    }

    /// Prints the campaign's result. The text has the smallest run of the first way of failing, unless it is
    /// `brief`; then the files written, and the summary.
    pub(super) fn print(&self, json: bool, brief: bool, host: &Host, output: &Output) -> anyhow::Result<()> {
        let Self { campaign, plans, first_report, files } = self;
        self.other_version().iter().for_each(|note| output.diagnose(note));
        if json {
            return output.print(campaign.document(files, host) + "\n");
        }
        let (mut text, form) = (String::new(), output.form());
        let first = campaign.groups.values().next().filter(|group| plans.contains_key(&group.seed));
        if !brief && let Some(Group { seed, .. }) = first {
            text += &format!("{}, seed {seed}: the smallest run of the first finding\n", campaign.profile);
            let report = first_report.clone().unwrap_or_else(|| runner::extended_report(&plans[seed]));
            text += &text::render_brief_among_others(&report, &form);
            text += &format!("replay: {}\n\n", campaign.replay(*seed));
        }
        text.extend(files.values().map(|file| format!("written: {file}\n")));
        if let Some(first) = files.values().next() {
            let (program, file) = (campaign.implementation.program(), shell_word(first));
            // `--out-limit` may have left it out.
            let page = Path::new(first).with_extension(run_page::FORM);
            if page.exists() {
                text += &format!("watch it in a browser: {}\n", page.display());
            }
            text += &format!("see its cause: {program} explain {file}\n");
            text += &format!("make it small: {program} shrink {file} --out small.ron\n\n");
        }
        output.print(text + &campaign.render(&form, brief))
    }

    /// Writes each run's scenario, its report as text and JSON, and the page to move through it. Returns how
    /// many reports were left out because `limit` bytes were reached. File names contain the shard, since all
    /// shards may share a folder. Files that the command has read are never replaced.
    pub(super) fn write(&mut self, folder: &Path, known: &Files, limit: u64) -> anyhow::Result<u64> {
        let campaign = self.campaign;
        let of =
            if campaign.shard.is_whole() { String::new() } else { format!("-{}", campaign.shard.slug()) };
        let path = |name: &str, form: &str| folder.join(name).with_added_extension(form);
        let is_known = |name: &str| {
            ["ron", "txt", "json", run_page::FORM].iter().any(|form| known.has(&path(name, form)))
        };
        let (mut files, mut taken) = (BTreeMap::new(), BTreeSet::new());
        let (mut bytes, mut left_out) = (0, 0);
        for (signature, group) in &campaign.groups {
            let Some(mut plan) = self.plans.get(&group.seed).cloned() else { continue };
            create_folder(folder)?;
            let base = format!("{}-{}{of}", Group::slug_of(&campaign.profile), Group::slug(signature));
            // Two panic messages may begin alike.
            let mut names = (1..).map(|n| if n == 1 { base.clone() } else { format!("{base}-{n}") });
            let name = names.find(|name| !is_known(name) && taken.insert(name.clone())).unwrap_or(base);
            let file = path(&name, "ron").display().to_string();
            let (mut report, recorder) = run_page::recorded(&plan);
            self.first_report.get_or_insert_with(|| report.clone());
            report.report.file = Some(file.clone());
            let version = campaign.implementation.version();
            plan.found = Some(Found { version, seed: group.seed, digest: report.digest.value() });
            let contents = [
                ("ron", head(campaign, signature, group, &report) + &scenario::write(&plan)),
                ("txt", text::full(&report, None, &FILED)),
                ("json", json::document_of_run(&report, &Host::default()) + "\n"),
                (run_page::FORM, run_page::of_run(&plan, &report, recorder)),
            ];
            for (extension, content) in contents {
                if extension != "ron" && bytes > limit {
                    left_out += u64::from(extension == "txt");
                    continue;
                }
                bytes += content.len() as u64;
                write_file(&path(&name, extension), &content)?;
            }
            files.insert(signature.clone(), file);
        }
        self.files = files;
        Ok(left_out)
    }
}

/// Whether a plan gives the smallest run of a group, and fails in the same way.
fn is_repeated(plan: &Plan, signature: &Signature, group: &Group) -> bool {
    let report = runner::report(plan);
    report.digest.value() == group.digest && Failure::of(&report).is_some_and(|it| it.signature == *signature)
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
