//! SIP signalling of a call: dialling, answering, re-INVITE, PRACK and session timers.

pub(super) mod abandoned_invite;
pub(super) mod answer;
pub(super) mod carrier_rejection;
pub(super) mod connected_line;
pub(super) mod dial;
mod dispatch;
pub(super) mod endpoint;
pub(super) mod fork;
pub(super) mod info;
mod label;
pub(super) mod messages;
pub(super) mod prack;
pub(super) mod push;
pub(super) mod reinvite;
pub(super) mod session_timer;
pub(super) mod stir;
pub(super) mod teams;
