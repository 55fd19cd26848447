//! `tandem demo`: starts a cluster on one machine, new or from their saved state, then monitors and stops them.

mod content;
mod controls;
mod credentials;
mod layout;
mod processes;
mod sample;
mod sandbox;
mod scenarios;
mod screen;
mod voice_phone;

use std::fs::File;
use std::time::{Duration, Instant};

use anyhow::Context;
use rustix::fs::{FlockOperation, flock};
use serde_json::{Value, json};
use tandem_api::List;
use tandem_api::views::{JoinTokenView, StatusView};
use tandem_sandbox::Sandbox;
use tandem_state::config::apply_file::ApplyFile;
use tandem_state::config::{Number, NumberTarget};

pub(crate) use self::sample::write_history;
use crate::cli::DemoArgs;
use crate::client::Client;
use crate::commands::{config_file, prepare};
use crate::config::Config;
use crate::demo::credentials::Credentials;
use crate::demo::layout::{Layout, Node};
use crate::demo::processes::Processes;
use crate::failure::refused;
use crate::node::first_token;
use crate::node::signals::Signals;
use crate::output::{print, progress};

/// The time limit for the whole startup.
const START_MAX: Duration = Duration::from_secs(90);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Runs the demo until a signal ends it.
pub(crate) async fn run(args: DemoArgs) -> anyhow::Result<()> {
    let mut signals = Signals::listen()?;
    let layout = Layout::of(&args)?;
    let _lock = lock(&layout)?;
    let wanted = args.file.as_deref().map(config_file::read).transpose()?;
    let uses_examples = wanted.is_none();
    processes::ensure_none_running(&layout)?;
    layout.ports_are_free()?;
    layout.write_configs(!args.no_fast_detection)?;
    let carriers = sample::start_carriers(&args, &layout)?;
    let sandbox = sandbox::start(args.sandbox || !carriers.is_empty(), &layout)?;
    let mut processes = Processes::default();
    let started = tokio::select! {
        started = bring_up(&args, &layout, wanted.as_ref(), sandbox.as_ref(), &mut processes) => started,
        () = signals.next() => Err(refused("interrupted before the nodes were ready", "")),
    };
    let done = match started {
        Ok(credentials) => {
            let menu = first_menu(&layout, &credentials).await;
            let link =
                voice_phone::link(&layout, &credentials, uses_examples).await.unwrap_or_else(|error| {
                    progress(&format!("cannot create a console link: {error:#}"));
                    None
                });
            let console = screen::console(tandem_api::has_console(), link.as_deref(), !args.no_people);
            if let Err(error) = print(&screen::ready(&layout, &credentials, menu.as_deref(), &console)) {
                progress(&format!("cannot print the instructions: {error:#}"));
            }
            let mut commands = controls::open(&layout).await.inspect_err(|error| {
                progress(&format!("the console's demo controls are unavailable: {error:#}"));
            });
            let people = async {
                if uses_examples && !args.no_people {
                    simulate_people(&layout, &credentials).await;
                }
                std::future::pending().await
            };
            tokio::select! {
                () = processes.watch(&layout, commands.as_mut().ok()) => (),
                () = signals.next() => (),
                () = people => (),
            }
            Ok(())
        }
        Err(error) => Err(error),
    };
    progress("stopping all nodes ...");
    processes.stop_all(&layout).await;
    if done.is_ok() {
        progress(&format!("stopped; the same command resumes with the state in {}", layout.dir.display()));
    }
    done
}

/// Runs the simulated colleague and the live calls of the sample data. The demo continues without them if they fail.
async fn simulate_people(layout: &Layout, credentials: &Credentials) {
    let colleague = async {
        if let Err(error) = voice_phone::call_guests(layout, credentials).await {
            progress(&format!("cannot start the simulated colleague: {error:#}"));
        }
    };
    let customers = async {
        if let Err(error) = sample::keep_calling(layout, credentials).await {
            progress(&format!("cannot start the live sample calls: {error:#}"));
        }
    };
    tokio::join!(colleague, customers);
}

