//! The provider's phones on TLS. A phone connects with its first request, and registers again if the connection ends.

mod connection;

use super::background::Sockets;
use super::group::{Group, Transport};
use super::tenants::Phone;
use super::{Options, TICK, TRANSACTION_TIMEOUT};
use crate::lag::Lag;
use crate::message::Message;
use connection::Connection;
use rustix::event::{Timespec, epoll};
use rustls::client::Resumption;
use rustls::pki_types::CertificateDer;
use rustls::{ClientConfig, RootCertStore};
use std::collections::{BTreeMap, HashMap};
use std::io;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::os::fd::OwnedFd;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The phones that have lost their connections register again evenly over this time.
const RECONNECT_MS: usize = 30_000;
const BRANCH_PREFIX: &str = "z9hG4bKtls";

/// The settings of the phones on TLS.
#[derive(Debug, Clone)]
pub struct TlsOptions {
    /// Their number. They are the tenants' last extensions, and never 1000 or 1001, which have the calls.
    pub phones: usize,
    /// How many phones of a tenant share a connection; not zero.
    pub phones_per_connection: usize,
    /// The servers' TLS port.
    pub port: u16,
    /// The local addresses, which the tenants take in turn. Without one, the address of the calls.
    pub sources: Vec<Ipv4Addr>,
    /// The trust anchors. A server's certificate must name its IP address.
    pub anchors: Vec<CertificateDer<'static>>,
}

struct Transaction {
    connection: usize,
    owner: usize,
    method: String,
    deadline: Instant,
}

pub(super) struct TlsSockets<'a> {
    options: &'a Options,
    tls: &'a TlsOptions,
    config: Arc<ClientConfig>,
    epoll: OwnedFd,
    connections: HashMap<usize, Connection>,
    /// The indexes of each connection's phones in the group.
    phones: HashMap<usize, Vec<usize>>,
    /// The open client transactions by the serial number in their branch, and so by age.
    transactions: BTreeMap<u64, Transaction>,
    serial: u64,
    /// The connections that have failed in this step.
    failed: BTreeMap<usize, io::Error>,
    lag: Lag,
}

impl<'a> TlsSockets<'a> {
    pub(super) fn new(options: &'a Options, tls: &'a TlsOptions, phones: &[Phone]) -> io::Result<Self> {
        let mut sockets = TlsSockets {
            options,
            tls,
            config: Arc::new(client_config(&tls.anchors).map_err(io::Error::other)?),
            epoll: epoll::create(epoll::CreateFlags::CLOEXEC)?,
            connections: HashMap::new(),
            phones: HashMap::new(),
            transactions: BTreeMap::new(),
            serial: 0,
            failed: BTreeMap::new(),
            lag: Lag::default(),
        };
        for (index, phone) in phones.iter().enumerate() {
            sockets.phones.entry(sockets.connection_of(*phone)).or_default().push(index);
        }
        Ok(sockets)
    }

    fn connection_of(&self, phone: Phone) -> usize {
        phone.rank_from_last(self.options) / self.tls.phones_per_connection * self.options.tenants
            + phone.tenant
    }

    fn connect(&self, id: usize, phone: Phone, server: Ipv4Addr) -> io::Result<Connection> {
        let source = self.tls.sources.get(phone.tenant % self.tls.sources.len().max(1));
        let source = *source.unwrap_or(self.options.local.ip());
        let server = SocketAddrV4::new(server, self.tls.port);
        let connection = Connection::open(source, server, Arc::clone(&self.config))?;
        let flags = epoll::EventFlags::IN | epoll::EventFlags::OUT | epoll::EventFlags::ET;
        epoll::add(&self.epoll, &connection.socket, epoll::EventData::new_u64(id as u64), flags)?;
        Ok(connection)
    }

    fn try_request(&mut self, mut request: Message, phone: Phone, server: Ipv4Addr) -> io::Result<()> {
        let id = self.connection_of(phone);
        if !self.connections.contains_key(&id) {
            self.connections.insert(id, self.connect(id, phone, server)?);
        }
        let connection = self.connections.get_mut(&id).ok_or(io::ErrorKind::NotConnected)?;
        let via = format!("SIP/2.0/TLS {};branch={BRANCH_PREFIX}{};rport", connection.local, self.serial);
        request.headers.insert(0, ("Via".into(), via));
        request.add("Contact", &format!("<{};transport=tls>", phone.contact(connection.local)));
        connection.send(&request)
    }

