//! The disk of a node: a write-ahead log in bytes, of which a prefix is durable.
//!
//! ```text
//! record: crc u32 | length u32 | length, inverted u32 | kind u8 | body     the CRC-32C covers all after it
//! genesis 1: voters, u32 each        hard state 2: term u64, vote u32 (0: nobody)
//! append 3: first u64, entries       truncate 4: from u64
//! snapshot 5: base, data             compact 6: to u64, hash u64             base 7: base
//! genesis 8: members                 snapshot 9: base, membership's length u32, membership, data
//! commit 10: index u64               files 11: bytes
//! base: index u64, term u64, hash u64
//! ```
//!
//! Kinds 8 and 9 are used instead of 1 and 5 if there are members other than voters, or if they are not the
//! initial ones.
//!
//! Writes go to the end of the image at once, as into the operating system's cache, and become durable with a
//! flush. There is one flush at a time, and it covers what was written before it began; later writes wait for
//! the next one (group commit). A crash loses the unflushed writes, or all but a first part of them. Then the
//! image ends with a torn write, which the next start removes.
//!
//! The length of the flushed part is stored separately, as in a sector of its own. So a broken record at the
//! end can be judged: if it was flushed it has rotted, and going on without it would break a promise; if not
//! it is torn, and nobody relied on it ("Protocol-Aware Recovery for Consensus-Based Storage", FAST 2018).
//!
//! Checksums are written only before something changes the image, because nobody checks an unchanged one.
//! Debug builds write and check them always.
//!
//! A lying disk reports a flush as done although its writes can still be lost, until an honest flush follows.
//!
//! On a real server a snapshot is a file of its own, and log compaction writes a new file that replaces the
//! old one. Here both go through the image, which keeps their order. Each of them is a flush of its own, and
//! the flush of a compaction rewrites the image without the parts that are no longer needed.
//!
//! Which bit rots and how a write tears is drawn from streams of the disk, not of the fault. So a storm and a
//! script made from it do the same.

mod damage;
mod recovery;

use crate::ids::{Index, WriteId};
use crate::replica::{Base, HardState, Members, Recovered, Unrecoverable};
use crate::rng::{Distribution, Histogram, Stream, below};
use crate::time::Duration;
use std::collections::{BTreeSet, VecDeque};

const GENESIS: u8 = 1;
const HARD_STATE: u8 = 2;
const APPEND: u8 = 3;
const TRUNCATE: u8 = 4;
const SNAPSHOT: u8 = 5;
const COMPACT: u8 = 6;
const BASE: u8 = 7;
const MEMBERS: u8 = 8;
const SNAPSHOT_WITH_MEMBERS: u8 = 9;
const COMMIT: u8 = 10;
const FILES: u8 = 11;
/// Length of the checksum at the beginning of a record.
const TAG: usize = 4;
/// Length of the checksum and both lengths before a record's kind. The inverted length tells a rotten length
/// from a torn record, which the checksum can't.
const PREFIX: usize = 12;

/// A disk.
///
/// - The durable part of the image is a prefix that ends with a whole record.
/// - Unflushed writes are kept in order.
#[derive(Clone, Debug)]
pub struct Disk {
    image: Vec<u8>,
    /// Whether nothing has changed the image after it was written. Then checksums may be missing.
    intact: bool,
    durable: usize,
    /// The commit index read by the last start.
    commit: Index,
    /// The files read by the last start.
    files: Vec<u8>,
    waiting: VecDeque<Waiting>,
    /// Whether a snapshot or a compaction may be among the waiting writes.
    special: bool,
    flushing: Option<WriteId>,
    latency: Distribution,
    /// Latencies in place of `latency`.
    measured: Option<Box<Histogram>>,
    /// The latencies of active faults that slow it down.
    slowed: Vec<Distribution>,
    /// Whether each write is durable at once: flushes take no time, and nothing stalls them.
    instant: bool,
    /// Whether flushes take no time.
    no_latency: bool,
    stream: Stream,
    faults: Faults,
    /// The bits of the image that are flipped, by their numbers.
    flipped: BTreeSet<u64>,
    /// Whether the image may hold a snapshot, and entries. A fault that waits for one of them asks after
    /// each event, and would search a long image each time.
    may_have_snapshot: bool,
    may_have_entries: bool,
    /// Whether a start fails at a torn write, instead of removing it.
    pub(crate) refuses_torn_tail: bool,
    /// Whether a write that fails for lack of room is left torn.
    pub(crate) tears_when_full: bool,
}

