//! The standard streams.

use super::{Host, Outcome};
use crate::file_system::Errno;
use crate::limits::MIB;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::Sender;

/// The most bytes that are kept of what a module prints in a step.
const MOST_WORDS: usize = 1 << 16;

/// The most bytes of standard output that are captured. Each write counts for [`PIECE`] bytes more than it
/// has.
const MOST_CAPTURED: u64 = 128 * MIB;
const PIECE: u64 = 64;

/// Where the standard output of all servers goes.
#[derive(Clone, Debug)]
pub(crate) struct Capture {
    sender: Sender<Vec<u8>>,
    /// The bytes that the servers have printed.
    printed: Arc<AtomicU64>,
}

impl Capture {
    pub(crate) fn new(sender: Sender<Vec<u8>>) -> Self {
        Self { sender, printed: Arc::default() }
    }

    fn send(&self, text: &[u8]) {
        let size = text.len() as u64 + PIECE;
        let text = match self.printed.fetch_add(size, Ordering::Relaxed) {
            before if before > MOST_CAPTURED => return,
            before if before + size <= MOST_CAPTURED => text.to_vec(),
            _ => format!("\nThe rest is left out: the limit is {} MiB.\n", MOST_CAPTURED / MIB).into_bytes(),
        };
        // The run goes on if nobody listens.
        let _ = self.sender.send(text);
    }
}

/// Whether Go's runtime begins its last message with this text.
pub(crate) fn is_go_panic(text: &[u8]) -> bool {
    text.starts_with(b"panic: ") || text.starts_with(b"fatal error: ")
}

impl Host {
    pub(super) fn print(&mut self, text: &[u8], is_output: bool) {
        // Go's message needs room, however much was printed before.
        if self.words.len() > MOST_WORDS / 2 && is_go_panic(text) {
            self.words.clear();
        }
        let room = MOST_WORDS.saturating_sub(self.words.len()).min(text.len());
        self.words.extend_from_slice(&text[..room]);
        if let Some(capture) = self.output.as_ref().filter(|_| is_output) {
            capture.send(text);
        }
    }

    /// Standard input has a byte to read exactly when all of the guest is blocked, and never makes it wait.
    pub(super) fn read_input(&mut self, buffer: &mut [u8]) -> Outcome<usize> {
        let Some(first) = buffer.first_mut() else { return Ok(0) };
        if !std::mem::take(&mut self.is_idle) {
            return Err(Errno::Again.into());
        }
        *first = 1;
        Ok(1)
    }
}
