//! The syntax of `tandem.toml`. The doc comments of the tables and keys become docs/reference/configuration.md: a key's
//! comment ends with its type and default.

use std::net::{IpAddr, SocketAddr};
use std::num::NonZeroU16;
use std::path::PathBuf;

use serde::Deserialize;
use tandem_integrations::turn::TurnUrl;
use tandem_state::config::Network;
use tandem_state::is_node_name;
use tandem_transport::dscp::Dscp;

use super::families::{Hosts, IpAddresses};
use super::nat::ServiceEntry;

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct File {
    pub(super) node: NodeTable,
    #[serde(default)]
    pub(super) cluster: ClusterTable,
    pub(super) sip: Option<SipTable>,
    #[serde(default)]
    pub(super) rtp: RtpTable,
    #[serde(default)]
    pub(super) api: ApiTable,
    #[serde(default)]
    pub(super) shares: SharesTable,
    pub(super) tls: Option<TlsTable>,
    pub(super) acme: Option<AcmeTable>,
    pub(super) service: Option<ServiceTable>,
    pub(super) turn: Option<TurnTable>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct NodeTable {
    /// The node's name, unique in the cluster: 1 to 63 of `a-z`, `0-9` and `-`. Type: string. Default: required.
    pub(super) name: Name,
    /// The data centre, with the same syntax. Takeover prefers nodes of the same site. Type: string.
    /// Default: `"default"`.
    #[serde(default = "Name::default_site")]
    pub(super) site: Name,
    /// The data directory. Type: path. Default: `"data"`.
    #[serde(default = "default_data")]
    pub(super) data: PathBuf,
    /// The file with the [storage key](../operations/security.md#the-storage-key), which encrypts the secrets in the
    /// data directory. Type: path. Default: `storage.key` beside this file, or else in the data directory.
    pub(super) storage_key: Option<PathBuf>,
}

/// Lengthen `lease_ms` on all nodes if a disk flush can take 250 ms or more: allow 15 times the slowest flush. A
/// shorter lease runs out during an election, and the nodes refuse calls until it is renewed. The price is a longer
/// silence when a node hangs or is cut off, because its calls move only after its lease has ended.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(super) struct ClusterTable {
    /// The address that other nodes dial. It cannot be `0.0.0.0` or `::`. Type: socket address.
    /// Default: `"127.0.0.1:7400"`.
    pub(super) listen: SocketAddr,
    /// How long the node may act without a renewal of its lease. Type: integer, 1800 to 15000. Default: `1800`.
    pub(super) lease_ms: Option<u64>,
    /// [Fast detection](../internals/failover.md#fast-detection): the other nodes take over this node's calls when they
    /// have not heard it for 600 ms, whatever `lease_ms` is. It needs a second full voter at this site. Leave it off
    /// on a machine that can stall that long. Type: boolean. Default: `false`.
    pub(super) fast_detection: bool,
}

/// At least one list must have an entry. Each list has its own default, so write `tcp = []` to turn TCP off. A witness
/// needs neither `[sip]` nor `[rtp]`.
///
/// The *first SIP address* is the first entry of `udp`, or else of `tcp`, or else of `tls`. `advertise` defaults to the
/// first service address, or else the first SIP address. It is required if that address is `0.0.0.0` or `::`.
///
/// For [dual stack](../guide/ipv6.md), list addresses of both families. `::` serves IPv4 too, unless its port has an
/// IPv4 listener. If `advertise` is one IP address, the other family gets its own default.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(super) struct SipTable {
    /// UDP listeners. Type: list of socket addresses. Default: `["127.0.0.1:5060"]`.
    pub(super) udp: Vec<SocketAddr>,
    /// TCP listeners. Type: list of socket addresses. Default: `["127.0.0.1:5060"]`.
    pub(super) tcp: Vec<SocketAddr>,
    /// TLS listeners. Type: list of socket addresses. Default: `[]`.
    pub(super) tls: Vec<SocketAddr>,
    /// The DSCP of SIP packets; `0` turns marking off. Type: class name, or integer 0 to 63. Default: `"CS3"`.
    pub(super) dscp: Marking,
    /// The host by which phones reach this node, without a port. Type: host name, IP address, or list with one address
    /// of each family. Default: see below.
    pub(super) advertise: Option<Hosts>,
    /// The networks whose peers reach this node without its [1:1 NAT](../guide/cloud.md#peers-in-the-private-network).
    /// They get its local addresses in SIP and SDP. Type: list of networks. Default: `[]`.
    pub(super) local_networks: Vec<Network>,
    /// The longest registration that the node grants. A phone notices the loss of its site at its next refresh.
    /// Type: integer, 20 to 3600 seconds. Default: `3600`.
    pub(super) expires_max_s: Option<u32>,
}

