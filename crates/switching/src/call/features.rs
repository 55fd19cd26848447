//! Features of one call: transfer, pickup, recording, monitoring, emergency and originated calls.

mod caller_name;
pub(super) mod confirmation;
pub(super) mod control;
pub(super) mod emergency;
pub(super) mod in_call_codes;
pub(super) mod link;
pub(super) mod mobile;
pub(super) mod monitoring;
pub(super) mod originate;
pub(super) mod pickup;
pub(super) mod recording;
pub(super) mod streams;
pub(super) mod transfer;
