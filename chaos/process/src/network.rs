//! The network of a run: either loopback addresses, or one network namespace per node joined by a bridge, which needs
//! root. The same scripts run in both. Partitions use the test build's fault injection on loopback, and the kernel's
//! packet filter in namespaces.

use crate::script::Direction;
use anyhow::Context;
use std::ffi::OsString;
use std::net::Ipv4Addr;
use std::path::Path;
use std::process::{Command, Stdio};

/// The network that nodes and phones use.
#[derive(Debug, Clone)]
pub(crate) enum NetworkMode {
    /// Loopback addresses.
    Loopback,
    /// The nodes run in the namespaces PREFIX-1 to PREFIX-3. This process already runs in PREFIX-0.
    Namespaces {
        /// The namespaces' name prefix.
        prefix: String,
    },
}

/// The /24 subnet on loopback.
const LOOPBACK_SUBNET: [u8; 3] = [127, 0, 70];
/// The /24 subnet in namespaces.
const NAMESPACE_SUBNET: [u8; 3] = [10, 77, 0];

impl NetworkMode {
    /// The address of node 0, 1 or 2.
    pub(crate) fn node(&self, index: usize) -> Ipv4Addr {
        self.host(u8::try_from(index + 1).unwrap_or(u8::MAX))
    }

    /// The address of a phone host, numbered from 0.
    pub(crate) fn phones(&self, number: usize) -> Ipv4Addr {
        self.host(100_u8.saturating_add(u8::try_from(number).unwrap_or(u8::MAX)))
    }

    /// The address of a phone host behind NAT. Available only in namespaces.
    pub(crate) fn phones_behind_nat(&self, number: usize) -> Option<Ipv4Addr> {
        let [.., last] = self.phones(number).octets();
        matches!(self, NetworkMode::Namespaces { .. }).then(|| Ipv4Addr::new(192, 168, 77, last))
    }

    /// A node's service address, which phones use and which fails over to another node.
    pub(crate) fn service(&self, index: usize) -> Ipv4Addr {
        self.host(50_u8.saturating_add(u8::try_from(index + 1).unwrap_or(u8::MAX)))
    }

    fn host(&self, last: u8) -> Ipv4Addr {
        let [a, b, c] = match self {
            NetworkMode::Loopback => LOOPBACK_SUBNET,
            NetworkMode::Namespaces { .. } => NAMESPACE_SUBNET,
        };
        Ipv4Addr::new(a, b, c, last)
    }

    /// The command prefix that runs a program in a node's namespace.
    pub(crate) fn command_prefix(&self, index: usize) -> Vec<OsString> {
        match self {
            NetworkMode::Loopback => Vec::new(),
            NetworkMode::Namespaces { prefix } => {
                ["ip", "netns", "exec", &namespace(prefix, index)].map(OsString::from).to_vec()
            }
        }
    }

    /// Blocks traffic from or to `peer` in a node's packet filter. Returns `false` on loopback, where the caller must
    /// use fault injection instead.
    ///
    /// # Errors
    /// The packet filter command fails.
    pub(crate) fn block_peer(
        &self,
        index: usize,
        peer: usize,
        direction: Option<Direction>,
    ) -> anyhow::Result<bool> {
        let NetworkMode::Namespaces { prefix } = self else { return Ok(false) };
        let address = self.node(peer).to_string();
        let chains = match direction {
            None => vec![("INPUT", "-s"), ("OUTPUT", "-d")],
            Some(Direction::In) => vec![("INPUT", "-s")],
            Some(Direction::Out) => vec![("OUTPUT", "-d")],
        };
        for (chain, side) in chains {
            filter(prefix, index, chain, side, &address)?;
        }
        Ok(true)
    }

    /// Adds nftables rules for a node's traffic in one direction.
    ///
    /// # Errors
    /// The nodes do not run in namespaces, or `nft` fails.
    pub(crate) fn add_rules(
        &self,
        index: usize,
        direction: Direction,
        rules: &[String],
    ) -> anyhow::Result<()> {
        let NetworkMode::Namespaces { prefix } = self else {
            anyhow::bail!("this fault needs --namespaces yes, which needs root")
        };
        let hook = if direction == Direction::In { "input" } else { "output" };
        rules.iter().try_for_each(|rule| add_rule(prefix, index, hook, rule))
    }