/// `advertise` defaults to `sip.advertise` if that is an IP address and there is no `[service]`. Otherwise it defaults
/// to `listen`, and is required if `listen` is `0.0.0.0` or `::`.
///
/// These defaults apply to each [address family](../guide/ipv6.md). A single `listen` other than `::` limits media to
/// its family. So does a single `advertise`, unless `listen` lists both.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(super) struct RtpTable {
    /// The address that media sockets bind to. Type: IP address, or list with one of each family.
    /// Default: the first SIP address of each family.
    pub(super) listen: Option<IpAddresses>,
    /// The address in SDP. Set it when the node is behind 1:1 NAT. Type: IP address, or list with one of each family.
    /// Default: see below.
    pub(super) advertise: Option<IpAddresses>,
    /// The inclusive UDP port range: at least 4 ports, from 1024 up. Type: string. Default: `"20000-29999"`.
    pub(super) ports: Ports,
    /// The DSCP of RTP and RTCP; `0` turns marking off. Type: class name, or integer 0 to 63. Default: `"EF"`.
    pub(super) dscp: Marking,
    /// The RTP timeout: an answered call without any media ends after this time. Type: integer, seconds. Default: `60`.
    pub(super) no_media_s: u32,
    /// Whether the [kernel forwards](../operations/rtp-in-the-kernel.md) plain RTP. Type: `"auto"`, `"on"` or `"off"`.
    /// Default: `"auto"`.
    pub(super) kernel: KernelMode,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(variant_identifier, rename_all = "lowercase", expecting = r#""auto", "on" or "off""#)]
pub(crate) enum KernelMode {
    Auto,
    On,
    Off,
}

impl KernelMode {
    /// In the development build, `TANDEM_RTP_KERNEL` replaces `auto`, so that any test can run on both paths.
    pub(super) fn for_tests(self) -> KernelMode {
        match std::env::var("TANDEM_RTP_KERNEL").as_deref() {
            _ if !cfg!(feature = "faults") || self != KernelMode::Auto => self,
            Ok("on") => KernelMode::On,
            Ok("off") => KernelMode::Off,
            _ => self,
        }
    }
}

/// The node's API URL is `http://` and the `listen` address. With `[tls]` or `[acme]`, or if the address is
/// `0.0.0.0` or `::`, the
/// URL uses `advertise` as its host. That key defaults to `sip.advertise`. A node without `[sip]`, such as a witness,
/// falls back to the address in `listen`, or else in `cluster.listen`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(super) struct ApiTable {
    /// The address of the HTTP API, console, SIP over WebSocket, provisioning and metrics. Type: socket address.
    /// Default: `"127.0.0.1:8080"`.
    pub(super) listen: SocketAddr,
    /// The host in the API URL, without a port. Type: host name or IP address. Default: see below.
    pub(super) advertise: Option<Host>,
    /// The base URL of the links that Tandem hands out, such as a [reverse proxy's](../guide/proxies.md). Type: URL.
    /// Default: the API URL.
    pub(super) public_url: Option<BaseUrl>,
    /// The reverse proxies whose `Forwarded` or `X-Forwarded-For` names the client. Type: list of networks.
    /// Default: `[]`.
    pub(super) trusted_proxies: Vec<Network>,
    /// The base URL at which desk phones reach `/provision`. Type: URL. Default: `public_url`.
    pub(super) provisioning_url: Option<BaseUrl>,
    /// A file with the [bearer token](../operations/monitoring.md#a-token-for-metrics) that `/metrics` requires.
    /// Type: path. Default: none.
    pub(super) metrics_token_file: Option<PathBuf>,
    /// The folder with this manual's site, which anybody can read at `/manual/`; `""` turns that off. Type: path.
    /// Default: the package's, or the one that `make docs` built beside the program.
    pub(super) manual: Option<PathBuf>,
}

