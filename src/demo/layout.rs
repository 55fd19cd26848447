//! The directories, addresses and ports of the demo's nodes.

use std::fs;
use std::io::ErrorKind;
use std::net::{Ipv4Addr, SocketAddr, TcpListener, UdpSocket};
use std::path::{Path, PathBuf};

use anyhow::Context;

use crate::cli::{DemoArgs, DemoLayout};
use crate::config::Config;
use crate::failure::refused;

const SIP: u16 = 5060;
const API: u16 = 8080;
const CLUSTER: u16 = 7400;
/// The port of the demo controls, on the first node's address.
const CONTROLS: u16 = 8081;
const RTP: (u16, u16) = (20_000, 29_999);
/// The number of RTP ports per node when the nodes share one public address.
const RTP_PORTS_PER_NODE: u16 = 3_000;
/// The site of the witness, which has no other node.
const WITNESS_SITE: &str = "north";

/// The site of each node, from n1 on.
fn sites(layout: DemoLayout) -> &'static [&'static str] {
    match layout {
        DemoLayout::TwoPlusOne => &["east", "east", "west"],
        DemoLayout::Witness => &["east", "west", WITNESS_SITE],
        DemoLayout::WitnessFive => &["east", "east", "west", "west", WITNESS_SITE],
    }
}

/// The demo's nodes.
#[derive(Debug)]
pub(super) struct Layout {
    /// The canonical path of the demo's directory.
    pub(super) dir: PathBuf,
    pub(super) nodes: Vec<Node>,
    /// The address for phones and browsers on other machines.
    pub(super) public: Option<Ipv4Addr>,
}

/// One node.
#[derive(Debug)]
pub(super) struct Node {
    pub(super) name: String,
    pub(super) site: &'static str,
    /// The node's loopback address, which cluster traffic always uses.
    loopback: Ipv4Addr,
    /// The address for phones and browsers.
    pub(super) address: Ipv4Addr,
    sip: u16,
    api: u16,
    media: (u16, u16),
    pub(super) folder: PathBuf,
}

impl Layout {
    /// Computes the layout and creates the directories.
    pub(super) fn of(args: &DemoArgs) -> anyhow::Result<Layout> {
        let shown = || args.dir.display().to_string();
        fs::create_dir_all(&args.dir).with_context(shown)?;
        let dir = args.dir.canonicalize().with_context(shown)?;
        let mut nodes = Vec::new();
        for (number, site) in (1_u16..).zip(sites(args.layout).iter().copied()) {
            let name = format!("n{number}");
            let folder = dir.join(&name);
            let loopback: Ipv4Addr = format!("{}.{number}", args.subnet).parse()?;
            fs::create_dir_all(&folder).with_context(shown)?;
            let before = number - 1;
            nodes.push(match args.public {
                None => {
                    Node { name, site, loopback, address: loopback, sip: SIP, api: API, media: RTP, folder }
                }
                Some(address) => {
                    let first = RTP.0 + before * RTP_PORTS_PER_NODE;
                    // Ports step by two: the port after SIP is SIP over TLS, and the one after n1's API is the demo
                    // controls.
                    let (sip, api, media) =
                        (SIP + 2 * before, API + 2 * before, (first, first + RTP_PORTS_PER_NODE - 1));
                    Node { name, site, loopback, address, sip, api, media, folder }
                }
            });
        }
        Ok(Layout { dir, nodes, public: args.public })
    }

    /// The node that initialises the cluster.
    pub(super) fn first(&self) -> anyhow::Result<&Node> {
        self.nodes.first().context("the demo has no nodes")
    }

    /// An address in the nodes' subnet, for a simulated phone.
    pub(super) fn host(&self, last: u8) -> anyhow::Result<Ipv4Addr> {
        let [a, b, c, _] = self.first()?.loopback.octets();
        Ok(Ipv4Addr::new(a, b, c, last))
    }

    /// The local and the public listen address of the demo controls.
    pub(super) fn control_addresses(&self) -> anyhow::Result<(SocketAddr, Option<SocketAddr>)> {
        let own = self.first()?.loopback;
        Ok(((own, CONTROLS).into(), self.public.map(|address| (address, CONTROLS).into())))
    }

    /// The paths of the public address's certificate and key.
    pub(super) fn certificate(&self) -> (PathBuf, PathBuf) {
        (self.dir.join("cert.pem"), self.dir.join("key.pem"))
    }

    /// The nodes that join the first one.
    pub(super) fn others(&self) -> impl Iterator<Item = &Node> {
        self.nodes.iter().skip(1)
    }

    /// The nodes that take calls.
    pub(super) fn full_nodes(&self) -> impl Iterator<Item = &Node> {
        self.nodes.iter().filter(|node| !node.is_witness())
    }

