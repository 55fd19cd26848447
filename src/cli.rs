//! The command line.

mod billing;
mod cluster;
mod devices;

use std::path::PathBuf;

use clap::builder::PossibleValuesParser;
use clap::{Args, Parser, Subcommand, ValueEnum};
use clap_complete::Shell;
use tandem_state::config::LISTS;

pub(crate) use billing::{
    AccountCommand, BlocksCommand, EntryArgs, ExplainCommand, ImportArgs, InvoiceCommand, RatesCommand,
};
pub(crate) use cluster::{ClusterCommand, NodeCommand};
pub(crate) use devices::{DevicesCommand, Usual};

/// A multi-tenant telephone switch: one binary, started on three nodes.
#[derive(Debug, Parser)]
#[command(name = "tandem", version, max_term_width = 120, arg_required_else_help = true)]
#[command(
    after_help = "Example:\n  tandem demo                  three nodes on this machine, ready to be called"
)]
pub(crate) struct Cli {
    #[command(subcommand)]
    pub(crate) command: Command,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Three real nodes on this machine, with two tenants and ten extensions each
    Demo(DemoArgs),
    /// This machine's node
    #[command(subcommand, after_help = "Example:\n  tandem node run --config /etc/tandem/tandem.toml")]
    Node(NodeCommand),
    /// Members of the cluster, its state, new members
    #[command(subcommand, after_help = "Example:\n  tandem cluster status --watch")]
    Cluster(ClusterCommand),
    /// Add and change in the replicated configuration what a file says; prints what changes
    #[command(after_help = "Example:\n  tandem apply -f acme.yaml --dry-run")]
    Apply {
        /// The file, YAML or JSON; `-` reads standard input
        #[arg(short, long, value_name = "FILE")]
        file: PathBuf,
        /// Only say what would change
        #[arg(long)]
        dry_run: bool,
        /// Remove what the file's lists leave out, and say first what that is; refused while some of it has calls
        #[arg(long)]
        prune: bool,
        #[command(flatten)]
        remote: Remote,
    },
    /// Print the replicated configuration as a file for `apply`, with digests for passwords
    #[command(after_help = "Example:\n  tandem export > backup.yaml")]
    Export {
        /// Also secrets that can be used as they stand, such as those of devices
        #[arg(long)]
        with_secrets: bool,
        #[command(flatten)]
        remote: Remote,
    },
    /// The configuration: tenants and what belongs to one, trunks, tokens
    #[command(after_help = "Examples:\n  tandem list tenants\n  tandem list extensions --tenant acme")]
    List {
        /// Of which noun
        #[arg(value_parser = PossibleValuesParser::new(LISTS.iter().map(|(list, ..)| *list)))]
        list: String,
        /// Whose; tenants, trunks and tokens are listed without it
        #[arg(long)]
        tenant: Option<String>,
        #[command(flatten)]
        remote: Remote,
    },
    /// Calls that are up
    #[command(after_help = "Example:\n  tandem calls --tenant acme")]
    Calls {
        /// Of this tenant only
        #[arg(long)]
        tenant: Option<String>,
        #[command(flatten)]
        remote: Remote,
    },
    /// One call
    #[command(subcommand, after_help = "Example:\n  tandem call hangup 0123456789abcdef0123456789abcdef")]
    Call(CallCommand),
    /// Registered phones
    #[command(after_help = "Example:\n  tandem registrations --tenant acme -o json")]
    Registrations {
        /// Of this tenant only
        #[arg(long)]
        tenant: Option<String>,
        /// Those that may not register, and why
        #[arg(long)]
        refused: bool,
        #[command(flatten)]
        remote: Remote,
    },
    /// Carriers by which calls go out and come in
    #[command(after_help = "Example:\n  tandem trunks")]
    Trunks {
        #[command(flatten)]
        remote: Remote,
    },
    /// Hosts that tried too many passwords
    #[command(subcommand, after_help = "Example:\n  tandem bans list")]
    Bans(BansCommand),
    /// What a tenant has, and what is set aside for its calls
    #[command(after_help = "Example:\n  tandem balance acme")]
    Balance {
        /// Whose; all who pay for calls, when left out
        tenant: Option<String>,
        #[command(flatten)]
        remote: Remote,
    },
    /// Change a tenant's balance, and see what changed it
    #[command(
        subcommand,
        after_help = "Example:\n  tandem account top-up acme 25.00 --reason 'transfer 4711'"
    )]
    Account(AccountCommand),
    /// Extensions that call nobody outside, because they did what a stolen password does
    #[command(subcommand, after_help = "Example:\n  tandem blocks list")]
    Blocks(BlocksCommand),
    /// Price lists of carriers and of your own
    #[command(
        subcommand,
        after_help = "Example:\n  tandem rates import january.csv --deck carrier-a --dry-run"
    )]
    Rates(RatesCommand),
    /// Invoices of months that are over
    #[command(after_help = "Example:\n  tandem invoices --tenant acme")]
    Invoices {
        /// Of this tenant only
        #[arg(long)]
        tenant: Option<String>,
        #[command(flatten)]
        remote: Remote,
    },
    /// One invoice
    #[command(subcommand, after_help = "Example:\n  tandem invoice show 17 --pdf invoice.pdf")]
    Invoice(InvoiceCommand),
    /// Why? What would become of a call, step by step, without placing it
    #[command(
        subcommand,
        after_help = "Example:\n  tandem explain call --tenant acme --from 101 --to 02079460123"
    )]
    Explain(ExplainCommand),
    /// Call detail records, newest first
    #[command(after_help = "Example:\n  tandem cdrs --tenant acme --since 24h --layout csv > yesterday.csv")]
    Cdrs(CdrsArgs),
    /// What phones and nodes said to each other
    #[command(subcommand, after_help = "Example:\n  tandem sip trace --number 101")]
    Sip(SipCommand),
    /// What to do at 3 a.m.: a runbook of this release, or their names
    #[command(after_help = "Example:\n  tandem runbook node-lost")]
    Runbook {
        /// Such as node-lost
        name: Option<String>,
    },
    /// Print what a shell needs to complete this program's commands; the Debian package brings it along
    #[command(after_help = "Example:\n  source <(tandem completion bash)")]
    Completion {
        /// Which shell's
        shell: Shell,
    },
    /// Clock, disk flush time, ports, DNS, quorum, versions: what is wrong on each node, and the next step
    #[command(after_help = "Example:\n  tandem doctor --api http://127.0.0.1:8080")]
    Doctor {
        #[command(flatten)]
        remote: Remote,
    },
    /// Write the whole cluster's state and archive into a file, sealed by a passphrase (TANDEM_PASSPHRASE), while it runs
    #[command(after_help = "Example:\n  TANDEM_PASSPHRASE=... tandem backup /mnt/backup/tandem-2026-11-25")]
    Backup {
        /// The file; it must not be there yet
        #[arg(value_name = "FILE")]
        file: PathBuf,
        #[command(flatten)]
        remote: Remote,
    },
    /// Make a new cluster's first node out of a backup, offline; prints the new cluster's id
    #[command(
        after_help = "Example:\n  TANDEM_PASSPHRASE=... tandem restore /mnt/backup/tandem-2026-11-25 --config /etc/tandem/tandem.toml"
    )]
    Restore {
        /// What `tandem backup` wrote
        #[arg(value_name = "FILE")]
        file: PathBuf,
        /// The node's config; its data directory must be empty
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
    },
    /// Bring over the CDRs that a lost node's data directory has and the cluster has not
    #[command(after_help = "Example, after `cluster force-quorum`:\n  tandem salvage /mnt/n1/var/lib/tandem")]
    Salvage {
        /// The data directory of a node that is stopped and stays so, or a copy: it has to be writable
        #[arg(value_name = "DIR")]
        data: PathBuf,
        #[command(flatten)]
        remote: Remote,
    },
    /// Lists of desk phones
    #[command(subcommand, after_help = "Example:\n  tandem devices import phones.csv --tenant acme")]
    Devices(DevicesCommand),
    /// Prompts and other files of a tenant
    #[command(subcommand, after_help = "Example:\n  tandem objects put --tenant acme our-menu menu.wav")]
    Objects(ObjectsCommand),
    /// API tokens
    #[command(subcommand, after_help = "Example:\n  tandem token create --tenant acme")]
    Token(TokenCommand),
}