/// This table divides the node's own capacity among [tenants](../operations/sizing.md#shares-of-a-node). A *pool* has
/// three sizes from 1 to 65535, in the order of the defaults above: `{ each_tenant = 4, all_tenants = 16, operators =
/// 8 }`. The operators' part is in addition to `all_tenants`.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(super) struct SharesTable {
    /// The part of the node's calls and RTP ports that no single tenant can use up; `0` turns the reserve off.
    /// Type: integer, 0 to 50. Default: `10`.
    pub(super) call_reserve_percent: Option<u8>,
    /// The memory for the bodies of API requests, in MiB. Type: pool. Default: 96, 512, 256.
    pub(super) body_memory: Option<Pool>,
    /// Threads that handle a request with a large JSON body. Type: pool. Default: 1, 4, 4.
    pub(super) large_json: Option<Pool>,
    /// Threads that read a page of a list. Type: pool. Default: 4, 16, 8.
    pub(super) list_pages: Option<Pool>,
    /// Threads that search, sort or export a list. Type: pool. Default: 1, 4, 2.
    pub(super) list_searches: Option<Pool>,
    /// Threads that read files and convert uploads. Type: pool. Default: 2, 8, 4.
    pub(super) workers: Option<Pool>,
    /// The API's requests to speech services. Type: pool. Default: 4, 16, 4.
    pub(super) speech: Option<Pool>,
    /// The API's requests to number suppliers. Type: pool. Default: 16, 48, 16.
    pub(super) suppliers: Option<Pool>,
    /// Searches of the archive for a person's data. Type: pool. Default: 1, 2, 1.
    pub(super) personal_data: Option<Pool>,
}

/// This table is optional. With it, the API speaks HTTPS and SIP TLS listeners present this certificate. See
/// [TLS](../guide/install.md#tls).
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct TlsTable {
    /// The PEM certificate with its chain. It must name `sip.advertise`. Type: path. Default: required.
    pub(super) certificate: PathBuf,
    /// The PEM private key. Type: path. Default: required.
    pub(super) key: PathBuf,
    /// Whether the node presents a certificate to a carrier that asks for one (mutual TLS). Type: boolean.
    /// Default: `true`.
    pub(super) client_auth: Option<bool>,
    /// The PEM certificate, with its chain, for such carriers. Type: path. Default: `certificate`.
    pub(super) client_certificate: Option<PathBuf>,
    /// The PEM private key of `client_certificate`. Type: path. Default: `key`.
    pub(super) client_key: Option<PathBuf>,
}

