//! The options of `tandem demo`.

use std::path::PathBuf;

use clap::{Args, ValueEnum};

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
    /// Leave `cluster.fast_detection` off in a new demo, for a machine that can stall for half a second
    #[arg(long, env = "TANDEM_NO_FAST_DETECTION", value_parser = clap::builder::FalseyValueParser::new())]
    pub(crate) no_fast_detection: bool,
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

fn loopback_subnet(text: &str) -> Result<String, String> {
    let first = format!("{text}.1").parse::<std::net::Ipv4Addr>();
    match first {
        Ok(address) if address.is_loopback() => Ok(text.to_owned()),
        Ok(_) | Err(_) => Err("give three octets that start with 127, such as 127.0.1".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_demo_subnet_must_be_a_loopback_subnet() {
        assert!(loopback_subnet("127.0.1").is_ok());
        assert!(loopback_subnet("10.0.0").is_err());
        assert!(loopback_subnet("127.0").is_err());
    }
}
