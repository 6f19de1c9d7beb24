//! A hash map for numbers that a run hands out itself, such as those of operations and calls.

use std::hash::{BuildHasherDefault, Hash, Hasher};

/// A map with constant cost for each access. Its inner order can't be seen, so it can't reach a record.
#[derive(Clone)]
#[expect(clippy::disallowed_types, reason = "entries come out only by key, or sorted")]
pub struct IdMap<K, V>(std::collections::HashMap<K, V, BuildHasherDefault<Fibonacci>>);

impl<K, V> Default for IdMap<K, V> {
    fn default() -> Self {
        Self(Default::default())
    }
}

impl<K, V> std::fmt::Debug for IdMap<K, V> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} entries", self.0.len())
    }
}

impl<K: Copy + Ord + Hash, V> IdMap<K, V> {
    /// The value of a key.
    #[inline]
    pub fn get(&self, key: &K) -> Option<&V> {
        self.0.get(key)
    }

    /// The value of a key, to change it.
    #[inline]
    pub fn get_mut(&mut self, key: &K) -> Option<&mut V> {
        self.0.get_mut(key)
    }

    /// The place of a key, with or without a value.
    #[inline]
    pub fn entry(&mut self, key: K) -> std::collections::hash_map::Entry<'_, K, V> {
        self.0.entry(key)
    }

    /// Sets the value of a key, and returns the one that it had.
    #[inline]
    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        self.0.insert(key, value)
    }

    /// Removes a key, and returns its value.
    #[inline]
    pub fn remove(&mut self, key: &K) -> Option<V> {
        self.0.remove(key)
    }

    /// Removes all keys.
    pub fn clear(&mut self) {
        self.0.clear();
    }

    /// The number of keys.
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Whether there are no keys.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// All entries, sorted by key.
    pub fn sorted(&self) -> impl Iterator<Item = (K, &V)> {
        let mut entries: Vec<_> = self.0.iter().map(|(key, value)| (*key, value)).collect();

        // Each snapshot sorts all keys, and a shared sort would take several times as long.
        entries.sort_unstable_by_key(|(key, _)| *key);
        entries.into_iter()
    }
}

impl<K: Eq + Hash, V> Extend<(K, V)> for IdMap<K, V> {
    fn extend<I: IntoIterator<Item = (K, V)>>(&mut self, entries: I) {
        self.0.extend(entries);
    }
}

impl<K: Eq + Hash, V> FromIterator<(K, V)> for IdMap<K, V> {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(entries: I) -> Self {
        Self(entries.into_iter().collect())
    }
}

/// Multiplies by 2^64 divided by the golden ratio, which spreads consecutive numbers evenly.
#[derive(Default)]
struct Fibonacci(u64);

impl Hasher for Fibonacci {
    #[inline]
    fn write_u64(&mut self, number: u64) {
        self.0 = (self.0 ^ number).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    }

    /// The variant of an enum is hashed as such a number.
    #[inline]
    fn write_isize(&mut self, number: isize) {
        self.write_u64(number as u64);
    }

    #[inline]
    fn write_u32(&mut self, number: u32) {
        self.write_u64(number.into());
    }

    fn write(&mut self, bytes: &[u8]) {
        bytes.iter().for_each(|byte| self.write_u64((*byte).into()));
    }

    #[inline]
    fn finish(&self) -> u64 {
        self.0
    }
}

#[cfg(test)]
mod tests {
    use super::IdMap;

    #[test]
    fn entries_come_out_by_key_whatever_the_order_of_insertion() {
        let mut map = IdMap::default();
        for number in 0..101_u64 {
            map.insert(number * 37 % 101, number);
        }
        assert_eq!(map.remove(&0), Some(0));
        assert!(map.sorted().map(|(key, _)| key).eq(1..101));
    }
}
