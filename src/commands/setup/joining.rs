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

const WITNESS_HINT: &str = "for a witness, use a token from `tandem cluster invite --role witness`";

/// Refuses a loopback address, unless the inviting node has one too.
pub(super) fn check_address(address: IpAddr, inviting: &[SocketAddr]) -> anyhow::Result<()> {
    if !address.is_loopback() || inviting.iter().any(|one| one.ip().is_loopback()) {
        return Ok(());
    }
    Err(refused(
        format!("the other nodes cannot reach this one at the loopback address {address}"),
        "give another --cluster-address, or correct cluster.listen; the join token is still valid",
    ))
}

/// Refuses `--witness` with the token of a full node.
pub(super) fn check_role(is_witness: bool, invited: Option<Role>) -> anyhow::Result<()> {
    if is_witness && invited == Some(Role::Full) {
        return Err(refused("the join token is for a full node, and is still valid", WITNESS_HINT));
    }
    Ok(())
}

/// The token of an earlier release names no role. The cluster gets its new member when the node first starts.
pub(super) fn join(config: &Config, token: &str, args: &SetupArgs) -> anyhow::Result<(Access, Role)> {
    let mut role = Role::Full;
    wait(async {
        let joined = cluster::prepare_joined(config, token).await?;
        if args.node.witness && joined.role == Role::Full {
            remove_files(&config.data).with_context(|| format!("cannot empty {}", config.data.display()))?;
            return Err(refused(
                "the join token was for a full node; it is spent, but the cluster has no new member",
                WITNESS_HINT,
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
    fn a_witness_refuses_only_the_token_of_a_full_node() {
        let roles = [Some(Role::Full), Some(Role::Witness), None];
        assert_eq!(roles.map(|role| check_role(true, role).is_ok()), [false, true, true]);
        assert_eq!(roles.map(|role| check_role(false, role).is_ok()), [true; 3]);
    }

    #[test]
    fn a_loopback_address_joins_only_a_cluster_on_loopback() {
        let joins = |own: &str, inviting: &str| {
            check_address(own.parse().unwrap(), &[inviting.parse().unwrap()]).is_ok()
        };
        assert!(joins("127.0.0.2", "127.0.0.1:7400") && joins("::1", "[::1]:7400"));
        assert!(joins("10.0.0.2", "10.0.0.1:7400"));
        for elsewhere in ["10.0.0.1:7400", "10.127.0.1:7400", "[2001:db8::1]:7400"] {
            assert!(!joins("127.0.0.1", elsewhere), "{elsewhere}");
        }
    }
}
