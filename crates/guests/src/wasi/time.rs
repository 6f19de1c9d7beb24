//! Clocks, and waiting.

use super::descriptors::{Target, right};
use super::{Call, EPOCH, Failure, Host, Outcome, functions};
use crate::file_system::Errno;
use crate::fuel;
use wasmtime::{Linker, Result};

/// The types of events.
const CLOCK: u64 = 0;
const READABLE: u64 = 1;
const WRITABLE: u64 = 2;

/// When a subscription's event occurs.
enum Occurs {
    /// At once, with this many bytes to read.
    Now(u64),
    /// When the host's clock shows this time.
    At(u64),
    /// When all of the guest is blocked.
    WhenIdle,
}

pub(super) fn offer(linker: &mut Linker<Host>) -> Result<()> {
    functions! { linker:
        clock_res_get(clock: u32, at: u32) => |call| origin(clock).and_then(|_| call.memory.put_words(at, [1]));
        clock_time_get(clock: u32, _precision: u64, at: u32) => |call| {
            call.memory.put_words(at, [origin(clock)?.saturating_add(call.host.now)])
        };
        poll_oneoff(subscriptions: u32, events: u32, count: u32, at: u32) => |call| {
            let occurred = call.poll(subscriptions, events, count)?;
            call.memory.put(at, &occurred.to_le_bytes())
        };
    }
    Ok(())
}

/// What a clock shows at time 0. The real and the monotonic clock show the date, and those of processor time
/// the simulated time.
fn origin(clock: u32) -> Outcome<u64> {
    Ok(*[EPOCH, EPOCH, 0, 0].get(clock as usize).ok_or(Errno::Invalid)?)
}

impl Call<'_> {
    /// Waits for the first event, and returns the number of those that have occurred then.
    ///
    /// A runtime polls when nothing of the guest can go on. If it waits for standard input beside its next
    /// timer, it gets the input and the clock stands still: the step ends. If it waits for clocks alone, its
    /// clock jumps.
    fn poll(&mut self, subscriptions: u32, events: u32, count: u32) -> Outcome<u32> {
        if count == 0 {
            return Err(Errno::Invalid.into());
        }
        self.memory.get(subscriptions, 48 * u64::from(count))?;
        self.fuel.spend(fuel::CALL * u64::from(count))?;
        let (mut first, mut awaits_input) = (None::<u64>, false);
        for number in 0..count {
            let subscription = self.memory.item::<6>(subscriptions, number)?;
            let due = match self.occurs(subscription) {
                Ok(Occurs::At(due)) => due,
                Ok(Occurs::WhenIdle) => {
                    awaits_input = true;
                    continue;
                }
                Ok(Occurs::Now(_)) | Err(_) => self.host.now,
            };
            first = Some(first.map_or(due, |first| first.min(due)));
        }
        let is_idle = awaits_input && first.is_none_or(|due| due > self.host.now);
        let until = first.filter(|_| !is_idle).map_or(self.host.now, |due| due.max(self.host.now));
        let mut occurred = 0_u32;
        for number in 0..count {
            let subscription @ [data, kind, ..] = self.memory.item::<6>(subscriptions, number)?;
            let (errno, bytes) = match self.occurs(subscription) {
                Ok(Occurs::Now(bytes)) => (0, bytes),
                Ok(Occurs::At(due)) if due <= until => (0, 0),
                Ok(Occurs::WhenIdle) if is_idle => (0, 1),
                Ok(_) => continue,
                Err(Failure::Errno(errno)) => (errno as u64, 0),
                Err(trap) => return Err(trap),
            };
            let at = u64::from(events) + 32 * u64::from(occurred);
            self.memory.put_words(at, [data, errno | (kind & 0xff) << 16, bytes, 0])?;
            occurred += 1;
        }
        if is_idle {
            (self.host.timer, self.host.is_idle) = (first, true);
        }
        self.host.advance_to(until);
        Ok(occurred)
    }

    fn occurs(&mut self, [_, kind, subject, timeout, _, flags]: [u64; 6]) -> Outcome<Occurs> {
        let (kind, subject) = (kind & 0xff, subject as u32);
        if kind == CLOCK {
            let (origin, is_absolute) = (origin(subject)?, flags & 1 != 0);
            let due = if is_absolute {
                timeout.saturating_sub(origin)
            } else {
                self.host.now.saturating_add(timeout)
            };
            return Ok(Occurs::At(due));
        }
        if kind > WRITABLE {
            return Err(Errno::Invalid.into());
        }
        let open = *self.host.descriptors.get(subject)?;
        open.allow(right::POLL | if kind == READABLE { right::READ } else { right::WRITE })?;
        Ok(match open.target {
            Target::Input => Occurs::WhenIdle,
            Target::File(inode) if kind == READABLE => {
                Occurs::Now(self.host.files()?.item(inode).size().saturating_sub(open.offset))
            }
            _ => Occurs::Now(0),
        })
    }
}
