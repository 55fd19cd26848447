//! The command line. Doc comments on the clap types are the help text and the generated CLI reference.

mod billing;
pub(crate) mod call_control;
mod cluster;
pub(crate) mod commerce;
mod devices;
pub(crate) mod erase;
pub(crate) mod line_test;
pub(crate) mod quality;
pub(crate) mod sms;

use std::path::PathBuf;

use clap::builder::PossibleValuesParser;
use clap::{Args, Parser, Subcommand, ValueEnum};
use clap_complete::Shell;
use tandem_state::config::LISTS;

pub(crate) use billing::{
    AccountCommand, BlocksCommand, EntryArgs, ExplainCommand, ImportArgs, InvoiceCommand, RatesCommand,
};
pub(crate) use cluster::{ClusterCommand, NodeCommand};
pub(crate) use devices::{DeviceImportOptions, DevicesCommand};

/// A multi-tenant SIP softswitch that runs as a replicated cluster.
#[derive(Debug, Parser)]
#[command(name = "tandem", version, max_term_width = 120, arg_required_else_help = true)]
#[command(after_help = "Example:\n  tandem demo    # starts a three-node cluster on this machine")]
pub(crate) struct Cli {
    #[command(subcommand)]
    pub(crate) command: Command,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Run a cluster on this machine, by default of three nodes, with two tenants of ten extensions each
    Demo(DemoArgs),
    /// Run or drain a node, or move its data
    #[command(subcommand, after_help = "Example:\n  tandem node run --config /etc/tandem/tandem.toml")]
    Node(NodeCommand),
    /// Create a cluster, manage its members and show its status
    #[command(subcommand, after_help = "Example:\n  tandem cluster status --watch")]
    Cluster(ClusterCommand),
    /// Create and update configuration from a file, and print the changes
    #[command(after_help = "Example:\n  tandem apply -f acme.yaml --dry-run")]
    Apply {
        /// The apply file, in YAML or JSON; `-` reads standard input
        #[arg(short, long, value_name = "FILE")]
        file: PathBuf,
        /// Print the changes without making them
        #[arg(long)]
        dry_run: bool,
        /// Also delete the entries that are missing from each list in the file. Prints them first, without asking for
        /// confirmation. Refused if one of them has active calls
        #[arg(long)]
        prune: bool,
        #[command(flatten)]
        remote: Remote,
    },
    /// Print the configuration as a file for `apply`, with passwords as digests
    #[command(after_help = "Example:\n  tandem export > backup.yaml")]
    Export {
        /// Include clear-text secrets, such as trunk passwords and device secrets
        #[arg(long)]
        with_secrets: bool,
        #[command(flatten)]
        remote: Remote,
    },
    /// List configuration resources, such as tenants, extensions or trunks
    #[command(after_help = "Examples:\n  tandem list tenants\n  tandem list extensions --tenant acme")]
    List {
        /// The resource type
        #[arg(value_parser = PossibleValuesParser::new(LISTS.iter().map(|(list, ..)| *list)))]
        list: String,
        /// The tenant that owns the resources. Omit it for the provider's resources, such as tenants, trunks and tokens
        #[arg(long)]
        tenant: Option<String>,
        #[command(flatten)]
        remote: Remote,
    },
    /// List active calls
    #[command(after_help = "Example:\n  tandem calls --tenant acme")]
    Calls {
        /// Show only this tenant's calls
        #[arg(long)]
        tenant: Option<String>,
        #[command(flatten)]
        remote: Remote,
    },
    /// Show or hang up an active call
    #[command(subcommand, after_help = "Example:\n  tandem call hangup 0123456789abcdef0123456789abcdef")]
    Call(CallCommand),
    /// List registered phones
    #[command(after_help = "Example:\n  tandem registrations --tenant acme -o json")]
    Registrations {
        /// Show only this tenant's registrations
        #[arg(long)]
        tenant: Option<String>,
        /// List the failed registrations of the last 24 hours instead, each with a remedy
        #[arg(long)]
        refused: bool,
        #[command(flatten)]
        remote: Remote,
    },
    /// List SIP trunks
    #[command(after_help = "Example:\n  tandem trunks")]
    Trunks {
        #[command(flatten)]
        remote: Remote,
    },
    /// List or lift bans of IP addresses with too many failed logins
    #[command(subcommand, after_help = "Example:\n  tandem bans list")]
    Bans(BansCommand),
    /// Show a tenant's balance and the amount reserved for its active calls
    #[command(after_help = "Example:\n  tandem balance acme")]
    Balance {
        /// The tenant. If omitted, lists all tenants that have an account
        tenant: Option<String>,
        #[command(flatten)]
        remote: Remote,
    },
    /// Change a tenant's balance, re-rate its calls or show its ledger
    #[command(
        subcommand,
        after_help = "Example:\n  tandem account top-up acme 25.00 --reason 'transfer 4711'"
    )]
    Account(AccountCommand),
    /// List or unblock extensions that fraud detection has barred from outbound calls
    #[command(subcommand, after_help = "Example:\n  tandem blocks list")]
    Blocks(BlocksCommand),
    /// Import rate decks and manage their versions
    #[command(
        subcommand,
        after_help = "Example:\n  tandem rates import january.csv --deck carrier-a --dry-run"
    )]
    Rates(RatesCommand),
    /// List invoices
    #[command(after_help = "Example:\n  tandem invoices --tenant acme")]
    Invoices {
        /// Show only this tenant's invoices
        #[arg(long)]
        tenant: Option<String>,
        #[command(flatten)]
        remote: Remote,
    },
    /// Show, download, credit or preview an invoice
    #[command(subcommand, after_help = "Example:\n  tandem invoice show 17 --pdf invoice.pdf")]
    Invoice(InvoiceCommand),
    #[command(flatten)]
    Commerce(commerce::CommerceCommand),
    /// Send an SMS, or list a tenant's SMS
    #[command(subcommand, after_help = "Example:\n  tandem sms list --tenant acme")]
    Sms(sms::SmsCommand),
    #[command(flatten)]
    Person(erase::PersonCommand),
    /// Show how a call would be routed and rated, without placing it
    #[command(
        subcommand,
        after_help = "Example:\n  tandem explain call --tenant acme --from 101 --to 02079460123"
    )]
    Explain(ExplainCommand),
    /// List call detail records (CDRs), newest first
    #[command(after_help = "Example:\n  tandem cdrs --tenant acme --since 24h --layout csv > yesterday.csv")]
    Cdrs(CdrsArgs),
    /// Show audio quality by phone model, firmware, site or carrier
    #[command(after_help = "Example:\n  tandem quality --by firmware --since 30d")]
    Quality(quality::QualityArgs),
    /// Trace SIP messages
    #[command(subcommand, after_help = "Example:\n  tandem sip trace --number 101")]
    Sip(SipCommand),
    /// Print one of this release's runbooks, or list them
    #[command(after_help = "Example:\n  tandem runbook node-lost")]
    Runbook {
        /// The runbook, such as node-lost. If omitted, lists all runbooks
        name: Option<String>,
    },
    /// Write the user guide for your customers as HTML, under your own name
    #[command(
        after_help = "Example:\n  tandem manual --name 'Example Telecom' --url https://pbx.example.net"
    )]
    Manual {
        /// The name of your service, which replaces "Tandem" in the text
        #[arg(long)]
        name: String,
        /// The address of your console and API, for the examples
        #[arg(long)]
        url: Option<String>,
        /// The folder to write to. It is created if necessary, and pages in it are overwritten
        #[arg(long, value_name = "DIR", default_value = "manual")]
        out: PathBuf,
    },
    /// Print a shell completion script (the Debian package installs these)
    #[command(after_help = "Example:\n  source <(tandem completion bash)")]
    Completion {
        /// The shell to generate the script for
        shell: Shell,
    },
    /// Measure this machine's connection with a line test's link: loss, jitter, MOS, and how many calls fit. It needs
    /// no token
    #[command(
        after_help = "Example:\n  tandem line-test https://n1.example.com:8080/line-test/SECRET --duration 8h"
    )]
    LineTest(line_test::LineTestArgs),
    /// Check each node's clock, disk flush time, ports, DNS, quorum and version, and suggest fixes
    #[command(after_help = "Example:\n  tandem doctor --api http://127.0.0.1:8080")]
    Doctor {
        #[command(flatten)]
        remote: Remote,
    },
    /// Back up a running cluster's state and archive to an encrypted file. The passphrase comes from TANDEM_PASSPHRASE
    /// or standard input
    #[command(after_help = "Example:\n  TANDEM_PASSPHRASE=... tandem backup /mnt/backup/tandem-2026-11-25")]
    Backup {
        /// The file to write; it must not exist
        #[arg(value_name = "FILE")]
        file: PathBuf,
        #[command(flatten)]
        remote: Remote,
    },
    /// Restore a backup, offline, as the first node of a new cluster, and print the new cluster's ID. The passphrase
    /// comes from TANDEM_PASSPHRASE or standard input
    #[command(
        after_help = "Examples:\n  TANDEM_PASSPHRASE=... tandem restore /mnt/backup/tandem-2026-11-25 --config \
            /etc/tandem/tandem.toml\n  TANDEM_PASSPHRASE=... tandem restore s3://tandem/production --s3-url \
            https://s3.example.com --config /etc/tandem/tandem.toml"
    )]
    Restore {
        /// A file that `tandem backup` wrote; s3://BUCKET/PREFIX for an object store's newest backup; or
        /// s3://BUCKET/PREFIX/backups/NAME
        #[arg(value_name = "FILE")]
        file: PathBuf,
        /// The S3 endpoint. The key comes from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY
        #[arg(long, value_name = "URL")]
        s3_url: Option<String>,
        /// The bucket's region
        #[arg(long, value_name = "REGION", default_value = "us-east-1")]
        s3_region: String,
        /// The node's configuration file; its data directory must be empty
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
    },
    /// Import the CDRs that the cluster lacks from a lost node's data directory
    #[command(after_help = "Example, after `cluster force-quorum`:\n  tandem salvage /mnt/n1/var/lib/tandem")]
    Salvage {
        /// The data directory of a permanently stopped node, or a copy of it; it must be writable
        #[arg(value_name = "DIR")]
        data: PathBuf,
        /// That node's storage key, if it is no longer where the node had it
        #[arg(long, value_name = "FILE")]
        storage_key: Option<PathBuf>,
        #[command(flatten)]
        remote: Remote,
    },
    /// Import desk phones for provisioning
    #[command(subcommand, after_help = "Example:\n  tandem devices import phones.csv --tenant acme")]
    Devices(DevicesCommand),
    /// Manage a tenant's prompts and other files
    #[command(subcommand, after_help = "Example:\n  tandem objects put --tenant acme our-menu menu.wav")]
    Objects(ObjectsCommand),
    /// Create, list and revoke API tokens
    #[command(subcommand, after_help = "Example:\n  tandem token create --tenant acme")]
    Token(TokenCommand),
}

