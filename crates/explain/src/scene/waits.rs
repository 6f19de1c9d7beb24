//! Where the goroutines of a Go package wait.
//!
//! No record shows that, and looking would change a run. So `squall-guests` asks each node only when its life
//! has ended, and only during [`collect`]. `go/lab/packagewaits.go` writes the answers.

use squall_core::collections::SortedMap;
use squall_core::ids::NodeId;
use squall_core::time::Duration;
use squall_judges::format::{counted, short};
use std::cell::RefCell;

thread_local! {
    /// The answer from the last life of each node; `None` unless answers are wanted.
    static ANSWERS: RefCell<Option<SortedMap<NodeId, String>>> = const { RefCell::new(None) };
}

/// Whether the nodes of this thread's run are to say where they wait.
pub fn are_waits_wanted() -> bool {
    ANSWERS.with_borrow(Option::is_some)
}

/// Takes the answer of a node whose life has ended.
pub fn report_waits(node: NodeId, answer: String) {
    ANSWERS.with_borrow_mut(|answers| answers.as_mut().map(|answers| answers.insert(node, answer)));
}

/// Calls `run`, and returns its result with the answers of its nodes.
pub(super) fn collect<T>(run: impl FnOnce() -> T) -> (T, SortedMap<NodeId, String>) {
    ANSWERS.set(Some(SortedMap::new()));
    let result = run();
    (result, ANSWERS.take().unwrap_or_default())
}

/// The goroutines of one node that wait at the same place.
pub(super) struct Wait {
    pub(super) goroutines: u64,
    /// The wait of the first of them. It is known only for locks, dials and calls.
    pub(super) length: Option<Duration>,
    /// Such as "waiting for a reply".
    what: String,
    /// The innermost calls, such as "connect (peer.go:62), from call (peer.go:31)".
    place: String,
    /// If they wait for a lock: how long ago it was taken, and where.
    pub(super) holder: Option<(Duration, String)>,
}

impl Wait {
    /// Reads an answer, which has a line for each wait. Its times end at the node's last step, since which
    /// the node has been `idle`.
    pub(super) fn all_in(answer: &str, idle: Duration) -> Vec<Self> {
        let time = |nanos: &str| Some(Duration::from_nanos(nanos.parse().ok()?).saturating_add(idle));
        let wait = |line: &str| {
            let fields: Vec<&str> = line.split('\t').collect();
            let [goroutines, length, what, place, held, taken] = fields[..] else { return None };
            Some(Self {
                goroutines: goroutines.parse().ok()?,
                length: time(length),
                what: what.into(),
                place: place.into(),
                holder: time(held).map(|held| (held, taken.into())),
            })
        };
        answer.lines().filter_map(wait).collect()
    }

    /// Whether one of their calls is of the function that has taken the lock for which `others` wait.
    pub(super) fn is_in_holder_of(&self, others: &Self) -> bool {
        let function = |call: &str| call.split(':').next().map(str::to_owned);
        let taker = others.holder.as_ref().and_then(|(_, taken)| function(taken));
        self.holder != others.holder && self.place.split(", from ").any(|call| function(call) == taker)
    }

    /// "1 goroutine dialling in connect (peer.go:62), for 57.0s".
    pub(super) fn text(&self) -> String {
        let mut text = format!("{} {} in {}", counted(self.goroutines, "goroutine"), self.what, self.place);
        if let Some(length) = self.length {
            let which = if self.goroutines > 1 { "the first " } else { "" };
            text += &format!(", {which}for {}", short(length));
        }
        if let Some((held, taken)) = &self.holder {
            text += &format!("; that lock was taken {} ago in {taken}", short(*held));
        }
        text
    }
}