    /// Sets a node's network link up or down.
    ///
    /// # Errors
    /// The nodes do not run in namespaces, or `ip link` fails.
    pub(crate) fn set_link(&self, index: usize, is_up: bool) -> anyhow::Result<()> {
        anyhow::ensure!(
            matches!(self, NetworkMode::Namespaces { .. }),
            "the cable fault needs --namespaces yes, which needs root"
        );
        let order = if is_up { "up" } else { "down" };
        let status =
            Command::new("ip").args(["link", "set", &format!("node{}", index + 1), order]).status()?;
        anyhow::ensure!(status.success(), "ip link set {order}: {status}");
        Ok(())
    }

    /// Removes all of a node's packet filter rules.
    ///
    /// # Errors
    /// The packet filter command fails.
    pub(crate) fn heal(&self, index: usize) -> anyhow::Result<()> {
        let NetworkMode::Namespaces { prefix } = self else { return Ok(()) };
        let flush: &[&str] =
            if has_nft(prefix, index) { &["nft", "flush", "ruleset"] } else { &["iptables", "-F"] };
        run_inside(prefix, index, flush)
    }
}

fn namespace(prefix: &str, index: usize) -> String {
    format!("{prefix}-{}", index + 1)
}

/// Adds a drop rule with nftables, or with iptables if `nft` is not installed.
fn filter(prefix: &str, index: usize, chain: &str, side: &str, address: &str) -> anyhow::Result<()> {
    let inside = |command: &[&str]| run_inside(prefix, index, command);
    if !has_nft(prefix, index) {
        return inside(&["iptables", "-A", chain, side, address, "-j", "DROP"]);
    }
    let (hook, field) = if chain == "INPUT" { ("input", "saddr") } else { ("output", "daddr") };
    add_rule(prefix, index, hook, &format!("ip {field} {address} drop"))
}

fn add_rule(prefix: &str, index: usize, hook: &str, rule: &str) -> anyhow::Result<()> {
    let commands = format!(
        "add table ip chaos; add chain ip chaos {hook} {{ type filter hook {hook} priority 0 ; }}; \
         add rule ip chaos {hook} {rule}"
    );
    run_inside(prefix, index, &["nft", &commands])
}

fn has_nft(prefix: &str, index: usize) -> bool {
    run_inside(prefix, index, &["nft", "list", "ruleset"]).is_ok()
}

fn run_inside(prefix: &str, index: usize, command: &[&str]) -> anyhow::Result<()> {
    let mut run = Command::new("ip");
    run.args(["netns", "exec", &namespace(prefix, index)]).args(command);
    let output = run.stdin(Stdio::null()).output().context("ip")?;
    let stderr = String::from_utf8_lossy(&output.stderr);
    anyhow::ensure!(output.status.success(), "{} in n{}: {}", command.join(" "), index + 1, stderr.trim());
    Ok(())
}

/// Creates the namespaces, runs this program again inside them, and deletes them however it exits.
const SCRIPT: &str = include_str!("network/namespaces.sh");

/// Whether network namespaces and a packet filter are available.
pub(crate) fn namespaces_work() -> bool {
    shell("probe", &[]).output().is_ok_and(|output| output.status.success())
}

/// The command that runs this program again inside the namespaces.
pub(crate) fn inside(program: &Path, arguments: &[OsString]) -> Command {
    let words: Vec<OsString> =
        [program.as_os_str().to_owned()].into_iter().chain(arguments.iter().cloned()).collect();
    shell("run", &words)
}

fn shell(order: &str, words: &[OsString]) -> Command {
    let mut command = Command::new("bash");
    let prefix = format!("tandem-chaos-{}", std::process::id());
    command.args(["-c", SCRIPT, "namespaces", &prefix, order]).args(words);
    command
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_and_phones_have_distinct_addresses_in_both_network_modes() {
        let loopback = NetworkMode::Loopback;
        let inside = NetworkMode::Namespaces { prefix: "x".into() };
        assert_eq!(loopback.node(0), Ipv4Addr::new(127, 0, 70, 1));
        assert_eq!(loopback.phones(2), Ipv4Addr::new(127, 0, 70, 102));
        assert_eq!(inside.node(2), Ipv4Addr::new(10, 77, 0, 3));
        assert!(loopback.command_prefix(0).is_empty());
        assert_eq!(inside.command_prefix(1).last(), Some(&OsString::from("x-2")));
    }

    #[test]
    fn a_failing_packet_filter_is_an_error_and_not_a_fallback() {
        assert!(matches!(NetworkMode::Loopback.block_peer(0, 1, None), Ok(false)));
        assert!(NetworkMode::Loopback.heal(0).is_ok());
        let nowhere = NetworkMode::Namespaces { prefix: "no-such-namespace".into() };
        assert!(nowhere.block_peer(0, 1, None).is_err());
        assert!(nowhere.heal(0).is_err());
    }
}
