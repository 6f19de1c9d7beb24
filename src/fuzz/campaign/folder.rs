//! Chooses the names of a campaign's findings in a folder that may hold those of other campaigns.

use super::saved::Saved;
use super::{Campaign, Group};
use crate::render::run_page;
use crate::system::files::files_in;
use crate::system::files::kinds::Kind;
use crate::system::files::uses::Files;
use squall_fuzzer::fuzz::Signature;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// The extensions of a finding's files.
pub(super) const FORMS: [&str; 4] = ["ron", "txt", "json", run_page::FORM];

/// The folder to which a command writes its findings.
pub(crate) struct Folder<'a> {
    pub(super) path: &'a Path,
    known: &'a Files,
    /// The name that each way of failing has got last.
    places: BTreeMap<Signature, Place>,
}

struct Place {
    name: String,
    /// Whether this command has added the name. Its run then gives way to each smaller one of the campaign.
    is_new: bool,
}

impl<'a> Folder<'a> {
    pub(crate) const fn new(path: &'a Path, known: &'a Files) -> Self {
        Self { path, known, places: BTreeMap::new() }
    }

    pub(super) fn file(&self, name: &str, form: &str) -> PathBuf {
        self.path.join(name).with_added_extension(form)
    }

    /// The finding that has this name, if any.
    pub(super) fn saved(&self, name: &str) -> Option<Saved> {
        Saved::read(&std::fs::read_to_string(self.file(name, "ron")).ok()?)
    }

    /// Calls `write` with the name for the smallest run of a way of failing, and then removes the larger run
    /// that this command may have kept under another name.
    pub(super) fn put(
        &mut self,
        (campaign, signature): (&Campaign, &Signature),
        finding: &Saved,
        write: impl FnOnce(&Self, &str) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        let place = self.place_for(&base_name(campaign, signature), signature, finding);
        write(self, &place.name)?;

        let name = place.name.clone();
        let before = self.places.insert(signature.clone(), place);
        if let Some(before) = before.filter(|before| before.is_new && before.name != name) {
            self.remove(&before.name, &FORMS);
        }
        Ok(())
    }

    /// Removes these files of a finding, as far as they exist.
    pub(super) fn remove(&self, name: &str, forms: &[&str]) {
        for form in forms {
            let _ = std::fs::remove_file(self.file(name, form));
        }
    }

    /// The place of a finding that this one [may replace](Saved::may_replace), or else a vacant one.
    ///
    /// A name that is taken gets a number. Two panic messages may begin alike, and a file of that name may be
    /// an input or have content of another kind. Refusing such a file would lose the finding.
    fn place_for(&self, base: &str, signature: &Signature, finding: &Saved) -> Place {
        let is_free = |name: &str| {
            self.places.iter().all(|(other, place)| other == signature || place.name != name)
                && FORMS.iter().all(|form| self.known.is_free(&self.file(name, form), Kind::of_form(form)))
        };
        let own = self.places.get(signature).filter(|place| place.is_new).map(|place| place.name.as_str());

        // The same run comes first, or it would be in the folder twice.
        let earlier = self.numbered(base).into_iter().filter(|name| Some(name.as_str()) != own);
        let replaced = earlier
            .filter_map(|name| Some((self.saved(&name).filter(|old| finding.may_replace(old))?, name)))
            .filter(|(_, name)| is_free(name))
            .min_by_key(|(old, _)| !finding.is_same_run(old));
        if let Some((_, name)) = replaced {
            return Place { name, is_new: false };
        }

        let is_vacant = |name: &String| Some(name.as_str()) == own || self.saved(name).is_none();
        let mut names = (1..u64::MAX).map(|number| with_number(base, number));
        let name = names.find(|name| is_vacant(name) && is_free(name)).expect("a folder is finite");
        Place { name, is_new: true }
    }

    /// The names of the scenarios in the folder that are `base`, with a number or without, in order.
    fn numbered(&self, base: &str) -> Vec<String> {
        let number = |file: &PathBuf| match file.file_stem()?.to_str()?.strip_prefix(base)? {
            "" => Some(1),
            rest => rest.strip_prefix('-')?.parse().ok(),
        };
        let files = files_in(self.path, "ron").unwrap_or_default();
        let numbers: std::collections::BTreeSet<u64> = files.iter().filter_map(number).collect();
        numbers.into_iter().map(|number| with_number(base, number)).collect()
    }
}

fn with_number(base: &str, number: u64) -> String {
    if number == 1 { base.to_owned() } else { format!("{base}-{number}") }
}

/// The name of a finding's files. It contains the shard, since all shards may share a folder.
fn base_name(campaign: &Campaign, signature: &Signature) -> String {
    let shard = if campaign.shard.is_whole() { String::new() } else { format!("-{}", campaign.shard.slug()) };
    format!("{}-{}{shard}", Group::slug_of(&campaign.profile), Group::slug(signature))
}
