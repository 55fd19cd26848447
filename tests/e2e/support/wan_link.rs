//! A WAN link with delay, loss and NAT in front of a real phone. For tests in [a namespace](super::namespace).

use std::path::{Path, PathBuf};

use super::demo::Demo;
use super::scratch;

/// The address of each phone behind NAT.
const PRIVATE_HOST: &str = "192.168.1.2";

/// A link's properties. Delay and loss apply to each direction.
#[derive(Debug, Clone, Copy)]
pub struct WanLink {
    pub delay_ms: u32,
    pub loss_percent: u32,
    pub has_nat: bool,
}

/// The place of one phone behind its own link.
pub struct Site {
    /// The phone's own address.
    pub host: String,
    /// The folder for the phone's files, and for the link's `sip.log` and `link.wav`.
    pub dir: PathBuf,
    /// The arguments of [`python`] that create the link. The phone's command line follows them.
    pub arguments: Vec<String>,
}

impl WanLink {
    pub const DIRECT: WanLink = WanLink { delay_ms: 30, loss_percent: 0, has_nat: false };
    pub const NAT: WanLink = WanLink { delay_ms: 30, loss_percent: 0, has_nat: true };
    pub const SATELLITE: WanLink = WanLink { delay_ms: 300, loss_percent: 2, has_nat: true };

    pub fn site(self, demo: &Demo) -> Site {
        let public = format!("192.0.2.{}", demo.host().octets()[3]);
        let dir = scratch(&format!("softphone-{}-{public}", demo.net));
        let host = if self.has_nat { PRIVATE_HOST.to_owned() } else { public.clone() };
        let (delay, loss) = (self.delay_ms.to_string(), self.loss_percent.to_string());
        let arguments =
            vec![script("wan_link.py"), public, host.clone(), delay, loss, dir.display().to_string()];
        Site { host, dir, arguments }
    }
}

/// `tests/tools/python.sh` creates this environment next to the build directory's `tmp`.
pub fn python() -> PathBuf {
    Path::new(env!("CARGO_TARGET_TMPDIR")).join("../python/bin/python")
}

/// The path of a script in this folder.
pub fn script(name: &str) -> String {
    format!("{}/tests/e2e/support/{name}", env!("CARGO_MANIFEST_DIR"))
}
