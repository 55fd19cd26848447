//! Connects the media workers to the kernel's relay, and makes `tandem doctor` say where RTP is forwarded.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::net::UnixStream;
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use tandem_cluster::Cluster;
use tandem_kernel_relay::loader::{self, Hook};
use tandem_kernel_relay::{Request, Unavailable};
use tandem_transport::rtp::Engine;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::process::Command;

use crate::config::{Config, KernelMode};

const CHECK: &str = "RTP forwarding";
/// `tandem-rtp.socket` starts a loader for each connection to this.
const LOADER_SOCKET: &str = "/run/tandem-rtp.socket";
const ANSWER_TIMEOUT: Duration = Duration::from_secs(30);
const RESTART_DELAY: Duration = Duration::from_secs(1);
const RETRY_DELAY: Duration = Duration::from_secs(60);
const INTERFACE_INTERVAL: Duration = Duration::from_secs(10);
const ADVICE: &str = "see `tandem runbook audio-at-risk`, and docs/operations/rtp-in-the-kernel.md";

/// Why the node no longer uses a loader that has worked.
enum Ended {
    ByLoader,
    ForNewInterface,
}

/// Runs the loader for the node that is connected to the standard input.
pub(crate) fn run_loader() -> anyhow::Result<()> {
    let node = UnixStream::from(std::io::stdin().as_fd().try_clone_to_owned()?);
    loader::serve(&node, Hook::of_this_kernel()).context("the standard input is no connection to a node")
}

/// The loader's request, or the reason why the node needs no loader.
pub(super) fn request(config: &Config) -> Result<Request, &'static str> {
    let (ipv4, ipv6) = match config.rtp_listen {
        IpAddr::V4(address) => (Some(address), config.rtp_ipv6.map(|rtp| rtp.listen)),
        IpAddr::V6(address) => (None, Some(address)),
    };
    let is_loopback = ipv4.is_none_or(|own| own.is_loopback()) && ipv6.is_none_or(|own| own.is_loopback());
    let ports = config.rtp_ports.first..=config.rtp_ports.last;
    match config.rtp_kernel {
        KernelMode::Off => Err("rtp.kernel is off"),
        KernelMode::Auto if is_loopback => Err("RTP has a loopback address"),
        mode => Ok(Request { ports, ipv4, ipv6, has_loopback: mode == KernelMode::On }),
    }
}

/// Keeps a loader running. Without one the workers relay everything, so no call depends on it.
pub(super) async fn serve(
    cluster: Cluster,
    engine: Engine,
    request: Result<Request, &str>,
    mode: KernelMode,
) {
    let request = match request {
        Ok(request) => request,
        Err(reason) => {
            cluster.confirm(CHECK, format!("in userspace, because {reason}"));
            return std::future::pending().await;
        }
    };
    // With `auto`, a machine that has never forwarded in the kernel was sized for userspace.
    let mut is_expected = mode == KernelMode::On;
    loop {
        let ended = use_loader(&cluster, &engine, request.clone()).await;
        engine.leave_kernel();
        is_expected |= ended.is_ok();
        let (reason, delay) = match ended {
            Ok(Ended::ForNewInterface) => continue,
            Ok(Ended::ByLoader) => ("the loader has ended".to_owned(), RESTART_DELAY),
            Err(Unavailable(reason)) => (reason, RETRY_DELAY),
        };
        if is_expected {
            tracing::warn!(alert = "kernel_relay_failed", "RTP fell back to userspace, because {reason}");
        }
        let state = format!("in userspace, because {reason}");
        match mode {
            KernelMode::On => cluster.warn(CHECK, std::iter::once(state), ADVICE),
            KernelMode::Auto | KernelMode::Off => cluster.confirm(CHECK, state),
        }
        tokio::time::sleep(delay).await;
    }
}

