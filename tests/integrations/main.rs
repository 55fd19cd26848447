//! Integrations: webhooks, voice agents, call control, speech, CRMs, chat, SMS, single sign-on and push.
//!
//! `tests/run e2e NAME` runs one file in its own process.

#[path = "../support/mod.rs"]
mod support;