#[derive(Debug, Subcommand)]
pub(crate) enum CallCommand {
    /// Show a call and its legs
    #[command(after_help = "Example:\n  tandem call show 0123456789abcdef0123456789abcdef")]
    Show {
        /// The call ID, from `tandem calls`
        id: String,
        #[command(flatten)]
        remote: Remote,
    },
    /// Hang up a call on any node
    #[command(after_help = "Example:\n  tandem call hangup 0123456789abcdef0123456789abcdef")]
    Hangup {
        /// The call ID, from `tandem calls`
        id: String,
        #[command(flatten)]
        remote: Remote,
    },
    #[command(flatten)]
    Control(call_control::ControlCommand),
}

/// The subcommands of `tandem sip`.
#[derive(Debug, Subcommand)]
pub(crate) enum SipCommand {
    /// Show the recent SIP messages of a call, number or IP address, from all nodes, as a ladder diagram
    #[command(
        after_help = "Examples:\n  tandem sip trace --number 101\n  tandem sip trace --ip 203.0.113.7 --pcap phone.pcap"
    )]
    Trace(TraceArgs),
}

#[derive(Debug, Args)]
#[group(required = true, multiple = true, args = ["call", "number", "ip"])]
pub(crate) struct TraceArgs {
    /// The call ID, from `tandem calls`
    #[arg(long)]
    pub(crate) call: Option<String>,
    /// The number of a caller, a callee or a registering extension
    #[arg(long)]
    pub(crate) number: Option<String>,
    /// The IP address of a phone or carrier
    #[arg(long)]
    pub(crate) ip: Option<String>,
    /// Print the full messages below the diagram
    #[arg(long)]
    pub(crate) full: bool,
    /// Write the messages to this pcap file for Wireshark, instead of printing them
    #[arg(long, value_name = "FILE")]
    pub(crate) pcap: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) remote: Remote,
}

