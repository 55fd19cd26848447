//! The cluster and its nodes.

use std::path::PathBuf;

use clap::Subcommand;

use super::{Format, Remote, RoleArg};

#[derive(Debug, Subcommand)]
pub(crate) enum NodeCommand {
    /// Run the node in the foreground; Ctrl-C or SIGTERM hands its calls over and stops it, a second one stops it at once
    #[command(after_help = "Example:\n  tandem node run --config /etc/tandem/tandem.toml")]
    Run {
        /// The node's config
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
        /// Log in JSON, one object a line
        #[arg(long)]
        log_json: bool,
        /// The process is the worker of this guard, which starts it so
        #[arg(long, hide = true, value_name = "PID")]
        guarded_by: Option<u32>,
    },
    /// Empty a node before maintenance: it takes no new work, and its calls go to other nodes without being heard
    #[command(
        after_help = "Example:\n  tandem node drain n1 --reason 'new kernel'   and then, on the machine of n1:  systemctl restart tandem"
    )]
    Drain {
        /// Its name or id; the node that is asked, if left out
        node: Option<String>,
        /// What for, in a few words; `cluster status` shows them
        #[arg(long, value_name = "TEXT", default_value = "")]
        reason: String,
        /// Give up after so long, with the calls that are left where they are
        #[arg(long, value_name = "SECONDS", default_value_t = 60)]
        wait: u64,
        #[command(flatten)]
        remote: Remote,
    },
    /// Let a node that was emptied take work again (a restart does so too)
    #[command(after_help = "Example:\n  tandem node undrain n1")]
    Undrain {
        /// Its name or id; the node that is asked, if left out
        node: Option<String>,
        #[command(flatten)]
        remote: Remote,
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

#[derive(Debug, Subcommand)]
pub(crate) enum ClusterCommand {
    /// Prepare the data directory of a new cluster's first node, with the cluster's own CA; prints the operator's token
    #[command(after_help = "Example:\n  tandem cluster init --config /etc/tandem/tandem.toml")]
    Init {
        /// The node's config
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
        /// How to print it
        #[arg(short, long, value_enum, default_value_t = Format::Table)]
        output: Format,
    },
    /// Print a join token: for one node, once; a secret until then
    #[command(after_help = "Example:\n  TOKEN=$(tandem cluster invite)")]
    Invite {
        /// What the new node does
        #[arg(long, value_enum, default_value_t = RoleArg::Full)]
        role: RoleArg,
        #[command(flatten)]
        remote: Remote,
    },
    /// Print a join token for a node of this name, after looking that the name is free
    #[command(
        after_help = "Example:\n  TOKEN=$(tandem cluster add n4)    # and `tandem cluster join $TOKEN --config FILE` on n4's machine"
    )]
    Add {
        /// The name that it will have, as its config says
        node: String,
        /// What the new node does
        #[arg(long, value_enum, default_value_t = RoleArg::Full)]
        role: RoleArg,
        #[command(flatten)]
        remote: Remote,
    },
    /// Prepare the data directory of one more node: it trusts the cluster by the token, and gets its certificate
    #[command(after_help = "Example:\n  tandem cluster join TOKEN --config /etc/tandem/tandem.toml")]
    Join {
        /// What `cluster invite` printed
        token: String,
        /// The node's config
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
        /// How to print it
        #[arg(short, long, value_enum, default_value_t = Format::Table)]
        output: Format,
    },
    /// Members, quorum, what loss the cluster survives
    #[command(after_help = "Example:\n  tandem cluster status -o json")]
    Status {
        /// Again every second, with what happened last, until Ctrl-C
        #[arg(long)]
        watch: bool,
        #[command(flatten)]
        remote: Remote,
    },
    /// Make a learner a voter (a node that joins is promoted by itself once it has caught up)
    #[command(after_help = "Example:\n  tandem cluster promote n4")]
    Promote {
        /// Its name or id
        node: String,
        #[command(flatten)]
        remote: Remote,
    },
    /// Take a node out for good: its identity never comes back
    #[command(
        after_help = "Example, for a machine that is lost:\n  tandem cluster remove n3\n  tandem cluster invite    # and `cluster join` on the new machine, in an empty data directory"
    )]
    Remove {
        /// Its name or id
        node: String,
        #[command(flatten)]
        remote: Remote,
    },
    /// Hand leadership to a node
    #[command(after_help = "Example:\n  tandem cluster transfer-leader n2")]
    TransferLeader {
        /// Its name or id
        node: String,
        #[command(flatten)]
        remote: Remote,
    },
    /// Last resort, offline: make this stopped node a cluster of its own, when all other voters are lost for good
    #[command(
        after_help = "Example, on the survivor (deploy/runbooks/quorum-lost.md has the whole way):\n  tandem cluster force-quorum --config /etc/tandem/tandem.toml --lost n1 --lost n2"
    )]
    ForceQuorum {
        /// The node's config
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
        /// A voter that is lost and switched off; each must be named
        #[arg(long, value_name = "NODE", required = true, num_args = 1..)]
        lost: Vec<String>,
    },
    /// Draw a new cluster key and hand it to every member; refused while one of them can't be reached
    #[command(after_help = "Example:\n  tandem cluster rotate-key")]
    RotateKey {
        #[command(flatten)]
        remote: Remote,
    },
    /// The state hash at one log position on every node; fails if they differ or a node can't be reached
    #[command(after_help = "Example:\n  tandem cluster hash")]
    Hash {
        #[command(flatten)]
        remote: Remote,
    },
}
