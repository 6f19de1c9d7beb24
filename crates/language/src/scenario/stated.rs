//! Takes back settings that the text of a scenario states: to their defaults, or to an earlier text.

use super::changes::{shortened, without_layout};
use super::document::{Document, Value};
use super::edit::{Key, follow, identity, with_value, without_field};
use super::patch::SETTINGS;
use super::read;
use super::schema::Scenario;

/// A new value for one field, or its removal.
#[derive(Clone, Debug)]
pub struct Edit {
    path: Vec<Key>,
    value: Option<String>,
}

impl Edit {
    /// The removal of each setting that a text states, and of each group of them.
    pub fn removals(text: &str) -> Vec<Self> {
        let document = Document::new(text).spelt_out::<Scenario>();
        let mut edits = Vec::new();
        add_removals(&document.root, &[], text, &mut edits);
        edits.retain(Self::is_of_setting);
        edits
    }

    /// The edits that give a text the settings of an `other` one.
    pub fn towards(text: &str, other: &str) -> Vec<Self> {
        let documents = [text, other].map(|text| Document::new(text).spelt_out::<Scenario>());
        let mut edits = Vec::new();
        add_differences(documents.each_ref().map(|document| &document.root), &[], [text, other], &mut edits);
        edits.retain(Self::is_of_setting);
        edits
    }

    /// The path of its field, such as `network.links[from: 1, to: 2].loss`.
    pub fn field(&self) -> String {
        let steps = self.path.iter().map(|key| match key {
            Key::Field(name) => format!(".{name}"),
            Key::Place(place) => format!("[{place}]"),
            Key::Item(identity) => format!("[{}]", shortened(identity)),
        });
        String::from_iter(steps).split_off(1)
    }

    /// The text with this edit. It may be no valid scenario.
    pub fn applied_to(&self, text: &str) -> String {
        if let Some(value) = &self.value {
            return with_value(text, &self.path, value);
        }

        // Brackets that are left empty go too, unless they mean something, as in `breaker: ()`.
        let edited = without_field(text, &self.path);
        let parent = &self.path[..self.path.len() - 1];
        let is_empty = follow(&Document::new(&edited), parent).0.items().is_empty();
        let tidy = is_empty.then(|| Self { path: parent.into(), value: None }.applied_to(&edited));
        let plan = |text: &str| read(text).ok().map(|(plan, _)| plan);
        tidy.filter(|tidy| plan(tidy).is_some_and(|tidy| Some(tidy) == plan(&edited))).unwrap_or(edited)
    }

    fn is_of_setting(&self) -> bool {
        matches!(&self.path[0], Key::Field(name) if SETTINGS.contains(&name.as_str()))
    }
}

fn add_removals(parent: &Value<'_>, path: &[Key], text: &str, edits: &mut Vec<Edit>) {
    for value in without_some(parent).items() {
        let key = match (&value.key, identity(value, text)) {
            (Some(name), _) => Key::Field(name.to_string()),
            (None, identity) if !identity.is_empty() => Key::Item(identity),
            _ => continue,
        };
        let path = [path, &[key]].concat();
        if without_some(value).word.is_empty() {
            add_removals(value, &path, text, edits);
        }
        edits.push(Edit { path, value: None });
    }
}

/// Compares two structs. Lists, tuples and variants in them change as a whole.
fn add_differences(structs: [&Value<'_>; 2], path: &[Key], texts: [&str; 2], edits: &mut Vec<Edit>) {
    let is_struct = |value: &Value<'_>| {
        let value = without_some(value);
        value.word.is_empty() && value.items().first().is_some_and(Value::has_written_key)
    };
    let fields = structs.iter().flat_map(|one| without_some(one).items());
    let mut names = Vec::from_iter(fields.filter_map(|field| field.key.as_deref()));
    names.sort_unstable();
    names.dedup();

    for name in names {
        let path = [path, &[Key::Field(name.into())]].concat();
        match structs.map(|one| one.field(name)) {
            [Some(own), Some(other)] if is_struct(own) && is_struct(other) => {
                add_differences([own, other], &path, texts, edits);
            }
            values => {
                let [own, other] = [0, 1].map(|side| Some(&texts[side][values[side]?.place.clone()]));
                if own.map(without_layout) != other.map(without_layout) {
                    edits.push(Edit { path, value: other.map(str::to_owned) });
                }
            }
        }
    }
}

fn without_some<'v, 't>(value: &'v Value<'t>) -> &'v Value<'t> {
    value.wrapped().filter(|_| value.word == "Some").unwrap_or(value)
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_core::rng::{Stream, below};

    fn drawn(stream: &mut Stream) -> String {
        let mut one_of =
            |choices: &[&'static str]| choices[below(stream.word(), choices.len() as u64) as usize];
        format!(
            "(format: 1, name: \"mine\", duration: \"9s\", cluster: ({} voters: 3,\n{}\n{}), {})",
            one_of(&["", "raft: (pre_vote: true),", "raft: (sticky: true /* a /* b */ */, read: Index),"]),
            one_of(&["", "rpc: (breaker: ()),", "rpc: (breaker: Some((window: 4)), serial: true), // é"]),
            one_of(&["", "nodes: [(node: 2, pre_vote: false)]", "nodes: [(node: 1, witness: true)],"]),
            one_of(&["", "clients: (count: 2)", "clients: Some((count: 3, arrival: OpenLoop(rate: 5)))"]),
        )
    }

    #[test]
    fn the_edits_towards_any_text_give_its_plan() {
        for seed in 0..300 {
            let mut stream = Stream::new(seed, "stated", 0, 0);
            let (text, other) = (drawn(&mut stream), drawn(&mut stream));
            let edited = Edit::towards(&text, &other).iter().fold(text, |text, edit| edit.applied_to(&text));
            assert_eq!(read(&edited).expect(&edited).0, read(&other).unwrap().0, "{edited}\n{other}");
        }
    }

    #[test]
    fn a_removal_leaves_only_brackets_that_mean_something() {
        let text = "(format: 1, name: \"mine\", duration: \"9s\", cluster: (\n  raft: (sticky: true),\n  \
                    voters: 3, rpc: (breaker: (window: 4))))";
        for (field, gone) in [
            ("cluster.raft.sticky", "  raft: (sticky: true),\n"),
            ("cluster.rpc.breaker.window", "window: 4"),
        ] {
            let edit = Edit::removals(text).into_iter().find(|edit| edit.field() == field).unwrap();
            assert_eq!(edit.applied_to(text), text.replace(gone, ""));
        }
    }
}
