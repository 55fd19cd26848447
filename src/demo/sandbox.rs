//! The demo's sandbox: fake number suppliers, payment gateway, redirect services and mail relay, and a shop that uses
//! them. The fakes keep their state in memory, so they start empty each time.

use anyhow::Context;
use serde_json::{Value, json};
use tandem_sandbox::{Sandbox, stripe};

use super::credentials::Credentials;
use super::layout::{Layout, Node};
use crate::client::Client;
use crate::output::{bold, progress};

const CONFIG: &str = include_str!("sandbox/config.yaml");
/// The HTTP port on the first node's loopback address. SMTP uses the next one.
const PORT: u16 = 8090;

/// Starts the sandbox if it is wanted, or if the cluster was set up with it.
pub(super) fn start(is_wanted: bool, layout: &Layout) -> anyhow::Result<Option<Sandbox>> {
    if !is_wanted && Credentials::load(layout)?.is_none_or(|saved| saved.sandbox_url.is_none()) {
        return Ok(None);
    }
    let address = (layout.host(1)?, PORT).into();
    let advice = || format!("cannot start the sandbox, which needs {address} and the next port");
    Sandbox::start(address).map(Some).with_context(advice)
}

/// Applies the shop's configuration once, so that later changes stay. `needs_account` gives the first example tenant
/// an account to order with.
pub(super) async fn set_up(
    sandbox: &Sandbox,
    client: &Client,
    credentials: &mut Credentials,
    needs_account: bool,
) -> anyhow::Result<()> {
    if credentials.sandbox_url.is_some() {
        return Ok(());
    }
    progress("setting up the sandbox shop ...");
    let account = json!({"balance": "200.00", "rate_deck": "retail-sandbox"});
    let customer = needs_account.then(|| json!({"tenants": [{"name": "acme", "account": account}]}));
    for file in std::iter::once(config(sandbox)?).chain(customer) {
        client.post::<Value>("/v1/config", &[], &file).await.context("cannot set up the sandbox shop")?;
    }
    credentials.sandbox_url = Some(sandbox.url(""));
    Ok(())
}

/// Has the fake gateway send its events to the nodes. Nodes with a public address poll instead, because the sandbox
/// sends only to loopback addresses.
pub(super) async fn register_webhook(sandbox: &Sandbox, layout: &Layout) -> anyhow::Result<()> {
    if layout.public.is_some() {
        return Ok(());
    }
    let url = |node: &Node| format!("{}/v1/payment-gateways/sandbox/webhook", node.api_url());
    let urls: Vec<String> = layout.nodes.iter().map(url).collect();
    let endpoint = json!({"urls": urls, "secret": stripe::WEBHOOK_SECRET});
    let gateway = Client::new(&sandbox.url(""), String::new())?;
    let registered = gateway.post::<Value>("/stripe/control/endpoints", &[], &endpoint).await;
    registered.context("cannot register the webhook at the sandbox").map(drop)
}

fn config(sandbox: &Sandbox) -> anyhow::Result<Value> {
    let text = CONFIG.replace("$URL", &sandbox.url("")).replace("$SMTP", &sandbox.smtp_address().to_string());
    serde_saphyr::from_str(&text).map_err(|error| anyhow::anyhow!("invalid sandbox configuration: {error}"))
}

/// The paragraph about the sandbox, or nothing if the demo has none.
pub(super) fn paragraph(layout: &Layout, credentials: &Credentials) -> String {
    let (Some(url), Ok(first)) = (&credentials.sandbox_url, layout.first()) else { return String::new() };
    let console = first.api_url().replace("http:", if layout.public.is_some() { "https:" } else { "http:" });
    bold("Sign up and order in the sandbox")
        + &format!("\n  sign-up  {console}/signup\n  mail     {url}/mail\n  ports    {url}/ports\n")
        + "  Suppliers, card payments and mail are simulated on this machine. Nothing is bought, charged or sent.\n\n"
}

#[cfg(test)]
mod tests {
    use tandem_sandbox::{grandstream, redirect, telnyx, twilio};
    use tandem_state::config::apply_file::ApplyFile;

    use super::*;

    #[test]
    fn the_configuration_is_an_apply_file_that_reaches_only_the_sandbox_with_its_credentials() {
        let sandbox = Sandbox::start(([127, 0, 0, 1], 0).into()).unwrap();
        let file = config(&sandbox).unwrap();
        serde_json::from_value::<ApplyFile>(file.clone()).unwrap();
        for kind in ["number_suppliers", "payment_gateways", "redirect_services"] {
            let mut urls = file[kind].as_array().unwrap().iter().map(|one| one["url"].as_str().unwrap());
            assert!(urls.all(|url| url.starts_with(&sandbox.url("/"))), "{kind}");
        }
        let secrets = [telnyx::API_KEY, twilio::AUTH_TOKEN, redirect::CLIENT_SECRET, grandstream::PASSWORD];
        assert!(secrets.iter().chain(&[stripe::WEBHOOK_SECRET]).all(|secret| CONFIG.contains(secret)));
    }
}
