//! Distributes pieces of work over threads, and returns the results in order.
//!
//! Results are taken in order, and no thread runs far ahead of the first missing one. So the output does not
//! depend on the number of threads, and memory hardly depends on the number of seeds: some hundred bytes for
//! each seed, and 8 for each span without a leader, for exact percentiles and intervals.

use squall_core::collections::SortedSet;
use std::ops::ControlFlow;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Condvar, Mutex, mpsc};

/// Maximum number of pieces for each thread that may begin beyond the first unfinished one. Their results
/// need memory.
const AHEAD: u64 = 64;

/// The next piece to begin, and the number of results taken.
#[derive(Debug, Default)]
struct Position {
    next: u64,
    taken: u64,
}

/// Calls `work` for the pieces from 0 to `count` on `threads` threads, and passes each result to `take`, on
/// this thread and in order. When `take` breaks, later results are dropped and no more pieces begin.
///
/// # Panics
/// If a piece of work does.
pub fn in_order<R: Send>(
    threads: usize,
    count: u64,
    work: impl Fn(u64) -> R + Sync,
    mut take: impl FnMut(u64, R) -> ControlFlow<()>,
) {
    let threads = threads.min(usize::try_from(count).unwrap_or(usize::MAX)).max(1);
    // Results wait here, so that all types of result share the code for threads.
    let places = (AHEAD * threads as u64).min(count);
    let waiting: Vec<Mutex<Option<Box<R>>>> = (0..places).map(|_| Mutex::new(None)).collect();
    let place = |piece: u64| waiting[(piece % places) as usize].lock().expect("no holder panics");
    let work = |piece| {
        let result = Box::new(work(piece));
        *place(piece) = Some(result);
    };
    distribute(threads, count, &work, &mut |piece| {
        let result = place(piece).take().expect("the piece is done");
        take(piece, *result)
    });
}

/// [`in_order`] without results.
fn distribute(
    threads: usize,
    count: u64,
    work: &(dyn Fn(u64) + Sync),
    take: &mut dyn FnMut(u64) -> ControlFlow<()>,
) {
    let ahead = AHEAD * threads as u64;
    let position = Mutex::new(Position::default());
    let moved = Condvar::new();
    let stop = AtomicBool::new(false);
    let begin = || {
        let mut position = position.lock().expect("no thread panics while it holds the lock");
        while position.next >= position.taken + ahead && !stop.load(Ordering::Relaxed) {
            position = moved.wait(position).expect("no thread panics while it holds the lock");
        }
        let piece = position.next;
        position.next += 1;
        (piece < count && !stop.load(Ordering::Relaxed)).then_some(piece)
    };
    std::thread::scope(|scope| {
        let (sender, receiver) = mpsc::channel();
        for _ in 0..threads {
            let (sender, begin) = (sender.clone(), &begin);
            let stop = Stop { stop: &stop, position: &position, moved: &moved, is_worker: true };
            scope.spawn(move || {
                // If a piece panics, nobody must wait for its result.
                let _stop = stop;
                while let Some(piece) = begin() {
                    work(piece);
                    if sender.send(piece).is_err() {
                        break;
                    }
                }
            });
        }
        drop(sender);
        // Wakes waiting threads, even if `take` panics.
        let _stop = Stop { stop: &stop, position: &position, moved: &moved, is_worker: false };
        let mut early = SortedSet::new();
        let mut next = 0;
        for piece in receiver {
            early.insert(piece);
            while early.remove(&next) {
                if take(next).is_break() {
                    return;
                }
                next += 1;
                position.lock().expect("no thread panics while it holds the lock").taken = next;
                moved.notify_all();
            }
        }
    });
}

/// Like [`in_order`], for long pieces with many results each. `work` passes each result on to its second
/// argument, until that breaks. Threads take the pieces in turn, and each keeps at most `ahead` results
/// waiting.
pub fn in_turns<R: Send>(
    threads: usize,
    count: u64,
    ahead: usize,
    work: impl Fn(u64, &mut dyn FnMut(R) -> ControlFlow<()>) + Sync,
    mut take: impl FnMut(R) -> ControlFlow<()>,
) {
    let threads = threads.min(usize::try_from(count).unwrap_or(usize::MAX)).max(1);

    std::thread::scope(|scope| {
        let spawn = |first: u64| {
            let ((sender, receiver), work) = (mpsc::sync_channel(ahead), &work);
            scope.spawn(move || {
                // `None` ends a piece. Sending fails once nobody takes results.
                let send = |it| sender.send(it).map_or(ControlFlow::Break(()), ControlFlow::Continue);
                (first..count).step_by(threads).try_for_each(|piece| {
                    work(piece, &mut |result| send(Some(result)));
                    send(None)
                })
            });
            receiver
        };
        let receivers: Vec<_> = (0..threads as u64).map(spawn).collect();
        let mut turn = 0;
        while let Ok(result) = receivers[turn].recv() {
            match result.map(&mut take) {
                None => turn = (turn + 1) % threads,
                Some(ControlFlow::Break(())) => break,
                Some(ControlFlow::Continue(())) => {}
            }
        }
    });
}

/// Stops all threads when dropped: at the end, or when a worker panics.
struct Stop<'a> {
    stop: &'a AtomicBool,
    position: &'a Mutex<Position>,
    moved: &'a Condvar,
    is_worker: bool,
}

impl Drop for Stop<'_> {
    fn drop(&mut self) {
        if self.is_worker && !std::thread::panicking() {
            return;
        }
        self.stop.store(true, Ordering::Relaxed);
        // A thread that has read the flag and is about to wait holds this lock.
        drop(self.position.lock());
        self.moved.notify_all();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::atomic::AtomicU64;

    fn taken(threads: usize, count: u64, until: u64) -> Vec<u64> {
        let mut taken = Vec::new();
        let work = |piece: u64| {
            // Makes pieces end in another order than they began.
            (0..(piece * 7919) % 5000).for_each(|step| _ = std::hint::black_box(step));
            piece * 2
        };
        in_order(threads, count, work, |piece, result| {
            assert_eq!(result, piece * 2);
            taken.push(piece);
            if piece == until { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        taken
    }

    #[test]
    fn results_come_in_order_for_any_number_of_threads() {
        for threads in [1, 2, 7, 1_000] {
            assert_eq!(taken(threads, 1_000, u64::MAX), Vec::from_iter(0..1_000));
            assert_eq!(taken(threads, 1_000, 300), Vec::from_iter(0..=300));
            assert_eq!(taken(threads, 0, 0), Vec::<u64>::new());
        }
    }

    #[test]
    fn a_slow_piece_limits_the_waiting_results() {
        let begun = AtomicU64::new(0);
        let work = |piece: u64| {
            begun.fetch_add(1, Ordering::SeqCst);
            if piece == 0 {
                std::thread::sleep(std::time::Duration::from_millis(50));
            }
        };
        let mut seen = 0;
        in_order(2, 10_000, work, |piece, ()| {
            if piece == 0 {
                seen = begun.load(Ordering::SeqCst);
            }
            ControlFlow::Continue(())
        });
        assert!(seen <= 2 * AHEAD, "{seen} had begun");
        assert_eq!(begun.into_inner(), 10_000);
    }

    #[test]
    #[should_panic(expected = "a scoped thread panicked")]
    fn a_panic_in_a_piece_stops_all_threads() {
        let work = |piece: u64| assert!(piece != 3, "piece {piece}");
        in_order(2, 100_000, work, |_, ()| ControlFlow::Continue(()));
    }
}
