//! The nearest valid name to a misspelt one.

/// The candidate that `found` was most likely meant to be; none if none is close. Case doesn't matter.
pub fn nearest<'a>(found: &str, candidates: &[&'a str]) -> Option<&'a str> {
    all_nearest(found, candidates).first().copied()
}

/// The candidates that are nearest to `found`, all equally near.
pub(super) fn all_nearest<'a>(found: &str, candidates: &[&'a str]) -> Vec<&'a str> {
    let length = found.chars().count();
    let found = if length <= 64 { found.to_lowercase() } else { return Vec::new() };
    let (mut least, mut nearest) = ((length / 3).max(1), Vec::new());
    for candidate in candidates {
        // Two letters that are swapped count as one mistake.
        let distance = strsim::osa_distance(&found, &candidate.to_lowercase());
        if distance < least {
            (least, nearest) = (distance, Vec::new());
        }
        if distance == least {
            nearest.push(*candidate);
        }
    }
    nearest
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_close_names_are_offered() {
        let names = ["voters", "raft", "disk"];
        assert_eq!(nearest("voter", &names), Some("voters"));
        assert_eq!(nearest("RAFT", &names), Some("raft"));
        assert_eq!(nearest("dsik", &names), Some("disk"));
        assert_eq!(nearest("nodes", &names), None);
        assert_eq!(nearest(&"v".repeat(1 << 20), &names), None);
    }
}
