//! The `tandem node` and `tandem cluster` commands.

use std::net::SocketAddr;
use std::path::PathBuf;

use clap::Subcommand;

use super::{Format, Remote, RoleArg};

#[derive(Debug, Subcommand)]
pub(crate) enum NodeCommand {
    /// Run a node in the foreground. Ctrl-C or SIGTERM hands its calls over and stops it; a second signal stops it
    /// immediately
    #[command(after_help = "Example:\n  tandem node run --config /etc/tandem/tandem.toml")]
    Run {
        /// The node's configuration file
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
        /// Write the log as JSON, one object per line
        #[arg(long)]
        log_json: bool,
        /// Run as the worker of the watchdog with this PID; only the watchdog passes this flag
        #[arg(long, hide = true, value_name = "PID")]
        guarded_by: Option<u32>,
    },
    /// Attach the kernel's RTP relay for the node at the standard input; only a node or `tandem-rtp.socket` runs this
    #[command(hide = true, after_help = "Example:\n  tandem node rtp-loader    # as in tandem-rtp@.service")]
    RtpLoader,
    /// Drain a node before maintenance: it accepts no new calls or registrations, and its active calls move to other
    /// nodes
    #[command(
        after_help = "Example:\n  tandem node drain n1 --reason 'new kernel'    # then, on n1: systemctl restart tandem"
    )]
    Drain {
        /// The node's name or ID. If omitted, the node at the first URL of --api
        node: Option<String>,
        /// A short note, which `cluster status` shows
        #[arg(long, value_name = "TEXT", default_value = "")]
        reason: String,
        /// Stop waiting after this time and fail. The remaining calls stay on the node
        #[arg(long, value_name = "SECONDS", default_value_t = 60)]
        wait: u64,
        #[command(flatten)]
        remote: Remote,
    },
    /// Return a drained node to service (a restart also does this)
    #[command(after_help = "Example:\n  tandem node undrain n1")]
    Undrain {
        /// The node's name or ID. If omitted, the node that --api reaches
        node: Option<String>,
        #[command(flatten)]
        remote: Remote,
    },
    /// Print a new operator token, when all are lost. Run it as root or the node's user, while the node has a quorum
    #[command(after_help = "Example:\n  tandem node token --config /etc/tandem/tandem.toml")]
    Token {
        /// The node's configuration file
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
    },
    /// Give this running node the cluster addresses of the others, after all of them have changed at once
    #[command(
        after_help = "Example, on n1:\n  tandem node peers n2=10.9.0.2:7400 n3=10.9.0.3:7400 --config \
            /etc/tandem/tandem.toml"
    )]
    Peers {
        /// A node's name, and its `cluster.listen`
        #[arg(value_name = "NODE=ADDRESS", required = true, value_parser = peer_address)]
        addresses: Vec<(String, SocketAddr)>,
        /// The node's configuration file
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
    },
    /// Make this stopped node refuse an entry of the Raft log that panics. Run it on every node
    #[command(
        after_help = "Example (`tandem runbook apply-failed` has the full procedure):\n  tandem node refuse-entry \
            48211 --config /etc/tandem/tandem.toml"
    )]
    RefuseEntry {
        /// The entry's position, from the alert `apply_failed`
        position: u64,
        /// The node's configuration file
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
    },
    /// Move a stopped node's data directory, for example to another disk; run it again after an interruption
    #[command(after_help = "Example:\n  tandem node move-data /var/lib/tandem/data /mnt/new-disk/tandem")]
    MoveData {
        /// The node's data directory
        from: PathBuf,
        /// An empty or new directory
        to: PathBuf,
    },
}

fn peer_address(text: &str) -> Result<(String, SocketAddr), &'static str> {
    let parsed =
        text.split_once('=').and_then(|(name, address)| Some((name.to_owned(), address.parse().ok()?)));
    parsed.ok_or("give a node's name, an IP address and a port, such as n2=10.9.0.2:7400")
}