#[derive(Debug, Subcommand)]
pub(crate) enum CallCommand {
    /// One call with its legs
    #[command(after_help = "Example:\n  tandem call show 0123456789abcdef0123456789abcdef")]
    Show {
        /// From `tandem calls`
        id: String,
        #[command(flatten)]
        remote: Remote,
    },
    /// End a call, wherever its node is
    #[command(after_help = "Example:\n  tandem call hangup 0123456789abcdef0123456789abcdef")]
    Hangup {
        /// From `tandem calls`
        id: String,
        #[command(flatten)]
        remote: Remote,
    },
}

/// What is seen of SIP.
#[derive(Debug, Subcommand)]
pub(crate) enum SipCommand {
    /// The last messages of a call, a number or a phone's address, from all nodes, as a ladder
    #[command(
        after_help = "Examples:\n  tandem sip trace --number 101\n  tandem sip trace --ip 203.0.113.7 --pcap phone.pcap"
    )]
    Trace(TraceArgs),
}

#[derive(Debug, Args)]
#[group(required = true, multiple = true, args = ["call", "number", "ip"])]
pub(crate) struct TraceArgs {
    /// From `tandem calls`
    #[arg(long)]
    pub(crate) call: Option<String>,
    /// Who calls, is called or registers
    #[arg(long)]
    pub(crate) number: Option<String>,
    /// Where a phone is
    #[arg(long)]
    pub(crate) ip: Option<String>,
    /// Print whole messages below the ladder
    #[arg(long)]
    pub(crate) full: bool,
    /// Write them into this file, for Wireshark
    #[arg(long, value_name = "FILE")]
    pub(crate) pcap: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) remote: Remote,
}

