//! The flags of `tandem setup`.

use std::net::{IpAddr, Ipv4Addr};
use std::path::PathBuf;

use clap::Args;

/// The configuration file of the Debian package and of the systemd unit.
pub(crate) const SYSTEM_CONFIG: &str = "/etc/tandem/tandem.toml";

#[derive(Debug, Default, Args)]
pub(crate) struct SetupArgs {
    /// Start a new cluster
    #[arg(long)]
    pub(crate) new: bool,
    /// Join a cluster. The join token comes from TANDEM_JOIN_TOKEN or standard input
    #[arg(long, conflicts_with = "new")]
    pub(crate) join: bool,
    /// Ask nothing, and take the proposed values. Certificates still need --acme
    #[arg(short, long)]
    pub(crate) yes: bool,
    #[command(flatten)]
    pub(crate) node: NodeFlags,
    /// Your e-mail address. It becomes an operator's login to the console, and the CA's contact
    #[arg(long)]
    pub(crate) email: Option<String>,
    /// Print a new link at which to choose the password of --email, even if that login exists
    #[arg(long, requires = "email")]
    pub(crate) new_link: bool,
    /// Turn on survival mode, in which a node without a quorum keeps connecting calls
    #[arg(long, conflicts_with = "no_start")]
    pub(crate) survival: bool,
    /// The node's configuration file. With another path, the data directory is `data` beside the file
    #[arg(long, value_name = "FILE", default_value = SYSTEM_CONFIG)]
    pub(crate) config: PathBuf,
    /// Replace an existing configuration file, and keep a copy. Refused once the machine holds a node
    #[arg(long)]
    pub(crate) overwrite: bool,
    /// Prepare the node, but do not start it
    #[arg(long)]
    pub(crate) no_start: bool,
}

// The flags that go into the configuration file.
#[derive(Debug, Default, PartialEq, Eq, Args)]
pub(crate) struct NodeFlags {
    /// The node's name. The proposal is the machine's host name
    #[arg(long)]
    pub(crate) name: Option<String>,
    /// The node's data centre
    #[arg(long)]
    pub(crate) site: Option<String>,
    /// This machine's address for SIP and RTP, or one of each family, separated by a comma
    #[arg(long, value_name = "IP", value_delimiter = ',')]
    pub(crate) address: Vec<IpAddr>,
    /// The public address that a 1:1 NAT maps to this machine. The proposal is the address of --dns-name
    #[arg(long, value_name = "IP")]
    pub(crate) public_address: Option<Ipv4Addr>,
    /// This machine's address for the other nodes. The proposal is a private one, if it has any
    #[arg(long, value_name = "IP")]
    pub(crate) cluster_address: Option<IpAddr>,
    /// The name by which phones and browsers reach this node
    #[arg(long, value_name = "HOST")]
    pub(crate) dns_name: Option<String>,
    /// Get a certificate for --dns-name by ACME, and accept the CA's terms of service. TCP port 80 must be open
    #[arg(long)]
    pub(crate) acme: bool,
    /// The ACME directory of a CA other than Let's Encrypt
    #[arg(long, value_name = "URL")]
    pub(crate) acme_directory: Option<String>,
    /// Order certificates with RSA keys, which Microsoft Teams and some older phones need, instead of ECDSA keys
    #[arg(long, requires = "acme")]
    pub(crate) acme_rsa: bool,
    /// The node is a witness, without SIP and RTP. Its token must come from `cluster invite --role witness`
    #[arg(long, conflicts_with_all = ["new", "address", "public_address"])]
    pub(crate) witness: bool,
}
