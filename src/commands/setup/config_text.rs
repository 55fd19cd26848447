//! Writes a plan as the text of `tandem.toml`.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::Path;

use super::plan::Plan;
use crate::cli::setup::SYSTEM_CONFIG;

const CLUSTER_PORT: u16 = 7400;
const SIP_PORT: u16 = 5060;
const SIP_TLS_PORT: u16 = 5061;
const API_PORT: u16 = 8080;

/// The text of the file at `path`. `email` is the CA's contact.
pub(super) fn render(plan: &Plan, path: &Path, email: Option<&str>) -> String {
    let data = if path == Path::new(SYSTEM_CONFIG) { "/var/lib/tandem/data" } else { "data" };
    let mut lines = vec![
        "# This machine's node, as `tandem setup` wrote it. After a change, restart the node.".to_owned(),
        "\n[node]".to_owned(),
        key("name", &plan.name),
        key("site", &plan.site),
        key("data", data),
        "\n[cluster]".to_owned(),
        key("listen", SocketAddr::new(plan.cluster_address, CLUSTER_PORT)),
        "fast_detection = true".to_owned(),
    ];
    if !plan.addresses.is_empty() {
        lines.extend(sip_and_rtp(plan));
    }
    lines.push("\n[api]".to_owned());
    match plan.dns_name.as_deref().filter(|_| plan.acme) {
        Some(name) => lines.extend(https(plan, name, email)),
        // Plain HTTP stays on the network of the nodes.
        None => lines.push(key("listen", SocketAddr::new(plan.cluster_address, API_PORT))),
    }
    lines.join("\n") + "\n"
}

fn sip_and_rtp(plan: &Plan) -> Vec<String> {
    let listeners = |port| plan.addresses.iter().map(|ip| SocketAddr::new(*ip, port)).collect::<Vec<_>>();
    let outside =
        |address: &IpAddr| plan.public_address.filter(|_| address.is_ipv4()).map_or(*address, IpAddr::V4);
    let advertised: Vec<IpAddr> = plan.addresses.iter().map(outside).collect();
    let mut lines =
        vec!["\n[sip]".to_owned(), list("udp", &listeners(SIP_PORT)), list("tcp", &listeners(SIP_PORT))];
    lines.extend(plan.acme.then(|| list("tls", &listeners(SIP_TLS_PORT))));
    lines.push(match &plan.dns_name {
        Some(name) => key("advertise", name),
        None => one_or_list("advertise", &advertised),
    });
    lines.extend([
        "\n[rtp]".to_owned(),
        one_or_list("listen", &plan.addresses),
        one_or_list("advertise", &advertised),
        key("ports", "20000-29999"),
    ]);
    lines
}

/// The keys of `[api]`, and `[acme]`. The CA and browsers connect to the public addresses, of either family.
fn https(plan: &Plan, name: &str, email: Option<&str>) -> Vec<String> {
    let all =
        if plan.has_ipv6 { IpAddr::V6(Ipv6Addr::UNSPECIFIED) } else { IpAddr::V4(Ipv4Addr::UNSPECIFIED) };
    let mut lines = vec![
        key("listen", SocketAddr::new(all, API_PORT)),
        key("advertise", name),
        "\n[acme]".to_owned(),
        list("names", &[name]),
    ];
    lines.extend(email.map(|email| key("email", email)));
    lines.extend(plan.acme_directory.as_ref().map(|url| key("directory", url)));
    lines.extend(plan.acme_rsa.then(|| "rsa = true".to_owned()));
    lines
}

fn quoted(value: &impl ToString) -> String {
    toml::Value::String(value.to_string()).to_string()
}

fn key(name: &str, value: impl ToString) -> String {
    format!("{name} = {}", quoted(&value))
}

fn list(name: &str, values: &[impl ToString]) -> String {
    format!("{name} = [{}]", values.iter().map(quoted).collect::<Vec<_>>().join(", "))
}

fn one_or_list(name: &str, addresses: &[IpAddr]) -> String {
    match addresses {
        [one] => key(name, one),
        _ => list(name, addresses),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::Config;
    use crate::testing::Scratch;

    fn behind_nat() -> Plan {
        Plan {
            name: "n1".to_owned(),
            site: "east".to_owned(),
            addresses: vec!["10.0.0.1".parse().unwrap(), "2001:db8::1".parse().unwrap()],
            public_address: Some(Ipv4Addr::new(203, 0, 113, 1)),
            cluster_address: "10.0.0.1".parse().unwrap(),
            has_ipv6: true,
            dns_name: Some("n1.example.net".to_owned()),
            acme: true,
            acme_directory: None,
            acme_rsa: false,
        }
    }

    fn api_url(plan: &Plan) -> String {
        let scratch = Scratch::new();
        let path = scratch.path().join("tandem.toml");
        std::fs::write(&path, render(plan, &path, Some("ops@example.net"))).unwrap();
        Config::load(&path).unwrap().api_url()
    }

    #[test]
    fn a_dual_stack_node_behind_nat_listens_inside_and_advertises_outside() {
        let golden = r#"# This machine's node, as `tandem setup` wrote it. After a change, restart the node.

[node]
name = "n1"
site = "east"
data = "/var/lib/tandem/data"

[cluster]
listen = "10.0.0.1:7400"
fast_detection = true

[sip]
udp = ["10.0.0.1:5060", "[2001:db8::1]:5060"]
tcp = ["10.0.0.1:5060", "[2001:db8::1]:5060"]
tls = ["10.0.0.1:5061", "[2001:db8::1]:5061"]
advertise = "n1.example.net"

[rtp]
listen = ["10.0.0.1", "2001:db8::1"]
advertise = ["203.0.113.1", "2001:db8::1"]
ports = "20000-29999"

[api]
listen = "[::]:8080"
advertise = "n1.example.net"

[acme]
names = ["n1.example.net"]
email = "ops@example.net"
"#;
        assert_eq!(render(&behind_nat(), Path::new(SYSTEM_CONFIG), Some("ops@example.net")), golden);
    }

    #[test]
    fn every_kind_of_plan_gives_a_valid_file() {
        let (https, http) = ("https://n1.example.net:8080", "http://10.0.0.1:8080");
        assert_eq!(api_url(&behind_nat()), https);
        let rsa = render(&Plan { acme_rsa: true, ..behind_nat() }, Path::new(SYSTEM_CONFIG), None);
        assert!(Config::parse(&rsa, SYSTEM_CONFIG.into()).unwrap().acme.unwrap().wants_rsa);
        assert_eq!(api_url(&Plan { acme: false, ..behind_nat() }), http);
        assert_eq!(api_url(&Plan { acme: false, dns_name: None, ..behind_nat() }), http);
        let witness = || Plan { addresses: Vec::new(), public_address: None, ..behind_nat() };
        assert_eq!(api_url(&witness()), https);
        assert_eq!(api_url(&Plan { acme: false, ..witness() }), http);
        let ipv6: IpAddr = "2001:db8::1".parse().unwrap();
        let plan =
            Plan { addresses: vec![ipv6], cluster_address: ipv6, acme: false, dns_name: None, ..witness() };
        assert_eq!(api_url(&plan), "http://[2001:db8::1]:8080");
    }
}
