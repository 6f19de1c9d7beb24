//! A hunt that learns: `learner` varies the plans whose runs reached rare `situations`.

pub(crate) mod aim;
pub(crate) mod bias;
pub(crate) mod learner;
pub(crate) mod recipe;
pub(crate) mod situations;
