//! Starts a prepared node, waits until it serves, runs `doctor`, and says what comes next.

use std::net::{Ipv4Addr, SocketAddr};
use std::process::Child;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use tandem_api::List;
use tandem_api::views::{JoinTokenView, StatusView};

use super::supervisor::{self, Supervisor};
use crate::cli::Format;
use crate::cli::setup::SetupArgs;
use crate::client::{self, Client, segment};
use crate::commands::cluster::survival;
use crate::commands::doctor;
use crate::config::Config;
use crate::failure::refused;
use crate::node::first_token;
use crate::output::{print, progress};

const POLL_INTERVAL: Duration = Duration::from_millis(250);
const START_TIMEOUT: Duration = Duration::from_secs(120);
const CERTIFICATE_TIMEOUT: Duration = Duration::from_secs(90);
/// The smallest cluster that survives the loss of a node.
const NODES_ADVISED: usize = 3;

/// The operator token that this run has.
pub(super) enum Access {
    /// The token of the cluster's creation, or the user's own.
    Operator(String),
    /// A joining node's token, which exists only in this process and expires soon.
    Temporary(String),
    Missing,
}

impl Access {
    pub(super) fn of_user() -> Access {
        client::token().map_or(Access::Missing, Access::Operator)
    }

    fn token(&self) -> Option<&str> {
        match self {
            Access::Operator(token) | Access::Temporary(token) => Some(token.as_str()),
            Access::Missing => None,
        }
    }
}

/// A join token is printed only without `--yes`, so that it does not end in a script's log.
pub(super) async fn run(
    config: &Config,
    supervisor: &Supervisor,
    access: Access,
    (email, survival): (Option<&str>, bool),
    args: &SetupArgs,
) -> anyhow::Result<()> {
    let api = format!("http://{}", local_api(config));
    let client = Client::new(&api, access.token().unwrap_or_default().to_owned())?;
    let mut child = if client.is_ok("/healthz").await { None } else { supervisor.start(config)? };
    let hint = supervisor.log_hint(config);
    wait_until(&mut child, config, &hint, async || {
        Ok(!first_token::is_pending(config) && client.is_ok("/healthz").await)
    })
    .await?;
    if access.token().is_none() {
        await_certificate(config).await?;
        return print(&format!(
            "{} runs. To check it, run `tandem doctor` where you have a token.\n",
            config.name
        ));
    }
    wait_until(&mut child, config, &hint, async || match serves(&client, &config.name).await {
        // A joining node cannot verify its token until the leader has reached it.
        Err(_) if matches!(access, Access::Temporary(_)) => Ok(false),
        served => served,
    })
    .await?;
    if survival {
        let _: Value = client.post(survival::PATH, &[], &json!({ "enabled": true })).await?;
        progress(
            "survival mode is on; a tenant with an account needs `survival_allowance` to call out in it",
        );
    }
    let certified = await_certificate(config).await;
    let login = login(&client, config, email, args.new_link).await;
    let checked = doctor::run(client.clone(), Format::Table).await;
    let next = next_machine(&client, !args.yes).await;
    print(&format!("\n{} is up.\n\n{}\n{}", config.name, login?, command_line(&access, &api)))?;
    print(&format!("\n{}", next?))?;
    certified.and(checked)
}

/// Where this machine reaches the API. From here it takes plain HTTP, even if it has a certificate.
fn local_api(config: &Config) -> SocketAddr {
    match config.api.ip().is_unspecified() {
        true => SocketAddr::from((Ipv4Addr::LOCALHOST, config.api.port())),
        false => config.api,
    }
}

