//! Collects the values of a new configuration file from flags and answers.

use std::io::BufRead;
use std::net::{IpAddr, Ipv4Addr};

use tandem_state::config::check_email;
use tandem_transport::http::is_public;

use super::machine::Machine;
use super::questions::{NONE, Questions};
use crate::cli::setup::{NodeFlags, SetupArgs};
use crate::failure::usage;
use crate::output::progress;

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Plan {
    pub(super) name: String,
    pub(super) site: String,
    /// For SIP and RTP: at most one of each family, IPv4 first. A witness has none.
    pub(super) addresses: Vec<IpAddr>,
    pub(super) public_address: Option<Ipv4Addr>,
    pub(super) cluster_address: IpAddr,
    /// The machine has an IPv6 address, which the DNS name may lead to even if SIP does not use it.
    pub(super) has_ipv6: bool,
    pub(super) dns_name: Option<String>,
    pub(super) acme: bool,
    pub(super) acme_directory: Option<String>,
    pub(super) acme_rsa: bool,
}

impl Plan {
    pub(super) fn ask(
        flags: &NodeFlags,
        machine: &Machine,
        questions: &mut Questions<impl BufRead>,
    ) -> anyhow::Result<Plan> {
        let name = questions.flag_or_ask(
            ("--name", flags.name.clone()),
            "Node name",
            &machine.host_name,
            node_name,
        )?;
        let site = questions.flag_or_ask(
            ("--site", flags.site.clone()),
            "Site (data centre)",
            "default",
            node_name,
        )?;
        let dns_name = questions.flag_or_ask(
            ("--dns-name", flags.dns_name.clone()),
            "DNS name of this machine, for phones and certificates",
            NONE,
            |answer| optional(answer, host_name),
        )?;
        let addresses = if flags.witness { Vec::new() } else { ask_addresses(flags, machine, questions)? };
        let public_address = ask_public_address(flags, &addresses, dns_name.as_deref(), machine, questions)?;
        let cluster_address = questions.flag_or_ask(
            ("--cluster-address", flags.cluster_address.map(|address| address.to_string())),
            "Address for the other nodes",
            &list(machine.for_cluster(&addresses).as_slice()),
            |answer| own_address(answer, machine),
        )?;
        let acme = ask_acme(flags, dns_name.as_deref(), questions)?;
        let acme_directory = flags.acme_directory.clone();
        let has_ipv6 =
            machine.ips().chain(addresses.iter().copied()).chain([cluster_address]).any(|one| one.is_ipv6());
        Ok(Plan {
            name,
            site,
            addresses,
            public_address,
            cluster_address,
            has_ipv6,
            dns_name,
            acme,
            acme_directory,
            acme_rsa: flags.acme_rsa,
        })
    }
}

fn ask_addresses(
    flags: &NodeFlags,
    machine: &Machine,
    questions: &mut Questions<impl BufRead>,
) -> anyhow::Result<Vec<IpAddr>> {
    let given = (!flags.address.is_empty()).then(|| list(&flags.address));
    questions.flag_or_ask(
        ("--address", given),
        "Addresses for SIP and RTP",
        &list(&machine.for_phones()),
        |answer| {
            let parts = answer.split([',', ' ']).filter(|part| !part.is_empty());
            let mut addresses =
                parts.map(|part| own_address(part, machine)).collect::<Result<Vec<_>, _>>()?;
            addresses.sort();
            match addresses.as_slice() {
                [_] | [IpAddr::V4(_), IpAddr::V6(_)] => Ok(addresses),
                _ => Err("give one address, or one of IPv4 and one of IPv6".to_owned()),
            }
        },
    )
}