    /// Fails if the directory holds a demo with another layout, because a node's role cannot change.
    fn ensure_same_layout(&self) -> anyhow::Result<()> {
        let site = |name: &str| Some(Config::load(&self.dir.join(name).join("tandem.toml")).ok()?.site);
        if site("n1").is_none() {
            return Ok(());
        }
        let found = ["n3", "n5"].into_iter().find(|name| site(name).as_deref() == Some(WITNESS_SITE));
        if found == self.nodes.iter().find(|node| node.is_witness()).map(|node| node.name.as_str()) {
            return Ok(());
        }
        let what = format!("{} was made for another layout", self.dir.display());
        Err(refused(what, "use another --dir, or the original --layout"))
    }

    /// Writes each node's configuration file, unless it exists.
    pub(super) fn write_configs(&self, has_fast_detection: bool) -> anyhow::Result<()> {
        self.ensure_same_layout()?;
        if let Some(address) = self.public {
            self.write_certificate(address)?;
        }
        for node in &self.nodes {
            let (path, shown) = (node.config(), || node.config().display().to_string());
            if !path.exists() {
                fs::write(&path, node.config_text(has_fast_detection)).with_context(shown)?;
            } else if Config::load(&path)?.api != SocketAddr::from((node.address, node.api)) {
                let what = format!("{} was made for another address", self.dir.display());
                return Err(refused(what, "use another --dir, or the original --public and --subnet"));
            }
        }
        Ok(())
    }

    /// The certificate is self-signed, so browsers show a warning once.
    fn write_certificate(&self, address: Ipv4Addr) -> anyhow::Result<()> {
        let (certificate, key) = self.certificate();
        if !certificate.exists() {
            let made = rcgen::generate_simple_self_signed([address.to_string()])?;
            write_secret(&key, &made.signing_key.serialize_pem())?;
            fs::write(&certificate, made.cert.pem()).with_context(|| certificate.display().to_string())?;
        }
        Ok(())
    }

    /// Fails, and names the ports, if any of the nodes' ports is in use.
    pub(super) fn ports_are_free(&self) -> anyhow::Result<()> {
        if let Some(address) = self.public.filter(|address| UdpSocket::bind((*address, 0)).is_err()) {
            return Err(refused(
                format!("this machine does not have the address {address}"),
                "`ip addr` lists its addresses",
            ));
        }
        let taken: Vec<String> = self.nodes.iter().flat_map(Node::ports_in_use).collect();
        if taken.is_empty() {
            return Ok(());
        }
        let hint =
            "stop the process that uses them (see `ss -tulpn`), or use other addresses: --subnet 127.0.1";
        let shown: Vec<String> = taken.iter().take(4).cloned().collect();
        let more = if taken.len() > shown.len() {
            format!(" and {} more", taken.len() - shown.len())
        } else {
            String::new()
        };
        Err(refused(format!("in use already: {}{more}", shown.join(", ")), hint))
    }
}

impl Node {
    pub(super) fn is_witness(&self) -> bool {
        self.site == WITNESS_SITE
    }

    pub(super) fn config(&self) -> PathBuf {
        self.folder.join("tandem.toml")
    }

    pub(super) fn log(&self) -> PathBuf {
        self.folder.join("tandem.log")
    }

    pub(super) fn pid_file(&self) -> PathBuf {
        self.folder.join("tandem.pid")
    }

    /// Whether the node has been initialised or has joined.
    pub(super) fn is_prepared(&self) -> bool {
        is_non_empty(&self.folder.join("data"))
    }

    /// The API's URL for clients on this machine.
    pub(super) fn api_url(&self) -> String {
        format!("http://{}:{}", self.address, self.api)
    }

    pub(super) fn sip(&self) -> String {
        format!("{}:{}", self.address, self.sip)
    }

    pub(super) fn media(&self) -> String {
        format!("{}:{}-{}", self.address, self.media.0, self.media.1)
    }

    fn config_text(&self, has_fast_detection: bool) -> String {
        let fast = if has_fast_detection { "fast_detection = true\n" } else { "" };
        let Node { name, site, loopback, address, sip, api, media: (first, last), .. } = self;
        let tls = if loopback == address {
            ""
        } else {
            "[tls]\ncertificate = \"../cert.pem\"\nkey = \"../key.pem\"\n"
        };
        let telephony = format!(
            "[sip]\nudp = [\"{address}:{sip}\"]\ntcp = [\"{address}:{sip}\"]\ntls = [\"{address}:{}\"]\n\
             advertise = \"{address}\"\n\
             [rtp]\nlisten = \"{address}\"\nports = \"{first}-{last}\"\n",
            sip + 1
        );
        let telephony = if self.is_witness() { "" } else { telephony.as_str() };
        format!(
            "[node]\nname = \"{name}\"\nsite = \"{site}\"\ndata = \"data\"\n\
             [cluster]\nlisten = \"{loopback}:{CLUSTER}\"\n{fast}\
             {telephony}[api]\nlisten = \"{address}:{api}\"\n{tls}"
        )
    }

    fn ports_in_use(&self) -> Vec<String> {
        let in_use = |error: std::io::Error| error.kind() == ErrorKind::AddrInUse;
        let public = [self.sip, self.sip + 1, self.api].map(|port| format!("{}:{port}", self.address));
        let tcp = public.into_iter().chain([format!("{}:{CLUSTER}", self.loopback)]);
        let tcp = tcp.filter(|at| TcpListener::bind(at).is_err_and(in_use)).map(|at| at + "/tcp");
        let udp = [self.sip()].into_iter().filter(|at| UdpSocket::bind(at).is_err_and(in_use));
        tcp.chain(udp.map(|at| at + "/udp")).collect()
    }
}

