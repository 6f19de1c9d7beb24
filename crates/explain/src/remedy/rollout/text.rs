//! A [`Rollout`] in words: the settings to deploy, in their steps, and what the rehearsal has shown.
//!
//! A rollout has an `objection` if it is harmful to change all settings in one rolling restart. It then has
//! several `steps`, or none if no safe way was found.

use super::steps::Rollout;
use anstyle::Style;
use squall_core::plan::System;
use squall_import::spelling::Edit;
use squall_render::page::{Block, ODD, Page, TITLE};

/// Stands beside any advice for servers whose image Squall can't see into.
pub(crate) const OWN_IMAGE: &str = "Assumed: your own image adds no settings, and passes yours on to the \
                                    server. If it has a configuration file or a start script, import that too, \
                                    or a change may not take effect.";

impl Rollout {
    /// Adds the settings to a page, with the instructions for deploying them.
    pub(in crate::remedy) fn fill(&self, page: &mut Page<'_>) {
        if self.has_own_image {
            page.paragraph(OWN_IMAGE, ODD);
        }
        if let Some(objection) = self.objection.as_ref().filter(|_| self.edits.is_empty()) {
            return self.add_full_stop(page, objection);
        }

        // The reader has to know this before following the steps.
        if !self.served_clients {
            let text = "The rehearsal of this change shows nothing, because the cluster served no client in it. \
                        `squall explain` says what holds the cluster up.";
            page.paragraph(text, ODD);
        }
        match &self.objection {
            Some(objection) => self.add_steps_with_reason(page, objection),
            None => add_edits(page, &self.at_once),
        }

        self.add_how_to_apply(page);
        if !self.tool_restarts {
            page.paragraph(&self.how_to_restart(), Style::new());
        }
        if self.served_clients {
            let text = "The restarts were rehearsed, with crashes, partitions and transfers on the way.";
            page.paragraph(text, Style::new());
        }
    }

    /// Adds that all servers have to be stopped, because every rolling restart has failed in its rehearsal.
    fn add_full_stop(&self, page: &mut Page<'_>, objection: &str) {
        let text = format!(
            "Stop all servers before you change them. With one at a time {objection}, and no steps in between \
             have held in a rehearsal."
        );
        page.paragraph(&text, ODD);
        add_edits(page, &self.at_once);
        self.add_how_to_apply(page);
    }

    /// Adds why one step is not enough, and then the settings of each step.
    fn add_steps_with_reason(&self, page: &mut Page<'_>, objection: &str) {
        let text = format!(
            "Do it in {} steps, each on all servers before the next. If you change all at once, {objection}.",
            self.edits.len()
        );
        page.paragraph(&text, ODD);

        for (number, edits) in (1..).zip(&self.edits) {
            page.paragraph(&format!("Step {number}:"), Style::new());
            add_edits(page, edits);
        }
    }

    /// Adds how to put the printed lines into the user's files, and what makes them take effect.
    fn add_how_to_apply(&self, page: &mut Page<'_>) {
        let text = "Don't paste these lines over yours: add or change only these values, and keep everything \
                    else.";
        page.paragraph(text, Style::new());
        if self.at_once.iter().flat_map(|edit| &edit.lines).any(|line| line.contains("-hcl=")) {
            page.paragraph("Consul before 1.0 does not start with the flag -hcl.", ODD);
        }
        if let Some(apply) = &self.apply {
            page.paragraph(apply, Style::new());
        }
    }

    /// Says in which order to restart the servers, and what to wait for.
    fn how_to_restart(&self) -> String {
        let healthy = if self.system == System::Vault { "unsealed and healthy" } else { "healthy" };
        let mut text =
            format!("Restart one server at a time, the leader last, and wait until each is {healthy}.");
        if !self.system.hands_over() {
            text += " Transfer the leadership first, or the leader's restart costs a failover.";
        }
        text
    }
}

fn add_edits(page: &mut Page<'_>, edits: &[Edit]) {
    for Edit { places, lines } in edits {
        if !places.is_empty() {
            page.paragraph(&format!("In {}:", places.join(", and in ")), Style::new());
        }
        add_lines(page, lines);
    }
}

/// Adds lines of a configuration. They keep their indentation, and are never wrapped.
fn add_lines(page: &mut Page<'_>, lines: &[String]) {
    // The page needs them twice: as a block for Markdown and HTML, and as text for a terminal.
    let is_highlighted = false;
    let block = Block::Lines(lines.iter().map(|line| (is_highlighted, line.clone())).collect());
    let text: String = lines.iter().map(|line| format!("    {}\n", page.styled(TITLE, line))).collect();
    page.add_as(block, &text);
}