/// This table is optional. With it, the cluster orders and renews this node's
/// [certificates](../operations/certificates.md), and the API speaks HTTPS. Writing it accepts the CA's terms of service.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct AcmeTable {
    /// One to 16 DNS names that lead to the cluster. Several nodes can list the same. Type: list of host names.
    /// Default: required.
    pub(super) names: Vec<String>,
    /// The CA's ACME directory. Use the same on all nodes. Type: URL. Default: that of Let's Encrypt.
    pub(super) directory: Option<String>,
    /// The contact address for the CA. Type: string. Default: none.
    pub(super) email: Option<String>,
    /// Where the node answers HTTP-01 challenges, besides `api.listen`. Type: list of socket addresses.
    /// Default: port 80 at the IP address of `api.listen`.
    pub(super) listen: Option<Vec<SocketAddr>>,
    /// The PEM certificates that verify a private directory. Type: path. Default: the system's.
    pub(super) ca_file: Option<PathBuf>,
    /// Gives every certificate of the cluster, also a tenant's, an RSA key instead of an ECDSA P-256 key. Microsoft
    /// Teams and some older phones need one. It is enough at one node. Type: boolean. Default: `false`.
    pub(super) rsa: Option<bool>,
    /// Your own RSA key for `names`, in PKCS #8 PEM. Type: path. Default: a new key for each certificate.
    pub(super) rsa_key: Option<PathBuf>,
}

/// This table is optional. It defines floating SIP addresses; see
/// [service addresses](../guide/install.md#service-addresses).
///
/// Set exactly one of `interface` and `command`. With `[service]`, the SIP listeners cannot use `0.0.0.0` or `::`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct ServiceTable {
    /// One to eight addresses, different from those of the SIP listeners. Behind [1:1 NAT](../guide/cloud.md), write
    /// `{ local = "10.0.0.11", public = "192.0.2.11" }`. Type: list of IP addresses or pairs. Default: required.
    pub(super) addresses: Vec<ServiceEntry>,
    /// The network interface to which Tandem adds the addresses. Type: string. Default: none.
    pub(super) interface: Option<String>,
    /// A program that moves an address, run with `take ADDRESS` or `leave ADDRESS`. Type: path. Default: none.
    pub(super) command: Option<PathBuf>,
}

/// This table is optional. It gives browsers a [TURN server](../guide/turn.md) for networks that block UDP. Give all
/// full nodes the same table.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct TurnTable {
    /// One to four servers, such as `"turns:turn.example.net:443"`. Type: list of URLs. Default: required.
    pub(super) urls: Vec<TurnUrl>,
    /// A file with the servers' `static-auth-secret`, of at least 16 characters. Type: path. Default: required.
    pub(super) secret_file: PathBuf,
    /// How long credentials are valid. It does not limit a call. Type: integer, 60 to 86400 seconds. Default: `3600`.
    pub(super) lifetime_s: Option<u32>,
}

/// The sizes of one of the API's pools.
#[derive(Debug, Clone, Copy, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Pool {
    pub(super) each_tenant: NonZeroU16,
    pub(super) all_tenants: NonZeroU16,
    pub(super) operators: NonZeroU16,
}

/// An inclusive range of UDP ports.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(try_from = "String")]
pub(crate) struct Ports {
    pub(crate) first: u16,
    pub(crate) last: u16,
}

/// A DSCP, as a class name or a number.
#[derive(Debug, Deserialize)]
#[serde(try_from = "toml::Value")]
pub(super) struct Marking(pub(super) Dscp);

/// The name of a node or site.
#[derive(Debug, Deserialize)]
#[serde(try_from = "String")]
pub(super) struct Name(pub(super) String);

/// A host name or address, without a port.
#[derive(Debug, Deserialize)]
#[serde(try_from = "String")]
pub(super) struct Host(pub(super) String);

/// An HTTP or HTTPS URL to which a path can be appended.
#[derive(Debug, Deserialize)]
#[serde(try_from = "String")]
pub(super) struct BaseUrl(pub(super) String);

fn default_data() -> PathBuf {
    PathBuf::from("data")
}

fn local(port: u16) -> SocketAddr {
    ([127, 0, 0, 1], port).into()
}

impl Default for ClusterTable {
    fn default() -> Self {
        ClusterTable { listen: local(7400), lease_ms: None, fast_detection: false }
    }
}

