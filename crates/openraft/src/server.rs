//! What the log, the state machine and the network of a server share.

use crate::log::Log;
use crate::machine::Machine;
use crate::network::Network;
use squall_core::ids::{NodeId, WriteId};
use squall_core::replica::{Effect, Effects, Options, Write};
use std::cell::{RefCell, RefMut};
use std::collections::VecDeque;
use std::rc::Rc;
use std::time::Duration;
use tokio::sync::oneshot;

/// A handle to a server. The crate gets it as its log, its state machine and its network.
#[derive(Clone)]
pub(crate) struct Server {
    pub(crate) id: NodeId,
    pub(crate) options: Rc<Options>,
    state: Rc<RefCell<State>>,
}

pub(crate) struct State {
    /// The effects of the current step.
    pub(crate) out: Effects,
    pub(crate) log: Log,
    pub(crate) machine: Machine,
    pub(crate) network: Network,
    /// Whether it has asked for pre-votes, and has neither voted nor heard from a leader since.
    pub(crate) is_pre_candidate: bool,
    pub(crate) is_changing_members: bool,
    written: WriteId,
    waiting: VecDeque<(WriteId, Box<dyn FnOnce()>)>,
}

impl Server {
    pub(crate) fn new(id: NodeId, options: &Options, log: Log, machine: Machine, network: Network) -> Self {
        let state = State {
            out: Effects::default(),
            log,
            machine,
            network,
            is_pre_candidate: false,
            is_changing_members: false,
            written: WriteId::ZERO,
            waiting: VecDeque::new(),
        };
        Self { id, options: Rc::new(options.clone()), state: Rc::new(RefCell::new(state)) }
    }

    pub(crate) fn state(&self) -> RefMut<'_, State> {
        self.state.borrow_mut()
    }

    pub(crate) fn push(&self, effect: Effect) {
        self.state().out.push(effect);
    }

    /// Waits until the write that was just made is durable.
    pub(crate) async fn flush(&self) {
        let (sender, receiver) = oneshot::channel::<()>();
        self.state().when_durable(|| drop(sender));
        receiver.await.ok();
    }

    pub(crate) fn heartbeat(&self) -> Duration {
        Duration::from_nanos(self.options.heartbeat.nanos())
    }

    /// The maximum election timeout, which is also the length of the crate's lease.
    pub(crate) fn election_timeout(&self) -> Duration {
        Duration::from_nanos(self.options.election_timeout.1.nanos())
    }
}

impl State {
    pub(crate) fn write(&mut self, write: Write) {
        self.written = self.written.next();
        self.out.push(Effect::Persist { id: self.written, write });
    }

    /// Calls `then` when the write that was just made is durable.
    pub(crate) fn when_durable(&mut self, then: impl FnOnce() + 'static) {
        self.waiting.push_back((self.written, Box::new(then)));
    }

    pub(crate) fn persisted(&mut self, durable: WriteId) {
        while let Some((_, then)) = self.waiting.pop_front_if(|(write, _)| *write <= durable) {
            then();
        }
    }
}