    fn serve(&mut self, id: usize, group: &mut Group<'_>) {
        let Some(connection) = self.connections.get_mut(&id) else { return };
        let mut messages = Vec::new();
        let exchanged = connection.exchange(|message, at| messages.push((message, at)));
        self.check(id, exchanged);
        for (message, at) in messages {
            match message.status() {
                Some(status) => self.on_response(status, &message, group),
                None => self.on_request(id, &message, group),
            }
            self.lag.receive.add_duration(at.elapsed());
        }
    }

    fn on_response(&mut self, status: u16, response: &Message, group: &mut Group<'_>) {
        let serial = response.branch().and_then(|branch| branch.strip_prefix(BRANCH_PREFIX)?.parse().ok());
        let ended = serial.filter(|_| status >= 200).and_then(|serial| self.transactions.remove(&serial));
        if let Some(Transaction { owner, .. }) = ended {
            group.on_response(self, owner, response);
        }
    }

    fn on_request(&mut self, id: usize, request: &Message, group: &mut Group<'_>) {
        if let (Some(ok), Some(connection)) = (group.on_request(request), self.connections.get_mut(&id)) {
            let sent = connection.send(&ok);
            self.check(id, sent);
        }
    }

    fn check(&mut self, id: usize, result: io::Result<()>) {
        if let Err(error) = result {
            self.failed.entry(id).or_insert(error);
        }
    }

    /// Fails the connection's open requests. If it had been established, its phones register again.
    fn close(&mut self, id: usize, error: &io::Error, group: &mut Group<'_>) {
        for (_, open) in self.transactions.extract_if(.., |_, open| open.connection == id) {
            group.on_failure(open.owner, &open.method, &format!("TLS: {error}"));
        }
        if self.connections.remove(&id).is_some_and(|connection| connection.is_established()) {
            let delay_ms = id % self.options.tenants * RECONNECT_MS / self.options.tenants;
            let at = Instant::now() + Duration::from_millis(delay_ms as u64);
            self.phones.get(&id).into_iter().flatten().for_each(|phone| group.register_again(*phone, at));
        }
    }

    fn expire(&mut self, now: Instant, group: &mut Group<'_>) {
        while let Some(oldest) = self.transactions.first_entry().filter(|oldest| oldest.get().deadline <= now)
        {
            let Transaction { owner, method, .. } = oldest.remove();
            group.on_failure(owner, &method, "timeout");
        }
    }
}

impl Transport for TlsSockets<'_> {
    fn request(&mut self, request: Message, phone: Phone, server: SocketAddrV4, owner: usize) {
        let (connection, method) =
            (self.connection_of(phone), request.method().unwrap_or_default().to_owned());
        self.serial += 1;
        let deadline = Instant::now() + TRANSACTION_TIMEOUT;
        self.transactions.insert(self.serial, Transaction { connection, owner, method, deadline });
        let sent = self.try_request(request, phone, *server.ip());
        self.check(connection, sent);
    }
}

impl Sockets for TlsSockets<'_> {
    fn step(&mut self, group: &mut Group<'_>) {
        let now = Instant::now();
        group.send_due(self, now);
        let mut events = Vec::with_capacity(256);
        let timeout = Timespec::try_from(TICK).unwrap_or_default();
        let _ = epoll::wait(&self.epoll, rustix::buffer::spare_capacity(&mut events), Some(&timeout));
        for event in events {
            let data = event.data;
            self.serve(usize::try_from(data.u64()).unwrap_or(usize::MAX), group);
        }
        while let Some((id, error)) = self.failed.pop_first() {
            self.close(id, &error, group);
        }
        self.expire(now, group);
    }

    fn take_lag(&mut self) -> Lag {
        std::mem::take(&mut self.lag)
    }

    fn connections(&self) -> usize {
        self.connections.len()
    }
}

fn client_config(anchors: &[CertificateDer<'static>]) -> Result<ClientConfig, rustls::Error> {
    let mut roots = RootCertStore::empty();
    anchors.iter().try_for_each(|anchor| roots.add(anchor.clone()))?;
    let mut config = ClientConfig::builder_with_provider(Arc::new(rustls::crypto::ring::default_provider()))
        .with_safe_default_protocol_versions()?
        .with_root_certificates(roots)
        .with_no_client_auth();
    // One phone cannot resume the session of another.
    config.resumption = Resumption::disabled();
    Ok(config)
}

#[cfg(test)]
mod tests;
