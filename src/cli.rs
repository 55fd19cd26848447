//! The command line. Doc comments on the clap types are the help text and the generated CLI reference.

mod access;
pub(crate) mod accounting;
mod billing;
pub(crate) mod bulk;
pub(crate) mod call_control;
mod calls;
mod cdrs;
pub(crate) mod certificates;
pub(crate) mod changes;
mod cluster;
pub(crate) mod commerce;
pub(crate) mod compliance;
mod contracts;
pub(crate) mod debits;
mod delete;
mod demo;
mod devices;
pub(crate) mod erase;
pub(crate) mod history;
pub(crate) mod import;
pub(crate) mod line_test;
mod objects;
mod people;
pub(crate) mod quality;
pub(crate) mod setup;
pub(crate) mod sms;
pub(crate) mod tenant;
mod trash;
pub(crate) mod trunks;

use std::path::PathBuf;

use clap::builder::PossibleValuesParser;
use clap::{Args, Parser, Subcommand, ValueEnum};
use clap_complete::Shell;
use tandem_state::config::LISTS;

pub(crate) use access::{BansCommand, TokenCommand, TokenScope};
pub(crate) use billing::{
    AccountCommand, BlocksCommand, EntryArgs, ExplainCommand, ImportArgs, InvoiceCommand, InvoiceFilter,
    RatesCommand,
};
pub(crate) use calls::{CallCommand, SipCommand, TraceArgs};
pub(crate) use cdrs::{CdrsArgs, Layout};
pub(crate) use cluster::{ClusterCommand, NodeCommand};
pub(crate) use contracts::ContractCommand;
pub(crate) use delete::DeleteArgs;
pub(crate) use demo::{DemoArgs, DemoLayout};
pub(crate) use devices::{DeviceImportOptions, DevicesCommand};
pub(crate) use objects::ObjectsCommand;
pub(crate) use people::{PeopleCommand, PeopleImportOptions};
pub(crate) use trash::TrashCommand;

/// A multi-tenant SIP softswitch that runs as a replicated cluster.
#[derive(Debug, Parser)]
#[command(name = "tandem", version = crate::version::text(), max_term_width = 120, arg_required_else_help = true)]
#[command(after_help = "Example:\n  tandem demo    # starts a three-node cluster on this machine")]
pub(crate) struct Cli {
    #[command(subcommand)]
    pub(crate) command: Command,
}

