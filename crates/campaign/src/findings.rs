//! The files written for the findings of a campaign: for each cause, the scenario of its smallest run with a
//! report.

use super::folder::{FORMS, Folder};
use super::saved::{Origin, Saved};
use super::{Campaign, Smallest};
use anyhow::Context;
use squall_core::check::Verdict;
use squall_core::collections::SortedSet;
use squall_core::plan::{Found, Plan, Profile};
use squall_findings::Cause;
use squall_judges::format::counted;
use squall_judges::{option_for, program_for, shell_word};
use squall_language::{adapters, scenario};
use squall_render::json_document::JsonDocument;
use squall_render::page::{Detail, FAINT, FILED, Form, NO_KINDS, Page, blocks};
use squall_render::{json, markdown, run_page, text};
use squall_report::{Host, Report};
use squall_runner::{Failure, Run};
use squall_system::files::seal::{sealed, sealed_report};
use squall_system::files::{create_folder, unless_interrupted, write_file};
use std::collections::BTreeMap;
use std::path::Path;
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// The plans of the smallest runs, by seed.
pub type Plans = BTreeMap<u64, Plan>;

/// The smallest run of each cause.
pub struct Findings<'a> {
    campaign: &'a Campaign,
    plans: Plans,
    /// The report of the first finding that was written, so that printing it takes no further run.
    first_report: Option<Report>,
    /// The scenarios that were written, by their seeds.
    files: BTreeMap<u64, String>,
}

impl<'a> Findings<'a> {
    /// Makes the plans that are not `known` again, which takes a while if they were learned. Of another
    /// version's runs it keeps only those that this version repeats.
    pub fn new(campaign: &'a Campaign, profile: &Profile, mut known: Plans) -> Self {
        let _progress = squall_system::progress::Progress::of_wait("drawing the failed runs again");
        let mut hunter = campaign.hunt(profile).hunter();
        for seed in campaign.causes.iter().map(Cause::seed).collect::<SortedSet<_>>() {
            if campaign.hanging != Some(seed) {
                known.entry(seed).or_insert_with(|| hunter.plan(seed));
            }
        }

        if campaign.made_by.is_some() {
            for cause in &campaign.causes {
                known.retain(|seed, plan| *seed != cause.seed() || is_repeated(plan, cause));
            }
        }
        Self { campaign, plans: known, first_report: None, files: BTreeMap::new() }
    }

    /// The note on runs that another version made.
    pub fn note_on_other_version(&self) -> Option<String> {
        let then = &self.campaign.made_by.as_ref()?.name;
        let now = env!("CARGO_PKG_VERSION");
        let mut note = format!("note: Squall {then} made these runs; in {now} a seed may give another run");

        let lost =
            self.campaign.causes.iter().filter(|cause| !self.plans.contains_key(&cause.seed())).count();
        if lost > 0 {
            let lost = counted(lost as u64, "finding");
            note += &format!("\nnote: {now} can't repeat {lost}, and writes no scenario for such a finding");
            note += &format!("\nhelp: for its scenario, run its `replay` command with Squall {then}");
        }
        Some(note)
    }

    /// The campaign's result as JSON.
    pub fn document(&self, host: &Host) -> JsonDocument {
        self.campaign.document(&self.files, host)
    }

    /// The campaign's result as text.
    pub fn text(&self, form: &Form<'_>, detail: Detail) -> String {
        let campaign = self.campaign;
        if detail == Detail::Quiet {
            return self.files_and_commands(usize::MAX) + &campaign.render(form, true);
        }

        let first = campaign.causes.first().and_then(|cause| self.plans.get_key_value(&cause.seed()));
        let report = first.and_then(|(_, plan)| {
            let run_again = || unless_interrupted(|| Run::new(plan).one_of_many().judge().report());
            self.first_report.clone().or_else(run_again)
        });

        // Whoever asks for coverage wants its tables.
        if detail == Detail::Screen && campaign.covered.is_none() {
            return self.screen(form, report.as_ref());
        }

        let mut text = String::new();
        if let Some(((seed, plan), report)) = first.zip(report) {
            text += &format!("{}, seed {seed}: the smallest run of the first finding\n", campaign.profile);
            text.extend(note_on_own_seed(plan, *seed).map(|note| note + "\n"));
            text += &text::render_brief_among_others(&report, form);
            text += &format!("replay: {}\n\n", campaign.replay(*seed));
        }

        text + &self.files_and_commands(usize::MAX) + &campaign.render(form, false)
    }

    /// The result on one screen. The evidence in the `first` finding is the first thing to give way.
    fn screen(&self, form: &Form<'_>, first: Option<&Report>) -> String {
        let last_lines = self.campaign.conclusion(&form.of_screen(), !self.campaign.causes.is_empty());
        let seed = self.campaign.causes.first().map(Cause::seed);
        let text = Page::screen(form, &last_lines, |page, most| {
            self.campaign.overview(page, most);
            if let Some((report, seed)) = first.zip(seed).filter(|_| most > self.campaign.causes.len()) {
                page.paragraph(&format!("The details below are from the run with seed {seed}."), FAINT);
                page.broken(report);
            }
            page.gap();
            page.text += &self.files_and_commands(most);
        });
        text + &last_lines
    }

