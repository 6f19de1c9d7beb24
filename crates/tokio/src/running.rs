//! The node whose tasks this thread is running, and what they have asked for.

use crate::message::AnyMessage;
use crate::texts::Texts;
use squall_core::ids::NodeId;
use squall_core::replica::{Boot, HardState, Options, Role};
use squall_core::rng::Stream;
use std::cell::RefCell;
use std::collections::VecDeque;
use std::ops::Range;
use std::rc::Rc;
use std::sync::Arc;
use tokio::sync::{Notify, oneshot};

/// What a task has asked for. The process carries these out in order, once all tasks wait.
pub(crate) enum Action {
    /// Send a message, and pass the payload of its reply on if one is wanted.
    Send {
        to: u64,
        message: AnyMessage,
        reply: Option<oneshot::Sender<Vec<u8>>>,
    },
    /// Answer this call.
    Reply {
        to: NodeId,
        call: u64,
        message: AnyMessage,
    },
    /// Apply the text at this place of [`Context::texts`].
    Apply(usize),
    SaveVote {
        term: u64,
        vote: Option<u64>,
    },
    /// Save the entries at these places of [`Context::texts`].
    SaveLog {
        keep: usize,
        texts: Range<usize>,
    },
    /// Say when all writes up to here are durable.
    Sync(oneshot::Sender<()>),
    /// Let nothing more leave the node until they are.
    SyncBlocking,
    /// End the run without a verdict. The text says what the adapter does wrong, and how to fix it.
    GiveUp(String),
}

/// The messages of a node without a handler.
#[derive(Default)]
pub(crate) struct Inbox {
    /// Each message with its sender.
    pub(crate) messages: VecDeque<(u64, AnyMessage)>,
    pub(crate) arrived: Arc<Notify>,
    /// Whether a message has ever been put in.
    pub(crate) is_used: bool,
    /// Whether a task has ever asked for one.
    pub(crate) is_read: bool,
}

/// What the tasks of a node share with its process.
pub(crate) struct Context {
    pub(crate) options: Options,
    pub(crate) stream: Stream,
    /// The term and vote that the node has started with.
    pub(crate) saved_vote: HardState,
    /// The log that it has started with.
    pub(crate) saved_log: Texts,
    pub(crate) actions: Vec<Action>,
    /// The texts of the actions, with the terms of entries.
    pub(crate) texts: Texts,
    pub(crate) inbox: Inbox,
    /// The latest role and term. They are out of date while [`Node::status`](crate::Node::status) waits.
    pub(crate) status: Option<(Role, u64)>,
    /// Whether a task has run since the node was last asked for its status.
    pub(crate) has_run: bool,
    /// The message and place of the first panic.
    pub(crate) panic: Option<String>,
}

impl Context {
    pub(crate) fn new(boot: Boot<'_>, saved_log: Texts) -> Self {
        Self {
            options: boot.options.clone(),
            stream: boot.stream,
            saved_vote: boot.recovered.hard_state,
            saved_log,
            actions: Vec::new(),
            texts: Texts::default(),
            inbox: Inbox::default(),
            status: None,
            has_run: false,
            panic: None,
        }
    }
}

thread_local! {
    static RUNNING: RefCell<Option<Rc<RefCell<Context>>>> = const { RefCell::new(None) };
}

/// Makes a node the running one, until it is dropped.
pub(crate) struct Entered(());

impl Entered {
    pub(crate) fn new(context: &Rc<RefCell<Context>>) -> Self {
        RUNNING.set(Some(context.clone()));
        Self(())
    }
}

impl Drop for Entered {
    fn drop(&mut self) {
        RUNNING.set(None);
    }
}

/// Gives access to the running node; `None` if there is none, or if it is being accessed already.
pub(crate) fn try_with<T>(access: impl FnOnce(&mut Context) -> T) -> Option<T> {
    let found =
        RUNNING.try_with(|running| Some(access(&mut *running.borrow().as_ref()?.try_borrow_mut().ok()?)));
    found.ok().flatten()
}

/// Gives access to the running node.
///
/// # Panics
/// If there is none.
#[track_caller]
pub(crate) fn with<T>(access: impl FnOnce(&mut Context) -> T) -> T {
    try_with(access)
        .expect("`squall::tokio` works only in a simulated node's tasks; replace threads by `tokio::spawn`")
}

/// Asks the running node's process for something.
#[track_caller]
pub(crate) fn ask(action: Action) {
    with(|node| node.actions.push(action));
}
