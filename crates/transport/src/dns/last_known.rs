//! The last addresses of the provider's own servers: carriers, the mail relay and webhooks. They stand in while DNS
//! fails. There is one table for the process, as there is one resolver, and the node keeps it on its disk.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use super::{SERVICES, SipHostQuery, SipServerAddress};

/// The most names. When the table is full, those that this process has not resolved make room.
const NAMES_MAX: usize = 20_000;
/// How long a lookup may take if there are known addresses.
const PATIENCE: Duration = Duration::from_secs(1);

static TABLE: Mutex<Table> =
    Mutex::new(Table { names: BTreeMap::new(), resolved: BTreeSet::new(), is_changed: false });

struct Table {
    /// The addresses as text, in the order to try them.
    names: BTreeMap<String, Vec<String>>,
    resolved: BTreeSet<String>,
    is_changed: bool,
}

fn table() -> MutexGuard<'static, Table> {
    TABLE.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Table {
    fn put(&mut self, name: String, addresses: Vec<String>) {
        if self.names.len() >= NAMES_MAX {
            self.names.retain(|name, _| self.resolved.contains(name));
        }
        // Name servers rotate their records, which is no reason to write to the disk.
        let is_same =
            |known: &Vec<String>| known.iter().collect::<BTreeSet<_>>() == addresses.iter().collect();
        if self.names.len() < NAMES_MAX || self.names.contains_key(&name) {
            self.is_changed |= !self.names.get(&name).is_some_and(is_same);
            self.names.insert(name.clone(), addresses);
            self.resolved.insert(name);
        }
    }

    fn get<T>(&self, name: &str, parse: impl Fn(&str) -> Option<T>) -> Vec<T> {
        self.names.get(name).into_iter().flatten().filter_map(|address| parse(address)).collect()
    }
}

/// Loads the output of [`changed`]. An unreadable file leaves the table empty.
pub fn load(json: &[u8]) {
    table().names = serde_json::from_slice(json).unwrap_or_default();
}

/// The table, if it has changed since the last call.
pub fn changed() -> Option<Vec<u8>> {
    let mut table = table();
    std::mem::take(&mut table.is_changed).then(|| serde_json::to_vec_pretty(&table.names).unwrap_or_default())
}

/// The result of [`lookup`].
pub struct Found {
    /// At least one.
    pub addresses: Vec<IpAddr>,
    /// DNS has failed, so these are the last known addresses.
    pub is_stale: bool,
}

/// Resolves a host with the system's resolver, or else gives its last known addresses.
pub async fn lookup(host: &str) -> io::Result<Found> {
    let host = host.trim_matches(['[', ']']).to_ascii_lowercase();
    if let Ok(address) = host.parse() {
        return Ok(Found { addresses: vec![address], is_stale: false });
    }
    let known = table().get(&host, |address| address.parse().ok());
    // As a task, a slow lookup still updates the table.
    let mut fresh = tokio::spawn(resolve(host));
    let found = match known.is_empty() {
        true => (&mut fresh).await?,
        false => tokio::time::timeout(PATIENCE, &mut fresh)
            .await
            .unwrap_or(Ok(Err(io::ErrorKind::TimedOut.into())))?,
    };
    match found {
        Ok(addresses) => Ok(Found { addresses, is_stale: false }),
        Err(error) if known.is_empty() => Err(error),
        Err(_) => Ok(Found { addresses: known, is_stale: true }),
    }
}

async fn resolve(host: String) -> io::Result<Vec<IpAddr>> {
    let found: Vec<IpAddr> =
        tokio::net::lookup_host((host.as_str(), 0)).await?.map(|found| found.ip()).collect();
    if found.is_empty() {
        return Err(io::Error::other("the host has no address"));
    }
    table().put(host, found.iter().map(IpAddr::to_string).collect());
    Ok(found)
}

fn name_of(query: &SipHostQuery) -> String {
    let port = query.port.map(|port| format!(":{port}")).unwrap_or_default();
    let transport = SERVICES.iter().find(|(transport, ..)| Some(*transport) == query.transport);
    format!("sip:{}{port}{}", query.host, transport.map(|(.., srv)| format!(";{srv}")).unwrap_or_default())
}

/// Records the result of a successful lookup of a SIP host.
pub fn remember_servers(query: &SipHostQuery, servers: &[SipServerAddress]) {
    let text = |(transport, address): &SipServerAddress| {
        let (.., srv) = SERVICES.iter().find(|(known, ..)| known == transport)?;
        Some(format!("{srv} {address}"))
    };
    table().put(name_of(query), servers.iter().filter_map(text).collect());
}

/// The last known servers of a SIP host.
pub fn servers(query: &SipHostQuery) -> Vec<SipServerAddress> {
    table().get(&name_of(query), |text| {
        let (service, address) = text.split_once(' ')?;
        let (transport, ..) = SERVICES.iter().find(|(.., srv)| *srv == service)?;
        Some((*transport, address.parse::<SocketAddr>().ok()?))
    })
}