/// What is done with files.
#[derive(Debug, Subcommand)]
pub(crate) enum ObjectsCommand {
    /// Keep a file under a name, by which callflows find it: `prompt: NAME`. A sound is WAV with PCM, A-law or mu-law
    #[command(after_help = "Example:\n  tandem objects put --tenant acme our-menu menu.wav")]
    Put {
        /// Whose
        #[arg(long)]
        tenant: String,
        /// Such as our-menu. One of a prompt that ships (welcome, goodbye, ...) takes that one's place
        name: String,
        /// The file
        file: PathBuf,
        #[command(flatten)]
        remote: Remote,
    },
    /// Fetch a file
    #[command(after_help = "Example:\n  tandem objects get --tenant acme our-menu copy.wav")]
    Get {
        /// Whose
        #[arg(long)]
        tenant: String,
        /// From `tandem objects list`
        name: String,
        /// Where to write it; standard output if left out
        file: Option<PathBuf>,
        #[command(flatten)]
        remote: Remote,
    },
    /// All of them
    #[command(after_help = "Example:\n  tandem objects list --tenant acme")]
    List {
        /// Whose
        #[arg(long)]
        tenant: String,
        #[command(flatten)]
        remote: Remote,
    },
    /// Remove a file; refused while a callflow names it
    #[command(after_help = "Example:\n  tandem objects remove --tenant acme our-menu")]
    Remove {
        /// Whose
        #[arg(long)]
        tenant: String,
        /// From `tandem objects list`
        name: String,
        #[command(flatten)]
        remote: Remote,
    },
}

/// What is done about banned hosts.
#[derive(Debug, Subcommand)]
pub(crate) enum BansCommand {
    /// All of them, and until when
    #[command(after_help = "Example:\n  tandem bans list")]
    List {
        #[command(flatten)]
        remote: Remote,
    },
    /// Let a host ask again
    #[command(after_help = "Example:\n  tandem bans lift 203.0.113.7")]
    Lift {
        /// From `tandem bans list`
        address: String,
        #[command(flatten)]
        remote: Remote,
    },
}

/// What a token may do: nobody gets all rights by leaving something out.
#[derive(Debug, Args)]
#[group(required = true, multiple = true)]
pub(crate) struct Rights {
    /// Bound to this tenant
    #[arg(long)]
    pub(crate) tenant: Option<String>,
    /// What it may do; without a tenant `operator`, which is everything
    #[arg(long, value_parser = ["operator", "reseller", "tenant_admin", "supervisor"])]
    pub(crate) role: Option<String>,
    /// A link to the console for this user: it works once, within a day
    #[arg(long, value_name = "EMAIL", conflicts_with_all = ["tenant", "role"])]
    pub(crate) user: Option<String>,
    /// An address from which this desk phone fetches its settings, once, within a day
    #[arg(long, value_name = "MAC", conflicts_with_all = ["tenant", "role", "user"])]
    pub(crate) device: Option<String>,
}