/// A copy of the durable part of a disk.
#[derive(Clone, Debug)]
pub(crate) struct Backup {
    image: Vec<u8>,
    intact: bool,
    flipped: BTreeSet<u64>,
}

/// Numbers of active faults of each kind.
#[derive(Clone, Copy, Debug, Default)]
struct Faults {
    stalls: u32,
    full: u32,
    lies: u32,
    /// Whether a stall holds back the end of a flush.
    kept_back: bool,
    /// Number of bits flipped.
    rotted: u64,
}

/// A write that is not durable yet.
#[derive(Clone, Copy, Debug)]
struct Waiting {
    id: WriteId,
    /// Its end in the image.
    end: usize,
    /// Whether it needs a flush of its own: a snapshot, a compaction or files.
    alone: bool,
    /// Whether the image is rewritten after it: a compaction or files.
    compacts: bool,
}

impl Disk {
    /// A blank disk. The `latency` of each flush is drawn from `stream`.
    pub fn new(latency: Distribution, stream: Stream) -> Self {
        Self {
            image: Vec::with_capacity(256),
            intact: true,
            durable: 0,
            commit: Index::ZERO,
            files: Vec::new(),
            waiting: VecDeque::new(),
            special: false,
            flushing: None,
            instant: latency == Distribution::Constant(Duration::ZERO),
            no_latency: latency == Distribution::Constant(Duration::ZERO),
            latency,
            measured: None,
            slowed: Vec::new(),
            stream,
            faults: Faults::default(),
            flipped: BTreeSet::new(),
            may_have_snapshot: false,
            may_have_entries: false,
            refuses_torn_tail: false,
            tears_when_full: false,
        }
    }

    /// Writes the initial content, durably: the membership, and hard state and encoded entries from before
    /// the run.
    pub fn format(&mut self, members: &Members, state: HardState, entries: &[u8]) {
        put_genesis(members, &mut self.image);
        self.seal_from(0);
        if state != HardState::default() {
            self.record(HARD_STATE, |image| put_hard_state(state, image));
        }
        if !entries.is_empty() {
            self.may_have_entries = true;
            self.record(APPEND, |image| put_entries(1, entries, image));
        }
        self.durable = self.image.len();
    }

    /// Writes a new term and vote.
    pub fn write_hard_state(&mut self, id: WriteId, state: HardState) {
        self.write(id, HARD_STATE, |image| put_hard_state(state, image));
    }

    /// Writes encoded entries from index `first` on.
    pub fn write_entries(&mut self, id: WriteId, first: u64, entries: &[u8]) {
        self.may_have_entries = true;
        self.write(id, APPEND, |image| put_entries(first, entries, image));
    }

    /// Writes that the entries from index `from` on are removed.
    pub(crate) fn write_truncation(&mut self, id: WriteId, from: u64) {
        self.write(id, TRUNCATE, |image| image.extend_from_slice(&from.to_le_bytes()));
    }

    /// Writes a snapshot up to `last`, with the encoded membership at that point, which is empty for the
    /// initial one.
    pub fn write_snapshot(&mut self, id: WriteId, last: Base, membership: &[u8], data: &[u8]) {
        self.may_have_snapshot = true;
        self.write(id, snapshot_kind(membership), |image| put_snapshot(last, membership, data, image));
    }

    /// Writes that the entries up to and including `to` are compacted. `hash` becomes that of the log's base.
    pub(crate) fn write_compaction(&mut self, id: WriteId, to: u64, hash: u64) {
        self.write(id, COMPACT, |image| {
            image.extend_from_slice(&to.to_le_bytes());
            image.extend_from_slice(&hash.to_le_bytes());
        });
    }

    /// Writes the software's own files in place of the previous ones.
    pub(crate) fn write_files(&mut self, id: WriteId, files: &[u8]) {
        self.write(id, FILES, |image| image.extend_from_slice(files));
    }

    /// Writes the commit index. This causes no flush, because nobody waits for it: it becomes durable with
    /// another write.
    pub(crate) fn write_commit(&mut self, commit: Index) {
        self.record(COMMIT, |image| image.extend_from_slice(&commit.0.to_le_bytes()));
        if self.instant && self.faults.lies == 0 {
            self.durable = self.image.len();
        }
        if let Some(last) = self.waiting.back_mut().filter(|last| self.flushing != Some(last.id)) {
            last.end = self.image.len();
        }
    }

