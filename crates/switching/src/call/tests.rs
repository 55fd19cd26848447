//! Tests of the call state machine with simulated phones: golden transcripts and property tests.

mod control;
mod dual_stack;
mod events;
mod harness;
mod interaction;
mod interop;
mod local_networks;
mod media_faults;
mod phone;
mod push;
mod random;
mod record;
mod replica;
mod show;
mod takeover;
mod transcripts;
mod trunks;
mod unbilled;
mod video;
mod voicemail;
