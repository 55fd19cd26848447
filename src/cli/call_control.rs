//! The subcommands of `tandem call` that control a live call.

use clap::{Args, Subcommand};
use serde::Serialize;

use super::Remote;

#[derive(Debug, Subcommand)]
pub(crate) enum ControlCommand {
    /// Call a party and, on answer, connect it to a destination
    #[command(after_help = "Example:\n  tandem call originate --tenant acme --from 101 --to +442079460000")]
    Originate {
        /// The tenant that places the call
        #[arg(long)]
        tenant: String,
        /// The extension or number that rings first
        #[arg(long, value_name = "NUMBER")]
        from: String,
        /// The extension that pays for the call, if --from is no extension
        #[arg(long, value_name = "EXTENSION")]
        by: Option<String>,
        #[command(flatten)]
        destination: Destination,
        #[command(flatten)]
        remote: Remote,
    },
    /// Transfer a party to a number, a queue, a call flow, a conference room or a mailbox
    #[command(
        after_help = "Example:\n  tandem call transfer 0123456789abcdef0123456789abcdef --queue support"
    )]
    Transfer {
        #[command(flatten)]
        call: CallParty,
        #[command(flatten)]
        destination: Destination,
        /// The extension for which the party leaves a message
        #[arg(long, value_name = "EXTENSION", conflicts_with = "Destination")]
        voicemail: Option<String>,
    },
    /// Put a party on hold
    #[command(after_help = "Example:\n  tandem call hold 0123456789abcdef0123456789abcdef --party 102")]
    Hold(CallParty),
    /// Take a party off hold
    #[command(after_help = "Example:\n  tandem call resume 0123456789abcdef0123456789abcdef")]
    Resume(CallParty),
    /// Mute a party
    #[command(after_help = "Example:\n  tandem call mute 0123456789abcdef0123456789abcdef --party 101")]
    Mute(CallParty),
    /// Unmute a party
    #[command(after_help = "Example:\n  tandem call unmute 0123456789abcdef0123456789abcdef")]
    Unmute(CallParty),
    /// Play a prompt into a call
    #[command(after_help = "Example:\n  tandem call play 0123456789abcdef0123456789abcdef please-hold")]
    Play {
        #[command(flatten)]
        call: CallParty,
        /// The name of a built-in prompt, or of an audio file of the tenant
        prompt: String,
        /// Repeat the prompt until `tandem call stop`
        #[arg(long = "loop")]
        repeats: bool,
    },
    /// Stop the prompt that `tandem call play` began
    #[command(after_help = "Example:\n  tandem call stop 0123456789abcdef0123456789abcdef")]
    Stop(CallParty),
    /// Send DTMF digits to a party
    #[command(after_help = "Example:\n  tandem call dtmf 0123456789abcdef0123456789abcdef 1234")]
    Dtmf {
        #[command(flatten)]
        call: CallParty,
        /// Up to 16 of 0-9, *, # and A-D
        digits: String,
    },
    /// Move an extension's side of a call to its mobile, or from there to its phones
    #[command(after_help = "Example:\n  tandem call handover 0123456789abcdef0123456789abcdef --party 101")]
    Handover(CallParty),
    /// Start or pause the recording of a call
    #[command(after_help = "Example:\n  tandem call record 0123456789abcdef0123456789abcdef")]
    Record {
        #[command(flatten)]
        call: LiveCall,
        /// Pause the recording
        #[arg(long)]
        pause: bool,
    },
}

#[derive(Debug, Args)]
pub(crate) struct LiveCall {
    /// The call ID, from `tandem calls`
    pub(crate) id: String,
    /// The call's tenant. Required unless the token is an operator's
    #[arg(long)]
    pub(crate) tenant: Option<String>,
    #[command(flatten)]
    pub(crate) remote: Remote,
}

#[derive(Debug, Args)]
pub(crate) struct CallParty {
    #[command(flatten)]
    pub(crate) call: LiveCall,
    /// The number or leg ID of the party to act on. Required if both or neither of the parties are extensions
    #[arg(long)]
    pub(crate) party: Option<String>,
}

#[derive(Debug, Args, Serialize)]
#[group(multiple = false)]
pub(crate) struct Destination {
    /// An extension, or a number as an extension would dial it
    #[arg(long, value_name = "NUMBER")]
    to: Option<String>,
    /// The name of a queue
    #[arg(long)]
    queue: Option<String>,
    /// The name of a call flow
    #[arg(long)]
    flow: Option<String>,
    /// The name of a conference room
    #[arg(long)]
    room: Option<String>,
}