    fn write(&mut self, id: WriteId, kind: u8, body: impl FnOnce(&mut Vec<u8>)) {
        self.record(kind, body);
        let compacts = matches!(kind, COMPACT | FILES);
        let alone = compacts || matches!(kind, SNAPSHOT | SNAPSHOT_WITH_MEMBERS);
        if self.instant {
            if self.faults.lies == 0 {
                self.durable = self.image.len();
                if compacts {
                    self.rewrite_image();
                }
            }
            return;
        }
        if let Some(last) = self.waiting.back() {
            assert!(last.id < id, "writes are numbered in order");
        }
        self.special |= alone;
        self.waiting.push_back(Waiting { id, end: self.image.len(), alone, compacts });
    }

    fn record(&mut self, kind: u8, body: impl FnOnce(&mut Vec<u8>)) {
        let start = self.image.len();
        put_record(kind, body, &mut self.image);
        self.seal_from(start);
    }

    /// Writes the checksums of the records from this place on, if anybody will check them.
    #[inline]
    fn seal_from(&mut self, start: usize) {
        if !self.intact || cfg!(debug_assertions) {
            recovery::seal(&mut self.image[start..]);
        }
    }

    /// Writes all checksums, before something changes the image.
    fn seal_before_change(&mut self) {
        if std::mem::take(&mut self.intact) {
            self.seal_from(0);
        }
    }

    /// Whether writes are durable at once, without a flush.
    #[inline]
    pub(crate) fn is_instant(&self) -> bool {
        self.instant
    }

    /// Begins a flush if a write waits for one and none is in progress. Returns its latency, for which one
    /// word is drawn.
    #[inline]
    pub(crate) fn begin_flush(&mut self) -> Option<Duration> {
        if self.flushing.is_some() || self.waiting.is_empty() {
            return None;
        }
        self.begin_flush_of_waiting()
    }

    fn begin_flush_of_waiting(&mut self) -> Option<Duration> {
        let mut last = self.waiting.back()?.id;
        if self.special {
            let together = self.waiting.iter().take_while(|waiting| !waiting.alone).count().max(1);
            last = self.waiting.get(together - 1)?.id;
        }
        self.flushing = Some(last);
        let word = self.stream.word();
        if self.slowed.is_empty() {
            return Some(
                self.measured.as_ref().map_or_else(|| self.latency.sample(word), |it| it.sample(word)),
            );
        }
        self.slowed.iter().map(|latency| latency.sample(word)).max()
    }

    /// Gives a new disk these latencies.
    pub(crate) fn flush_as_measured(&mut self, latencies: Histogram) {
        (self.measured, self.instant, self.no_latency) = (Some(Box::new(latencies)), false, false);
    }

    /// Draws the latencies of further flushes from this stream.
    pub(crate) fn reseed(&mut self, stream: Stream) {
        self.stream = stream;
    }

    /// Whether a fault gives flushes another latency.
    #[inline]
    pub(crate) fn is_slowed(&self) -> bool {
        !self.slowed.is_empty()
    }

    /// Begins a fault that gives flushes this latency.
    pub(crate) fn slow_down(&mut self, latency: Distribution) {
        self.slowed.push(latency);
        self.instant = false;
    }

    /// Ends a fault that [`slow_down`](Self::slow_down) began. A flush in progress keeps its latency.
    pub(crate) fn speed_up(&mut self, latency: Distribution) {
        if let Some(at) = self.slowed.iter().position(|slowed| *slowed == latency) {
            self.slowed.swap_remove(at);
        }
        self.update_instant();
    }

    /// Copies the durable part.
    pub(crate) fn backup(&self) -> Backup {
        Backup {
            image: self.image[..self.durable].to_vec(),
            intact: self.intact,
            flipped: self.flipped.clone(),
        }
    }

    /// Replaces the content by a copy.
    pub(crate) fn restore(&mut self, backup: &Backup) {
        self.wipe();
        self.image.extend_from_slice(&backup.image);
        (self.intact, self.durable) = (backup.intact, backup.image.len());
        self.flipped.clone_from(&backup.flipped);
        (self.may_have_snapshot, self.may_have_entries) = (true, true);
    }

    /// Sets the latency of flushes to a nanosecond.
    pub(crate) fn quicken(&mut self) {
        (self.latency, self.measured) = (Distribution::Constant(Duration::from_nanos(1)), None);
    }

    /// Length of the image.
    pub fn bytes(&self) -> usize {
        self.image.len()
    }

    /// Number of writes that are not durable.
    pub fn waiting(&self) -> usize {
        self.waiting.len()
    }