/// The server of an `s3://` address.
#[derive(Debug, clap::Args)]
pub(crate) struct BucketArgs {
    /// The S3 endpoint. The key comes from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY
    #[arg(long, value_name = "URL")]
    pub(crate) s3_url: Option<String>,
    /// The bucket's region
    #[arg(long, value_name = "REGION", default_value = "us-east-1")]
    pub(crate) s3_region: String,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Run a cluster on this machine, by default of three nodes, with two tenants of ten extensions each
    Demo(DemoArgs),
    /// Set up this machine as a node: write its configuration file, start or join a cluster, and check it. Asks for
    /// what the flags do not give, and is safe to run again
    #[command(
        after_help = "Examples:\n  tandem setup\n  tandem setup --new --yes --dns-name n1.example.net --acme --email \
            ops@example.net\n  tandem setup --join --yes --dns-name n2.example.net --acme < join-token.txt"
    )]
    Setup(Box<setup::SetupArgs>),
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
        /// Also replay the calls of the last four weeks, and print those that the changes would refuse, reroute or reprice
        #[arg(long, requires = "dry_run")]
        impact: bool,
        /// When the changes would take effect, such as 2027-04-01T00:00:00Z. The default is now
        #[arg(long, value_name = "TIME", requires = "impact")]
        at: Option<String>,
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
    /// Delete one configuration resource; refused while another refers to it. A tenant is deleted with all its
    /// resources. `tandem trash restore` undoes most recent deletions
    #[command(
        after_help = "Examples:\n  tandem delete extension 101 --tenant acme\n  tandem delete trunk carrier-a"
    )]
    Delete(DeleteArgs),
    /// Move a tenant in or out: activate it, or roll it back
    #[command(subcommand, after_help = "Example:\n  tandem tenant activate acme")]
    Tenant(tenant::TenantCommand),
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
    /// List SIP trunks, or check a carrier's bill
    #[command(args_conflicts_with_subcommands = true, after_help = "Example:\n  tandem trunks")]
    Trunks {
        #[command(subcommand)]
        action: Option<trunks::TrunksCommand>,
        #[command(flatten)]
        remote: Remote,
    },
    /// List the TLS certificates that the cluster orders by ACME, or add, renew or remove one
    #[command(after_help = "Example:\n  tandem certificates")]
    Certificates(certificates::CertificatesArgs),
    /// List or lift bans of IP addresses with too many failed logins
    #[command(subcommand, after_help = "Example:\n  tandem bans list")]
    Bans(BansCommand),
    /// List, restore or purge the tenants and resources that were deleted recently, by default in the last 14 days
    #[command(subcommand, after_help = "Example:\n  tandem trash list")]
    Trash(TrashCommand),
    /// Show who has changed the configuration, with each field before and after, newest first
    #[command(after_help = "Examples:\n  tandem changes\n  tandem changes extension 101 --tenant acme")]
    Changes(changes::ChangesOptions),
    /// Take back one action of `tandem changes` as a whole; refused if one of its fields has changed since
    #[command(after_help = "Example:\n  tandem undo 17")]
    Undo(changes::UndoOptions),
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
        #[command(flatten)]
        filter: InvoiceFilter,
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
    #[command(flatten)]
    Compliance(compliance::ComplianceCommand),
    /// Show how a call would be routed and rated, without placing it
    #[command(
        subcommand,
        after_help = "Example:\n  tandem explain call --tenant acme --from 101 --to 02079460123"
    )]
    Explain(ExplainCommand),
    /// List call detail records (CDRs), newest first
    #[command(after_help = "Example:\n  tandem cdrs --tenant acme --since 24h --layout csv > yesterday.csv")]
    Cdrs(CdrsArgs),
    /// List a tenant's calls with their outcomes, newest first, or show the timeline of one
    #[command(after_help = "Example:\n  tandem history --tenant acme --since 24h --not-called-back")]
    History(history::HistoryArgs),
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
    /// Back up the cluster's state and archive to an encrypted file. The passphrase comes from TANDEM_PASSPHRASE
    /// or standard input
    #[command(after_help = "Example:\n  TANDEM_PASSPHRASE=... tandem backup /mnt/backup/tandem-2026-11-25")]
    Backup {
        /// The file to write; it must not exist
        #[arg(value_name = "FILE")]
        file: PathBuf,
        /// Read the data directory of the stopped node with this configuration file, and use no API
        #[arg(long, value_name = "FILE")]
        config: Option<PathBuf>,
        /// Go on without a file or a record that no reachable node has intact. With --config, the backup always does,
        /// and this option ends it before a damaged entry of the Raft log
        #[arg(long)]
        skip_damaged: bool,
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
        #[command(flatten)]
        bucket: BucketArgs,
        /// Go on without the records and files of a piece that is damaged or missing, and list them
        #[arg(long)]
        skip_damaged: bool,
        /// Make a copy for a test. It uses no trunk, mail, webhook, feed or payment, and writes to no bucket
        #[arg(long)]
        drill: bool,
        /// The node's configuration file; its data directory must be empty
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
    },
    /// Import the CDRs, payments and audio that the cluster lacks from a lost or diverged node's data directory
    #[command(after_help = "Example, after `cluster force-quorum`:\n  tandem salvage /mnt/n1/var/lib/tandem")]
    Salvage {
        /// The data directory of a permanently stopped node, or a copy of it; it must be writable
        #[arg(value_name = "DIR", required_unless_present = "accept_lost_writes")]
        data: Option<PathBuf>,
        /// Import nothing, and end the alert `lost_node_served` for this node, whose disk cannot be read
        #[arg(long, value_name = "NODE", conflicts_with_all = ["data", "storage_key"])]
        accept_lost_writes: Option<String>,
        /// That node's storage key, if it is no longer where the node had it
        #[arg(long, value_name = "FILE")]
        storage_key: Option<PathBuf>,
        #[command(flatten)]
        remote: Remote,
    },
    /// Convert FusionPBX, FreePBX, Asterisk or 3CX into staged tenants, and load them
    #[command(subcommand, after_help = "Example:\n  tandem import fusionpbx fusionpbx.sql --out import")]
    Import(import::ImportCommand),
    /// Import people with their extensions, logins and phones
    #[command(subcommand, after_help = "Example:\n  tandem people import staff.csv --tenant acme")]
    People(PeopleCommand),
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
pub(crate) enum RoleArg {
    Full,
    Witness,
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
}