/// Only a machine with a private IPv4 address can be behind NAT.
fn ask_public_address(
    flags: &NodeFlags,
    addresses: &[IpAddr],
    dns_name: Option<&str>,
    machine: &Machine,
    questions: &mut Questions<impl BufRead>,
) -> anyhow::Result<Option<Ipv4Addr>> {
    let ipv4 = addresses.iter().copied().find(IpAddr::is_ipv4);
    if flags.public_address.is_some() && ipv4.is_none() {
        return Err(usage("--public-address needs an IPv4 address for SIP and RTP", ""));
    }
    if flags.public_address.is_none() && ipv4.is_none_or(is_public) {
        return Ok(None);
    }
    let proposal = dns_name.and_then(|name| machine.behind_nat(name));
    questions.flag_or_ask(
        ("--public-address", flags.public_address.map(|address| address.to_string())),
        "Public IPv4 address, if this machine is behind 1:1 NAT",
        &proposal.map_or_else(|| NONE.to_owned(), |address| address.to_string()),
        |answer| {
            optional(answer, |text| {
                let address = text.parse::<Ipv4Addr>().ok().filter(|address| !address.is_unspecified());
                address.ok_or_else(|| format!("give an IPv4 address, or `{NONE}`"))
            })
        },
    )
}

/// Only a flag or an answer accepts the CA's terms.
fn ask_acme(
    flags: &NodeFlags,
    dns_name: Option<&str>,
    questions: &mut Questions<impl BufRead>,
) -> anyhow::Result<bool> {
    match dns_name {
        None if flags.acme => Err(usage("--acme needs --dns-name", "a certificate is for a name")),
        Some(name) if !flags.acme && questions.is_interactive() => {
            let (ca, terms) = match flags.acme_directory.as_deref() {
                Some(url) => (url, "of that CA"),
                None => ("Let's Encrypt", "at https://letsencrypt.org/repository/"),
            };
            progress(&format!("{ca} can certify {name} if it reaches TCP port 80 there."));
            questions.confirm(&format!("Get a certificate, and accept the terms {terms}?"), true)
        }
        Some(_) | None if !flags.acme && flags.acme_directory.is_some() => {
            Err(usage("--acme-directory needs --acme and --dns-name", "--acme accepts the CA's terms"))
        }
        Some(_) | None => Ok(flags.acme),
    }
}

pub(super) fn ask_email(
    args: &SetupArgs,
    questions: &mut Questions<impl BufRead>,
) -> anyhow::Result<Option<String>> {
    let question = "Your e-mail address, as login to the console";
    questions.flag_or_ask(("--email", args.email.clone()), question, NONE, |answer| optional(answer, email))
}

pub(super) fn given_email(args: &SetupArgs) -> anyhow::Result<Option<String>> {
    ask_email(args, &mut Questions::new(std::io::empty(), false))
}

fn list(addresses: &[IpAddr]) -> String {
    addresses.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
}

fn optional<T>(answer: &str, parse: impl Fn(&str) -> Result<T, String>) -> Result<Option<T>, String> {
    if answer == NONE { Ok(None) } else { parse(answer).map(Some) }
}

fn node_name(text: &str) -> Result<String, String> {
    match tandem_state::is_node_name(text) {
        true => Ok(text.to_owned()),
        false => Err("a name has 1 to 63 of a-z, 0-9 and -".to_owned()),
    }
}

fn host_name(text: &str) -> Result<String, String> {
    let name = text.trim_end_matches('.').to_lowercase();
    let is_name = name.len() <= 253 && name.contains('.') && name.split('.').all(tandem_state::is_node_name);
    match is_name && name.parse::<IpAddr>().is_err() {
        true => Ok(name),
        false => Err(format!("give a name such as n1.example.net, or `{NONE}`")),
    }
}

fn email(text: &str) -> Result<String, String> {
    match check_email("email", text) {
        Ok(()) => Ok(text.to_lowercase()),
        Err(_) => Err(format!("give an address such as ops@example.net, or `{NONE}`")),
    }
}