    /// The campaign's result as Markdown.
    pub fn markdown(&self) -> String {
        let campaign = self.campaign;
        let blocks = blocks(NO_KINDS, |page| {
            let verdict = campaign.incompleteness().unwrap_or_else(|| campaign.verdict().to_string());
            page.paragraph(&format!("Verdict: {verdict}."), FAINT);
            page.legend(&campaign.caveats(false));
            campaign.overview(page, usize::MAX);
        });
        markdown::page_of(&campaign.statement_with_origin(), &blocks)
    }

    /// At most `most` of the files that were written, and what to do with them.
    fn files_and_commands(&self, most: usize) -> String {
        let campaign = self.campaign;
        let files: Vec<&String> =
            campaign.causes.iter().filter_map(|it| self.files.get(&it.seed())).collect();
        let mut text = String::from_iter(files.iter().take(most).map(|file| format!("written: {file}\n")));
        if files.len() > most {
            let more = counted((files.len() - most) as u64, "more scenario");
            text += &format!("and {more} in that folder; --full shows every finding\n");
        }
        if let Some(first) = files.first() {
            // `--out-limit` may have left the page out.
            let page = Path::new(first).with_extension(run_page::FORM);
            if page.exists() {
                text += &format!("watch it in a browser: {}\n", page.display());
            }

            let program = program_for(campaign.implementation);
            let mut file = shell_word(first);
            // A finding names its program, but can't start it. A user's own program ignores that name.
            let name = campaign.implementation.name();
            if adapters::needs_command_line(name) || adapters::usual().is_some_and(|usual| usual != name) {
                file += &option_for(campaign.implementation);
            }
            text += &format!("see its cause: {program} explain {file}\n");
            text += &format!("shrink it: {program} shrink {file} --out small.ron\n");
            if files.len() > 1 {
                text += "these commands work for each written file\n";
            }
            text += "\n";
        }
        text
    }

    /// The HTML page about the campaign, with the scenarios that were written.
    pub fn page(&self) -> anyhow::Result<String> {
        let mut smallest = Smallest::new();
        for (seed, file) in &self.files {
            let text =
                std::fs::read_to_string(file).with_context(|| format!("{file} can't be read again"))?;
            smallest.insert(*seed, (file.clone(), text));
        }
        Ok(self.campaign.page(&smallest, self.campaign.missing_seeds().as_deref()))
    }

    /// Writes each run's scenario, its report as text and JSON, and the page to move through it. Returns how
    /// many reports were left out because `limit` bytes were reached.
    pub fn write(&mut self, folder: &mut Folder<'_>, limit: u64) -> anyhow::Result<u64> {
        let _progress = squall_system::progress::Progress::of_wait("writing the findings");
        let campaign = self.campaign;
        let mut files = BTreeMap::new();
        let mut bytes = 0;
        let mut left_out = 0;

        for cause in &campaign.causes {
            let Some(plan) = self.plans.get(&cause.seed()).cloned() else { continue };
            create_folder(folder.path)?;

            let finding = as_saved(campaign, cause);
            let name = folder.put(campaign, cause, &finding);
            let file = folder.file(&name, "ron").display().to_string();
            files.insert(cause.seed(), file.clone());

            let Some(contents) = unless_interrupted(|| self.contents(plan.clone(), cause, &file)) else {
                keep_scenario(campaign, plan, (cause, finding), folder, &name)?;
                continue;
            };

            // The scenario is written even beyond the limit: all else can be made from it.
            for (form, content) in FORMS.into_iter().zip(contents) {
                if form != "ron" && bytes > limit {
                    left_out += u64::from(form == "txt");
                    folder.remove(&name, &[form]);
                    continue;
                }
                bytes += content.len() as u64;
                write_file(&folder.file(&name, form), &content)?;
            }
        }

        folder.sweep();
        self.files = files;
        Ok(left_out)
    }

    /// Runs the plan of a finding whose scenario goes to `file`. Returns a text for each of the [`FORMS`].
    fn contents(&mut self, mut plan: Plan, cause: &Cause, file: &str) -> [String; 4] {
        name_after_profile(&mut plan, &self.campaign.profile, cause.seed());
        let (mut report, recorder) = run_page::recorded(&plan);
        self.first_report.get_or_insert_with(|| report.clone());
        report.file = Some(file.to_owned());

        let version = self.campaign.implementation.version();
        plan.found = Some(Found { version, seed: cause.seed(), digest: report.digest.value() });
        [
            scenario_text(&plan, self.campaign, (cause, as_saved(self.campaign, cause)), Some(&report)),
            sealed_report("txt", text::full(&report, None, &FILED)),
            json::document(std::slice::from_ref(&report), &Host::default()).to_string(),
            run_page::of_run(&plan, &report, recorder),
        ]
    }
}

