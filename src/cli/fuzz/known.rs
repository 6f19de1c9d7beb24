//! Reads and saves the baseline of a profile, for `fuzz` and `merge`.

use super::table::TableOptions;
use crate::cli::{Failure, Output};
use squall_campaign::Campaign;
use squall_findings::ProfileBaseline;
use squall_judges::{RunVerdict, shell_word};
use squall_runner::read_text;
use squall_system::files::{self, write_file};

impl TableOptions {
    pub(in crate::cli) const fn saves_baseline(&self) -> bool {
        self.save_baseline.is_some()
    }

    /// Reads the baseline, if one is named, and returns it with the name of its file. Registers the one that
    /// is to be saved.
    pub(in crate::cli) fn known_findings(
        &self,
        output: &Output,
    ) -> Result<Option<(String, ProfileBaseline)>, Failure> {
        self.refuse_to_replace_table()?;
        self.register_outputs(None, output)?;
        let Some(path) = &self.baseline else { return Ok(None) };

        // The remedy must not replace a file that is something else.
        let name = path.display().to_string();
        let target = if path.exists() { "NEW.json" } else { &name };
        let refusal = |message: String| {
            Failure::bad_input(format!(
                "{}\nhelp: name this profile's baseline, or make one with `--save-baseline {}`",
                message.lines().next().unwrap_or_default(),
                shell_word(target)
            ))
        };

        let text = output.files.text(path, files::LONGEST_REPORT, "baseline");
        let text = text.map_err(|error| refusal(error.to_string()))?;
        let baseline = ProfileBaseline::parse(&text)
            .map_err(|why| refusal(format!("{name} can't be the baseline: {why}")))?;
        Ok(Some((name, baseline)))
    }

    /// Fails if the baseline of a scenario is where that of a profile is to be saved.
    fn refuse_to_replace_table(&self) -> Result<(), Failure> {
        let Some(path) = self.save_baseline.as_ref().filter(|path| path.is_file()) else { return Ok(()) };
        let text = read_text(path, files::LONGEST_REPORT, "baseline").unwrap_or_default();
        if !matches!(crate::fuzz::failure_modes::SavedTable::parse(&text), Ok(Some(_))) {
            return Ok(());
        }
        Err(super::table::would_replace(path, "a scenario"))
    }

    /// Saves the findings of a campaign as known, if that is asked for. Returns the error, if any.
    pub(in crate::cli) fn save_known_findings(
        &self,
        campaign: &mut Campaign,
        output: &Output,
    ) -> Option<anyhow::Error> {
        let path = self.save_baseline.as_ref()?;
        let name = path.display().to_string();
        if let Some(why) = why_not_to_save(campaign) {
            output.diagnose(&format_args!("{name} was not saved, since {why}"));
            return None;
        }

        let baseline = ProfileBaseline::of(&campaign.extent, &campaign.failures, &campaign.causes);
        let written = write_file(path, &baseline.text());
        if written.is_ok() {
            output.diagnose(&format_args!("written: {name}"));
            campaign.saved_as = Some(name);
        }
        written.err()
    }
}

/// Why the findings of a campaign are unfit for a baseline, if they are.
fn why_not_to_save(campaign: &Campaign) -> Option<&'static str> {
    if files::was_interrupted() || campaign.hanging.is_some() || !campaign.missing.is_empty() {
        Some("the campaign is incomplete")
    } else if campaign.telling() == 0 {
        Some("no run had a verdict")
    } else if campaign.baseline.is_some() && campaign.verdict() != RunVerdict::Pass {
        Some("the comparison did not pass")
    } else {
        None
    }
}
