//! Active calls and their control, queues, conferences and call flows.

pub(super) mod call;
pub(super) mod explain;
pub mod hours;
pub(super) mod parking;
pub mod stream;
