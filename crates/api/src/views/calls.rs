//! Active calls and their control, queues, conferences and call flows.

pub(super) mod call;
pub(super) mod explain;
pub(crate) mod hours;
pub(super) mod parking;
pub(crate) mod stream;
