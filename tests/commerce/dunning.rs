//! dunning.
