//! Connects the media workers to the kernel's relay, and makes `tandem doctor` say where RTP is forwarded.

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
use tokio::io::AsyncReadExt;
use tokio::process::Command;

use crate::config::{Config, KernelMode};

const CHECK: &str = "RTP forwarding";
/// `tandem-rtp.socket` starts a loader for each connection to this.
const LOADER_SOCKET: &str = "/run/tandem-rtp.socket";
const ANSWER_TIMEOUT: Duration = Duration::from_secs(30);
const RESTART_DELAY: Duration = Duration::from_secs(1);
const RETRY_DELAY: Duration = Duration::from_secs(60);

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
            Ok(()) => ("the loader has ended".to_owned(), RESTART_DELAY),
            Err(Unavailable(reason)) => (reason, RETRY_DELAY),
        };
        if is_expected {
            tracing::warn!(alert = "kernel_relay_failed", "RTP is relayed in userspace, because {reason}");
        }
        let state = format!("in userspace, because {reason}");
        match mode {
            KernelMode::On => {
                cluster.warn(CHECK, std::iter::once(state), "see \"RTP in the kernel\" in the manual")
            }
            KernelMode::Auto | KernelMode::Off => cluster.confirm(CHECK, state),
        }
        tokio::time::sleep(delay).await;
    }
}

/// Returns when the loader has ended.
async fn use_loader(cluster: &Cluster, engine: &Engine, request: Request) -> Result<(), Unavailable> {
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
    let _ = tokio::net::UnixStream::from_std(loader).map_err(failed)?.read_u8().await;
    Ok(())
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
        tokio::spawn(async move { child.wait().await });
        Ok(ours)
    };
    start().map_err(|error| Unavailable(format!("the loader does not start: {error}")))
}
