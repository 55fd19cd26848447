//! Integrations: webhooks, voice agents, call control, speech, CRMs, chat, SMS, single sign-on and push.
//!
//! `tests/run e2e NAME` runs one file in its own process.
#![allow(clippy::indexing_slicing, clippy::unwrap_used, clippy::panic, reason = "a test may panic")]

#[path = "../support/mod.rs"]
mod support;

mod acme;
mod audio_alarm;
mod call_control;
mod call_control_faults;
mod chat;
mod chat_faults;
mod crm;
mod crm_faults;
mod crm_templates;
mod erasure;
mod event_webhooks;
mod hep;
mod line_test;
mod media_faults;
mod metrics;
mod object_stores;
mod outlook;
mod overload;
mod postgres_feed;
mod push;
mod push_faults;
mod quality_reports;
mod request_memory;
mod single_sign_on;
mod site_phones;
mod sms;
mod sms_faults;
mod speech;
mod speech_faults;
mod stir;
mod storage_key;
mod streams;
mod streams_faults;
mod teams;
mod webhook_faults;
