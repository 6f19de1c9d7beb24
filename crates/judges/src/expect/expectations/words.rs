//! Expectations as scenarios write them.

use crate::words::format::count;
use squall_core::ids::NodeSet;
use squall_core::plan::{Expectation, Fault, Goodput, Moment, Operations, Span};
use squall_core::time::Duration;
use squall_core::trace::FaultSource;
use std::fmt::Display;

/// An expectation of a plan with these faults. A fault without an id is named by its place.
pub(super) fn text(expectation: &Expectation, faults: &[Fault]) -> String {
    let moment = |it: Moment| moment(it, faults);
    let span = |it: Span| span(it, faults);
    let quoted = |time: Option<Duration>| time.map(|time| format!("\"{time}\""));
    let group = bound("clients", expectation.group().map(|name| format!("{:?}", name.as_str())));
    let kind = expectation.operations();
    let of = bound("of", (kind != Operations::All).then(|| format!("{kind:?}")));
    match *expectation {
        Expectation::LeaderWithin { bound, after } => {
            format!("LeaderWithin(bound: \"{bound}\", after: {})", moment(after))
        }
        Expectation::Progress { during } => format!("Progress(during: {})", span(during)),
        Expectation::NoProgress { during } => format!("NoProgress(during: {})", span(during)),
        Expectation::Returns { within, after, to } => {
            let to = to.map_or(String::new(), |Goodput { share, before }| {
                format!(", to: {share}, before: {}", moment(before))
            });
            format!("Returns(within: \"{within}\", after: {}{to})", moment(after))
        }
        Expectation::Availability { at_least, at_most, during } => {
            format!("Availability({}during: {})", limits(at_least, at_most), span(during))
        }
        Expectation::AvailabilityFor { at_least, at_most, during, .. } => {
            format!("AvailabilityFor({group}{}during: {})", limits(at_least, at_most), span(during))
        }
        Expectation::LeaderChanges { at_least, at_most, during } => {
            format!("LeaderChanges({}during: {})", limits(at_least, at_most), span(during))
        }
        Expectation::Latency { thousandths, at_least, at_most, during, .. } => {
            let limits = limits(quoted(at_least), quoted(at_most));
            let percentile = f64::from(thousandths) / 1e3;
            format!("Latency({of}{group}percentile: {percentile}, {limits}during: {})", span(during))
        }
        Expectation::Downtime { at_least, at_most, during, .. } => {
            format!(
                "Downtime({of}{group}{}during: {})",
                limits(quoted(at_least), quoted(at_most)),
                span(during)
            )
        }
        Expectation::Lag { node, at_least, at_most, during } => {
            let node = bound("node", node.map(|node| node.0));
            format!("Lag({node}{}during: {})", limits(at_least, at_most), span(during))
        }
        Expectation::Count { event, node, at_least, at_most, during } => {
            let node = bound("node", node.map(|node| node.0));
            format!("Count(event: {event:?}, {node}{}during: {})", limits(at_least, at_most), span(during))
        }
        Expectation::Settled { within } => format!("Settled(within: \"{within}\")"),
        Expectation::NoLaggards { within } => format!("NoLaggards(within: \"{within}\")"),
        Expectation::NoFailedTransfer { within } => format!("NoFailedTransfer(within: \"{within}\")"),
        Expectation::NoLeaderWithoutQuorum { within } => {
            format!("NoLeaderWithoutQuorum(within: \"{within}\")")
        }
        Expectation::Members { voters, learners } => {
            let learners = learners.map_or(String::new(), |nodes| format!(", learners: {}", list(nodes)));
            format!("Members(voters: {}{learners})", list(voters))
        }
        Expectation::InState { state, nodes, at_least, at_most, lasting, during } => {
            let limits = limits(at_least, at_most);
            let (nodes, lasting) = (bound("nodes", nodes.map(list)), bound("lasting", quoted(lasting)));
            format!("InState(state: {state}, {nodes}{limits}{lasting}during: {})", span(during))
        }
        Expectation::TermAtMost(bound) => format!("TermAtMost({bound})"),
        Expectation::Sometimes(event) => format!("Sometimes({event:?})"),
        Expectation::Never(event) => format!("Never({event:?})"),
        Expectation::Linearizable => "Linearizable".into(),
        Expectation::ExactlyOnce => "ExactlyOnce".into(),
        Expectation::Violates(property) => format!("Violates({property:?})"),
    }
}

fn list(nodes: NodeSet) -> String {
    format!("{:?}", nodes.iter().map(|node| node.0).collect::<Vec<_>>())
}

fn limits<T: Display>(at_least: Option<T>, at_most: Option<T>) -> String {
    bound("at_least", at_least) + &bound("at_most", at_most)
}

/// A bound of this name, if there is one.
fn bound(name: &str, bound: Option<impl Display>) -> String {
    bound.map_or(String::new(), |bound| format!("{name}: {bound}, "))
}

fn moment(moment: Moment, faults: &[Fault]) -> String {
    match moment {
        Moment::Start => "Start".into(),
        Moment::At(time) => format!("At(\"{time}\")"),
        Moment::Settle => "Settle".into(),
        Moment::Fault(place) => format!("Fault({})", name(place, faults)),
        Moment::End(place) => format!("End({})", name(place, faults)),
    }
}

fn span(span: Span, faults: &[Fault]) -> String {
    match span {
        Span::Run => "Run".into(),
        Span::Between(from, to) => format!("Between(\"{from}\", \"{to}\")"),
        Span::Settle => "Settle".into(),
        Span::Fault(place) => format!("Fault({})", name(place, faults)),
    }
}

fn name(place: u32, faults: &[Fault]) -> String {
    match faults.get(place as usize).and_then(|fault| fault.id.as_ref()) {
        Some(id) => format!("{id:?}"),
        None => FaultSource::Fault(place).to_string(),
    }
}

/// `once`, or `7 times`.
pub(super) fn times(number: u64) -> String {
    if number == 1 { "once".into() } else { format!("{} times", count(number)) }
}
