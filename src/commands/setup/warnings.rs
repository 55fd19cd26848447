//! Warnings about a plan. They refuse nothing, because DNS records and networks can change later.

use std::net::IpAddr;

use tandem_transport::http::is_public;

use super::machine::Machine;
use super::plan::Plan;

pub(super) fn of(plan: &Plan, machine: &Machine) -> Vec<String> {
    let mut lines = plan.dns_name.as_deref().map(|name| of_name(name, plan, machine)).unwrap_or_default();
    if let Some(address) = plan.public_address {
        if !is_public(IpAddr::V4(address)) {
            lines.push(format!("warning: {address} is not a public address, but phones will send RTP there"));
        }
        lines.push(format!(
            "note: peers in the private network are also sent to {address}, unless you list their networks in \
             sip.local_networks; see docs/guide/cloud.md"
        ));
    }
    lines
}

fn of_name(name: &str, plan: &Plan, machine: &Machine) -> Vec<String> {
    let mut records = (machine.resolve)(name);
    if records.is_empty() {
        return vec![format!("warning: {name} has no A or AAAA record that this machine can find")];
    }
    records.sort();
    records.dedup();
    // Debian's /etc/hosts gives the machine's own name a loopback address.
    records.retain(|record| !record.is_loopback());
    let warning = |record: IpAddr| {
        let kind = if record.is_ipv4() { "A" } else { "AAAA" };
        let fault = fault_of(record, plan, machine)?;
        Some(format!("warning: {name} has the {kind} record {record}, {fault}"))
    };
    records.into_iter().filter_map(warning).collect()
}

fn fault_of(record: IpAddr, plan: &Plan, machine: &Machine) -> Option<&'static str> {
    let is_witness = plan.addresses.is_empty();
    if plan.addresses.contains(&record) || plan.public_address.map(IpAddr::V4) == Some(record) {
        return None;
    }
    if (machine.has)(record) {
        return (!is_witness).then_some("at which SIP does not listen: phones that use it get no answer");
    }
    // A witness is not asked for its public address.
    let is_public_ipv4 = |address: IpAddr| address.is_ipv4() && is_public(address);
    let may_be_nat = is_witness && is_public_ipv4(record) && !machine.ips().any(is_public_ipv4);
    (!may_be_nat).then_some("which is not this machine's address: phones, browsers and the CA connect there")
}

#[cfg(test)]
mod tests {
    use super::super::questions::Questions;
    use super::*;
    use crate::cli::setup::NodeFlags;

    fn warnings(flags: NodeFlags, resolve: fn(&str) -> Vec<IpAddr>) -> String {
        let machine = Machine { resolve, ..Machine::with(&[("eth0", "192.0.1.1"), ("eth0", "2a01::1")]) };
        let flags = NodeFlags { dns_name: Some("n1.example.net".to_owned()), ..flags };
        let plan = Plan::ask(&flags, &machine, &mut Questions::new(std::io::empty(), false)).unwrap();
        of(&plan, &machine).join("\n")
    }

    fn ips(texts: &[&str]) -> Vec<IpAddr> {
        texts.iter().map(|text| text.parse().unwrap()).collect()
    }

    fn own(_: &str) -> Vec<IpAddr> {
        ips(&["127.0.1.1", "192.0.1.1", "2a01::1"])
    }

    #[test]
    fn records_that_disagree_with_the_addresses_get_a_warning() {
        assert_eq!(warnings(NodeFlags::default(), own), "");
        assert_eq!(warnings(NodeFlags { witness: true, ..NodeFlags::default() }, own), "");
        let ipv4 = NodeFlags { address: ips(&["192.0.1.1"]), ..NodeFlags::default() };
        assert!(warnings(ipv4, own).contains("AAAA record 2a01::1, at which SIP does not listen"));
        let said = warnings(NodeFlags::default(), |_| ips(&["192.0.1.9"]));
        assert!(said.contains("A record 192.0.1.9, which is not this machine's"), "{said}");
        assert!(warnings(NodeFlags::default(), |_| Vec::new()).contains("has no A or AAAA record"));
    }

    #[test]
    fn a_public_address_should_be_public_and_leads_to_local_networks() {
        let said = |address: &str| {
            warnings(NodeFlags { public_address: address.parse().ok(), ..NodeFlags::default() }, own)
        };
        assert!(said("10.9.9.9").starts_with("warning: 10.9.9.9 is not a public address"));
        assert!(said("192.0.1.9").starts_with("note: ") && said("192.0.1.9").contains("sip.local_networks"));
    }
}
