//! The clients or the node that an expectation is about.

use crate::measure::service::Selection;
use squall_core::collections::SortedSet;
use squall_core::ids::Address;
use squall_core::plan::{Expectation, GroupName, Plan};

/// The addresses whose records count; `None` for all.
#[derive(Clone, Debug)]
pub(super) struct Subject(Option<SortedSet<Address>>);

impl Subject {
    pub(super) fn new(expectation: Expectation, plan: &Plan) -> Self {
        if let Expectation::Count { node: Some(node), .. } = expectation {
            return Self(Some(SortedSet::from_iter([node.into()])));
        }
        expectation.group().map_or(Self(None), |name| Self::of_group(name, plan))
    }

    pub(super) fn of_group(name: GroupName, plan: &Plan) -> Self {
        let clients = plan.grouped_clients().filter(|(_, group)| group.name == name);
        Self(Some(clients.map(|(client, _)| client.into()).collect()))
    }

    /// The operations of its clients.
    pub(super) fn select<'a>(&self, all: Selection<'a>) -> Selection<'a> {
        match &self.0 {
            Some(clients) => all.only(|operation| clients.contains(&operation.client.into())),
            None => all,
        }
    }

    pub(super) fn includes(&self, address: Address) -> bool {
        self.0.as_ref().is_none_or(|all| all.contains(&address))
    }
}
