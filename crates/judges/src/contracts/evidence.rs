//! The state of the models, for explanations and for a look at a run.

use super::Contracts;
use super::defence::Defence;
use squall_core::check::mistake::ModelState;
use squall_core::time::Time;
use squall_core::trace::Record;
use squall_core::view::View;

impl Contracts {
    /// Keeps a journal, which takes each record before the models do.
    pub(crate) fn keep_evidence(&mut self, record: &Record) {
        self.reactions.journal.get_or_insert_default().follow(record);
    }

    /// The defences that hold something back or count failures, unless their node is down.
    pub(crate) fn active(&self, view: &View, now: Time) -> Vec<ModelState> {
        let mut defences: Vec<Defence> = self.breakers.active().collect();
        defences.extend(self.connections.active(now));
        defences.extend(self.inboxes.active());
        defences.extend(self.retries.iter().flat_map(|retries| retries.active(now)));

        defences.retain(|defence| view.node(defence.owner()).is_none_or(|node| node.process.is_up));
        defences.into_iter().map(|defence| self.state(defence, view, now)).collect()
    }

    /// The evidence against a defence that has broken its contract; none without a journal.
    #[cold]
    pub(super) fn evidence(&self, culprit: Defence, view: &View, now: Time) -> Vec<ModelState> {
        let Some(journal) = &self.reactions.journal else { return Vec::new() };

        // All breakers of a client decide which node it asks, and which hint it follows.
        let mut defences = vec![culprit];
        if matches!(culprit, Defence::Breaker(_) | Defence::Backoff(_))
            && view.node(culprit.owner()).is_none()
        {
            defences.extend(
                self.breakers.active().filter(|other| other.owner() == culprit.owner() && *other != culprit),
            );
        }

        let mut models: Vec<_> = defences.into_iter().map(|defence| self.state(defence, view, now)).collect();
        models[0].history = journal.history(culprit);
        models
    }

    fn state(&self, defence: Defence, view: &View, now: Time) -> ModelState {
        let mut model = ModelState::new(defence.to_string(), now);
        match (defence, view.node(defence.owner()), &self.retries) {
            (Defence::Breaker(link), ..) => self.breakers.describe(link, &mut model),
            (Defence::SendQueue(link), ..) => self.connections.describe_queue(link, &mut model),
            (Defence::Reconnection(link), ..) => self.connections.describe_backoff(link, &mut model),
            (Defence::Validation(_), ..) => self.validation.describe(&mut model),
            (Defence::Backoff(request), _, Some(retries)) => retries.describe(request, &mut model),
            (Defence::Inbox(_), Some(node), _) => self.inboxes.describe(node, &mut model),
            (Defence::Rights(_), Some(node), _) => self.rights.describe(node, &mut model),
            (Defence::Backoff(_), _, None) | (Defence::Inbox(_) | Defence::Rights(_), None, _) => {}
        }
        model
    }
}