/// The subcommands of `tandem objects`.
#[derive(Debug, Subcommand)]
pub(crate) enum ObjectsCommand {
    /// Upload a file. Call flows refer to it as `prompt: NAME`. Audio is WAV, MP3, M4A, OGG or FLAC, up to 128 MiB
    /// and 15 minutes. A fax is a PDF, up to 32 MiB and 200 pages
    #[command(after_help = "Example:\n  tandem objects put --tenant acme our-menu menu.wav")]
    Put {
        /// The tenant that owns the file
        #[arg(long)]
        tenant: String,
        /// The name to store it under, such as our-menu. The name of a built-in prompt (welcome, goodbye, ...)
        /// overrides that prompt
        name: String,
        /// The file to upload
        file: PathBuf,
        #[command(flatten)]
        remote: Remote,
    },
    /// Download a file
    #[command(after_help = "Example:\n  tandem objects get --tenant acme our-menu copy.wav")]
    Get {
        /// The tenant that owns the file
        #[arg(long)]
        tenant: String,
        /// The file's name, from `tandem objects list`
        name: String,
        /// The path to write to. If omitted, writes to standard output
        file: Option<PathBuf>,
        #[command(flatten)]
        remote: Remote,
    },
    /// List a tenant's files
    #[command(after_help = "Example:\n  tandem objects list --tenant acme")]
    List {
        /// The tenant that owns the files
        #[arg(long)]
        tenant: String,
        #[command(flatten)]
        remote: Remote,
    },
    /// Delete a file; refused while a call flow refers to it
    #[command(after_help = "Example:\n  tandem objects remove --tenant acme our-menu")]
    Remove {
        /// The tenant that owns the file
        #[arg(long)]
        tenant: String,
        /// The file's name, from `tandem objects list`
        name: String,
        #[command(flatten)]
        remote: Remote,
    },
}

