//! A map and a set in a sorted vector.

use std::borrow::Borrow;
use std::ops::{Bound, RangeBounds};

/// A map in the order of its keys. Adding or removing an entry moves all later ones.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SortedMap<K, V>(Vec<(K, V)>);

impl<K, V> Default for SortedMap<K, V> {
    fn default() -> Self {
        Self::new()
    }
}

impl<K, V> SortedMap<K, V> {
    /// An empty map.
    pub const fn new() -> Self {
        Self(Vec::new())
    }

    /// The number of entries.
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Whether there are no entries.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Removes all entries.
    pub fn clear(&mut self) {
        self.0.clear();
    }

    /// The entries, by key.
    pub fn iter(&self) -> std::slice::Iter<'_, (K, V)> {
        self.0.iter()
    }

    /// The entries, by key, to change their values.
    pub fn iter_mut(&mut self) -> impl Iterator<Item = (&K, &mut V)> {
        self.0.iter_mut().map(|(key, value)| (&*key, value))
    }

    /// The keys, in order.
    pub fn keys(&self) -> impl DoubleEndedIterator<Item = &K> + Clone {
        self.0.iter().map(|(key, _)| key)
    }

    /// The values, by key.
    pub fn values(&self) -> impl DoubleEndedIterator<Item = &V> + Clone {
        self.0.iter().map(|(_, value)| value)
    }

    /// The values, by key, to change them.
    pub fn values_mut(&mut self) -> impl Iterator<Item = &mut V> {
        self.0.iter_mut().map(|(_, value)| value)
    }

    /// The entry with the lowest key.
    pub fn first_key_value(&self) -> Option<&(K, V)> {
        self.0.first()
    }

    /// The entry with the highest key.
    pub fn last_key_value(&self) -> Option<&(K, V)> {
        self.0.last()
    }

    /// The values in the order of their keys.
    pub fn into_values(self) -> impl Iterator<Item = V> {
        self.0.into_iter().map(|(_, value)| value)
    }

    /// Keeps only the entries for which `keep` holds.
    pub fn retain(&mut self, mut keep: impl FnMut(&K, &mut V) -> bool) {
        self.0.retain_mut(|(key, value)| keep(key, value));
    }
}

impl<K: Ord, V> SortedMap<K, V> {
    /// The position of a key, or else the position that it would get.
    fn find<Q: Ord + ?Sized>(&self, key: &Q) -> Result<usize, usize>
    where
        K: Borrow<Q>,
    {
        match self.0.last() {
            Some((last, _)) if last.borrow() >= key => {
                self.0.binary_search_by(|(other, _)| other.borrow().cmp(key))
            }
            _ => Err(self.0.len()),
        }
    }

    /// The number of keys below this one.
    fn count_below(&self, key: &K) -> usize {
        let (Ok(at) | Err(at)) = self.find(key);
        at
    }

    /// Whether the key has a value.
    pub fn contains_key(&self, key: &K) -> bool {
        self.find(key).is_ok()
    }

    /// The value of a key.
    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        let Ok(at) = self.find(key) else { return None };
        Some(&self.0[at].1)
    }

    /// The value of a key, to change it.
    pub fn get_mut(&mut self, key: &K) -> Option<&mut V> {
        let Ok(at) = self.find(key) else { return None };
        Some(&mut self.0[at].1)
    }

    /// The value of a key, which becomes `value` if it has none.
    pub fn get_or_insert(&mut self, key: K, value: V) -> &mut V {
        self.get_or_insert_with(key, || value)
    }

    /// The value of a key, which becomes the default if it has none.
    pub fn get_or_default(&mut self, key: K) -> &mut V
    where
        V: Default,
    {
        self.get_or_insert_with(key, V::default)
    }

    /// The value of a key, which `make` provides if it has none.
    pub fn get_or_insert_with(&mut self, key: K, make: impl FnOnce() -> V) -> &mut V {
        match self.find(&key) {
            Ok(at) => &mut self.0[at].1,
            Err(at) => &mut self.0.insert_mut(at, (key, make())).1,
        }
    }

    /// Sets the value of a key, and returns the one that it had.
    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        match self.find(&key) {
            Ok(at) => return Some(std::mem::replace(&mut self.0[at].1, value)),
            Err(at) => self.0.insert(at, (key, value)),
        }
        None
    }

    /// Removes a key, and returns its value.
    pub fn remove(&mut self, key: &K) -> Option<V> {
        let Ok(at) = self.find(key) else { return None };
        Some(self.0.remove(at).1)
    }

    /// The entries whose keys are in a range.
    pub fn range(&self, range: impl RangeBounds<K>) -> std::slice::Iter<'_, (K, V)> {
        let count_up_to = |key| self.count_below(key) + usize::from(self.contains_key(key));
        let start = match range.start_bound() {
            Bound::Unbounded => 0,
            Bound::Included(key) => self.count_below(key),
            Bound::Excluded(key) => count_up_to(key),
        };
        let end = match range.end_bound() {
            Bound::Unbounded => self.0.len(),
            Bound::Included(key) => count_up_to(key),
            Bound::Excluded(key) => self.count_below(key),
        };
        self.0[start..end].iter()
    }

    /// Removes and returns the entries below this key.
    pub(crate) fn drain_below(&mut self, key: &K) -> std::vec::Drain<'_, (K, V)> {
        self.0.drain(..self.count_below(key))
    }

    /// Removes and returns the entries from this key on.
    #[must_use]
    pub fn split_off(&mut self, key: &K) -> Self {
        Self(self.0.split_off(self.count_below(key)))
    }
}

