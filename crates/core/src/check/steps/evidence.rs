//! Collects what the rules know about the node that has made a mistake. Each rule describes its own state.

use super::{Doubts, Histories, Steps};
use crate::check::mistake::{Entry, Mistake, ModelState, Subject, in_words};
use crate::replica::Role;
use crate::view::{Node, View};

impl Steps {
    /// The state behind a mistake that has just shown; `None` if the model has none.
    pub(in crate::check) fn evidence(
        &self,
        mistake: &Mistake,
        view: &View,
        doubts: &Doubts,
        histories: &Histories,
    ) -> Option<ModelState> {
        let subject = mistake.what.subject()?;
        let node = view.node(*mistake.what.facts().nodes.first()?)?;
        let mut model = ModelState::new(format!("{} of {}", title(subject), node.id), mistake.time);
        model.history = histories.events(node.id, subject);
        model.add("role", format!("{} in term {}", node.role(), node.term()));

        let strict = self.strict.as_deref().map(|(_, rules)| rules);
        let options = strict.and_then(|rules| rules.options[node.id.slot()].as_ref());
        match subject {
            Subject::Votes => {
                model.add("vote written", in_words(node.hard_state));
                model.add("vote on disk", in_words(node.disk.hard_state));
                describe_log(node, &mut model);
                if let Some(rules) = strict {
                    self.elections.describe(node, &mut model);
                    rules.stability.describe(node, options, &mut model);
                }
                self.leases.describe_promise(node.id, &mut model);
            }
            Subject::Log => {
                describe_log(node, &mut model);
                model.add("commit index", node.commit);
                match strict {
                    Some(rules) if node.role() == Role::Leader => {
                        doubts.describe_copies(view, node, &mut model);
                        rules.flow.describe(node, &mut model);
                    }
                    Some(rules) => rules.acknowledgements.describe(node, &mut model),
                    None => {}
                }
            }
            Subject::Reads => {
                model.add("commit index", node.commit);
                model.add("highest commit index of any node", view.committed);
                for round in histories.answered_rounds(node.id) {
                    let age = mistake.time.since(round.news.sent);
                    model.add(&format!("age of the last round that {} answered", round.to), age);
                }
                self.leases.describe(node, &mut model);
            }
            Subject::Members => {
                model.add("configuration", in_words(*node.members()));
                for (index, members) in view.members.ahead_of(node) {
                    model.add(&format!("configuration in entry {index}"), in_words(members));
                }
                model.add("commit index", node.commit);
                if let Some(rules) = strict {
                    rules.requests.describe(node, &mut model);
                }
            }
        }
        Some(model)
    }
}

const fn title(subject: Subject) -> &'static str {
    match subject {
        Subject::Votes => "votes",
        Subject::Log => "log",
        Subject::Reads => "reads",
        Subject::Members => "members and transfers",
    }
}

fn describe_log(node: &Node, model: &mut ModelState) {
    model.add("end of log", in_words(Entry::from(node.last_entry())));
    model.add("end of log on disk", in_words(Entry::from(node.disk.stored.log.last_entry())));
}