    /// Ends the current flush. Returns the last write that it covers.
    ///
    /// # Panics
    /// If there is no flush.
    pub(crate) fn end_flush(&mut self) -> WriteId {
        let last = self.flushing.take().expect("no flush is in progress");
        let mut compacts = false;
        while let Some(written) = self.waiting.pop_front_if(|waiting| waiting.id <= last) {
            // On a lying disk the write no longer waits, but is not durable.
            if self.faults.lies == 0 {
                self.durable = written.end;
                compacts |= written.compacts;
            }
        }
        self.special &= !self.waiting.is_empty();
        if compacts {
            self.rewrite_image();
        }
        self.update_instant();
        last
    }

    /// Makes writes durable at once again when a stall is over, if flushes take no time.
    fn update_instant(&mut self) {
        self.instant =
            self.no_latency && self.faults.stalls == 0 && self.waiting.is_empty() && self.slowed.is_empty();
    }

    /// Replaces the durable part of the image by its current content.
    #[cold]
    fn rewrite_image(&mut self) {
        let durable = &self.image[..self.durable];
        let Ok((read, _)) = recovery::replay(durable, self.durable, self.intact) else {
            return; // The image is broken, which the next start will find.
        };
        let mut image = Vec::with_capacity(self.durable);
        if let Some(members) = &read.genesis {
            put_genesis(members, &mut image);
        }
        put_record(HARD_STATE, |image| put_hard_state(read.hard_state, image), &mut image);
        if read.commit > Index::ZERO {
            put_record(COMMIT, |image| image.extend_from_slice(&read.commit.0.to_le_bytes()), &mut image);
        }
        if !read.files.is_empty() {
            put_record(FILES, |image| image.extend_from_slice(read.files), &mut image);
        }
        put_record(BASE, |image| put_base(read.base, image), &mut image);
        let entries = |image: &mut Vec<u8>| {
            image.extend_from_slice(&(read.base.index.0 + 1).to_le_bytes());
            read.entries().for_each(|run| image.extend_from_slice(run));
        };
        put_record(APPEND, entries, &mut image);
        if let Some((last, membership, data)) = read.snapshot {
            let kind = snapshot_kind(membership);
            put_record(kind, |image| put_snapshot(last, membership, data, image), &mut image);
        }
        let (before, after) = (self.durable, image.len());
        image.extend_from_slice(&self.image[before..]);

        // The old buffer is kept: it has room until the next compaction, and it is in the cache.
        self.image.clone_from(&image);
        self.seal_from(0);
        self.durable = after;
        for waiting in &mut self.waiting {
            waiting.end = waiting.end - before + after;
        }
    }

    /// Makes all writes durable before a clean stop, unless the disk is stalled.
    pub(crate) fn sync(&mut self) {
        if self.faults.stalls == 0 {
            self.durable = self.image.len();
        }
    }

    /// Loses all unflushed writes. If `torn` is given, a random first part of them is left, whose length that
    /// word decides.
    pub fn crash(&mut self, torn: Option<u64>) {
        let unflushed = self.image.len() - self.durable;
        let left = torn.map_or(0, |word| below(word, unflushed as u64 + 1) as usize);
        if left > 0 {
            self.seal_before_change();
        }
        self.image.truncate(self.durable + left);
        self.waiting.clear();
        self.special = false;
        self.flushing = None;
        self.faults.kept_back = false;
        self.update_instant();
    }

    /// Replaces the disk by a blank one.
    pub fn wipe(&mut self) {
        self.crash(None);
        self.image.clear();
        self.flipped.clear();
        self.intact = true;
        self.durable = 0;
    }

    /// Reads the content of the image.
    ///
    /// # Errors
    /// [`Unrecoverable`] if the image is invalid, or its flushed part is broken.
    pub fn recover(&self) -> Result<Recovered, Unrecoverable> {
        recovery::recover(&self.image, self.durable, self.intact).map(|(recovered, _)| recovered)
    }

    /// The term and vote that [`recover`](Self::recover) would read, without a copy of the log.
    pub(crate) fn hard_state(&self) -> Option<HardState> {
        Some(recovery::replay(&self.image, self.durable, self.intact).ok()?.0.hard_state)
    }

