//! The rule by which a number is found better or worse.

use super::{ERROR, Pairs};
use serde::Serialize;
use squall_core::statistics::{FEWEST_PAIRS, Interval};

/// Which direction is an improvement.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Wish {
    /// More is better.
    More,
    /// Less is better.
    Less,
    /// Neither.
    Neither,
}

/// An interval needs this many pairs.
pub const FEWEST: usize = FEWEST_PAIRS;

/// The conclusion from a comparison.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Ruling {
    /// The same for every seed.
    Same,
    /// The difference may be chance, given how many numbers are compared.
    NoneShown,
    /// Too few pairs for an interval.
    TooFew,
    /// It got better.
    Better,
    /// It got worse.
    Worse,
    /// It changed; neither direction is better.
    Changed,
}

/// A number before and after, over pairs of runs with the same seed.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Values {
    /// Number of pairs.
    pub pairs: u64,
    /// The old mean.
    pub old: f64,
    /// The new mean.
    pub new: f64,
    /// The mean of the paired differences.
    pub difference: f64,
    /// 95 % confidence interval of the difference; none with fewer than [`FEWEST`] pairs, or if all differ by
    /// the same.
    pub interval: Option<Interval>,
    /// The conclusion.
    pub ruling: Ruling,
    /// Whether it is a regression.
    pub regressed: bool,
}

impl Values {
    /// Compares old and new values; none without any. `tolerated` is how much worse the number may get before
    /// that is a regression; none if it can't regress.
    ///
    /// With `together` numbers compared at once, chance makes any of them seem better in at most one
    /// comparison of 20, and worse as often.
    pub fn new(pairs: &Pairs, wish: Wish, together: usize, tolerated: Option<f64>) -> Option<Self> {
        let error = ERROR / together.max(1) as f64;
        let is_more = pairs.rose(0.0, error);
        let ruling = match wish {
            _ if pairs.count() == 0 => return None,
            _ if pairs.old == pairs.new => Ruling::Same,
            _ if pairs.count() < FEWEST => Ruling::TooFew,
            _ if !is_more && !pairs.fell(0.0, error) => Ruling::NoneShown,
            Wish::Neither => Ruling::Changed,
            Wish::More if is_more => Ruling::Better,
            Wish::Less if !is_more => Ruling::Better,
            Wish::More | Wish::Less => Ruling::Worse,
        };
        let regressed = tolerated.is_some_and(|by| match wish {
            Wish::More => pairs.fell(by, error),
            Wish::Less => pairs.rose(by, error),
            Wish::Neither => false,
        });
        let [old, new] = pairs.means();
        let (difference, interval) = (pairs.difference(), pairs.interval());
        Some(Self { pairs: pairs.count() as u64, old, new, difference, interval, ruling, regressed })
    }
}