impl Default for SipTable {
    fn default() -> Self {
        SipTable {
            udp: vec![local(5060)],
            tcp: vec![local(5060)],
            tls: Vec::new(),
            dscp: Marking(Dscp::CS3),
            expires_max_s: None,
            local_networks: Vec::new(),
            advertise: None,
        }
    }
}

impl Default for RtpTable {
    fn default() -> Self {
        RtpTable {
            listen: None,
            advertise: None,
            ports: Ports { first: 20_000, last: 29_999 },
            no_media_s: 60,
            kernel: KernelMode::Auto,
            dscp: Marking(Dscp::EF),
        }
    }
}

impl Default for ApiTable {
    fn default() -> Self {
        ApiTable {
            listen: local(8080),
            advertise: None,
            public_url: None,
            trusted_proxies: Vec::new(),
            provisioning_url: None,
            metrics_token_file: None,
            manual: None,
        }
    }
}

impl Name {
    fn default_site() -> Name {
        Name("default".to_owned())
    }
}

impl TryFrom<toml::Value> for Marking {
    type Error = &'static str;

    fn try_from(value: toml::Value) -> Result<Marking, Self::Error> {
        let number = value.as_integer().map(|number| number.to_string());
        number.as_deref().or(value.as_str()).unwrap_or_default().parse().map(Marking)
    }
}

impl TryFrom<String> for Name {
    type Error = String;

    fn try_from(text: String) -> Result<Name, String> {
        if is_node_name(&text) {
            Ok(Name(text))
        } else {
            Err("a name has 1 to 63 of a-z, 0-9 and -".to_owned())
        }
    }
}

impl TryFrom<String> for Host {
    type Error = String;

    fn try_from(text: String) -> Result<Host, String> {
        let plain = |b: u8| b.is_ascii_alphanumeric() || b == b'-' || b == b'.';
        let host = (1..=253).contains(&text.len()) && text.bytes().all(plain);
        let unspecified = text.parse::<IpAddr>().is_ok_and(|address| address.is_unspecified());
        match (unspecified, host || text.parse::<IpAddr>().is_ok()) {
            (false, true) => Ok(Host(text)),
            (true, _) => Err("phones can't reach that address: give the node's public address".to_owned()),
            (false, false) => Err("give a host name or an address, without a port".to_owned()),
        }
    }
}

impl TryFrom<String> for BaseUrl {
    type Error = String;

    fn try_from(text: String) -> Result<BaseUrl, String> {
        let base = text.trim_end_matches('/');
        let rest = base.strip_prefix("https://").or_else(|| base.strip_prefix("http://")).unwrap_or_default();
        let plain = |b: u8| b.is_ascii_alphanumeric() || b"-._~:/[]".contains(&b);
        let is_url =
            (1..=253).contains(&rest.len()) && !rest.starts_with(['/', ':']) && rest.bytes().all(plain);
        match (is_url && reqwest::Url::parse(base).is_ok(), rest.ends_with("/provision")) {
            (true, false) => Ok(BaseUrl(base.to_owned())),
            (true, true) => Err("give the URL without /provision, which the node appends".to_owned()),
            (false, _) => {
                Err("give a URL such as \"https://phones.example.net\", without a login or query".to_owned())
            }
        }
    }
}

impl TryFrom<String> for Ports {
    type Error = String;

    fn try_from(text: String) -> Result<Ports, String> {
        let bounds = text.split_once('-').and_then(|(first, last)| {
            Some((first.trim().parse::<u16>().ok()?, last.trim().parse::<u16>().ok()?))
        });
        match bounds {
            Some((first, last)) if first >= 1024 && last > first && last - first >= 3 => {
                Ok(Ports { first, last })
            }
            Some(_) => Err("the range must begin at 1024 or above and hold at least 4 ports".to_owned()),
            None => Err("give a range of ports such as \"20000-29999\"".to_owned()),
        }
    }
}
