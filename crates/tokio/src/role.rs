//! Reads a Raft's own type for roles by the names of its variants, so that no adapter has to convert it.

use squall_core::replica::Role;
use std::fmt::{self, Debug, Write};

/// The names of roles, in any case.
const ROLES: [(&str, Role); 6] = [
    ("Follower", Role::Follower),
    ("Leader", Role::Leader),
    ("Candidate", Role::Candidate),
    ("PreCandidate", Role::PreCandidate),
    ("Learner", Role::Follower),
    ("NonVoter", Role::Follower),
];

/// The role that the first word of a value names.
pub(crate) fn named_by(value: &dyn Debug) -> Result<Role, String> {
    let mut name = FirstWord { letters: [0; _], length: 0 };
    let _ = write!(name, "{value:?}");
    let name = &name.letters[..name.length];
    let found = ROLES.iter().find(|(known, _)| known.as_bytes().eq_ignore_ascii_case(name));
    found.map(|(_, role)| *role).ok_or_else(|| {
        format!(
            "it has the role `{:.60}`, which Squall does not know\n\
             help: give \"Follower\", \"Candidate\" or \"Leader\" in its place",
            format!("{value:?}")
        )
    })
}

/// Takes one word and then fails, which spares printing the fields of a variant.
struct FirstWord {
    letters: [u8; 16],
    length: usize,
}

impl Write for FirstWord {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        for letter in text.bytes() {
            if letter.is_ascii_alphabetic() {
                *self.letters.get_mut(self.length).ok_or(fmt::Error)? = letter;
                self.length += 1;
            } else if self.length > 0 && letter != b'_' {
                return Err(fmt::Error);
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_role_is_read_from_its_whole_name_and_never_guessed() {
        #[derive(Debug)]
        #[expect(dead_code, reason = "the field is only printed")]
        enum Own {
            Follower { leader: u64 },
            LeaderUnknown,
        }
        assert_eq!(named_by(&Own::Follower { leader: 1 }), Ok(Role::Follower));
        assert_eq!(named_by(&"PRE_CANDIDATE"), Ok(Role::PreCandidate));
        for role in [Role::Follower, Role::PreCandidate, Role::Candidate, Role::Leader] {
            assert_eq!(named_by(&role), Ok(role));
        }
        for unknown in [&Own::LeaderUnknown as &dyn Debug, &2, &true, &"a name of more than sixteen letters"]
        {
            assert!(named_by(unknown).is_err(), "{unknown:?}");
        }
    }
}