fn own_address(text: &str, machine: &Machine) -> Result<IpAddr, String> {
    match text.parse::<IpAddr>() {
        Ok(address) if !address.is_unspecified() && !address.is_multicast() && (machine.has)(address) => {
            Ok(address)
        }
        Ok(address) if address.is_ipv4() && is_public(address) => {
            Err(format!("{address} is not on this machine; behind 1:1 NAT, give the private address"))
        }
        Ok(address) if machine.addresses.is_empty() => Err(format!("{address} is not on this machine")),
        Ok(address) => {
            let own: Vec<IpAddr> = machine.ips().collect();
            Err(format!("{address} is not on this machine, which has {}", list(&own)))
        }
        Err(_) => Err("give an IP address of this machine, without a port".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn plan(flags: &NodeFlags, typed: Option<&str>) -> Result<Plan, String> {
        let machine = Machine::with(&[("eth0", "10.0.0.1"), ("eth0", "2a01::1")]);
        let mut questions = Questions::new(typed.unwrap_or_default().as_bytes(), typed.is_some());
        Plan::ask(flags, &machine, &mut questions).map_err(|error| error.to_string())
    }

    #[test]
    fn a_dns_name_is_all_that_a_machine_behind_nat_needs() {
        let expected = Plan {
            name: "host".to_owned(),
            site: "default".to_owned(),
            addresses: vec!["10.0.0.1".parse().unwrap(), "2a01::1".parse().unwrap()],
            public_address: Some(Ipv4Addr::new(192, 0, 1, 9)),
            cluster_address: "10.0.0.1".parse().unwrap(),
            has_ipv6: true,
            dns_name: Some("n1.example.net".to_owned()),
            acme: true,
            acme_directory: None,
            acme_rsa: false,
        };
        assert_eq!(plan(&NodeFlags::default(), Some("\n\nN1.example.net.\n\n\n\n\n")), Ok(expected));
    }

    #[test]
    fn the_ca_can_use_ipv6_even_if_sip_does_not() {
        let witness = NodeFlags { witness: true, ..NodeFlags::default() };
        let ipv4 = NodeFlags { address: vec!["10.0.0.1".parse().unwrap()], ..NodeFlags::default() };
        assert_eq!([witness, ipv4].map(|flags| plan(&flags, None).unwrap().has_ipv6), [true, true]);
    }

    #[test]
    fn without_questions_only_the_flag_accepts_the_terms_of_the_ca() {
        let flags =
            |acme| NodeFlags { dns_name: Some("n1.example.net".to_owned()), acme, ..NodeFlags::default() };
        assert_eq!([false, true].map(|acme| plan(&flags(acme), None).unwrap().acme), [false, true]);
        let nameless = NodeFlags { acme: true, ..NodeFlags::default() };
        assert_eq!(plan(&nameless, None).unwrap_err(), "--acme needs --dns-name");
    }

    #[test]
    fn another_ca_needs_the_flag_or_an_answer() {
        let flags = NodeFlags {
            dns_name: Some("n1.example.net".to_owned()),
            acme_directory: Some("https://ca.example.net/dir".to_owned()),
            ..NodeFlags::default()
        };
        assert!(plan(&flags, Some("\n\n\n\n\nyes\n")).unwrap().acme);
        assert!(plan(&flags, None).unwrap_err().starts_with("--acme-directory needs --acme"));
    }

    #[test]
    fn only_a_public_address_of_another_machine_suggests_nat() {
        let machine = Machine { has: |_| false, ..Machine::with(&[("eth0", "10.0.0.1")]) };
        let refusal = |text: &str| own_address(text, &machine).unwrap_err();
        assert_eq!(refusal("10.0.0.99"), "10.0.0.99 is not on this machine, which has 10.0.0.1");
        assert!(refusal("192.0.1.9").contains("behind 1:1 NAT"));
    }

    #[test]
    fn wrong_flags_are_refused_like_wrong_answers() {
        let refusal = |address: &[&str]| {
            let address = address.iter().map(|one| one.parse().unwrap()).collect();
            plan(&NodeFlags { address, ..NodeFlags::default() }, None).unwrap_err()
        };
        assert!(refusal(&["192.0.1.9"]).starts_with("--address: 192.0.1.9 is not on this machine"));
        assert!(refusal(&["0.0.0.0"]).contains("is not on this machine"));
        assert!(refusal(&["10.0.0.1", "10.0.0.2"]).contains("one of IPv4 and one of IPv6"));
        for wrong in ["n1", "192.0.2.1", "https://n1.example.net", "a\".example.net"] {
            assert!(host_name(wrong).is_err(), "{wrong}");
        }
        for wrong in ["ops", "@example.net", "a\"b@example.net", "ops@"] {
            assert!(email(wrong).is_err(), "{wrong}");
        }
    }
}
