//! Small drawings of the nodes and links that the faults of a run hit.
//!
//! They are made from the run's report, so a new failure mode needs no drawing of its own.

use maud::{Html, html};
use squall_core::ids::NodeId;
use squall_core::time::Time;
use squall_core::trace::ActionKind;
use squall_failure_modes::ClusterUnderTest;
use squall_judges::FaultSpan;
use squall_judges::format::counted;
use squall_report::Report;
use std::f64::consts::TAU;

/// The nodes stand on an ellipse around (0, 0), with these radii.
const RING: (f64, f64) = (74.0, 56.0);
const WIDTH: f64 = 230.0;

/// The room that a node and its label need beyond the ring.
const MARGIN: f64 = 36.0;

/// A larger cluster is drawn as dots, without labels and healthy links.
const MOST_LABELLED: u32 = 9;

/// The name of a site is cut to this many letters.
const LONGEST_SITE: usize = 10;

/// A drawing of each fault of a run. One that recurs is drawn as it first came.
pub(super) fn sketches(under_test: &ClusterUnderTest, report: &Report) -> Html {
    let begun: Vec<&FaultSpan> = report.faults.iter().filter(|fault| fault.from_ns.is_some()).collect();

    // An operation may bring in nodes that are no members at first.
    let leaders = report.leaderships.iter().map(|leadership| leadership.leader);
    let involved = begun.iter().flat_map(|fault| fault.nodes.iter()).chain(leaders);
    let size = involved.map(|node| node.0).fold(members(under_test), u32::max);

    let mut sketches: Vec<Sketch<'_>> = Vec::new();
    for fault in &begun {
        if sketches.iter().all(|known| mode_of(known.fault) != mode_of(fault)) {
            let times = begun.iter().filter(|other| mode_of(other) == mode_of(fault)).count();
            sketches.push(Sketch { under_test, size, fault, times, leader: leader_at_start(fault, report) });
        }
    }

    html! {
        @for (index, sketch) in sketches.iter().enumerate() {
            figure.sketch {
                (sketch.drawing())
                figcaption {
                    @if sketches.len() > 1 { strong { (index + 1) ". " (mode_of(sketch.fault)) } br; }
                    (sketch.caption())
                }
            }
        }
    }
}

/// The number of nodes that are members at first.
const fn members(under_test: &ClusterUnderTest) -> u32 {
    under_test.plan.cluster.voters + under_test.plan.cluster.learners
}

/// The name of a fault without the number of its repetition.
fn mode_of(fault: &FaultSpan) -> &str {
    fault.name.trim_end_matches(|letter: char| letter.is_ascii_digit() || letter == '-')
}

fn leader_at_start(fault: &FaultSpan, report: &Report) -> Option<NodeId> {
    let start = Time::from_nanos(fault.from_ns?);
    let leadership =
        report.leaderships.iter().find(|leadership| (leadership.from..=leadership.to).contains(&start));
    leadership.map(|leadership| leadership.leader)
}

struct Sketch<'a> {
    under_test: &'a ClusterUnderTest,
    /// The number of nodes that are drawn.
    size: u32,
    fault: &'a FaultSpan,
    /// How often the fault came.
    times: usize,
    leader: Option<NodeId>,
}

