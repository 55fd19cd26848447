//! Integrations: webhooks, voice agents, call control, speech, CRMs, chat, SMS, single sign-on and push.
//!
//! `tests/run e2e NAME` runs one file in its own process.
#![allow(clippy::indexing_slicing, clippy::unwrap_used, clippy::panic, reason = "a test may panic")]

#[path = "../support/mod.rs"]
mod support;

mod call_control;
mod call_control_faults;
mod chat;
mod chat_faults;
mod crm;
mod crm_faults;
mod crm_templates;
mod event_webhooks;
mod outlook;
mod push;
mod push_faults;
mod single_sign_on;
mod sms;
mod sms_faults;
mod speech;
mod speech_faults;
mod streams;
mod streams_faults;
mod teams;
mod webhook_faults;
