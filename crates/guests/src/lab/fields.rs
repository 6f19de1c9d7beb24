//! The state of a Raft that the harness looks for among a solution's fields, and the option `--field`, by
//! which the user names such a field instead.

use squall_system::lab::Trouble;
use std::collections::BTreeMap;

/// The state that the harness looks for. `base` is the index at which a log begins after a snapshot.
pub(super) const FIELDS: [&str; 5] = ["term", "vote", "log", "base", "commit"];

/// The paths of the fields that the user has named, such as `state.votedFor`, by one of [`FIELDS`] each.
pub(super) type Named = BTreeMap<&'static str, String>;

/// Reads the arguments of `--field`.
///
/// # Errors
/// If one has not the form `WHAT=FIELD`, or contradicts another.
pub(super) fn named_fields(arguments: &[String]) -> Result<Named, Trouble> {
    let mut named = Named::new();
    for argument in arguments {
        let Some((what, path)) = split(argument) else {
            return Err(Trouble::BadInput(format!(
                "`--field {argument}` has not the form WHAT=FIELD\n\
                 help: WHAT is one of {}, as in `--field vote=votedFor`",
                FIELDS.join(", ")
            )));
        };

        if let Some(earlier) = named.insert(what, path.to_owned())
            && earlier != path
        {
            return Err(Trouble::BadInput(format!(
                "`--field {argument}` contradicts `--field {what}={earlier}`\nhelp: leave out one of them"
            )));
        }
    }
    Ok(named)
}

/// The two sides of `WHAT=FIELD`; `None` if one of them is invalid.
fn split(argument: &str) -> Option<(&'static str, &str)> {
    let (what, path) = argument.split_once('=')?;
    let what = FIELDS.into_iter().find(|known| *known == what)?;

    // Students copy the field from their code, where the receiver is called `rf`.
    let path = path.strip_prefix("rf.").unwrap_or(path);
    (!path.is_empty()).then_some((what, path))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_field_may_be_repeated_but_not_contradicted() {
        let read = |first: &str, second: &str| named_fields(&[first.into(), second.into()]).ok();

        assert_eq!(read("vote=rf.a.b", "vote=a.b"), Some(Named::from([("vote", "a.b".into())])));
        for wrong in ["vote=c", "term=rf.", "role=a", "term"] {
            assert_eq!(read("vote=a.b", wrong), None, "{wrong}");
        }
    }
}
