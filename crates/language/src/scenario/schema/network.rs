//! The links between the nodes, and those to clients.

use super::{Between, NodeOrSite, Site};
use squall_core::plan::Transport;
use squall_core::rng::{self, Rate};
use squall_core::time::Duration;
use squall_describe::describe;
use std::num::NonZeroU64;

use crate::scenario::described::{Names, Reader, Section, Shape, Text, Value};
use crate::scenario::document::Content;
use crate::scenario::help::Help;

/// The links.
#[describe("network")]
pub(in crate::scenario) struct Network {
    /// How messages travel.
    #[value(off = Datagrams, example = Tcp, inherited)]
    pub transport: Transport,
    /// Every link between nodes, unless `links` says otherwise.
    #[value(default = (), example = (loss: 0.001))]
    pub default: Link,
    /// The places at which nodes and clients run.
    #[value(off = [], example = [(name: "east", nodes: [1]), (name: "west", nodes: [2, 3])])]
    pub sites: Vec<Site>,
    /// The links between each two sites.
    #[value(off = [], example = [(sites: ("east", "west"), latency: Constant("35ms"))])]
    pub between: Vec<Between>,
    /// Directed links between nodes that differ, also from what `between` says.
    #[value(off = [], example = [(from: 1, to: 3, latency: Constant("40ms"))])]
    pub links: Vec<DirectedLink>,
    /// The links between clients and nodes, in both directions.
    #[value(default = (), example = (latency: Constant("1ms")))]
    pub clients: Link,
}

/// How messages travel: see `docs/faults.md`.
#[describe("Transport", of = Transport)]
enum Protocol {
    /// Each by itself. It may be lost, corrupted, duplicated or overtaken.
    Datagrams,
    /// Once and in order. Loss, `Corrupt` and `Misdirect` hit packets, which are sent again.
    Tcp,
    /// Like `Tcp`, but `Corrupt` and `Misdirect` hit whole messages, as in a faulty proxy.
    ProxiedTcp,
}

/// How a directed link treats messages.
#[describe("link")]
pub(in crate::scenario) struct Link {
    /// How long a message takes. Between clients and nodes the default is `"0s"`.
    #[value(without = "Uniform(\"1ms\", \"5ms\")", example = Uniform("1ms", "5ms"))]
    pub latency: Option<rng::Distribution>,
    /// The probability that a message is lost.
    #[value(without = "0", example = 0.001, limit = "0 to 1")]
    pub loss: Option<Rate>,
    /// The probability that a message arrives twice. For clients only with `sessions`.
    #[value(without = "0", example = 0.001, limit = "0 to 1")]
    pub duplicate: Option<Rate>,
    /// How many bytes it carries per second, one message after the other. Without it, or with the greatest
    /// number, there is no limit.
    #[value(example = 1000000, range = 1..=1_099_511_627_776)]
    pub bandwidth: Option<NonZeroU64>,
}

impl Link {
    /// The bandwidth that stands for any.
    pub(in crate::scenario) const ANY_BANDWIDTH: u64 = 1 << 40;
}

/// A directed link between two nodes or sites. What it leaves out is as in `network.default`.
#[describe("links")]
pub(in crate::scenario) struct DirectedLink {
    /// The sender.
    #[value(example = 1, limit = "a node of the cluster, or a name in `sites`")]
    pub from: NodeOrSite,
    /// The receiver.
    #[value(example = 3, limit = "another node, or a name in `sites`")]
    pub to: NodeOrSite,
    #[value(flat)]
    pub link: Link,
}

/// How a length of time is distributed. Give the values by name, or by position in this order.
#[describe]
enum Distribution {
    /// Always the same.
    #[value(example = Constant("1ms"))]
    Constant(Duration),
    /// Every length from the first to the second is equally likely.
    #[value(form = "Uniform(min, max)", example = Uniform("1ms", "5ms"))]
    Uniform(Duration, Duration),
    /// A shortest length plus an exponentially distributed part.
    #[value(example = Exponential(mean: "10s"))]
    Exponential {
        /// The shortest length.
        #[value(default = "0s", example = "1ms")]
        min: Duration,
        /// The mean, before the longest lengths are cut off.
        #[value(example = "4ms", limit = "from `min` to `max`")]
        mean: Duration,
        /// The longest length. Longer values are capped.
        #[value(without = "20 times the mean", example = "60ms")]
        max: Option<Duration>,
    },
    /// A bell curve, cut off at four deviations from the mean, and at 0.
    #[value(example = Normal(mean: "10ms", deviation: "2ms"))]
    Normal {
        /// The mean, before lengths are cut off.
        #[value(example = "10ms")]
        mean: Duration,
        /// The standard deviation.
        #[value(example = "2ms")]
        deviation: Duration,
    },
}