async fn wait_until(
    child: &mut Option<Child>,
    config: &Config,
    log_hint: &str,
    is_done: impl AsyncFn() -> anyhow::Result<bool>,
) -> anyhow::Result<()> {
    let deadline = Instant::now() + START_TIMEOUT;
    while !is_done().await? {
        if let Some(status) = child.as_mut().map(Child::try_wait).transpose()?.flatten() {
            let cause = supervisor::last_error(config).map(|error| format!(": {error}")).unwrap_or_default();
            let stopped = || refused(format!("the node has stopped ({status}){cause}"), log_hint);
            return Err(supervisor::removal(config, status.code()).unwrap_or_else(stopped));
        }
        if Instant::now() > deadline {
            return Err(refused(
                format!("the node is not up after {} s", START_TIMEOUT.as_secs()),
                format!(
                    "the other nodes may not reach this one at {}: check that address, and open its TCP port \
                     between all nodes; {log_hint}, then run `tandem setup`",
                    config.cluster
                ),
            ));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    Ok(())
}

/// Whether the node has caught up, holds a lease and, unless it is a witness or drained, takes calls.
async fn serves(client: &Client, name: &str) -> anyhow::Result<bool> {
    let status: StatusView = client.get_status("/v1/cluster").await?;
    let Some(node) = status.nodes.iter().find(|node| node.name == name && status.quorum) else {
        return Ok(false);
    };
    Ok(match node.state.as_str() {
        "up" => node.role == "witness" || client.is_ok("/readyz").await,
        state => state == "draining",
    })
}

/// Waits until the API presents a certificate that this machine trusts. `doctor` gives the cause if none arrives.
async fn await_certificate(config: &Config) -> anyhow::Result<()> {
    if config.tls.is_some() || config.acme.is_none() {
        return Ok(());
    }
    let url = config.api_url();
    progress(&format!("waiting for the certificate of {url}"));
    let deadline = Instant::now() + CERTIFICATE_TIMEOUT;
    while is_trusted(&url, local_api(config)).await.is_none() {
        if Instant::now() > deadline {
            let hint =
                "see `tandem certificates`; the cluster keeps trying. For a private CA, set SSL_CERT_FILE";
            return Err(refused(format!("{url} has no trusted certificate yet"), hint));
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
    progress("the certificate is trusted");
    Ok(())
}

/// Connects to `local`, because a machine behind NAT may not reach its own public address.
async fn is_trusted(url: &str, local: SocketAddr) -> Option<()> {
    let url = reqwest::Url::parse(&format!("{url}/healthz")).ok()?;
    let http = reqwest::Client::builder().no_proxy().timeout(Duration::from_secs(5));
    let http = http.resolve(url.host_str()?, local).build().ok()?;
    http.get(url).send().await.ok().map(drop)
}

/// Creates the operator's login, unless it exists. Returns how to log in.
async fn login(
    client: &Client,
    config: &Config,
    email: Option<&str>,
    new_link: bool,
) -> anyhow::Result<String> {
    let users: List<Value> = client.list("/v1/users", &[], usize::MAX).await?;
    let has = |key: &str, value: &str| {
        users.items.iter().any(|user| user.get(key).and_then(Value::as_str) == Some(value))
    };
    let console = config.api_url();
    let mut text = match email {
        Some(email) if new_link || !has("email", email) => {
            let path = format!("/v1/users/{}", segment(email));
            if !has("email", email) {
                let _: Value = client.put(&path, &json!({ "name": email, "role": "operator" })).await?;
            }
            let invitation: Value = client.post_empty(&format!("{path}/invitation")).await?;
            let link = invitation.get("link").and_then(Value::as_str).unwrap_or_default();
            format!("Console: choose the password of {email} at this link, which works once:\n  {link}\n")
        }
        Some(email) => format!(
            "Console: log in at {console}\n  Without a password, run `tandem setup --email {email} --new-link`.\n"
        ),
        _ if has("role", "operator") => format!("Console: log in at {console}\n"),
        _ => format!("Console: {console}\n  `tandem setup --email ADDRESS` creates your login.\n"),
    };
    if console.starts_with("http://") {
        text += "  It has no certificate, so use it only on a private network or through an SSH tunnel.\n";
    }
    Ok(text)
}

fn command_line(access: &Access, api: &str) -> String {
    let mut text = "Command line: `tandem cluster status`\n".to_owned();
    if matches!(access, Access::Temporary(_)) {
        text += "  It needs ~/.config/tandem/token, which you can copy from the first machine.\n";
    }
    if api != "http://127.0.0.1:8080" {
        text += &format!("  On this machine, first run: export TANDEM_API={api}\n");
    }
    text
}

async fn next_machine(client: &Client, is_interactive: bool) -> anyhow::Result<String> {
    let status: StatusView = client.get_status("/v1/cluster").await?;
    let nodes = status.nodes.len();
    if nodes >= NODES_ADVISED {
        return Ok(format!(
            "The cluster has {nodes} nodes. Next, add a tenant in the console or with `tandem apply`.\n"
        ));
    }
    let head = format!(
        "The cluster has {nodes} of the {NODES_ADVISED} nodes that it needs to survive a failure. On the next \
         machine, run\n  tandem setup --join\n"
    );
    if !is_interactive {
        return Ok(head + "with a join token from `tandem cluster invite`.\n");
    }
    let made: JoinTokenView = client.post("/v1/cluster/invite", &[], &json!({ "role": "full" })).await?;
    Ok(format!(
        "{head}and paste this join token. It is a secret, and works once within {} minutes:\n  {}\n\
         For a witness, run `tandem setup --witness` with a token from `tandem cluster invite --role witness`.\n",
        made.valid_s / 60,
        made.token
    ))
}