    /// Reads the content of the image at a start, and removes a torn write at its end. Also returns how many
    /// bytes were removed. The rest counts as durable, because a server flushes its log before it goes on.
    ///
    /// # Errors
    /// As [`recover`](Self::recover).
    pub fn start(&mut self) -> Result<(Recovered, u64), Unrecoverable> {
        let (log, sound) = recovery::replay(&self.image, self.durable, self.intact)?;
        if self.refuses_torn_tail && sound < self.image.len() {
            return Err(Unrecoverable(format!("the record at byte {sound} is torn")));
        }
        (self.commit, self.files) = (log.commit, log.files.to_vec());
        let recovered = log.into_recovered();
        let torn = self.image.len() - sound;
        self.image.truncate(sound);
        self.durable = sound;
        Ok((recovered, torn as u64))
    }

    /// The commit index that the last start has read; 0 if there was none.
    pub fn commit(&self) -> Index {
        self.commit
    }

    /// The files that the last start has read.
    pub(crate) fn files(&self) -> &[u8] {
        &self.files
    }

    /// Begins a stall: no flush ends.
    pub fn stall(&mut self) {
        self.faults.stalls += 1;
        self.instant = false;
    }

    /// Ends one stall. Returns whether a flush has to end now that stalls held back.
    pub(crate) fn unstall(&mut self) -> bool {
        self.faults.stalls -= 1;
        self.update_instant();
        self.faults.stalls == 0 && std::mem::take(&mut self.faults.kept_back)
    }

    /// Whether a fault stalls it.
    pub(crate) const fn is_stalled(&self) -> bool {
        self.faults.stalls > 0
    }

    /// Whether a stall holds back the flush that would end now.
    pub(crate) fn keeps_back(&mut self) -> bool {
        self.faults.kept_back |= self.faults.stalls > 0;
        self.faults.kept_back
    }

    /// Begins (`true`) or ends (`false`) a fault that fills the disk.
    pub fn fill(&mut self, more: bool) {
        self.faults.full = if more { self.faults.full + 1 } else { self.faults.full - 1 };
    }

    /// Whether the disk is full.
    #[inline]
    pub fn is_full(&self) -> bool {
        self.faults.full > 0
    }

    /// Begins (`true`) or ends (`false`) a fault that makes the disk lie about flushes.
    pub fn lie(&mut self, more: bool) {
        self.faults.lies = if more { self.faults.lies + 1 } else { self.faults.lies - 1 };
    }

    /// Number of random words drawn.
    pub fn words_drawn(&self) -> u64 {
        self.stream.position()
    }
}

/// Appends a record without its checksum.
fn put_record(kind: u8, body: impl FnOnce(&mut Vec<u8>), image: &mut Vec<u8>) {
    let start = image.len();
    let mut head = [0; PREFIX + 1];
    head[PREFIX] = kind;
    image.extend_from_slice(&head);
    body(image);
    let length = u32::try_from(image.len() - start - PREFIX).expect("a record stays below 4 GiB");
    let lengths = u64::from(length) | u64::from(!length) << 32;
    image[start + TAG..start + PREFIX].copy_from_slice(&lengths.to_le_bytes());
}

fn put_genesis(members: &Members, image: &mut Vec<u8>) {
    if members.outgoing.is_empty() && members.learners.is_empty() {
        let put_voters = |image: &mut Vec<u8>| {
            members.voters.iter().for_each(|voter| image.extend_from_slice(&voter.0.to_le_bytes()));
        };
        put_record(GENESIS, put_voters, image);
    } else {
        put_record(MEMBERS, |image| members.encode(image), image);
    }
}

fn snapshot_kind(membership: &[u8]) -> u8 {
    if membership.is_empty() { SNAPSHOT } else { SNAPSHOT_WITH_MEMBERS }
}

fn put_base(base: Base, image: &mut Vec<u8>) {
    for word in [base.index.0, base.term.0, base.hash] {
        image.extend_from_slice(&word.to_le_bytes());
    }
}

fn put_snapshot(last: Base, membership: &[u8], data: &[u8], image: &mut Vec<u8>) {
    put_base(last, image);
    if !membership.is_empty() {
        let length = u32::try_from(membership.len()).expect("members are few");
        image.extend_from_slice(&length.to_le_bytes());
        image.extend_from_slice(membership);
    }
    image.extend_from_slice(data);
}

fn put_hard_state(state: HardState, image: &mut Vec<u8>) {
    image.extend_from_slice(&state.term.0.to_le_bytes());
    image.extend_from_slice(&state.vote.map_or(0, |vote| vote.0).to_le_bytes());
}

fn put_entries(first: u64, entries: &[u8], image: &mut Vec<u8>) {
    image.extend_from_slice(&first.to_le_bytes());
    image.extend_from_slice(entries);
}

#[cfg(test)]
mod tests;
