//! Remedies are applied, and have to mend the file and keep the user's value. Every problem has to point at a
//! place of its file.

mod cases;
mod mutations;

use crate::scenario::document::Document;
use crate::scenario::vocabulary::Language;
use crate::scenario::{Meant, Problem, Warning, read, read_profile, read_study, schema};
use squall_core::plan::{Measure, Plan};
use std::fs;
use std::path::Path;

/// What a valid file means. The labels of a study's cells are left out, since they repeat how values are
/// spelt.
#[derive(Debug, PartialEq)]
enum Meaning {
    File(Meant),
    Study(u64, u64, Vec<(Plan, Measure)>),
}

/// Reads a file, and checks the places of its errors and warnings.
fn meaning(text: &str, language: Language) -> Result<Meaning, Vec<Problem>> {
    let read = match language {
        Language::Scenario => {
            read(text).map(|(plan, doubts)| (Meaning::File(Meant::Scenario(plan.into())), doubts))
        }
        Language::Profile => {
            read_profile(text).map(|(it, doubts)| (Meaning::File(Meant::Profile(it.into())), doubts))
        }
        Language::Study => {
            read_study(text, &|path| Err(format!("there is no {path}"))).map(|(study, doubts)| {
                let cells = study.cells.into_iter().map(|cell| (cell.plan, cell.measure)).collect();
                (Meaning::Study(study.first_seed, study.trials, cells), doubts)
            })
        }
    };
    let (errors, warnings) = match &read {
        Ok((_, warnings)) => (&[][..], &warnings[..]),
        Err(errors) => (errors.problems(), errors.warnings()),
    };
    let document = match language {
        Language::Scenario => Document::new(text).spelt_out::<schema::Scenario>(),
        Language::Profile => Document::new(text).spelt_out::<schema::Profile>(),
        // The paths of a study end at its scenario's text as it is written.
        Language::Study => Document::new(text),
    };
    for problem in errors.iter().chain(warnings.iter().map(Warning::problem)) {
        let place = problem.place().unwrap_or_else(|| panic!("no place: {problem} in {text}"));
        assert!(problem.places().all(|place| text.get(place.clone()).is_some()), "{problem} in {text}");
        if !problem.path().is_empty() {
            assert_eq!(document.path(&place), problem.path(), "{problem} in {text}");
        }
    }
    read.map(|(meaning, _)| meaning).map_err(|errors| errors.problems)
}

/// Applies the replacement of each error of a file by itself. Returns how many there are.
fn apply_each(text: &str, language: Language) -> usize {
    let before = meaning(text, language).err().unwrap_or_default();
    // These digits stay if a value is rewritten, also from percent to a share.
    let is_significant = |digit| ('1'..='9').contains(&digit);
    let mut applied = 0;
    for (problem, replacement) in before.iter().filter_map(|it| Some((it, it.replacement()?))) {
        let (old, new) = (&text[replacement.place()], replacement.text());
        let about = format!("{problem}: `{old}` -> `{new}` in {text}");
        assert!(old.matches(is_significant).all(|digit| new.contains(digit)), "the value is lost: {about}");
        let mended = replacement.apply(text).expect("a place of the file");
        let changed = replacement.place().start..=replacement.place().start + new.len();
        let is_known =
            |after: &Problem| before.iter().any(|it| it != problem && it.message() == after.message());
        for after in meaning(&mended, language).err().unwrap_or_default() {
            // A value that can't be read hides what is wrong elsewhere, but nothing may be wrong with the new
            // text.
            let is_here = after.place().is_some_and(|place| changed.contains(&place.start));
            assert!(!is_here || is_known(&after), "then {after}: {about}");
        }
        applied += 1;
    }
    applied
}

#[test]
fn the_replacements_for_all_broken_files_work() {
    let mut applied = 0;
    for language in [Language::Scenario, Language::Profile, Language::Study] {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR"))
            .join(format!("../../tests/scenarios/language/{}_errors", language.name()));
        for file in fs::read_dir(folder).expect("a folder").map(|entry| entry.expect("an entry").path()) {
            if file.extension().is_some_and(|extension| extension == "ron") {
                applied += apply_each(&fs::read_to_string(file).expect("UTF-8"), language);
            }
        }
    }
    assert!(applied > 120, "{applied}");
}
