//! A node's configuration file, `tandem.toml`. All other configuration is replicated.

mod acme;
pub(crate) mod addresses;
mod families;
mod file;
mod location;
mod manual;
mod nat;
mod role;
mod shares;
mod turn;

use std::net::{IpAddr, Ipv6Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Context;
use tandem_cluster::{DataDirectory, KeyLocation, STORAGE_KEY_FILE, Timing};
use tandem_state::bounds::ADDRESSES_MAX;
use tandem_state::nodes::nat::{AddressPair, Nat};
use tandem_state::{PhoneAccess, Transport};

pub(crate) use self::acme::{Acme, certificate_name};
use self::addresses::{Addresses, RtpAddress};
pub(crate) use self::file::KernelMode;
use self::file::{File, Ports, ServiceTable, SipTable};
use crate::failure::refused;

/// `tandem.toml`, validated and with defaults filled in.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Config {
    /// The file's absolute path.
    pub(crate) path: PathBuf,
    pub(crate) name: String,
    pub(crate) site: String,
    /// The data directory's absolute path.
    pub(crate) data: PathBuf,
    pub(crate) storage_key: KeyLocation,
    pub(crate) cluster: SocketAddr,
    /// How long this node's lease lasts without a renewal.
    pub(crate) lease: Duration,
    pub(crate) has_fast_detection: bool,
    pub(crate) sip_udp: Vec<SocketAddr>,
    pub(crate) sip_tcp: Vec<SocketAddr>,
    pub(crate) sip_tls: Vec<SocketAddr>,
    /// Without it, SIP TLS listeners present a certificate from the cluster's own CA.
    pub(crate) tls: Option<Tls>,
    pub(crate) acme: Option<Acme>,
    /// The certificate for carriers that ask for one.
    pub(crate) client_tls: Option<Tls>,
    /// The host in Via and Contact.
    pub(crate) sip_advertise: String,
    /// The host for peers of the other address family, if `sip_advertise` is an IP address.
    pub(crate) second_sip_address: Option<IpAddr>,
    pub(crate) service: Option<Service>,
    /// Empty without 1:1 NAT.
    pub(crate) nat: Nat,
    pub(crate) turn: Option<turn::TurnConfig>,
    pub(crate) rtp_listen: IpAddr,
    /// The address in SDP.
    pub(crate) rtp_advertise: IpAddr,
    /// With dual stack, the IPv6 addresses of media. The two above are IPv4 then.
    pub(crate) rtp_ipv6: Option<RtpAddress<Ipv6Addr>>,
    pub(crate) rtp_ports: Ports,
    pub(crate) rtp_kernel: KernelMode,
    pub(crate) rtp_dscp: tandem_transport::dscp::Dscp,
    pub(crate) sip_dscp: tandem_transport::dscp::Dscp,
    /// The media timeout of an answered call.
    pub(crate) no_media_s: u32,
    /// The longest registration that is granted.
    pub(crate) expires_max_s: u32,
    pub(crate) api: SocketAddr,
    /// The host in the API URL, if the API has TLS or listens on all addresses.
    api_host: String,
    /// The base URL of links, without a trailing slash.
    pub(crate) public_url: Option<String>,
    pub(crate) trusted_proxies: Vec<tandem_state::config::Network>,
    /// The public base URL of `/provision`, without a trailing slash.
    pub(crate) provisioning_url: Option<String>,
    /// The node reads the file at its start. Other commands do not need to be able to.
    pub(crate) metrics_token_file: Option<PathBuf>,
    /// The folders in which the manual's site may be.
    pub(crate) manual: Vec<PathBuf>,
    pub(crate) shares: shares::NodeShares,
}

/// A certificate of this node with its key, in PEM files.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Tls {
    pub(crate) certificate: PathBuf,
    pub(crate) key: PathBuf,
}

/// This node's service addresses: floating IPs that another node takes over when it fails.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Service {
    /// The local addresses, which the node binds and moves.
    pub(crate) addresses: Vec<IpAddr>,
    pub(crate) mover: Mover,
}

/// How a service address is added to or removed from this machine.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Mover {
    /// The node puts them on this interface.
    Interface(String),
    /// The node runs this program with `take|leave ADDRESS`.
    Command(PathBuf),
}

