//! The subcommands of `tandem sms`.

use clap::Subcommand;

use super::Remote;

#[derive(Debug, Subcommand)]
pub(crate) enum SmsCommand {
    /// Send an SMS from one of a tenant's DIDs
    #[command(
        after_help = "Example:\n  tandem sms send --tenant acme --from +442079460100 --to +447700900123 Hello"
    )]
    Send {
        /// The tenant that sends and pays
        #[arg(long)]
        tenant: String,
        /// A DID that has SMS
        #[arg(long, value_name = "DID")]
        from: String,
        /// The recipient
        #[arg(long, value_name = "NUMBER")]
        to: String,
        /// The message, of up to 10 parts
        text: String,
        #[command(flatten)]
        remote: Remote,
    },
    /// List a tenant's SMS with their states, newest first
    #[command(after_help = "Example:\n  tandem sms list --tenant acme --last 5")]
    List {
        /// The tenant whose DIDs sent or received them
        #[arg(long)]
        tenant: String,
        /// The number of messages to show
        #[arg(long, value_name = "N", default_value_t = 20)]
        last: usize,
        #[command(flatten)]
        remote: Remote,
    },
}