#[derive(Debug, Subcommand)]
pub(crate) enum ClusterCommand {
    /// Initialise the data directory of a new cluster's first node, create the cluster's CA, and print the operator
    /// token
    #[command(after_help = "Example:\n  tandem cluster init --config /etc/tandem/tandem.toml")]
    Init {
        /// The node's configuration file
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
        /// The output format
        #[arg(short, long, value_enum, default_value_t = Format::Table)]
        output: Format,
    },
    /// Print a single-use join token for a new node. Keep it secret until it is used
    #[command(after_help = "Example:\n  TOKEN=$(tandem cluster invite)")]
    Invite {
        /// The new node's role. A `full` node votes and handles calls; a `witness` votes but handles no calls
        #[arg(long, value_enum, default_value_t = RoleArg::Full)]
        role: RoleArg,
        /// The new full node handles calls but does not vote, so that no commit waits for it
        #[arg(long)]
        non_voting: bool,
        #[command(flatten)]
        remote: Remote,
    },
    /// Check that a node name is free, and print a join token for that name
    #[command(
        after_help = "Example:\n  TOKEN=$(tandem cluster add n4)    # then, on n4: tandem cluster join $TOKEN \
            --config FILE"
    )]
    Add {
        /// The new node's name, which must match `node.name` in its configuration file
        node: String,
        /// The new node's role. A `full` node votes and handles calls; a `witness` votes but handles no calls
        #[arg(long, value_enum, default_value_t = RoleArg::Full)]
        role: RoleArg,
        /// The new full node handles calls but does not vote, so that no commit waits for it
        #[arg(long)]
        non_voting: bool,
        #[command(flatten)]
        remote: Remote,
    },
    /// Initialise the data directory of a new node: authenticate the cluster with a join token and obtain the node's
    /// certificate
    #[command(after_help = "Example:\n  tandem cluster join TOKEN --config /etc/tandem/tandem.toml")]
    Join {
        /// The join token, from `cluster invite` or `cluster add`
        token: String,
        /// The node's configuration file
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
        /// The output format
        #[arg(short, long, value_enum, default_value_t = Format::Table)]
        output: Format,
    },
    /// Show the members, the quorum, and which failures the cluster can survive
    #[command(after_help = "Example:\n  tandem cluster status -o json")]
    Status {
        /// Refresh every second and show recent events, until Ctrl-C
        #[arg(long)]
        watch: bool,
        #[command(flatten)]
        remote: Remote,
    },
    /// Promote a Raft learner to voter (a new node is promoted automatically, unless it is non-voting)
    #[command(after_help = "Example:\n  tandem cluster promote n4")]
    Promote {
        /// The node's name or ID
        node: String,
        #[command(flatten)]
        remote: Remote,
    },
    /// Remove a node permanently. It can rejoin only as a new node, with an empty data directory
    #[command(
        after_help = "Example, to replace a lost machine:\n  tandem cluster remove n3\n  tandem cluster invite    # \
            then run `cluster join` on the new machine, with an empty data directory"
    )]
    Remove {
        /// The node's name or ID
        node: String,
        #[command(flatten)]
        remote: Remote,
    },
    /// Transfer Raft leadership to a node
    #[command(after_help = "Example:\n  tandem cluster transfer-leader n2")]
    TransferLeader {
        /// The node's name or ID
        node: String,
        #[command(flatten)]
        remote: Remote,
    },
    /// Make this stopped node the only voter. This is an offline last resort for when all other voters are permanently
    /// lost
    #[command(
        after_help = "Example, on the surviving node (`tandem runbook quorum-lost` has the full procedure):\n  tandem \
            cluster force-quorum --config /etc/tandem/tandem.toml --lost n1 --lost n2"
    )]
    ForceQuorum {
        /// The node's configuration file
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
        /// A voter that is lost and powered off. Every other voter must be named
        #[arg(long, value_name = "NODE", required = true, num_args = 1..)]
        lost: Vec<String>,
        /// If this node was still fetching the history, first take those records from this backup, as `tandem restore`
        /// names it. The passphrase comes from TANDEM_PASSPHRASE
        #[arg(long, value_name = "FILE")]
        history_from: Option<PathBuf>,
        #[command(flatten)]
        bucket: super::BucketArgs,
        /// Go on without the old CDRs, ledger entries and other records that this node lacks. They are lost for good
        #[arg(long)]
        accept_missing_history: bool,
    },
    /// Print the DNS records by which a tenant's phones find the nodes and fail over between the sites
    #[command(after_help = "Example:\n  tandem cluster dns acme.example")]
    Dns {
        /// The tenant's SIP domain
        #[arg(value_name = "DOMAIN")]
        domain: String,
        #[command(flatten)]
        remote: Remote,
    },
    /// Generate a new cluster key and distribute it to all members; refused while a member is unreachable
    #[command(after_help = "Example:\n  tandem cluster rotate-key")]
    RotateKey {
        #[command(flatten)]
        remote: Remote,
    },
    /// Show cluster time beside the nodes' clocks, or set it to them
    #[command(
        after_help = "Example:\n  tandem cluster time          # check the clocks first\n  tandem cluster time --set"
    )]
    Time {
        /// Step cluster time forward or back to the nodes' clocks, and confirm it. Invoices and retention then go by
        /// that time, which cannot be undone
        #[arg(long)]
        set: bool,
        #[command(flatten)]
        remote: Remote,
    },
    /// Show the state machine version, hold it during an upgrade, or raise it
    #[command(
        after_help = "Example:\n  tandem cluster version --hold     # during the upgrade\n  tandem cluster \
        version --raise    # days later"
    )]
    Version {
        /// Keep the active version, so that the nodes can go back to the previous release
        #[arg(long)]
        hold: bool,
        /// End the hold, and activate the newest version that all nodes support. This cannot be undone
        #[arg(long, conflicts_with = "hold")]
        raise: bool,
        #[command(flatten)]
        remote: Remote,
    },
    /// Show survival mode, in which a node without a quorum keeps connecting calls, or turn it on or off
    #[command(after_help = "Example:\n  tandem cluster survival --on")]
    Survival {
        /// Let a node enter the mode 10 s after it has lost its quorum
        #[arg(long)]
        on: bool,
        /// Forbid the mode, and let the nodes return their allowances
        #[arg(long, conflicts_with = "on")]
        off: bool,
        /// Free the allowances of a node that is lost for good. If it still connects calls, balances can be overspent.
        /// At a terminal, it asks for confirmation
        #[arg(long, value_name = "NODE", conflicts_with_all = ["on", "off"])]
        release: Option<String>,
        #[command(flatten)]
        remote: Remote,
    },
    /// Show whether this cluster is a restored copy that holds back, or let it take its original's place
    #[command(after_help = "Example:\n  tandem cluster drill --end")]
    Drill {
        /// Register the trunks, and start mail, webhooks, feeds and payments. Stop the original first
        #[arg(long)]
        end: bool,
        #[command(flatten)]
        remote: Remote,
    },
    /// Replace the cluster's CA and all node certificates, while calls go on; refused while a member is unreachable
    #[command(after_help = "Example:\n  tandem cluster rotate-ca")]
    RotateCa {
        #[command(flatten)]
        remote: Remote,
    },
    /// Compare all nodes' state hashes at one Raft log position; fails if they differ or a node is unreachable
    #[command(after_help = "Example:\n  tandem cluster hash")]
    Hash {
        #[command(flatten)]
        remote: Remote,
    },
}
