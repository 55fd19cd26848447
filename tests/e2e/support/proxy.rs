//! Kamailio, as an edge proxy between phones and a node, and as a registering client.

use std::net::SocketAddrV4;
use std::path::Path;
use std::process::Stdio;

use super::demo::{ChildGuard, Demo};

/// An edge proxy that adds Record-Route to every dialog and Path to every registration. It stops when dropped.
pub struct Proxy {
    pub address: SocketAddrV4,
    _process: ChildGuard,
}

impl Proxy {
    /// Starts a proxy that forwards phones' requests to this node. It does not wait for Kamailio to listen, because
    /// phones retransmit.
    pub fn start(demo: &Demo, node: u8) -> Proxy {
        let address = SocketAddrV4::new(demo.host(), 5060);
        let dir = demo.dir.join("proxy");
        std::fs::create_dir_all(&dir).expect("a directory for the proxy");
        let config_text = include_str!("../../data/kamailio.cfg")
            .replace("@LISTEN@", &format!("udp:{address}"))
            .replace("@NODE@", &demo.sip(node).to_string());
        Proxy { address, _process: kamailio(&dir, &config_text) }
    }
}

/// Starts Kamailio with this configuration. Its runtime files go to `dir`.
pub fn kamailio(dir: &Path, config_text: &str) -> ChildGuard {
    let config = dir.join("kamailio.cfg");
    std::fs::write(&config, config_text).expect("Kamailio's configuration");
    let text = |path: &Path| path.to_string_lossy().into_owned();
    let (config, pid, dir) = (text(&config), text(&dir.join("pid")), text(dir));
    let arguments = ["-f", &config, "-DD", "-E", "-m", "64", "-M", "8", "-Y", &dir, "-P", &pid];
    ChildGuard::start(Path::new("/usr/sbin/kamailio"), &arguments, Stdio::null(), Stdio::inherit())
}
