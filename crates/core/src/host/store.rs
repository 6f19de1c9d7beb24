//! A key-value store that remembers which log entry wrote each value.

use crate::collections::IdMap;
use crate::ids::Index;
use crate::rpc::store::value_id;
use crate::trace::{Digest, Operation, Outcome, digest};

/// The keys with their values.
#[derive(Clone, Debug, Default)]
pub(super) struct Store {
    /// Not a tree: the processor mispredicts its way through one for each random key, on each node.
    values: IdMap<u32, Value>,
    /// The last entry that deleted any key. It stands for the writer of all absent keys, so that the version
    /// of a key never goes back although a deleted one leaves no trace.
    last_delete: Index,
}

#[derive(Clone, Debug, Default)]
struct Value {
    bytes: Vec<u8>,
    written_by: Index,
}

impl Store {
    /// Executes the operation of the entry at `index`. `value` is what it writes, if it writes.
    #[inline(always)]
    pub(super) fn apply(&mut self, index: Index, operation: Operation, value: &[u8]) -> Outcome {
        let key = operation.key();
        let held = self.values.get_mut(&key);
        let previous = held.as_ref().and_then(|held| value_id(&held.bytes));
        let previous_index = held.as_ref().map_or(self.last_delete, |held| held.written_by);
        let written = match operation {
            Operation::Get { .. } => false,
            Operation::Put { .. } => true,
            Operation::Cas { expected, .. } => expected == previous,
            Operation::Delete { .. } => {
                self.values.remove(&key);
                self.last_delete = index;
                return Outcome::Done { previous, previous_index, written: true };
            }
        };
        if written {
            let held = match held {
                Some(held) => held,
                None => self.values.entry(key).or_default(),
            };
            held.bytes.clear();
            held.bytes.extend_from_slice(value);
            held.written_by = index;
        }
        Outcome::Done { previous, previous_index, written }
    }

    /// The outcome of reading a key.
    pub(super) fn read(&self, key: u32) -> Outcome {
        let held = self.values.get(&key);
        Outcome::Done {
            previous: held.and_then(|held| value_id(&held.bytes)),
            previous_index: held.map_or(self.last_delete, |held| held.written_by),
            written: false,
        }
    }

    /// Appends the encoded values to `buffer`, ordered by key, and the index of the last delete if there was
    /// one.
    pub(super) fn write_to(&self, buffer: &mut Vec<u8>) {
        for (key, value) in self.values.sorted() {
            let length = u32::try_from(value.bytes.len()).expect("a value fits into a frame");
            buffer.extend_from_slice(&key.to_le_bytes());
            buffer.extend_from_slice(&value.written_by.0.to_le_bytes());
            buffer.extend_from_slice(&length.to_le_bytes());
            buffer.extend_from_slice(&value.bytes);
        }
        if self.last_delete > Index::ZERO {
            buffer.extend_from_slice(&self.last_delete.0.to_le_bytes());
        }
    }

    /// Decodes a store, up to the first invalid bytes.
    pub(super) fn read_from(mut bytes: &[u8]) -> Self {
        let mut store = Self::default();
        while let Some((key, value, rest)) = read_value(bytes) {
            store.values.insert(key, value);
            bytes = rest;
        }
        store.last_delete = Index(bytes.try_into().map_or(0, u64::from_le_bytes));
        store
    }

    /// Adds the keys of another store that this one lacks.
    pub(super) fn merge(&mut self, older: &Self) {
        for (key, value) in older.values.sorted() {
            self.values.entry(key).or_insert_with(|| value.clone());
        }
    }

    /// The hash of all keys and values.
    pub(super) fn hash(&self) -> u64 {
        let mut all = Digest::default();
        for (key, value) in self.values.sorted() {
            all.fold(&[u64::from(key), value.written_by.0, digest::content(&value.bytes)]);
        }
        if self.last_delete > Index::ZERO {
            all.fold(&[self.last_delete.0]);
        }
        all.value() as u64
    }
}

fn read_value(bytes: &[u8]) -> Option<(u32, Value, &[u8])> {
    let (key, rest) = bytes.split_first_chunk()?;
    let (index, rest) = rest.split_first_chunk()?;
    let (length, rest) = rest.split_first_chunk()?;
    let (content, rest) = rest.split_at_checked(u32::from_le_bytes(*length) as usize)?;
    let value = Value { bytes: content.to_vec(), written_by: Index(u64::from_le_bytes(*index)) };
    Some((u32::from_le_bytes(*key), value, rest))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rpc::store::{decode_operation, encode_operation};

    fn apply(store: &mut Store, index: u64, operation: Operation, value_bytes: usize) -> Outcome {
        let mut command = Vec::new();
        encode_operation(operation, value_bytes, &mut command);
        let (operation, value) = decode_operation(&command).expect("an operation");
        store.apply(Index(index), operation, value)
    }

    #[test]
    fn operations_return_the_previous_value() {
        let mut store = Store::default();
        let mut apply = |index, operation| apply(&mut store, index, operation, 16);
        let done = |previous: Option<(u64, u64)>, written| Outcome::Done {
            previous: previous.map(|(value, _)| value),
            previous_index: Index(previous.map_or(0, |(_, index)| index)),
            written,
        };
        let key = 7;
        assert_eq!(apply(1, Operation::Get { key }), done(None, false));
        assert_eq!(apply(2, Operation::Put { key, value: 10 }), done(None, true));
        assert_eq!(
            apply(3, Operation::Cas { key, expected: Some(9), value: 11 }),
            done(Some((10, 2)), false)
        );
        assert_eq!(
            apply(4, Operation::Cas { key, expected: Some(10), value: 11 }),
            done(Some((10, 2)), true)
        );
        assert_eq!(apply(5, Operation::Get { key }), done(Some((11, 4)), false));
        assert_eq!(apply(6, Operation::Cas { key: 8, expected: None, value: 12 }), done(None, true));
        assert_eq!(apply(7, Operation::Delete { key }), done(Some((11, 4)), true));
        let absent = Outcome::Done { previous: None, previous_index: Index(7), written: false };
        assert_eq!(apply(8, Operation::Get { key }), absent);
    }

    #[test]
    fn a_store_reads_back_as_written() {
        let mut store = Store::default();
        for key in 0..50 {
            let operation = Operation::Put { key: key * 7 % 50, value: key.into() };
            apply(&mut store, u64::from(key) + 1, operation, 8 + key as usize);
        }
        apply(&mut store, 51, Operation::Delete { key: 3 }, 8);
        let mut bytes = Vec::new();
        store.write_to(&mut bytes);
        assert_eq!(Store::read_from(&bytes).hash(), store.hash());
        for cut in 0..bytes.len() {
            assert_ne!(Store::read_from(&bytes[..cut]).hash(), store.hash(), "cut at {cut}");
        }
    }

    proptest::proptest! {
        #[test]
        fn decoding_garbage_does_not_panic(bytes: Vec<u8>) {
            let _ = Store::read_from(&bytes);
        }
    }
}