impl ServiceTable {
    /// The error is the offending key and the reason.
    fn complete(self, folder: &Path, sip: &SipTable) -> Result<Service, (&'static str, &'static str)> {
        let own = || sip.udp.iter().chain(&sip.tcp).chain(&sip.tls).map(SocketAddr::ip);
        if self.addresses.is_empty() || self.addresses.len() > ADDRESSES_MAX {
            return Err(("service.addresses", "must name one to eight addresses"));
        }
        let mut all = self.addresses.iter().flat_map(|entry| [entry.0.local, entry.0.public]);
        if all.clone().any(|address| address.is_unspecified()) {
            return Err((
                "service.addresses",
                "phones can't reach 0.0.0.0 or ::; give the floating IP address",
            ));
        }
        if all.any(|address| own().any(|own| own == address)) {
            return Err(("service.addresses", "must differ from the addresses of the SIP listeners"));
        }
        if own().any(|own| own.is_unspecified()) {
            return Err((
                "sip.udp, sip.tcp",
                "must name this node's own addresses where there is a [service]",
            ));
        }
        let mover = match (self.interface, self.command) {
            (Some(interface), None) => Mover::Interface(interface),
            (None, Some(command)) => Mover::Command(folder.join(command)),
            _ => return Err(("service", "must have an interface or a command, but not both")),
        };
        Ok(Service { addresses: self.addresses.iter().map(|entry| entry.0.local).collect(), mover })
    }
}

impl Config {
    /// Reads a config file.
    pub(crate) fn load(path: &Path) -> anyhow::Result<Config> {
        let shown = path.display();
        let text = std::fs::read_to_string(path).with_context(|| format!("{shown}"))?;
        let path = std::path::absolute(path).with_context(|| format!("{shown}"))?;
        Config::parse(&text, path)
    }

    pub(crate) fn parse(text: &str, path: PathBuf) -> anyhow::Result<Config> {
        let file: File = toml::from_str(text).map_err(|error| {
            let location = location::of(text, error.span());
            refused(format!("{}:{location}: {}", path.display(), error.message().trim_end()), "")
        })?;
        let folder = path.parent().unwrap_or(Path::new("/")).to_owned();
        Config::complete(file, &folder, path)
    }

    fn complete(file: File, folder: &Path, path: PathBuf) -> anyhow::Result<Config> {
        let File { node, cluster, sip, rtp, api, shares, tls, acme, service, turn } = file;
        let (has_sip, sip) = (sip.is_some(), sip.unwrap_or_default().with_ipv4_wildcards());
        let wrong = |key: &str, why: &str| Err(refused(format!("{}: {key}: {why}", path.display()), ""));
        if sip.udp.is_empty() && sip.tcp.is_empty() && sip.tls.is_empty() {
            return wrong("sip.udp, sip.tcp, sip.tls", "one of them must name an address");
        }
        if cluster.listen.ip().is_unspecified() {
            return wrong("cluster.listen", "other nodes dial this address: it can't be 0.0.0.0 or ::");
        }
        if cluster.lease_ms.is_some_and(|lease_ms| !Timing::LEASES_MS.contains(&lease_ms)) {
            let (shortest, longest) = Timing::LEASES_MS.into_inner();
            return wrong("cluster.lease_ms", &format!("must be from {shortest} to {longest} milliseconds"));
        }
        let (shortest, longest) = (20, tandem_actors::RegistrarLimits::default().expires_max_s);
        let expires_max_s = sip.expires_max_s.unwrap_or(longest);
        if !(shortest..=longest).contains(&expires_max_s) {
            return wrong("sip.expires_max_s", &format!("must be from {shortest} to {longest} seconds"));
        }
        let pairs: Vec<AddressPair> =
            service.iter().flat_map(|service| &service.addresses).map(|entry| entry.0).collect();
        let turn = match turn.map(|turn| turn.complete(folder)).transpose() {
            Ok(turn) => turn,
            Err((key, why)) => return wrong(key, why),
        };
        let service = match service.map(|service| service.complete(folder, &sip)).transpose() {
            Ok(service) => service,
            Err((key, why)) => return wrong(key, why),
        };
        let shares = match shares.complete() {
            Ok(shares) => shares,
            Err((key, why)) => return wrong(&key, why),
        };
        let service_addresses: Vec<IpAddr> = pairs.iter().map(|pair| pair.public).collect();
        let Addresses { sip_advertise, second_sip_address, rtp: media, rtp_ipv6 } =
            match Addresses::of(&sip, &rtp, &service_addresses) {
                Ok(addresses) => addresses,
                Err((key, why)) => return wrong(key, &why),
            };
        let nat = match nat::of(&sip, media, &pairs) {
            Ok(nat) => nat,
            Err((key, why)) => return wrong(key, why),
        };
        let api_address =
            if api.listen.ip().is_unspecified() { cluster.listen.ip() } else { api.listen.ip() };
        let api_host = match api.advertise {
            Some(host) => host.0,
            None if has_sip => sip_advertise.clone(),
            None => api_address.to_string(),
        };
        let acme = match acme.map(|acme| acme.complete(folder, api.listen, &sip_advertise)).transpose() {
            Ok(acme) => acme,
            Err((key, why)) => return wrong(key, &why),
        };
        Ok(Config {
            name: node.name.0,
            site: node.site.0,
            data: folder.join(node.data),
            storage_key: match node.storage_key {
                Some(file) => KeyLocation::Required(folder.join(file)),
                None => KeyLocation::Preferred(folder.join(STORAGE_KEY_FILE)),
            },
            cluster: cluster.listen,
            lease: cluster.lease_ms.map_or(Timing::default().lease, Duration::from_millis),
            has_fast_detection: cluster.fast_detection,
            sip_udp: sip.udp,
            sip_tcp: sip.tcp,
            sip_tls: sip.tls,
            acme,
            client_tls: tls.as_ref().filter(|tls| tls.client_auth != Some(false)).map(|tls| Tls {
                certificate: folder.join(tls.client_certificate.as_ref().unwrap_or(&tls.certificate)),
                key: folder.join(tls.client_key.as_ref().unwrap_or(&tls.key)),
            }),
            tls: tls.map(|tls| Tls { certificate: folder.join(tls.certificate), key: folder.join(tls.key) }),
            sip_advertise,
            second_sip_address,
            service,
            nat,
            turn,
            rtp_listen: media.listen,
            rtp_advertise: media.advertise,
            rtp_ipv6,
            rtp_ports: rtp.ports,
            rtp_kernel: rtp.kernel.for_tests(),
            rtp_dscp: rtp.dscp.0,
            sip_dscp: sip.dscp.0,
            no_media_s: rtp.no_media_s,
            expires_max_s,
            api: api.listen,
            api_host,
            provisioning_url: api
                .provisioning_url
                .map(|url| url.0)
                .or_else(|| api.public_url.as_ref().map(|url| url.0.clone())),
            public_url: api.public_url.map(|url| url.0),
            trusted_proxies: api.trusted_proxies,
            metrics_token_file: api.metrics_token_file.map(|file| folder.join(file)),
            manual: manual::folders(api.manual, folder),
            shares,
            path,
        })
    }

