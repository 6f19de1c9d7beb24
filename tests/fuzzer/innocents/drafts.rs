//! Draws scenarios from the schema of the language, so that a new field is drawn without a change here.
//!
//! A draft has random fields and variants, whether or not they fit together. The parts that the reader
//! objects to are then struck out. Each draft *aims* at one entry of the schema, which has to remain.

use super::examples::varied;
use squall_core::rng::{Stream, below};
use squall_language::scenario::read;
use squall_language::scenario::vocabulary::{Default as LeftOut, Entry, Kind, Section, vocabulary};
use std::ops::Range;

/// The fields at the top that all scenarios share. They keep runs short, and have every step judged.
const FIXED: [(&str, &str); 4] = [
    ("format", "1"),
    ("duration", "\"6s\""),
    ("events", "60000"),
    ("strict", "(steps: true, options: true)"),
];

/// Entries with which a broken rule would be no false alarm, or would be excused.
const NEVER_DRAWN: [&str; 5] = ["bug", "vote_ignores_logs", "implementation", "Linearizable", "Violates"];

/// Optional fields that are drawn more often, because many others have no effect without them.
const USUAL: [&str; 8] = ["seed", "spares", "raft", "snapshot_every", "rpc", "clients", "faults", "storm"];

/// The most drafts for one scenario. Some entries are valid only beside several others.
const MOST_DRAFTS: u64 = 2_000;

/// A field or a variant that a scenario has to have.
pub(crate) struct Aim {
    pub(crate) entry: &'static Entry,
    /// For each entry that holds it, the entries from the top of a file down to it. It may be valid in only
    /// one of these places.
    ways: Vec<Vec<&'static Entry>>,
}

/// A valid scenario.
pub(crate) struct Drawn {
    pub(crate) text: String,
    /// The fields and variants that were drawn for it.
    pub(crate) entries: Vec<&'static Entry>,
}

/// All entries of the schema that are worth aiming at. The others are drawn only by chance.
pub(crate) fn aims() -> Vec<Aim> {
    let at_top = drawable(top()).filter(|entry| !is_fixed(entry));
    let mut aims: Vec<Aim> = at_top.map(|entry| Aim { entry, ways: vec![vec![entry]] }).collect();

    let mut next = 0;
    while next < aims.len() {
        // Expected events don't affect a run, and some are possible in very few scenarios.
        let section = inner(aims[next].entry).filter(|section| section.name != "Event");
        for entry in section.into_iter().flat_map(drawable) {
            let way = [&aims[next].ways[0][..], &[entry]].concat();
            match aims.iter_mut().find(|aim| aim.entry == entry) {
                Some(aim) => aim.ways.push(way),
                None => aims.push(Aim { entry, ways: vec![way] }),
            }
        }
        next += 1;
    }
    aims
}

/// The scenario of a seed; `None` if no valid draft has the entry that it aims at.
pub(crate) fn draw(seed: u64, aim: &Aim) -> Option<Drawn> {
    let mut stream = Stream::new(seed, "drafts", 0, 0);
    (0..MOST_DRAFTS).find_map(|_| {
        let mut draft = Draft { text: String::from("("), parts: Vec::new(), stream: &mut stream };
        for (name, value) in FIXED {
            draft.text += &format!("{name}: {value}, ");
        }
        let way = &aim.ways[draft.below(aim.ways.len() as u64) as usize];
        draft.fields(top(), "", way);
        draft.text += ")";
        draft.corrected(aim.entry)
    })
}

fn top() -> &'static Section {
    vocabulary().next().expect("the section of a whole file")
}

fn drawable(section: &'static Section) -> impl Iterator<Item = &'static Entry> {
    section.entries.iter().filter(|entry| !NEVER_DRAWN.contains(&entry.name))
}

/// The struct or enum from which an entry's value is drawn. Maps and lists of lists follow their examples.
fn inner(entry: &Entry) -> Option<&'static Section> {
    entry.inner().filter(|_| !entry.form.contains("lists") && !entry.form.starts_with("map"))
}

fn is_fixed(entry: &Entry) -> bool {
    FIXED.iter().any(|(name, _)| *name == entry.name) && top().entries.contains(entry)
}

struct Draft<'a> {
    text: String,
    /// Inner parts come before those that hold them.
    parts: Vec<Part>,
    stream: &'a mut Stream,
}

/// A field, a variant or an item of a list.
struct Part {
    entry: &'static Entry,
    place: Range<usize>,
    is_optional: bool,
}

