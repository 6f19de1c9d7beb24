//! Proposals for a failure that is written by its everyday name, such as `Unresponsive(Follower(1))`.

use super::{Rewrite, bare};
use crate::scenario::document::Value;
use crate::scenario::everyday_words::{Failure, Fault, USUAL_TARGET};
use crate::scenario::help::{Help, on_one_line};
use crate::scenario::reader::{Reader, position};
use crate::scenario::suggest::{meant, says_whom};
use crate::scenario::vocabulary::Section;

/// The most characters of a proposal, so that a help has room for several.
const LONGEST_PROPOSAL: usize = 120;

/// How many of the user's values are tried in a proposal.
const MOST_VALUES: usize = 8;

impl Reader<'_> {
    /// The help for a value that names a failure where one of these actions has to be.
    pub(super) fn help_with_failure(&mut self, value: &Value<'_>, actions: &Section) -> Option<Help> {
        let failure = Failure::named(bare(value).unwrap_or(value.word))?;

        let mut proposals = Vec::new();
        for fault in failure.faults {
            let action = &actions.entries[position(actions.entries, fault.name)?];
            let fields = action.rules.inner.map_or(&[][..], |inner| inner.entries);
            let fields: Vec<&str> = fields.iter().map(|field| field.name).collect();
            proposals.push(self.with_written_values(fault, &fields, value));
        }

        let first = self.help(value, Some(Rewrite::guess(&proposals[0])));
        Some(first.reworded(|_| failure.help(&proposals, self.language)))
    }

    /// The example of a fault, in which the user's values replace the usual ones wherever they fit.
    fn with_written_values(&mut self, fault: &Fault, fields: &[&str], written: &Value<'_>) -> String {
        let mut values: Vec<String> = fault.values.iter().map(ToString::to_string).collect();
        let mut proposal = fault.with(&values);
        let mut replaced = Vec::new();

        for item in written.items().iter().take(MOST_VALUES) {
            for (place, text) in self.readings(item, fault, fields) {
                if replaced.contains(&place) {
                    continue;
                }
                let mut tried = values.clone();
                tried[place] = text;
                let mended = self.mended(written, Rewrite::certain(fault.with(&tried)));
                if let Some(Rewrite { text, is_certain: true }) = mended
                    && text.len() <= LONGEST_PROPOSAL
                {
                    (values, proposal) = (tried, text);
                    replaced.push(place);
                }
            }
        }
        proposal
    }

    /// What one of the user's values may mean: the place of a value in the example, and the text for it.
    fn readings(&self, item: &Value<'_>, fault: &Fault, fields: &[&str]) -> Vec<(usize, String)> {
        let text = on_one_line(self.text(item));
        let key = item.key.as_deref();

        if let Some(key) = key.filter(|key| fields.contains(key) || !says_whom(key)) {
            // A field that the example lacks may be another way to say whom the fault hits, such as `cut`.
            let place = |field| fault.values.iter().position(|value| value.starts_with(field)).unwrap_or(0);
            let meant = meant(key, fields, true).into_iter();
            return meant.map(|field| (place(field), format!("{field}: {text}"))).collect();
        }

        // The number in `Overload(10)` is an amount, unless there is such a node.
        if key.is_none() && item.word.parse().is_ok_and(|number: usize| number > self.references.nodes) {
            return Vec::new();
        }

        // The value is a target, or all that the field takes, such as a list of groups.
        let whom = fault.values[0];
        let mut readings = vec![(0, whom.replace(USUAL_TARGET, &text))];
        readings.extend(whom.split_once(':').map(|(field, _)| (0, format!("{field}: {text}"))));
        readings
    }
}
