//! The sample data of `tandem demo --sample-data`: a provider with customers, two simulated carriers, their calls since
//! the start of last month, and some live calls.
//!
//! Nothing is backdated. Before the nodes of a new cluster start, a child process runs the first node with its clock in
//! the past, and moves that clock forward day by day ([`history`]). The ordinary state machine and billing jobs
//! therefore produce the ledger, the spend counters and the invoices.

mod call_centre;
mod calls;
mod endpoints;
mod faults;
mod history;
mod live;
mod messages;
mod past_node;
mod prices;
mod random;

use std::net::SocketAddrV4;
use std::process::Stdio;
use std::time::Duration;

use anyhow::Context;
use serde_json::Value;
use tandem_test_phones::carrier::Carrier;
use tokio::process::Command;

pub(super) use self::live::keep_calling;
use super::credentials::Credentials;
use super::layout::Layout;
use crate::cli::DemoArgs;
use crate::failure::refused;
use crate::output::{bold, progress};

const CONFIG: &str = include_str!("sample/config.yaml");
/// The last octets of the carriers' addresses, as in [`CONFIG`].
const CARRIER_HOSTS: [u8; 2] = [201, 202];
const SIP_PORT: u16 = 5060;

/// The users in [`CONFIG`] that have a password.
pub(super) const LOGINS: [(&str, &str); 5] = [
    ("operator", history::OPERATOR),
    ("reseller", "rita@bright-telecom.example"),
    ("tenant admin", "alice@acme.example"),
    ("supervisor", "ben@acme.example"),
    ("user", "emma@acme.example"),
];

/// Starts the simulated carriers, if the demo has sample data or is about to get it.
pub(super) fn start_carriers(args: &DemoArgs, layout: &Layout) -> anyhow::Result<Vec<Carrier>> {
    let has_samples = Credentials::load(layout)?.is_some_and(|saved| saved.sample_password.is_some());
    if !has_samples && !args.sample_data {
        return Ok(Vec::new());
    }
    if !has_samples && layout.first()?.is_prepared() {
        progress("only a new cluster gets sample data; delete the demo's directory, or use another --dir");
        return Ok(Vec::new());
    }
    let start = |last: u8| -> anyhow::Result<Carrier> {
        let address = SocketAddrV4::new(layout.host(last)?, SIP_PORT);
        Carrier::start(address).with_context(|| format!("cannot start the simulated carrier at {address}"))
    };
    CARRIER_HOSTS.into_iter().map(start).collect()
}

/// Fills the first node's new data directory. A child process does it, because a process has only one clock.
pub(super) async fn add(args: &DemoArgs, layout: &Layout) -> anyhow::Result<()> {
    progress("creating the sample data ...");
    let mut command = Command::new(std::env::current_exe().context("cannot find the tandem executable")?);
    command.args(["demo", "--write-sample-history", "--subnet", args.subnet.as_str()]);
    command.arg("--dir").arg(&layout.dir).stdin(Stdio::null()).kill_on_drop(true);
    if command.status().await?.success() {
        return Ok(());
    }
    Err(refused("cannot create the sample data", format!("delete {} and start again", layout.dir.display())))
}

/// The child process of [`add`].
pub(crate) fn write_history(args: &DemoArgs) -> anyhow::Result<()> {
    let layout = Layout::of(args)?;
    let credentials = Credentials::load(&layout)?.context("the demo has no credentials.json")?;
    let password = credentials.sample_password.as_deref().context("the demo has no sample password")?;
    let files = [super::content::file(&credentials.extensions), config(&args.subnet, password)?];
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build()?;
    let written = runtime.block_on(history::write(&layout, &credentials.admin_token, &files));
    runtime.shutdown_timeout(Duration::from_secs(1));
    written
}

fn config(subnet: &str, password: &str) -> anyhow::Result<Value> {
    let text = CONFIG.replace("$SUBNET", subnet).replace("$PASSWORD", password);
    serde_saphyr::from_str(&text).map_err(|error| anyhow::anyhow!("invalid sample configuration: {error}"))
}

/// The paragraph about the sample users, or nothing if the demo has no sample data.
pub(super) fn logins(credentials: &Credentials) -> String {
    let Some(password) = &credentials.sample_password else { return String::new() };
    let current =
        LOGINS.iter().filter(|(_, email)| !credentials.outdated.iter().any(|outdated| outdated == email));
    let rows: Vec<String> = current.map(|(role, email)| format!("  {role:<13} {email}")).collect();
    if rows.is_empty() {
        return String::new();
    }
    format!(
        "{}\n{}\n  All have the password {password}\n\n",
        bold("Log in as a sample user"),
        rows.join("\n")
    )
}

#[cfg(test)]
mod tests {
    use tandem_state::config::apply_file::ApplyFile;

    use super::*;

    #[test]
    fn the_configuration_is_an_apply_file_with_the_carriers_and_logins_that_the_demo_uses() {
        let file = config("127.0.9", "secret").unwrap();
        serde_json::from_value::<ApplyFile>(file.clone()).unwrap();
        let text = file.to_string();
        assert!(!text.contains('$'), "{text}");
        assert!(CARRIER_HOSTS.iter().all(|last| text.contains(&format!("sip:127.0.9.{last}:{SIP_PORT}"))));
        assert!(LOGINS.iter().all(|(_, email)| text.contains(email)));
    }
}