impl<K: Ord, V> std::ops::Index<&K> for SortedMap<K, V> {
    type Output = V;

    fn index(&self, key: &K) -> &V {
        self.get(key).expect("the key has a value")
    }
}

impl<K, V> IntoIterator for SortedMap<K, V> {
    type Item = (K, V);
    type IntoIter = std::vec::IntoIter<(K, V)>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.into_iter()
    }
}

impl<K: Ord, V> FromIterator<(K, V)> for SortedMap<K, V> {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(entries: I) -> Self {
        let mut map = Self::new();
        for (key, value) in entries {
            map.insert(key, value);
        }
        map
    }
}

/// A set in order. Adding or removing an item moves all later ones.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SortedSet<T>(Vec<T>);

impl<T> Default for SortedSet<T> {
    fn default() -> Self {
        Self::new()
    }
}

impl<T> SortedSet<T> {
    /// An empty set.
    pub const fn new() -> Self {
        Self(Vec::new())
    }

    /// The items, in order.
    pub fn into_vec(self) -> Vec<T> {
        self.0
    }
}

impl<T: Ord> SortedSet<T> {
    /// Whether the item is in the set.
    pub fn contains(&self, item: &T) -> bool {
        self.0.binary_search(item).is_ok()
    }

    /// The items that the other set lacks, in order.
    pub fn difference<'a>(&'a self, other: &'a Self) -> impl Iterator<Item = &'a T> {
        self.0.iter().filter(|item| !other.contains(item))
    }

    /// Adds an item, and returns whether it is new.
    pub fn insert(&mut self, item: T) -> bool {
        let Err(at) = self.0.binary_search(&item) else { return false };
        self.0.insert(at, item);
        true
    }

    /// Removes an item, and returns whether it was there.
    pub fn remove(&mut self, item: &T) -> bool {
        let Ok(at) = self.0.binary_search(item) else { return false };
        self.0.remove(at);
        true
    }
}

/// The items, in order.
impl<T> std::ops::Deref for SortedSet<T> {
    type Target = [T];

    fn deref(&self) -> &[T] {
        &self.0
    }
}

impl<T> IntoIterator for SortedSet<T> {
    type Item = T;
    type IntoIter = std::vec::IntoIter<T>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.into_iter()
    }
}

impl<T: Ord> Extend<T> for SortedSet<T> {
    fn extend<I: IntoIterator<Item = T>>(&mut self, items: I) {
        for item in items {
            self.insert(item);
        }
    }
}

impl<T: Ord> FromIterator<T> for SortedSet<T> {
    fn from_iter<I: IntoIterator<Item = T>>(items: I) -> Self {
        let mut set = Self::new();
        set.extend(items);
        set
    }
}

#[cfg(test)]
mod tests {
    use super::{SortedMap, SortedSet};
    use proptest::prelude::*;
    use std::collections::{BTreeMap, BTreeSet};

    proptest! {
        #[test]
        fn the_map_behaves_like_a_b_tree(steps in prop::collection::vec((0..10_u8, 0..24_u8, any::<u8>()), 0..200)) {
            let (mut map, mut tree) = (SortedMap::new(), BTreeMap::new());
            for (step, key, value) in steps {
                match step {
                    0..4 => prop_assert_eq!(map.insert(key, value), tree.insert(key, value)),
                    4..6 => prop_assert_eq!(map.get_or_insert(key, value), tree.entry(key).or_insert(value)),
                    6..8 => prop_assert_eq!(map.remove(&key), tree.remove(&key)),
                    8 => prop_assert!(map.drain_below(&key).eq(tree.extract_if(..key, |_, _| true))),
                    _ => prop_assert!(map.split_off(&key).into_iter().eq(tree.split_off(&key))),
                }
                let copied = |(key, value): (&u8, &u8)| (*key, *value);
                prop_assert_eq!(map.get(&(value % 24)), tree.get(&(value % 24)));
                prop_assert!(map.range(..key).copied().eq(tree.range(..key).map(copied)));
                prop_assert!(map.range(..=key).copied().eq(tree.range(..=key).map(copied)));
                prop_assert!(map.range(key..).copied().eq(tree.range(key..).map(copied)));
            }
        }

        #[test]
        fn the_set_behaves_like_a_b_tree(steps in prop::collection::vec((any::<bool>(), 0..24_u8), 0..200)) {
            let (mut set, mut tree) = (SortedSet::new(), BTreeSet::new());
            for (adds, item) in steps {
                prop_assert_eq!(set.contains(&item), tree.contains(&item));
                if adds {
                    prop_assert_eq!(set.insert(item), tree.insert(item));
                } else {
                    prop_assert_eq!(set.remove(&item), tree.remove(&item));
                }
                prop_assert!(set.iter().eq(&tree));
            }

            let even = (0..24).step_by(2);
            prop_assert!(set.difference(&even.clone().collect()).eq(tree.difference(&even.collect())));
        }
    }
}
