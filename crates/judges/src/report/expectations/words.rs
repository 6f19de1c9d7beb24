//! Expectations as scenarios write them.

use crate::report::format::count;
use squall_core::ids::NodeSet;
use squall_core::plan::{Expectation, Fault, Goodput, Moment, Span};
use squall_core::time::Duration;
use squall_core::trace::FaultSource;

/// An expectation of a plan with these faults. A fault without an id is named by its place.
pub(super) fn text(expectation: &Expectation, faults: &[Fault]) -> String {
    let moment = |it: Moment| moment(it, faults);
    let span = |it: Span| span(it, faults);
    let time = |name, limit: Option<Duration>| bound(name, limit.map(|limit| format!("\"{limit}\"")));
    let group = bound("clients", expectation.group().map(|name| format!("{:?}", name.as_str())));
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
            let (least, most) = (bound("at_least", at_least), bound("at_most", at_most));
            format!("Availability({least}{most}during: {})", span(during))
        }
        Expectation::AvailabilityFor { at_least, at_most, during, .. } => {
            let (least, most) = (bound("at_least", at_least), bound("at_most", at_most));
            format!("AvailabilityFor({group}{least}{most}during: {})", span(during))
        }
        Expectation::LeaderChanges { at_least, at_most, during } => {
            let (least, most) = (bound("at_least", at_least), bound("at_most", at_most));
            format!("LeaderChanges({least}{most}during: {})", span(during))
        }
        Expectation::Latency { thousandths, at_least, at_most, during, .. } => {
            let (least, most) = (time("at_least", at_least), time("at_most", at_most));
            let percentile = f64::from(thousandths) / 1e3;
            format!("Latency({group}percentile: {percentile}, {least}{most}during: {})", span(during))
        }
        Expectation::Downtime { at_least, at_most, during, .. } => {
            let (least, most) = (time("at_least", at_least), time("at_most", at_most));
            format!("Downtime({group}{least}{most}during: {})", span(during))
        }
        Expectation::Lag { node, at_least, at_most, during } => {
            let (least, most) = (bound("at_least", at_least), bound("at_most", at_most));
            format!("Lag({}{least}{most}during: {})", bound("node", node.map(|node| node.0)), span(during))
        }
        Expectation::Count { event, node, at_least, at_most, during } => {
            let (least, most) = (bound("at_least", at_least), bound("at_most", at_most));
            let node = bound("node", node.map(|node| node.0));
            format!("Count(event: {event:?}, {node}{least}{most}during: {})", span(during))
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
            let (least, most) = (bound("at_least", at_least), bound("at_most", at_most));
            let (nodes, lasting) = (bound("nodes", nodes.map(list)), time("lasting", lasting));
            format!("InState(state: {state}, {nodes}{least}{most}{lasting}during: {})", span(during))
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

/// A bound of this name, if there is one.
fn bound(name: &str, bound: Option<impl std::fmt::Display>) -> String {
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
