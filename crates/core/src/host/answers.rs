//! Finds the call that an answer to another node belongs to, whether it is sent in the step that handles the
//! request or later.

use super::Setup;
use super::process::Process;
use crate::ids::{Address, CallId, NodeId, WriteId};
use crate::net::Wire;
use crate::replica::{Call, Class, Effect, Effects, Function};
use crate::rpc::{Request, is_answer};
use crate::trace::Observer;

/// The request that a step handles.
#[derive(Clone, Copy, Debug)]
pub(super) struct CurrentRequest {
    pub(super) from: Address,
    pub(super) call: CallId,
    pub(super) function: Option<Function>,
    /// Whether the step has answered it.
    pub(super) is_answered: bool,
}

/// The calls that an answer belongs to if their requests were handled by earlier steps.
#[derive(Clone, Copy, Debug)]
pub(super) struct LateAnswer {
    /// The latest call.
    pub(super) call: CallId,
    /// Whether the answer stands for earlier calls too.
    pub(super) and_earlier: bool,
}

impl Process {
    /// The calls of earlier steps that a message answers, if any. `rest` are the effects of the step from
    /// this message on.
    #[cold]
    pub(super) fn late_answer(
        &mut self,
        to: NodeId,
        class: Option<Class>,
        after: Option<WriteId>,
        (effects, rest): (&Effects, &[Effect]),
        setup: &Setup<'_>,
    ) -> Option<LateAnswer> {
        let class = class.filter(|class| class.call == Call::Response)?;
        if self.answering.is_some_and(|asked| asked.from == to.into()) {
            return None;
        }
        let is_alike = |effect: &&Effect| match **effect {
            Effect::Send { to: other, kind, payload, .. } if other == to => {
                let other = setup.software.classify(kind, effects.get(payload));
                other.is_some_and(|it| it.call == Call::Response && is_answer(it.function, class.function))
            }
            _ => false,
        };
        let answers = rest.iter().filter(is_alike).count();
        let durable = after.map_or(self.durable, |after| after.max(self.durable));
        let (call, and_earlier) = self.unanswered.settle(to, class.function, durable, answers)?;
        Some(LateAnswer { call, and_earlier })
    }

    /// Remembers a request that its step has not answered, because a later step may.
    #[cold]
    pub(super) fn note_unanswered(&mut self, request: CurrentRequest, effects: &Effects) {
        let CurrentRequest { from, call, function, .. } = request;
        let Some(from) = from.as_node() else { return };
        let written = effects.list().iter().rev().find_map(|effect| match effect {
            Effect::Persist { id, .. } => Some(*id),
            _ => None,
        });
        self.unanswered.keep(Request { from, call, function, write: written });
    }

    /// Handles an answer that belongs to no single open call: it may stand for several.
    #[cold]
    pub(super) fn note_answer_to_several<O: Observer>(
        &mut self,
        peer: NodeId,
        call: CallId,
        setup: &Setup<'_>,
        wire: &mut Wire<'_, O>,
    ) {
        for call in self.calls[peer.slot()].answer_several(call) {
            self.note_call_result(peer, call, true, setup, wire);
        }
    }
}
