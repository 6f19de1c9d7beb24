//! Where in a scenario something stands: `cluster.raft.election_timeout`, `faults[2].do`.

use std::fmt;

/// A field path. It lives on the stack, link by link, so that a check that passes costs nothing.
#[derive(Clone, Copy, Debug)]
pub(super) enum Path<'a> {
    /// The scenario as a whole.
    Root,
    /// One step further than another path.
    Below(&'a Path<'a>, PathSegment<'a>),
}

pub(super) const CLUSTER: Path<'_> = Path::Root.field("cluster");
pub(super) const NETWORK: Path<'_> = Path::Root.field("network");
pub(super) const CLIENTS: Path<'_> = Path::Root.field("clients");
pub(super) const NAMES: Path<'_> = Path::Root.field("names");
pub(super) const FAULTS: Path<'_> = Path::Root.field("faults");
pub(super) const STORM: Path<'_> = Path::Root.field("storm");
pub(super) const SETTLE: Path<'_> = Path::Root.field("settle");
pub(super) const EXPECT: Path<'_> = Path::Root.field("expect");

/// One link of a path, as the locator follows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum PathSegment<'a> {
    /// Into the field of this name.
    Field(&'a str),
    /// Into the element at this place, from 0.
    Item(usize),
    /// Into the map's entry of this key at this place, since a key may be there twice.
    Entry(&'a str, usize),
    /// To the name of what stands there, rather than its value.
    Key,
}

impl<'a> Path<'a> {
    /// The field `name` of what stands here.
    pub(super) const fn field(&'a self, name: &'a str) -> Self {
        Self::Below(self, PathSegment::Field(name))
    }

    /// The element `index` of what stands here.
    pub(super) fn item(&'a self, index: usize) -> Self {
        Self::Below(self, PathSegment::Item(index))
    }

    /// The entry `index` of what stands here, of this key.
    pub(super) fn entry(&'a self, key: &'a str, index: usize) -> Self {
        Self::Below(self, PathSegment::Entry(key, index))
    }

    /// The name of what stands here.
    pub(super) fn key(&'a self) -> Self {
        Self::Below(self, PathSegment::Key)
    }

    /// The links from the root on.
    pub(super) fn steps(&self) -> Vec<PathSegment<'a>> {
        let Self::Below(parent, step) = self else { return Vec::new() };
        let mut steps = parent.steps();
        steps.push(*step);
        steps
    }
}

/// Steps as people read them: `faults[0].do.groups`.
pub(super) fn display(steps: &[PathSegment<'_>]) -> String {
    let mut text = String::new();
    for step in steps {
        match step {
            PathSegment::Field(name) if text.is_empty() => text.push_str(name),
            PathSegment::Field(name) | PathSegment::Entry(name, _) => text.push_str(&format!(".{name}")),
            PathSegment::Item(index) => text.push_str(&format!("[{index}]")),
            PathSegment::Key => {}
        }
    }
    text
}

impl fmt::Display for Path<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&display(&self.steps()))
    }
}

/// The steps of a field's path, as errors write it: `faults[0].at`.
pub(super) fn parsed(path: &str) -> Option<Vec<PathSegment<'_>>> {
    let mut steps = Vec::new();
    for part in path.split('.') {
        let (name, items) = part.split_at(part.find('[').unwrap_or(part.len()));
        let is_name = |c: char| c.is_ascii_alphanumeric() || c == '_';
        if name.is_empty() || !name.chars().all(is_name) {
            return None;
        }
        steps.push(PathSegment::Field(name));
        for item in items.split_terminator(']') {
            steps.push(PathSegment::Item(item.strip_prefix('[')?.parse().ok()?));
        }
        if !items.is_empty() && !items.ends_with(']') {
            return None;
        }
    }
    Some(steps)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_read_as_in_the_file() {
        let faults = Path::Root.field("faults");
        let second = faults.item(2);
        let action = second.field("do");
        assert_eq!(action.to_string(), "faults[2].do");
        assert_eq!(
            action.steps(),
            [PathSegment::Field("faults"), PathSegment::Item(2), PathSegment::Field("do")]
        );
        assert_eq!(Path::Root.to_string(), "");
    }
}