fn write_secret(path: &Path, text: &str) -> anyhow::Result<()> {
    use std::io::Write as _;
    use std::os::unix::fs::OpenOptionsExt as _;
    let file = fs::OpenOptions::new().write(true).create(true).truncate(true).mode(0o600).open(path);
    file.and_then(|mut file| file.write_all(text.as_bytes())).with_context(|| path.display().to_string())
}

fn is_non_empty(folder: &Path) -> bool {
    fs::read_dir(folder).is_ok_and(|mut entries| entries.next().is_some())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::Scratch;

    #[test]
    fn the_generated_configs_are_valid() {
        let dir = Scratch::new();
        let args = DemoArgs {
            dir: dir.path().join("demo"),
            layout: DemoLayout::TwoPlusOne,
            file: None,
            sample_data: false,
            sandbox: false,
            write_sample_history: false,
            no_people: false,
            no_fast_detection: false,
            subnet: "127.9.9".into(),
            public: None,
        };
        let layout = Layout::of(&args).unwrap();
        layout.write_configs(true).unwrap();
        let configs: Vec<Config> =
            layout.nodes.iter().map(|node| Config::load(&node.config()).unwrap()).collect();
        assert_eq!(configs[2].api_url(), "http://127.9.9.3:8080");
        assert_eq!(
            (configs[2].site.as_str(), configs[2].rtp_advertise.to_string().as_str()),
            ("west", "127.9.9.3")
        );
        assert_eq!(configs[0].data, layout.nodes[0].folder.join("data"));
        assert!(!layout.nodes[0].is_prepared());
    }

    #[test]
    fn nodes_with_one_public_address_have_ports_of_their_own_and_https() {
        let dir = Scratch::new();
        let args = |public: &str| DemoArgs {
            dir: dir.path().to_owned(),
            layout: DemoLayout::TwoPlusOne,
            file: None,
            sample_data: false,
            sandbox: false,
            write_sample_history: false,
            no_people: false,
            no_fast_detection: false,
            subnet: "127.9.7".into(),
            public: Some(public.parse().unwrap()),
        };
        let layout = Layout::of(&args("127.9.7.99")).unwrap();
        layout.write_configs(true).unwrap();
        let last = Config::load(&layout.nodes[2].config()).unwrap();
        assert_eq!(
            (last.api_url().as_str(), last.cluster.to_string().as_str()),
            ("https://127.9.7.99:8084", "127.9.7.3:7400")
        );
        assert_eq!((last.rtp_ports.first, last.rtp_ports.last), (26_000, 28_999));
        let other = Layout::of(&args("127.9.7.98")).unwrap().write_configs(true).unwrap_err();
        assert!(other.to_string().ends_with("was made for another address"), "{other}");
        let nowhere = Layout::of(&args("192.0.2.1")).unwrap().ports_are_free().unwrap_err();
        assert_eq!(nowhere.to_string(), "this machine does not have the address 192.0.2.1");
    }

    #[test]
    fn a_witness_has_no_sip_settings_and_a_directory_keeps_its_layout() {
        let dir = Scratch::new();
        let args = |layout: DemoLayout| DemoArgs {
            dir: dir.path().to_owned(),
            layout,
            file: None,
            sample_data: false,
            sandbox: false,
            write_sample_history: false,
            no_people: false,
            no_fast_detection: false,
            subnet: "127.9.6".into(),
            public: None,
        };
        let layout = Layout::of(&args(DemoLayout::Witness)).unwrap();
        layout.write_configs(true).unwrap();
        layout.write_configs(true).unwrap();
        assert_eq!(layout.full_nodes().map(|node| node.site).collect::<Vec<_>>(), ["east", "west"]);
        let text = fs::read_to_string(layout.nodes[2].config()).unwrap();
        assert!(!text.contains("[sip]") && !text.contains("[rtp]"), "{text}");
        for other in [DemoLayout::TwoPlusOne, DemoLayout::WitnessFive] {
            let error = Layout::of(&args(other)).unwrap().write_configs(true).unwrap_err();
            assert!(error.to_string().ends_with("was made for another layout"), "{error}");
        }
    }

    #[test]
    fn a_taken_port_is_named() {
        let _taken = UdpSocket::bind("127.9.8.2:5060").unwrap();
        let dir = Scratch::new();
        let args = DemoArgs {
            dir: dir.path().to_owned(),
            layout: DemoLayout::TwoPlusOne,
            file: None,
            sample_data: false,
            sandbox: false,
            write_sample_history: false,
            no_people: false,
            no_fast_detection: false,
            subnet: "127.9.8".into(),
            public: None,
        };
        let error = Layout::of(&args).unwrap().ports_are_free().unwrap_err();
        assert_eq!(error.to_string(), "in use already: 127.9.8.2:5060/udp");
    }
}