#[derive(Debug, Subcommand)]
pub(crate) enum TokenCommand {
    /// Make a token; it is printed once and never again
    #[command(
        after_help = "Example:\n  tandem token create --tenant acme --id acme-admin\n  tandem token create --role operator\n  tandem token create --user ann@acme.example\n  tandem token create --device 00:15:65:aa:bb:cc"
    )]
    Create {
        #[command(flatten)]
        rights: Rights,
        /// Its public name; drawn if left out
        #[arg(long)]
        id: Option<String>,
        #[command(flatten)]
        remote: Remote,
    },
    /// All tokens, without their secrets
    #[command(after_help = "Example:\n  tandem token list")]
    List {
        #[command(flatten)]
        remote: Remote,
    },
    /// Remove a token: it is refused from now on
    #[command(after_help = "Example:\n  tandem token revoke acme-admin")]
    Revoke {
        /// Its public name
        id: String,
        #[command(flatten)]
        remote: Remote,
    },
}

#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  tandem demo\n  tandem demo --dir /tmp/demo --file acme.yaml\n  tandem demo --public 192.0.2.10"
)]
pub(crate) struct DemoArgs {
    /// Where configs, data, logs and credentials go; started again on it, the cluster comes back with its state
    #[arg(long, value_name = "DIR", default_value = "./demo-data")]
    pub(crate) dir: PathBuf,
    /// Apply this file instead of the two made-up tenants
    #[arg(long, value_name = "FILE")]
    pub(crate) file: Option<PathBuf>,
    /// Without the colleague who calls whoever opens the link
    #[arg(long)]
    pub(crate) no_people: bool,
    /// The first three numbers of the nodes' addresses (SUBNET.1 to SUBNET.3): another one runs a second demo beside
    #[arg(long, value_name = "A.B.C", default_value = "127.0.0", value_parser = loopback_subnet)]
    pub(crate) subnet: String,
    /// An address of this machine by which phones and browsers on other machines reach the demo, by HTTPS; nobody else can be kept out but
    /// by a firewall
    #[arg(long, value_name = "ADDRESS")]
    pub(crate) public: Option<std::net::Ipv4Addr>,
}

#[derive(Debug, Args)]
pub(crate) struct CdrsArgs {
    /// Of this tenant only
    #[arg(long)]
    pub(crate) tenant: Option<String>,
    /// Begun at this time or later: RFC 3339, a date, or a span back from now such as 90m, 24h, 7d
    #[arg(long, value_name = "TIME")]
    pub(crate) since: Option<String>,
    /// Begun before this time
    #[arg(long, value_name = "TIME")]
    pub(crate) until: Option<String>,
    /// At most so many
    #[arg(long, value_name = "N")]
    pub(crate) limit: Option<usize>,
    /// A fixed layout instead of --output: classic is tab separated in the tenant's time zone
    #[arg(long, value_enum)]
    pub(crate) layout: Option<Layout>,
    #[command(flatten)]
    pub(crate) remote: Remote,
}

/// Where to ask and how to print. The token comes from TANDEM_TOKEN or ~/.config/tandem/token.
#[derive(Debug, Args)]
pub(crate) struct Remote {
    /// A node's HTTP API; several, separated by commas, are tried in turn
    #[arg(long, value_name = "URL", env = "TANDEM_API", default_value = "http://127.0.0.1:8080")]
    pub(crate) api: String,
    /// How to print it
    #[arg(short, long, value_enum)]
    pub(crate) output: Option<Format>,
}

impl Remote {
    pub(crate) fn format(&self) -> Format {
        self.output.unwrap_or(Format::Table)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Format {
    Table,
    Json,
    Yaml,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Layout {
    Classic,
    Json,
    Csv,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum RoleArg {
    Full,
    Witness,
}

fn loopback_subnet(text: &str) -> Result<String, String> {
    let first = format!("{text}.1").parse::<std::net::Ipv4Addr>();
    match first {
        Ok(address) if address.is_loopback() => Ok(text.to_owned()),
        Ok(_) | Err(_) => Err("give three numbers beginning with 127, such as 127.0.1".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

    fn every(command: &clap::Command, path: &str, visit: &mut impl FnMut(&str, &clap::Command)) {
        visit(path, command);
        for inner in command.get_subcommands() {
            every(inner, &format!("{path} {}", inner.get_name()), visit);
        }
    }

    #[test]
    fn every_command_is_sound_and_its_help_has_an_example() {
        Cli::command().debug_assert();
        every(&Cli::command(), "tandem", &mut |path, command| {
            let help = command.get_after_help().map(ToString::to_string).unwrap_or_default();
            assert!(help.contains("Example"), "{path} has no example");
        });
    }

    #[test]
    fn a_demo_stays_on_the_loopback() {
        assert!(loopback_subnet("127.0.1").is_ok());
        assert!(loopback_subnet("10.0.0").is_err());
        assert!(loopback_subnet("127.0").is_err());
    }
}