fn lock(layout: &Layout) -> anyhow::Result<File> {
    let path = layout.dir.join("demo.lock");
    let file = File::create(&path).with_context(|| path.display().to_string())?;
    flock(&file, FlockOperation::NonBlockingLockExclusive).map_err(|_| {
        let hint = "stop it with Ctrl-C, or use another --dir (and --subnet) for a second one";
        refused(format!("another demo runs on {}", layout.dir.display()), hint)
    })?;
    Ok(file)
}

async fn bring_up(
    args: &DemoArgs,
    layout: &Layout,
    wanted: Option<&ApplyFile>,
    sandbox: Option<&Sandbox>,
    processes: &mut Processes,
) -> anyhow::Result<Credentials> {
    let (mut credentials, first_hash) = match Credentials::load(layout)? {
        Some(credentials) => (credentials, None),
        None => {
            let (token, hash) = first_token::generate()?;
            (Credentials { admin_token: token, ..Credentials::default() }, Some(hash))
        }
    };
    let is_new = !layout.first()?.is_prepared();
    if is_new {
        create_cluster(args, layout, &mut credentials, first_hash).await?;
    }
    let deadline = Instant::now() + START_MAX;
    processes.start(layout.first()?)?;
    let client = Client::new(&layout.first()?.api_url(), credentials.admin_token.clone())?;
    for node in layout.others() {
        if node.is_prepared() {
            processes.start(node)?;
        }
    }
    for node in layout.others() {
        if !node.is_prepared() {
            processes.unless_one_exits(layout, join(&client, node, deadline)).await?;
            processes.start(node)?;
        }
    }
    progress("waiting for the quorum and for SIP on all nodes ...");
    processes.unless_one_exits(layout, wait_until_ready(layout, &client, deadline)).await?;
    apply_config(&client, wanted, &mut credentials).await?;
    credentials.save(layout)?;
    if let Some(sandbox) = sandbox {
        let needs_account = is_new && wanted.is_none() && !args.sample_data;
        sandbox::set_up(sandbox, &client, &mut credentials, needs_account).await?;
        credentials.save(layout)?;
        sandbox::register_webhook(sandbox, layout).await?;
    }
    wait_for_replication(layout, &credentials, deadline).await?;
    if !is_new {
        let (export, known) = (client.get::<Value>("/v1/config", &[]).await?, credentials.clone());
        let users = sample::LOGINS.map(|(_, email)| email);
        credentials.outdated =
            tokio::task::spawn_blocking(move || known.outdated_in(&export, &users)).await?;
    }
    Ok(credentials)
}

/// Prepares the first node's data directory.
async fn create_cluster(
    args: &DemoArgs,
    layout: &Layout,
    credentials: &mut Credentials,
    first_hash: Option<[u8; 32]>,
) -> anyhow::Result<()> {
    progress("creating a new cluster ...");
    credentials.sample_password = args.sample_data.then(content::password).transpose()?;
    if args.sample_data {
        credentials.extensions = content::extensions()?;
    }
    credentials.save(layout)?;
    let hash = first_hash.unwrap_or_else(|| tandem_api::token::hash(&credentials.admin_token));
    let config = Config::load(&layout.first()?.config())?;
    crate::commands::storage_key::create(&config)?;
    prepare(&config, hash)?;
    if args.sample_data {
        sample::add(args, layout).await?;
    }
    Ok(())
}

async fn join(client: &Client, node: &Node, deadline: Instant) -> anyhow::Result<()> {
    progress(&format!("{} is joining ...", node.name));
    let role = if node.is_witness() { "witness" } else { "full" };
    let body = json!({ "role": role, "valid_s": 300 });
    let invited = poll_until(deadline, "n1 did not issue a join token", async || {
        client.post::<JoinTokenView>("/v1/cluster/invite", &[], &body).await.ok()
    });
    let token = invited.await?.token;
    let config = Config::load(&node.config())?;
    crate::commands::storage_key::create(&config)?;
    let joined = poll_until(deadline, "a node could not join", async || {
        tandem_cluster::join(&config.data, &token, &config.name).await.ok()
    });
    joined.await.map(drop)
}

