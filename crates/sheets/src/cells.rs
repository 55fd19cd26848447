//! The forms in which all imports find dates and amounts.

pub(crate) mod amount;
pub(crate) mod date;
