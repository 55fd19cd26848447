//! Joins a cluster, and refuses a node that would become a useless member.

use std::fs;
use std::net::{IpAddr, SocketAddr};
use std::path::Path;

use anyhow::Context;
use tandem_state::Role;

use super::finish::Access;
use crate::cli::setup::SetupArgs;
use crate::commands::{cluster, wait};
use crate::config::Config;
use crate::failure::refused;
use crate::node::first_token;
use crate::output::progress;

/// Refuses a loopback address, unless the inviting node has one too.
pub(super) fn check_address(address: IpAddr, token: &str) -> anyhow::Result<()> {
    if !address.is_loopback() || names_loopback(token) {
        return Ok(());
    }
    Err(refused(
        format!("the other nodes cannot reach this one at the loopback address {address}"),
        "give another --cluster-address, or correct cluster.listen; the join token is still valid",
    ))
}

/// A join token ends with a record in hexadecimal, which holds the inviting node's `IP:PORT` as text.
fn names_loopback(token: &str) -> bool {
    let hex = token.rsplit('-').next().unwrap_or_default();
    let byte = |at: usize| u8::from_str_radix(hex.get(at..at + 2)?, 16).ok();
    let bytes: Vec<u8> = (0..hex.len()).step_by(2).filter_map(byte).collect();
    let is_loopback = |text: &[u8]| {
        String::from_utf8_lossy(text).parse::<SocketAddr>().is_ok_and(|address| address.ip().is_loopback())
    };
    (1..="127.255.255.255:65535".len()).any(|length| bytes.windows(length).any(is_loopback))
}

/// Only the inviting node knows the token's role. The cluster gets its new member when the node first starts.
pub(super) fn join(config: &Config, token: &str, args: &SetupArgs) -> anyhow::Result<(Access, Role)> {
    let mut role = Role::Full;
    wait(async {
        let joined = cluster::prepare_joined(config, token).await?;
        if args.node.witness && joined.role == Role::Full {
            remove_files(&config.data).with_context(|| format!("cannot empty {}", config.data.display()))?;
            return Err(refused(
                "the join token was for a full node; it is spent, but the cluster has no new member",
                "for a witness, use a token from `tandem cluster invite --role witness`",
            ));
        }
        progress(&format!("joined the cluster {}", joined.cluster_id));
        role = joined.role;
        Ok(())
    })?;
    if args.no_start {
        return Ok((Access::Missing, role));
    }
    let (secret, hash) = first_token::generate()?;
    first_token::store_temporary(config, hash)?;
    Ok((Access::Temporary(secret), role))
}

/// A join accepts only an empty directory, so it has written all these files.
fn remove_files(data: &Path) -> std::io::Result<()> {
    for entry in fs::read_dir(data)? {
        let path = entry?.path();
        if path.is_file() {
            fs::remove_file(path)?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_loopback_address_joins_only_a_cluster_on_loopback() {
        let joins = |own: &str, inviting: &str| {
            let hex: Vec<String> = inviting.bytes().map(|byte| format!("{byte:02x}")).collect();
            check_address(own.parse().unwrap(), &format!("tandem-join-2-ff0e{}0d20", hex.concat())).is_ok()
        };
        assert!(joins("127.0.0.2", "127.0.0.1:7400") && joins("::1", "[::1]:7400"));
        assert!(joins("10.0.0.2", "10.0.0.1:7400"));
        for elsewhere in ["10.0.0.1:7400", "10.127.0.1:7400", "[2001:db8::1]:7400"] {
            assert!(!joins("127.0.0.1", elsewhere), "{elsewhere}");
        }
    }
}