    /// The data directory with its storage key, for offline commands.
    pub(crate) fn data_directory(&self) -> DataDirectory {
        DataDirectory { path: self.data.clone(), storage_key: self.storage_key.clone() }
    }

    /// The folder of the config file.
    pub(crate) fn folder(&self) -> &Path {
        self.path.parent().unwrap_or(Path::new("/"))
    }

    /// The addresses in the SDP, one for each family.
    pub(crate) fn rtp_addresses(&self) -> Vec<IpAddr> {
        std::iter::once(self.rtp_advertise)
            .chain(self.rtp_ipv6.map(|rtp| IpAddr::V6(rtp.advertise)))
            .collect()
    }

    /// How phones reach this node. The transport and port are those of the first SIP address.
    pub(crate) fn phone_access(&self) -> Option<PhoneAccess> {
        let listeners = [
            (Transport::Udp, &self.sip_udp),
            (Transport::Tcp, &self.sip_tcp),
            (Transport::Tls, &self.sip_tls),
        ];
        let mut ports = listeners
            .into_iter()
            .filter_map(|(transport, addresses)| Some((transport, addresses.first()?.port())));
        let (transport, sip_port) = ports.next()?;
        Some(PhoneAccess {
            transport,
            sip_port,
            other_ports: ports.collect(),
            provisioning_url: self.provisioning_url.clone(),
            second_sip_address: self.second_sip_address,
            rtp_addresses: self.rtp_addresses(),
            nat: Some(self.nat.clone()).filter(|nat| *nat != Nat::default()),
        })
    }

    pub(crate) fn has_https(&self) -> bool {
        self.tls.is_some() || self.acme.is_some()
    }

    /// The base URL of this node's HTTP API, as others reach it: a certificate names `api.advertise`.
    pub(crate) fn api_url(&self) -> String {
        let named = || match self.api_host.parse::<IpAddr>() {
            Ok(address) => SocketAddr::new(address, self.api.port()).to_string(),
            Err(_) => format!("{}:{}", self.api_host, self.api.port()),
        };
        match self.has_https() {
            true => format!("https://{}", named()),
            false if self.api.ip().is_unspecified() => format!("http://{}", named()),
            false => format!("http://{}", self.api),
        }
    }
}

#[cfg(test)]
mod tests;