impl Sketch<'_> {
    fn caption(&self) -> String {
        let FaultSpan { action, nodes, directed, .. } = self.fault;
        let names: Vec<String> = nodes.iter().map(|node| node.to_string()).collect();
        let links = directed.iter().filter(|(from, to)| from < to || !self.hits(*to, *from));
        let targets = if names.is_empty() { counted(links.count() as u64, "link") } else { names.join(", ") };
        let repeats = if self.times > 1 { format!(" (first of {})", self.times) } else { String::new() };
        format!("{}: {targets}{repeats}", action.noun())
    }

    fn drawing(&self) -> Html {
        let nodes = || (1..=self.size).map(NodeId);
        let top = -RING.1 - MARGIN;
        let bottom = nodes().map(|node| self.place(node).1).fold(top, f64::max) + MARGIN;
        let view = format!("{} {top} {WIDTH} {:.0}", -WIDTH / 2.0, bottom - top);
        html! {
            svg viewBox=(view) role="img" aria-label=(self.caption()) {
                @for one in nodes() { @for other in nodes().filter(|other| *other > one) { (self.link(one, other)) } }
                @for node in nodes() { (self.node(node)) }
            }
        }
    }

    /// One line if both directions fare alike, and otherwise an arrow for each.
    fn link(&self, one: NodeId, other: NodeId) -> Html {
        match (self.hits(one, other), self.hits(other, one)) {
            (false, false) if !self.is_labelled() => html! {},
            (there, back) if there == back => self.line(one, other, false),
            _ => html! { (self.line(one, other, true)) (self.line(other, one, true)) },
        }
    }

    /// A line is drawn along the x axis, and then turned into its place.
    fn line(&self, from: NodeId, to: NodeId, is_arrow: bool) -> Html {
        let ((x, y), (to_x, to_y)) = (self.place(from), self.place(to));
        let (length, angle) = (libm::hypot(to_x - x, to_y - y), libm::atan2(to_y - y, to_x - x).to_degrees());
        let (gap, side) = (self.radius() + 3.0, if is_arrow { 5 } else { 0 });

        // Lossy and slow links still deliver some messages.
        let is_hit = self.hits(from, to);
        let is_cut = is_hit
            && !matches!(
                self.fault.action,
                ActionKind::Lose | ActionKind::Corrupt | ActionKind::Clog | ActionKind::Delay
            );
        html! {
            g.link.hit[is_hit] transform=(format!("translate({x:.1} {y:.1}) rotate({angle:.1})")) {
                path.wire d=(format!("M{gap} {side}H{:.1}", length - gap)) {}
                @if is_arrow { path d=(format!("M{:.1} {side}m-6 -3l6 3l-6 3", length - gap)) {} }
                @if is_cut && self.is_labelled() {
                    circle.ground cx=(format!("{:.1}", length / 2.0)) cy=(side) r="6" {}
                    path d=(format!("M{:.1} {side}m-4 -4l8 8m0 -8l-8 8", length / 2.0)) {}
                }
            }
        }
    }

    fn node(&self, node: NodeId) -> Html {
        let (x, y) = self.place(node);
        let is_hit = self.fault.nodes.contains(node);
        let is_down = is_hit && self.fault.action.takes_down();
        html! {
            g.node.leads[self.leader == Some(node)].hit[is_hit].down[is_down] transform=(format!("translate({x:.1} {y:.1})")) {
                circle r=(self.radius()) {}
                @if self.is_labelled() {
                    text.middle.id y="4.5" { (node) }
                    text.middle.faint.cause y=(if y < 0.0 { -21 } else { 30 }) { (self.label(node)) }
                }
            }
        }
    }

    /// The role of a node unless it is a follower, and its site.
    fn label(&self, node: NodeId) -> String {
        let ClusterUnderTest { plan, layout, .. } = self.under_test;
        let role = match node {
            _ if self.leader == Some(node) => Some("leader"),
            _ if plan.cluster.is_witness(node) => Some("witness"),
            _ if node.0 > members(self.under_test) => Some("new"),
            _ if node.0 > plan.cluster.voters => Some("learner"),
            _ => None,
        };
        let site =
            layout.site_of_node(node).map(|site| match site.chars().count().checked_sub(LONGEST_SITE) {
                // The zones of a region differ at their ends.
                Some(excess @ 1..) => ['…'].into_iter().chain(site.chars().skip(excess + 1)).collect(),
                _ => site.to_owned(),
            });
        Vec::from_iter(role.into_iter().chain(site.as_deref())).join(", ")
    }

    /// The leader is at the top, and the other nodes follow clockwise.
    fn place(&self, node: NodeId) -> (f64, f64) {
        let steps = (node.0 + self.size - self.leader.map_or(1, |leader| leader.0)) % self.size;
        let angle = TAU * f64::from(steps) / f64::from(self.size);
        (RING.0 * libm::sin(angle), -RING.1 * libm::cos(angle))
    }

    fn hits(&self, from: NodeId, to: NodeId) -> bool {
        self.fault.directed.contains(&(from, to))
    }

    fn is_labelled(&self) -> bool {
        self.size <= MOST_LABELLED
    }

    fn radius(&self) -> f64 {
        if self.is_labelled() { 14.0 } else { 5.0 }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_runner::Run;

    #[test]
    fn a_newcomer_is_drawn_also_if_it_leads() {
        let text = r#"(format: 1, name: "new", duration: "4s", cluster: (voters: 3, spares: 2), faults: [
            (at: "1s", do: AddVoter(Node(5))), (at: "2s", do: Transfer(Node(5))),
            (at: "3s", do: Crash(Node(1)))])"#;
        let (plan, _) = squall_language::scenario::read(text).expect("a scenario");

        let drawn = sketches(&ClusterUnderTest::new(&plan, text, None), &Run::new(&plan).judge().report())
            .into_string();
        assert_eq!(drawn.matches(">n5</text>").count(), 3, "{drawn}");
    }
}
