//! The demo's simulated colleague: a phone that calls each browser that opens the console link, and plays a recording.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use serde_json::{Value, json};
use tandem_api::List;
use tandem_api::views::{NewTokenView, RegistrationView};
use tandem_media::audio;
use tandem_media::g711::Law;
use tandem_test_phones::voice_phone::{VoicePhone, VoicePhoneHandle};

use super::credentials::{Credentials, Login};
use super::layout::Layout;
use crate::client::Client;

/// The extensions of the browser phone and of the colleague.
pub(super) const GUEST: &str = "103";
pub(super) const COLLEAGUE: &str = "104";
/// The user that the link logs in.
const USER_EMAIL: &str = "you@demo.example";
/// The last octet of the colleague's address.
const HOST: u8 = 104;
/// The interval for polling the browser's registration.
const POLL_INTERVAL: Duration = Duration::from_millis(300);
pub(super) const VOICE: &[u8] = include_bytes!("../../crates/prompts/en/colleague.wav");

/// Creates a single-use console login link, with the first node's URL.
pub(super) async fn link(
    layout: &Layout,
    credentials: &Credentials,
    uses_examples: bool,
) -> anyhow::Result<Option<String>> {
    let guest = if uses_examples { find(credentials, GUEST) } else { credentials.extensions.first() };
    let Some(guest) = guest else { return Ok(None) };
    let url = layout.first()?.api_url();
    let client = Client::new(&url, credentials.admin_token.clone())?;
    let body = if uses_examples {
        // The demo's user is an operator and has an extension.
        let (tenant, extension) = (&guest.tenant, &guest.number);
        let user = json!({"email": USER_EMAIL, "name": "You", "role": "operator", "tenant": tenant,
            "extension": extension});
        let _: Value = client.post("/v1/config", &[], &json!({"users": [user]})).await?;
        json!({"user": USER_EMAIL, "once": true})
    } else {
        json!({"tenant": guest.tenant, "extension": guest.number, "once": true})
    };
    let made: NewTokenView = client.post("/v1/tokens", &[], &body).await.context("cannot create a token")?;
    Ok(made.url)
}

fn find<'a>(credentials: &'a Credentials, number: &str) -> Option<&'a Login> {
    credentials.extensions.iter().find(|login| login.number == number)
}

/// Calls each newly registered browser, until this future is dropped.
pub(super) async fn call_guests(layout: &Layout, credentials: &Credentials) -> anyhow::Result<()> {
    let Some((colleague, guest)) = find(credentials, COLLEAGUE).zip(find(credentials, GUEST)) else {
        return Ok(());
    };
    let apis: Vec<String> = layout.nodes.iter().map(|node| node.api_url()).collect();
    let client = Client::new(&apis.join(","), credentials.admin_token.clone())?;
    let phone = start(layout, colleague)?;
    let path = format!("/v1/tenants/{}/registrations", guest.tenant);
    let mut called: Vec<String> = Vec::new();
    loop {
        let found: anyhow::Result<List<RegistrationView>> = client.get(&path, &[]).await;
        let browsers = found.into_iter().flat_map(|list| list.items);
        let browsers = browsers.filter(|row| row.number == GUEST && row.transport.starts_with("ws"));
        for browser in browsers.filter(|row| row.state == "ok") {
            if !called.contains(&browser.contact) {
                phone.call(GUEST);
                called.push(browser.contact);
            }
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

fn start(layout: &Layout, login: &Login) -> anyhow::Result<VoicePhoneHandle> {
    let colleague = VoicePhone {
        number: login.number.clone(),
        domain: login.domain.clone(),
        password: login.password.clone(),
        host: layout.host(HOST)?,
        servers: layout.full_nodes().filter_map(|node| node.sip().parse().ok()).collect(),
        voice: voice()?,
    };
    colleague.start().context("cannot start the phone")
}

/// The colleague's recording in G.711 mu-law.
pub(super) fn voice() -> anyhow::Result<Arc<[u8]>> {
    let samples = audio::decode_wav(VOICE).context("invalid colleague.wav")?;
    Ok(samples.into_iter().map(|sample| Law::Mu.encode(sample)).collect())
}