/// Waits until every node is a reachable voter, and every full node is ready for calls.
async fn wait_until_ready(layout: &Layout, client: &Client, deadline: Instant) -> anyhow::Result<()> {
    let is_healthy = |status: &StatusView| {
        let up = |name: &str| {
            let mut nodes = status.nodes.iter();
            nodes.any(|node| {
                node.name == name
                    && node.state == "up"
                    && ["leader", "follower"].contains(&node.raft.as_str())
            })
        };
        status.quorum && layout.nodes.iter().all(|node| up(&node.name))
    };
    poll_until(deadline, "the nodes found no quorum", async || {
        client.get::<StatusView>("/v1/cluster", &[]).await.ok().filter(&is_healthy)
    })
    .await?;
    for node in layout.full_nodes() {
        let client = Client::new(&node.api_url(), String::new())?;
        let why = format!("{} is not ready for calls", node.name);
        poll_until(deadline, &why, async || client.is_ok("/readyz").await.then_some(())).await?;
    }
    Ok(())
}

/// Applies the given file. Without one, creates the example tenants unless the cluster already has tenants.
async fn apply_config(
    client: &Client,
    wanted: Option<&ApplyFile>,
    credentials: &mut Credentials,
) -> anyhow::Result<()> {
    let body = match wanted {
        Some(wanted) => {
            credentials.take_from(wanted);
            serde_json::to_value(wanted)?
        }
        None => {
            let tenants: List<Value> = client.get("/v1/tenants", &[("consistent", "true")]).await?;
            if !tenants.items.is_empty() {
                return Ok(());
            }
            if credentials.extensions.is_empty() {
                credentials.extensions = content::extensions()?;
            }
            content::file(&credentials.extensions)
        }
    };
    progress("applying tenants and extensions ...");
    client.post::<Value>("/v1/config", &[], &body).await.context("cannot apply the configuration").map(drop)
}

/// Waits until every node has applied all committed changes.
async fn wait_for_replication(
    layout: &Layout,
    credentials: &Credentials,
    deadline: Instant,
) -> anyhow::Result<()> {
    for node in &layout.nodes {
        let client = Client::new(&node.api_url(), credentials.admin_token.clone())?;
        let why = format!("{} is behind", node.name);
        let seen = poll_until(deadline, &why, async || {
            client.get::<Value>("/v1/tenants", &[("consistent", "true"), ("limit", "1")]).await.ok()
        });
        seen.await?;
    }
    Ok(())
}

/// A number that routes to a call flow, in the tenant whose logins are printed.
async fn first_menu(layout: &Layout, credentials: &Credentials) -> Option<String> {
    let client = Client::new(&layout.first().ok()?.api_url(), credentials.admin_token.clone()).ok()?;
    let path = format!("/v1/tenants/{}/numbers", credentials.extensions.first()?.tenant);
    let numbers: List<Number> = client.get(&path, &[]).await.ok()?;
    let served = numbers.items.into_iter().filter(|number| matches!(number.to, NumberTarget::Flow(_)));
    // An internal number is easier to dial than a DID.
    served.min_by_key(|number| number.number.starts_with('+')).map(|number| number.number)
}

/// Polls until `poll` returns a value. Fails with `why` at the deadline.
async fn poll_until<T>(
    deadline: Instant,
    why: &str,
    mut poll: impl AsyncFnMut() -> Option<T>,
) -> anyhow::Result<T> {
    loop {
        if let Some(found) = poll().await {
            return Ok(found);
        }
        if Instant::now() > deadline {
            return Err(refused(why, "see tandem.log in the demo's directories n1, n2 and so on"));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}
