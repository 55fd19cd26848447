//! Calls with phones around them.

mod events;
mod harness;
mod phone;
mod random;
mod record;
mod replica;
mod show;
mod transcripts;
mod trunks;
