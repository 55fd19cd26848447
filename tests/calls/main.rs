//! What a caller and a callee notice: calls between phones of all kinds, and who may make them.
//!
//! Each file's tests share a cluster of their own: `tests/run e2e NAME` runs one file in a process of its own.

mod appointments;
mod audio;
mod broken;
mod browsers;
mod calls;
mod carriers;
mod colleagues;
mod console;
mod credit;
mod desks;
mod edge;
mod faxes;
mod feeds;
mod flows;
mod follow;
mod forwards;
mod gateways;
mod inbound;
mod invoices;
mod ipv6;
mod lamps;
mod mails;
mod menus;
mod outage;
mod panics;
mod payers;
mod pbx;
mod pictures;
mod prices;
mod questions;
mod queues;
mod recordings;
mod rooms;
mod secure;
mod silence;
mod sipp;
mod strangers;
mod supervisors;
#[path = "../support/mod.rs"]
mod support;
mod tenants;
mod torture;
mod transfers;
mod voicemail;