impl Draft<'_> {
    /// Writes some fields of a struct. The first of the `way` to the aim is certain. Those in the
    /// `example` are likely, since they are known to fit.
    fn fields(&mut self, section: &'static Section, example: &str, way: &[&'static Entry]) {
        for entry in drawable(section).filter(|entry| !is_fixed(entry)) {
            let further_way = way.strip_prefix(&[entry]);
            let is_optional = entry.default != LeftOut::Required;
            let is_usual = USUAL.contains(&entry.name) || example.contains(&format!("{}:", entry.name));
            let percent = if is_usual { 85 } else { 20 };
            if is_optional && further_way.is_none() && self.below(100) >= percent {
                continue;
            }

            self.part(entry, is_optional, |draft| {
                draft.text += &format!("{}: ", entry.name);
                draft.value(entry, further_way.unwrap_or_default());
                draft.text += ", ";
            });
        }
    }

    fn value(&mut self, field: &'static Entry, way: &[&'static Entry]) {
        // Only the example knows whether a distribution is about microseconds or seconds.
        let example_percent = if field.form == "Distribution" { 80 } else { 10 };
        let follows_example = way.is_empty() && self.below(100) < example_percent;

        match inner(field) {
            None if field.form == "true or false" => self.text += "true",
            Some(inner) if !follows_example => match field.form.starts_with("list") {
                true => self.list(field, inner, way),
                false => self.one_of(inner, field.example, way),
            },
            _ => self.text += &varied(field.example, self.stream),
        }
    }

    fn list(&mut self, field: &'static Entry, item: &'static Section, mut way: &[&'static Entry]) {
        let most = if USUAL.contains(&field.name) { 6 } else { 2 };
        self.text += "[";
        for _ in 0..=self.below(most) {
            self.part(field, true, |draft| {
                draft.one_of(item, field.example, std::mem::take(&mut way));
                draft.text += ", ";
            });
        }
        self.text += "]";
    }

    /// Writes a struct, or a variant of an enum.
    fn one_of(&mut self, section: &'static Section, example: &str, way: &[&'static Entry]) {
        if section.kind == Kind::Struct {
            self.text += "(";
            self.fields(section, example, way);
            self.text += ")";
            return;
        }

        let variants: Vec<_> = drawable(section).collect();
        let any = variants[self.below(variants.len() as u64) as usize];
        let (&variant, way) = way.split_first().unwrap_or((&any, &[]));
        let follows_example = way.is_empty() && self.below(2) == 0;
        self.part(variant, false, |draft| match variant.inner().filter(|_| !follows_example) {
            Some(inner) => {
                draft.text += &format!("{}(", variant.name);
                match inner.kind {
                    Kind::Struct => draft.fields(inner, variant.example, way),
                    Kind::Enum => draft.one_of(inner, variant.example, way),
                }
                draft.text += ")";
            }
            None => draft.text += &varied(variant.example, draft.stream),
        });
    }

    fn part(&mut self, entry: &'static Entry, is_optional: bool, write: impl FnOnce(&mut Self)) {
        let start = self.text.len();
        write(self);
        self.parts.push(Part { entry, place: start..self.text.len(), is_optional });
    }

    fn below(&mut self, limit: u64) -> u64 {
        below(self.stream.word(), limit)
    }

    /// Strikes out the smallest optional part around each mistake, until none is left. `None` if that is not
    /// enough, or takes the `wanted` entry away.
    fn corrected(mut self, wanted: &Entry) -> Option<Drawn> {
        let plan = loop {
            let errors = match read(&self.text) {
                Ok((plan, _)) => break plan,
                Err(errors) => errors,
            };
            let mut wrong = Vec::new();
            for mistake in errors.problems().iter().filter_map(|problem| problem.place()) {
                let mut around = self.parts.iter().filter(|part| part.place.contains(&mistake.start));
                wrong.extend(around.find(|part| part.is_optional).map(|part| part.place.clone()));
            }

            // Spaces keep the other parts in their places.
            for place in &wrong {
                self.text.replace_range(place.clone(), &" ".repeat(place.len()));
                self.parts.retain(|part| part.place.start < place.start || part.place.end > place.end);
            }
            if wrong.is_empty() || self.parts.iter().all(|part| part.entry != wanted) {
                return None;
            }
        };

        // Such clients really have their commands executed twice, and the reader warns of that.
        if plan.clients.is_some_and(|clients| clients.retry_after.is_some() && clients.sessions.is_none()) {
            return None;
        }

        let words: Vec<_> = self.text.split_whitespace().collect();
        Some(Drawn { text: words.join(" "), entries: self.parts.iter().map(|part| part.entry).collect() })
    }
}