/// The subcommands of `tandem bans`.
#[derive(Debug, Subcommand)]
pub(crate) enum BansCommand {
    /// List banned addresses and when their bans expire
    #[command(after_help = "Example:\n  tandem bans list")]
    List {
        #[command(flatten)]
        remote: Remote,
    },
    /// Lift the ban of an address
    #[command(after_help = "Example:\n  tandem bans lift 203.0.113.7")]
    Lift {
        /// The IP address, from `tandem bans list`
        address: String,
        #[command(flatten)]
        remote: Remote,
    },
}

/// A token's permissions. One flag is required, so that omitting them all cannot create an operator token.
#[derive(Debug, Args)]
#[group(required = true, multiple = true)]
pub(crate) struct TokenScope {
    /// Restrict the token to this tenant. The default role is then `tenant_admin`
    #[arg(long)]
    pub(crate) tenant: Option<String>,
    /// The token's role. `operator` has full access and takes no --tenant; the other roles require --tenant
    #[arg(long, value_parser = ["operator", "reseller", "tenant_admin", "supervisor"])]
    pub(crate) role: Option<String>,
    /// Create a console login link for this user. It works once, within 24 hours
    #[arg(long, value_name = "EMAIL", conflicts_with_all = ["tenant", "role"])]
    pub(crate) user: Option<String>,
    /// Create a provisioning URL for this desk phone. It works once, within 24 hours
    #[arg(long, value_name = "MAC", conflicts_with_all = ["tenant", "role", "user"])]
    pub(crate) device: Option<String>,
    /// Create a provisioning URL for all desk phones of --tenant, for DHCP option 66. It works once for each new phone
    #[arg(long, requires = "tenant", conflicts_with_all = ["role", "user", "device"])]
    pub(crate) provisioning: bool,
}

