//! End-to-end tests of calls and calling features, with phones and carriers of all kinds.
//!
//! Each file's tests share a cluster of their own: `tests/run e2e NAME` runs one file in a process of its own.

mod audio;
mod blf;
mod browsers;
mod calls;
mod carriers;
mod conferences;
mod console;
mod console_tasks;
mod consultations;
mod credit;
mod dialects;
mod edge;
mod emergency;
mod faulty_carriers;
mod faxes;
mod feeds;
mod flows;
mod follow_me;
mod forwarding;
mod g729;
mod gateways;
mod inbound;
mod invoices;
mod ipv6;
mod ivr;
mod lcr;
mod locations;
mod mails;
mod media_timeout;
mod outage;
mod panics;
mod payers;
mod pbx;
mod pickup;
mod provisioning;
mod queues;
mod reachability;
mod recordings;
mod scheduled_calls;
mod sipp;
mod softphones;
mod supervisors;
#[path = "../support/mod.rs"]
mod support;
mod tenants;
mod tls;
mod torture;
mod transfers;
mod unauthenticated;
mod video;
mod voicemail;
mod webhooks;
mod wideband;
mod witness;