/// An exponential distribution whose `max` is left out is cut off at this many times its mean: one draw in
/// 485 million is cut.
const USUAL_MOST: u64 = 20;

/// A distribution in the form in which it is described, if it is written in the other: with names for values
/// that have none, or the reverse.
fn as_described<'t>(value: &Value<'t>) -> Option<Value<'t>> {
    let Content::Round(items) = &value.content else { return None };
    let (names, are_described): (&[&'static str], bool) = match (value.word, items.len()) {
        ("Constant", 1) => (&["time"], false),
        ("Uniform", 2) => (&["min", "max"], false),
        ("Normal", 2) => (&["mean", "deviation"], true),
        ("Exponential", 1) => (&["mean"], true),
        ("Exponential", 3) => (&["min", "mean", "max"], true),
        _ => return None,
    };
    let item = |(item, name): (&Value<'t>, &&'static str)| {
        if !are_described {
            let named = items.iter().find(|item| item.key.as_deref() == Some(name))?;
            return Some(Value { key: None, ..named.clone() });
        }
        // `Exponential((mean: "1s"))` has needless brackets around its fields.
        let is_time =
            item.key.is_none() && !(item.word.is_empty() && matches!(item.content, Content::Round(_)));
        let key_place = item.place.start..item.place.start;
        is_time.then(|| Value { key: Some((*name).into()), key_place, ..item.clone() })
    };
    let items = items.iter().zip(names).map(item).collect::<Option<_>>()?;
    Some(Value { content: Content::Round(items), ..value.clone() })
}

impl Shape for rng::Distribution {
    const FORM: &'static str = Distribution::FORM;
    const SECTION: Option<&'static Section> = Distribution::SECTION;

    fn read(value: &Value<'_>, reader: &mut Reader<'_>) -> Option<Self> {
        let before = reader.notes.count();
        let read = Distribution::read(as_described(value).as_ref().unwrap_or(value), reader);
        let (read, file) = (read.filter(|_| reader.notes.count() == before)?, reader.document.text);
        let mut error =
            |message: String, help: Help| reader.notes.error_at(value.place.clone(), message, help);
        Some(match read {
            Distribution::Constant(length) => Self::Constant(length),
            Distribution::Normal { mean, deviation } => Self::Normal { mean, deviation },
            Distribution::Uniform(min, max) => {
                if min > max {
                    let message = format!("the shortest length, {min}, is above the longest, {max}");
                    error(message, Help::exchange(file, value));
                }
                Self::Uniform(min.min(max), max)
            }
            Distribution::Exponential { min, mean, max } => {
                let max = max
                    .unwrap_or(mean.saturating_mul(USUAL_MOST).min(crate::scenario::plain_values::LONGEST));
                if min > mean || mean > max {
                    let message = format!(
                        "the mean, {mean}, is not between the shortest and the longest, {min} and {max}"
                    );
                    error(message, "put them in order: min, mean, max".into());
                }
                Self::Exponential { min: min.min(mean), mean, max: max.max(mean) }
            }
        })
    }

    fn stand_in() -> Self {
        Self::Constant(Duration::stand_in())
    }

    fn write(&self, names: &Names<'_>) -> Text {
        let own = match *self {
            Self::Constant(length) => Distribution::Constant(length),
            Self::Normal { mean, deviation } => Distribution::Normal { mean, deviation },
            Self::Uniform(min, max) => Distribution::Uniform(min, max),
            Self::Exponential { min, mean, max } => Distribution::Exponential { min, mean, max: Some(max) },
        };
        own.write(names)
    }
}
