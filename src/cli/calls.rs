//! The commands for active calls and SIP traces.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use super::{Remote, call_control};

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
