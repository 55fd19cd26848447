//! `tandem node token` and `tandem node peers`, which reach a running node through its data directory.

use std::net::SocketAddr;
use std::path::Path;

use super::owner::switch_to_owner;
use crate::config::Config;
use crate::node::first_token;
use crate::node::requests::{Request, send};
use crate::output::{print, progress};

fn request(config: &Path, request: &Request) -> anyhow::Result<()> {
    let config = Config::load(config)?;
    switch_to_owner(&config.data)?;
    send(&config.data, request)
}

pub(super) fn token(config: &Path) -> anyhow::Result<()> {
    let (secret, sha256 @ [a, b, c, d, ..]) = first_token::generate()?;
    let id = format!("root-{:08x}", u32::from_be_bytes([a, b, c, d]));
    request(config, &Request::Token { id: id.clone(), sha256 })?;
    progress(&format!("operator token {id}; it is not shown again:"));
    print(&format!("{secret}\n"))
}

pub(super) fn peers(config: &Path, addresses: Vec<(String, SocketAddr)>) -> anyhow::Result<()> {
    request(config, &Request::PeerAddresses(addresses))?;
    print("the node uses these addresses; run the command on the other nodes too\n")
}