/// Returns when the loader has ended.
async fn use_loader(cluster: &Cluster, engine: &Engine, request: Request) -> Result<Ended, Unavailable> {
    let attached = interfaces().await;
    let failed =
        |error: std::io::Error| Unavailable(format!("the connection to the loader has failed: {error}"));
    let loader = connect()?;
    loader.set_read_timeout(Some(ANSWER_TIMEOUT)).map_err(failed)?;
    // A plain thread does not delay the runtime's shutdown.
    let (answer, answered) = tokio::sync::oneshot::channel();
    let ask = move || answer.send((request.ask(&loader), loader)).is_ok();
    std::thread::Builder::new().name("rtp-loader".to_owned()).spawn(ask).map_err(failed)?;
    let (maps, loader) = answered.await.map_err(|error| failed(std::io::Error::other(error)))?;
    let lease = cluster.lease();
    engine.use_kernel(&maps?, Arc::new(move || lease.remaining()))?;
    cluster.confirm(CHECK, "in the kernel".to_owned());
    loader.set_nonblocking(true).map_err(failed)?;
    tracing::info!("the kernel forwards RTP");
    let mut loader = tokio::net::UnixStream::from_std(loader).map_err(failed)?;
    tokio::select! {
        _ = loader.read_u8() => return Ok(Ended::ByLoader),
        () = until_new_interface(cluster, &attached) => {}
    }
    tracing::info!("an interface is new; replacing the loader for RTP");
    engine.leave_kernel();
    // A loader that ends after its successor has started would remove that one's clsact filters.
    let _ = loader.shutdown().await;
    let _ = tokio::time::timeout(ANSWER_TIMEOUT, loader.read_u8()).await;
    Ok(Ended::ForNewInterface)
}

/// A loader attaches only to the interfaces that have an address when it starts.
async fn until_new_interface(cluster: &Cluster, attached: &BTreeSet<(u32, bool)>) {
    loop {
        cluster.polls().pause(INTERFACE_INTERVAL).await;
        if !interfaces().await.is_subset(attached) {
            return;
        }
    }
}

/// The index of each Ethernet interface, with each family of its addresses. A container's veth has only a link-local
/// address, and does not count.
async fn interfaces() -> BTreeSet<(u32, bool)> {
    let all = tokio::task::spawn_blocking(pnet_datalink::interfaces).await.unwrap_or_default();
    let ethernet = all.iter().filter(|interface| interface.is_broadcast());
    let addresses =
        ethernet.flat_map(|interface| interface.ips.iter().map(|network| (interface.index, network.ip())));
    let is_routable =
        |address: &IpAddr| !matches!(address, IpAddr::V6(address) if address.is_unicast_link_local());
    addresses
        .filter(|(_, address)| is_routable(address))
        .map(|(index, address)| (index, address.is_ipv6()))
        .collect()
}

/// Root starts its own loader, which is then in the node's network namespace.
fn connect() -> Result<UnixStream, Unavailable> {
    if !rustix::process::geteuid().is_root() {
        let failed =
            |error| Unavailable(format!("the loader's socket {LOADER_SOCKET} does not answer: {error}"));
        return UnixStream::connect(LOADER_SOCKET).map_err(failed);
    }
    let start = || -> std::io::Result<UnixStream> {
        let (ours, theirs) = UnixStream::pair()?;
        // In its own process group, the loader outlives a Ctrl-C, and can detach the programs.
        let mut command = Command::new("/proc/self/exe");
        command.arg0("tandem").args(["node", "rtp-loader"]).process_group(0);
        command.stdin(OwnedFd::from(theirs)).stdout(Stdio::null()).stderr(Stdio::null());
        let mut child = command.spawn()?;
        tokio::spawn(async move {
            if let Some(status) = child.wait().await.ok().filter(|status| !status.success()) {
                tracing::warn!(%status, "the loader for RTP has failed");
            }
        });
        Ok(ours)
    };
    start().map_err(|error| Unavailable(format!("the loader does not start: {error}")))
}
