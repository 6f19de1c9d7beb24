//! Chooses the names of a campaign's findings in a folder that may hold those of other campaigns.

use super::Campaign;
use super::saved::Saved;
use squall_findings::Cause;
use squall_render::run_page;
use squall_runner::slug_of;
use squall_system::files::files_in;
use squall_system::files::kinds::Kind;
use squall_system::files::uses::Files;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// The extensions of a finding's files.
pub(super) const FORMS: [&str; 4] = ["ron", "txt", "json", run_page::FORM];

/// The folder to which a command writes its findings.
pub struct Folder<'a> {
    pub(super) path: &'a Path,
    known: &'a Files,
    /// The names that this command has added. Its findings change while it runs, so they may be used again.
    added: BTreeSet<String>,
    /// The names of the findings that were put since the last [`sweep`](Self::sweep).
    taken: BTreeSet<String>,
}

impl<'a> Folder<'a> {
    pub const fn new(path: &'a Path, known: &'a Files) -> Self {
        Self { path, known, added: BTreeSet::new(), taken: BTreeSet::new() }
    }

    pub(super) fn file(&self, name: &str, form: &str) -> PathBuf {
        self.path.join(name).with_added_extension(form)
    }

    /// The finding that has this name, if any.
    pub(super) fn saved(&self, name: &str) -> Option<Saved> {
        Saved::read(&std::fs::read_to_string(self.file(name, "ron")).ok()?)
    }

    /// Chooses the name for a finding. Each finding of a campaign is put once, and then
    /// [`sweep`](Self::sweep) is called.
    pub(super) fn put(&mut self, campaign: &Campaign, cause: &Cause, finding: &Saved) -> String {
        let name = self.place_for(&base_name(campaign, cause), finding);
        if self.saved(&name).is_none() {
            self.added.insert(name.clone());
        }
        self.taken.insert(name.clone());
        name
    }

    /// Removes what this command has written earlier, and has now replaced under other names.
    pub(super) fn sweep(&mut self) {
        let taken = std::mem::take(&mut self.taken);
        self.added.difference(&taken).for_each(|name| self.remove(name, &FORMS));
        self.added.retain(|name| taken.contains(name));
    }

    /// Removes these files of a finding, as far as they exist.
    pub(super) fn remove(&self, name: &str, forms: &[&str]) {
        for form in forms {
            let _ = std::fs::remove_file(self.file(name, form));
        }
    }

    /// The place of a finding that this one [may replace](Saved::may_replace), or else a vacant one.
    ///
    /// A name that is taken gets a number. Two bugs may break the same rule, and a file of that name may be
    /// an input or have content of another kind. Refusing such a file would lose the finding.
    fn place_for(&self, base: &str, finding: &Saved) -> String {
        let is_free = |name: &str| {
            !self.taken.contains(name)
                && FORMS.iter().all(|form| self.known.is_free(&self.file(name, form), Kind::of_form(form)))
        };

        // The same run comes first, or it would be in the folder twice.
        let earlier = self.numbered(base).into_iter().filter(|name| !self.added.contains(name));
        let replaced = earlier
            .filter_map(|name| Some((self.saved(&name).filter(|old| finding.may_replace(old))?, name)))
            .filter(|(_, name)| is_free(name))
            .min_by_key(|(old, _)| !finding.is_same_run(old));
        if let Some((_, name)) = replaced {
            return name;
        }

        let is_vacant = |name: &String| self.added.contains(name) || self.saved(name).is_none();
        let mut names = (1..u64::MAX).map(|number| with_number(base, number));
        names.find(|name| is_vacant(name) && is_free(name)).expect("a folder is finite")
    }

    /// The names of the scenarios in the folder that are `base`, with a number or without, in order.
    fn numbered(&self, base: &str) -> Vec<String> {
        let number = |file: &PathBuf| match file.file_stem()?.to_str()?.strip_prefix(base)? {
            "" => Some(1),
            rest => rest.strip_prefix('-')?.parse().ok(),
        };
        let files = files_in(self.path, "ron").unwrap_or_default();
        let numbers: BTreeSet<u64> = files.iter().filter_map(number).collect();
        numbers.into_iter().map(|number| with_number(base, number)).collect()
    }
}

fn with_number(base: &str, number: u64) -> String {
    if number == 1 { base.to_owned() } else { format!("{base}-{number}") }
}

/// The name of a finding's files. It contains the shard, since all shards may share a folder.
fn base_name(campaign: &Campaign, cause: &Cause) -> String {
    let shard = if campaign.shard.is_whole() { String::new() } else { format!("-{}", campaign.shard.slug()) };
    format!("{}-{}{shard}", slug_of(&campaign.profile), cause.signature().slug())
}