#[derive(Debug, Subcommand)]
pub(crate) enum TokenCommand {
    /// Create a token; its secret is printed only once
    #[command(
        after_help = "Example:\n  tandem token create --tenant acme --id acme-admin\n  tandem token create --role \
            operator\n  tandem token create --user ann@acme.example\n  tandem token create --device \
            00:15:65:aa:bb:cc\n  tandem token create --tenant acme --provisioning"
    )]
    Create {
        #[command(flatten)]
        rights: TokenScope,
        /// The token's public ID. If omitted, a random one is generated
        #[arg(long)]
        id: Option<String>,
        #[command(flatten)]
        remote: Remote,
    },
    /// List tokens, without their secrets
    #[command(after_help = "Example:\n  tandem token list")]
    List {
        #[command(flatten)]
        remote: Remote,
    },
    /// Revoke a token
    #[command(after_help = "Example:\n  tandem token revoke acme-admin")]
    Revoke {
        /// The token's public ID, from `tandem token list`
        id: String,
        #[command(flatten)]
        remote: Remote,
    },
}

#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  tandem demo\n  tandem demo --dir /tmp/demo --file acme.yaml\n  tandem demo --public \
        192.0.2.10"
)]
pub(crate) struct DemoArgs {
    /// The directory for configuration files, data, logs and credentials. A demo that is restarted on it keeps its
    /// state
    #[arg(long, value_name = "DIR", default_value = "./demo-data")]
    pub(crate) dir: PathBuf,
    /// The nodes and their sites. `two-plus-one` has two full nodes in east and one in west. `witness` has one full
    /// node in each and a witness in north, and `witness-five` has two in each and a witness
    #[arg(long, value_enum, default_value = "two-plus-one")]
    pub(crate) layout: DemoLayout,
    /// Apply this file instead of creating the two example tenants
    #[arg(long, value_name = "FILE")]
    pub(crate) file: Option<PathBuf>,
    /// Give a new cluster sample data: customers, two simulated carriers, CDRs since the start of last month, invoices,
    /// voicemail and some live calls
    #[arg(long, conflicts_with = "file")]
    pub(crate) sample_data: bool,
    /// Start a sandbox with a fake number supplier, payment gateway, redirect service and mail relay, and set up
    /// products, plans and a sign-up page that use it; `--sample-data` includes this
    #[arg(long)]
    pub(crate) sandbox: bool,
    /// Write the sample data into the first node's new data directory, and exit; only the demo passes this flag
    #[arg(long, hide = true)]
    pub(crate) write_sample_history: bool,
    /// Do not start the simulated colleague, who calls the browser that opens the console link, or the live calls of
    /// the sample data
    #[arg(long)]
    pub(crate) no_people: bool,
    /// The first three octets of the nodes' loopback addresses (A.B.C.1 and up). Change it to run a second demo
    #[arg(long, value_name = "A.B.C", default_value = "127.0.0", value_parser = loopback_subnet)]
    pub(crate) subnet: String,
    /// Make the demo reachable from other machines at this local IPv4 address, with HTTPS for the console. Only a
    /// firewall can restrict who connects
    #[arg(long, value_name = "ADDRESS")]
    pub(crate) public: Option<std::net::Ipv4Addr>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum DemoLayout {
    TwoPlusOne,
    Witness,
    WitnessFive,
}

#[derive(Debug, Args)]
pub(crate) struct CdrsArgs {
    /// Show only this tenant's CDRs
    #[arg(long)]
    pub(crate) tenant: Option<String>,
    /// Show calls that started at or after this time: an RFC 3339 time, a date (UTC), or a duration before now, such as
    /// 90m, 24h or 7d
    #[arg(long, value_name = "TIME")]
    pub(crate) since: Option<String>,
    /// Show calls that started before this time; same formats as --since
    #[arg(long, value_name = "TIME")]
    pub(crate) until: Option<String>,
    /// Show calls from or to this extension or phone number
    #[arg(long)]
    pub(crate) number: Option<String>,
    /// Show calls that this trunk carried
    #[arg(long, value_name = "NAME")]
    pub(crate) trunk: Option<String>,
    /// Show calls with this status
    #[arg(long, value_parser = ["answered", "not_answered"])]
    pub(crate) status: Option<String>,
    /// Show calls with this hangup cause, such as busy
    #[arg(long)]
    pub(crate) cause: Option<String>,
    /// Show calls with a media fault, and describe each fault. A code such as no_rtp selects one kind
    #[arg(long, value_name = "CODE", num_args = 0..=1, default_missing_value = "any")]
    pub(crate) fault: Option<String>,
    /// Write CSV with these comma-separated CDR fields, such as start,to,sip_code,pdd_ms,cost,carrier_cost
    #[arg(long, value_name = "FIELDS", value_delimiter = ',')]
    pub(crate) columns: Vec<String>,
    /// The maximum number of CDRs
    #[arg(long, value_name = "N")]
    pub(crate) limit: Option<usize>,
    /// Use a fixed export layout instead of --output. `classic` is tab-separated, with times in the tenant's time zone
    #[arg(long, value_enum)]
    pub(crate) layout: Option<Layout>,
    #[command(flatten)]
    pub(crate) remote: Remote,
}

/// The API address and the output format. The token comes from TANDEM_TOKEN or ~/.config/tandem/token.
#[derive(Debug, Args)]
pub(crate) struct Remote {
    /// The URL of a node's HTTP API. Several comma-separated URLs are tried in order
    #[arg(long, value_name = "URL", env = "TANDEM_API", default_value = "http://127.0.0.1:8080")]
    pub(crate) api: String,
    /// The output format. The default is `table`, or `yaml` for `export`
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
        Ok(_) | Err(_) => Err("give three octets that start with 127, such as 127.0.1".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

    fn visit_all(command: &clap::Command, path: &str, visit: &mut impl FnMut(&str, &clap::Command)) {
        visit(path, command);
        for inner in command.get_subcommands() {
            visit_all(inner, &format!("{path} {}", inner.get_name()), visit);
        }
    }

    #[test]
    fn every_command_is_valid_and_its_help_has_an_example() {
        Cli::command().debug_assert();
        visit_all(&Cli::command(), "tandem", &mut |path, command| {
            let help = command.get_after_help().map(ToString::to_string).unwrap_or_default();
            assert!(help.contains("Example"), "{path} has no example");
        });
    }

    #[test]
    fn the_demo_subnet_must_be_a_loopback_subnet() {
        assert!(loopback_subnet("127.0.1").is_ok());
        assert!(loopback_subnet("10.0.0").is_err());
        assert!(loopback_subnet("127.0").is_err());
    }
}