/// Writes the scenarios of a campaign that is under way, so that they outlast a kill. This takes no run, and
/// so does not hold up the hunt. [`Findings::write`] replaces them at the end, and adds their reports.
pub fn keep_scenarios(campaign: &Campaign, plans: &Plans, folder: &mut Folder<'_>) -> anyhow::Result<()> {
    create_folder(folder.path)?;
    for cause in &campaign.causes {
        let Some(plan) = plans.get(&cause.seed()) else { continue };

        // The cause is not examined yet, so the run may replace no finding of another campaign.
        let finding = Saved { origin: None, ..as_saved(campaign, cause) };
        let name = folder.put(campaign, cause, &finding);
        keep_scenario(campaign, plan.clone(), (cause, finding), folder, &name)?;
    }
    folder.sweep();
    Ok(())
}

/// Writes the scenario of a finding, without its reports, unless that run is there already.
fn keep_scenario(
    campaign: &Campaign,
    mut plan: Plan,
    (cause, finding): (&Cause, Saved),
    folder: &Folder<'_>,
    name: &str,
) -> anyhow::Result<()> {
    if folder.saved(name).is_some_and(|saved| saved.is_same_run(&finding)) {
        return Ok(());
    }

    name_after_profile(&mut plan, &campaign.profile, cause.seed());
    let version = campaign.implementation.version();
    plan.found = Some(Found { version, seed: cause.seed(), digest: finding.digest });
    write_file(&folder.file(name, "ron"), &scenario_text(&plan, campaign, (cause, finding), None))?;

    // The reports of an earlier hunt would show another run.
    folder.remove(name, &FORMS[1..]);
    Ok(())
}

/// What the file of a cause's smallest run says about it.
fn as_saved(campaign: &Campaign, cause: &Cause) -> Saved {
    let run = &cause.runs.smallest;
    let description = serde_json::to_vec(&(&cause.symptoms, &cause.needs)).expect("names can be written");
    let origin = campaign.subject.map(|subject| Origin {
        search: xxh3_64_with_seed(&description, subject),
        size: (run.failure.faults, run.failure.at),
    });
    Saved { digest: run.digest, origin }
}

/// Whether a plan gives the smallest run of a cause, and fails in the same way.
fn is_repeated(plan: &Plan, cause: &Cause) -> bool {
    let report = squall_runner::Run::new(plan).judge().assess();
    report.digest.value() == cause.runs.smallest.digest
        && Failure::of(&report)
            .is_some_and(|failure| failure.signature == cause.signature().in_present_form())
}

/// Gives a plan the profile that the user has named. A mixture draws it from another one, whose name would
/// lead to another run with this seed.
pub fn name_after_profile(plan: &mut Plan, profile: &str, seed: u64) {
    plan.name = profile.into();
    plan.about = format!("Drawn from the profile {profile} with seed {seed}.");
}

/// Why the scenario of a finding has another seed than the hunt gave its run; none if both are the same.
fn note_on_own_seed(plan: &Plan, seed: u64) -> Option<String> {
    let own = plan.seed;
    (own != seed)
        .then(|| format!("It varies an earlier run of the campaign, so its scenario has the seed {own}."))
}

/// The file of a scenario that was found. With the report of its run, its comment also says what broke.
fn scenario_text(
    plan: &Plan,
    campaign: &Campaign,
    (cause, finding): (&Cause, Saved),
    report: Option<&Report>,
) -> String {
    let signature = cause.signature();
    let mut lines = vec![plan.description()];
    lines.extend(note_on_own_seed(plan, cause.seed()));
    lines.push(format!("It fails by: {signature}."));
    for check in report.iter().flat_map(|report| &report.checks) {
        if let Verdict::Violated(violation) = &check.verdict
            && check.name == signature.to_string()
        {
            lines.push(format!("At {}: {}.", violation.time, violation.message));
        }
    }
    if !cause.needs.is_empty() {
        lines.push(format!("It was shown to need: {}.", Vec::from_iter(cause.needs.names()).join(", ")));
    }
    lines.push(format!("found by: {}", campaign.replay(cause.seed())));
    lines.push("To replay it with the digest below, give this file to `squall run`.".into());
    let digest = report.map_or(finding.digest, |report| report.digest.value());
    lines.extend(Saved { digest, ..finding }.lines());

    let head: String =
        lines.iter().flat_map(|text| text.lines()).map(|line| format!("// {line}\n")).collect();
    sealed(&(head + &scenario::write(plan)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_second_seed_is_explained() {
        let text = r#"(format: 1, name: "x", seed: 284, duration: "1s", cluster: (voters: 3))"#;
        let (plan, _) = scenario::read(text).expect("a scenario");
        assert_eq!(note_on_own_seed(&plan, 284), None);
        assert!(note_on_own_seed(&plan, 301).is_some_and(|note| note.ends_with("has the seed 284.")));
    }
}
