use super::*;

const WHOLE: &str = r#"
[node]
name = "n1"
site = "east"
data = "data"
[cluster]
listen = "127.0.0.1:7400"
[sip]
udp = ["127.0.0.1:5060"]
tcp = ["127.0.0.1:5060"]
advertise = "127.0.0.1"
[rtp]
listen = "127.0.0.1"
ports = "20000-29999"
[api]
listen = "127.0.0.1:8080"
"#;

fn parse(text: &str) -> Result<Config, String> {
    Config::parse(text, PathBuf::from("/etc/tandem/tandem.toml")).map_err(|error| format!("{error:#}"))
}

#[test]
fn the_whole_file_and_its_defaults_are_the_same() {
    let whole = parse(WHOLE).unwrap();
    assert_eq!(whole.data, PathBuf::from("/etc/tandem/data"));
    assert_eq!(whole.api_url(), "http://127.0.0.1:8080");
    let short = parse("[node]\nname = \"n1\"\nsite = \"east\"\n").unwrap();
    assert_eq!(short, whole);
}

#[test]
fn a_dscp_is_a_class_name_or_a_number() {
    let with = |dscp| parse(&WHOLE.replace("[rtp]\n", &format!("[rtp]\ndscp = {dscp}\n")));
    assert_eq!(with("46"), parse(WHOLE));
    assert_eq!(with("\"af31\"").unwrap().rtp_dscp, with("26").unwrap().rtp_dscp);
    for wrong in ["184", "\"voice\"", "true"] {
        assert!(with(wrong).unwrap_err().contains("give a DSCP class"), "{wrong}");
    }
}

#[test]
fn a_wrong_kernel_mode_is_refused_with_the_right_ones() {
    let with = |mode| parse(&WHOLE.replace("[rtp]\n", &format!("[rtp]\nkernel = {mode}\n")));
    assert_eq!(with("\"off\"").unwrap().rtp_kernel, KernelMode::Off);
    for wrong in ["true", "1", "\"yes\""] {
        let error = with(wrong).unwrap_err();
        assert!(["rtp.kernel", "auto", "off"].iter().all(|word| error.contains(word)), "{error}");
    }
}

#[test]
fn the_shares_of_a_node_can_be_set_within_limits() {
    let with = |keys: &str| parse(&format!("{WHOLE}[shares]\n{keys}\n")).map(|config| config.shares);
    let set = with("body_memory = { each_tenant = 8, all_tenants = 64, operators = 32 }").unwrap();
    let body_memory = tandem_api::Sizes { each_tenant: 8 << 10, all_tenants: 64 << 10, operators: 32 << 10 };
    assert_eq!(set.pools, tandem_api::PoolSizes { body_memory, ..Default::default() });
    assert_eq!(
        (set.call_reserve_percent, with("call_reserve_percent = 0").unwrap().call_reserve_percent),
        (10, 0)
    );
    for (keys, expected) in [
        ("call_reserve_percent = 51", "shares.call_reserve_percent: must be from 0 to 50"),
        (
            "speech = { each_tenant = 5, all_tenants = 4, operators = 1 }",
            "shares.speech.each_tenant: must be at most",
        ),
        ("speech = { each_tenant = 1, all_tenants = 4, operators = 0 }", "nonzero"),
    ] {
        assert!(with(keys).unwrap_err().contains(expected), "{keys}");
    }
}

#[test]
fn the_lease_can_be_lengthened_within_limits() {
    let with =
        |lease_ms| parse(&WHOLE.replace("[cluster]\n", &format!("[cluster]\nlease_ms = {lease_ms}\n")));
    assert_eq!(with(6_000).unwrap().lease, Duration::from_secs(6));
    for lease_ms in [1_799, 15_001] {
        assert!(with(lease_ms).unwrap_err().contains("cluster.lease_ms: must be from 1800 to 15000"));
    }
}

#[test]
fn phones_get_the_first_sip_address_and_the_public_provisioning_url() {
    let with = |url: &str| parse(&format!("{WHOLE}provisioning_url = \"{url}\"\n"));
    let access = with("https://phones.example.net/").unwrap().phone_access().unwrap();
    let provisioning_url = Some("https://phones.example.net".to_owned());
    assert_eq!(
        (access.transport, access.sip_port, access.provisioning_url),
        (Transport::Udp, 5060, provisioning_url)
    );
    for url in
        ["phones.example.net", "https://", "ftp://h", "http://h/?a=1", "http://h:port", "http://h/provision/"]
    {
        assert!(with(url).unwrap_err().contains("api.provisioning_url: give "), "{url}");
    }
    let tcp_only = parse("[node]\nname = \"n1\"\n[sip]\nudp = []\ntcp = [\"127.0.0.1:5080\"]\n").unwrap();
    let access = tcp_only.phone_access().unwrap();
    assert_eq!((access.transport, access.sip_port, access.provisioning_url), (Transport::Tcp, 5080, None));
}

#[test]
fn errors_name_file_line_and_key() {
    for (from, to, expected) in [
        ("site = ", "sight = ", "/etc/tandem/tandem.toml:4: node.sight: unknown field `sight`"),
        ("[api]", "[apis]", "/etc/tandem/tandem.toml:15: apis: unknown field `apis`"),
        ("\"20000-29999\"", "\"29999-20000\"", "/etc/tandem/tandem.toml:14: rtp.ports: the range must begin"),
        (
            "\"127.0.0.1:7400\"",
            "\"127.0.0.1\"",
            "/etc/tandem/tandem.toml:7: cluster.listen: invalid socket address",
        ),
        ("\"n1\"", "\"Node 1\"", "/etc/tandem/tandem.toml:3: node.name: a name has 1 to 63"),
        ("\"n1\"", "7", "/etc/tandem/tandem.toml:3: node.name: invalid type"),
        (
            "advertise = \"127.0.0.1\"",
            "advertise = \"0.0.0.0\"",
            "tandem.toml:11: sip.advertise: phones can't reach",
        ),
        (
            "advertise = \"127.0.0.1\"",
            "advertise = \"h:1\"",
            "tandem.toml:11: sip.advertise: give a host name",
        ),
        ("name = \"n1\"", "", "/etc/tandem/tandem.toml:2: node: missing field `name`"),
        ("udp = [", "udp = ", "/etc/tandem/tandem.toml:9: sip.udp: "),
    ] {
        let error = parse(&WHOLE.replacen(from, to, 1)).unwrap_err();
        assert!(error.contains(expected), "{error}\nexpected {expected}");
    }
}

#[test]
fn an_unreachable_address_is_refused_with_its_key() {
    let all = WHOLE
        .replace("advertise = \"127.0.0.1\"", "")
        .replace("udp = [\"127.0.0.1:5060\"]", "udp = [\"0.0.0.0:5060\"]");
    assert!(parse(&all).unwrap_err().contains("sip.advertise: must say"));
    let all = WHOLE.replace("127.0.0.1:7400", "0.0.0.0:7400");
    assert!(parse(&all).unwrap_err().contains("cluster.listen: other nodes dial"));
    let none = WHOLE.replace("[\"127.0.0.1:5060\"]", "[]");
    assert!(parse(&none).unwrap_err().contains("sip.udp, sip.tcp, sip.tls: one of them"));
    let named = WHOLE.replace("advertise = \"127.0.0.1\"", "advertise = \"sip.example\"");
    let named = named.replace("[rtp]\nlisten = \"127.0.0.1\"", "[rtp]\nlisten = \"0.0.0.0\"");
    assert!(parse(&named).unwrap_err().contains("rtp.advertise: must say"));
}

#[test]
fn sip_advertises_the_service_address_and_rtp_the_nodes_own() {
    let with = |service: &str| {
        parse(&format!("{WHOLE}[service]\n{service}\n").replace("advertise = \"127.0.0.1\"\n", ""))
    };
    let config = with("addresses = [\"203.0.113.11\"]\ninterface = \"eth0\"").unwrap();
    assert_eq!(
        (config.sip_advertise.as_str(), config.rtp_advertise.to_string().as_str()),
        ("203.0.113.11", "127.0.0.1")
    );
    let mover = with("addresses = [\"203.0.113.11\"]\ncommand = \"move\"").unwrap().service.unwrap().mover;
    assert_eq!(mover, Mover::Command("/etc/tandem/move".into()));
    for (service, expected) in [
        ("addresses = []\ninterface = \"eth0\"", "service.addresses: must name one"),
        ("addresses = [\"127.0.0.1\"]\ninterface = \"eth0\"", "service.addresses: must differ"),
        ("addresses = [\"203.0.113.11\"]", "service: must have an interface or a command"),
        ("addresses = [\"203.0.113.11\"]\ninterface = \"eth0\"\ncommand = \"x\"", "service: must have"),
    ] {
        let error = with(service).unwrap_err();
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn the_client_certificate_is_the_nodes_unless_it_is_given_or_switched_off() {
    let with =
        |more: &str| parse(&format!("{WHOLE}[tls]\ncertificate = 'a.pem'\nkey = 'a.key'\n{more}")).unwrap();
    assert_eq!(with("").client_tls, with("").tls);
    let own = Tls { certificate: "/etc/tandem/b.pem".into(), key: "/etc/tandem/b.key".into() };
    assert_eq!(with("client_certificate = 'b.pem'\nclient_key = 'b.key'").client_tls, Some(own));
    assert_eq!(with("client_auth = false").client_tls, None);
    assert_eq!(parse(WHOLE).unwrap().client_tls, None);
}

#[test]
fn a_node_without_sip_settings_has_an_api_url_that_others_can_reach() {
    let url = |api: &str| {
        let witness = "[node]\nname = \"w1\"\n[cluster]\nlisten = \"10.0.2.1:7400\"\n[api]\n";
        parse(&format!("{witness}{api}")).unwrap().api_url()
    };
    let tls = "[tls]\ncertificate = \"cert.pem\"\nkey = \"key.pem\"\n";
    assert_eq!(url("listen = \"0.0.0.0:8080\"\n"), "http://10.0.2.1:8080");
    assert_eq!(url(&format!("listen = \"192.0.2.9:8080\"\n{tls}")), "https://192.0.2.9:8080");
    let named = format!("listen = \"0.0.0.0:8080\"\nadvertise = \"w1.example.net\"\n{tls}");
    assert_eq!(url(&named), "https://w1.example.net:8080");
}

#[test]
fn turn_needs_urls_that_a_browser_accepts() {
    let with = |keys: &str| parse(&format!("{WHOLE}[turn]\nsecret_file = 'turn.secret'\n{keys}\n"));
    let turn = with("urls = ['turns:turn.example:443']").unwrap().turn.unwrap();
    assert_eq!((turn.secret_file, turn.lifetime_s), (PathBuf::from("/etc/tandem/turn.secret"), 3600));
    for (keys, expected) in [
        ("urls = []", "turn.urls: must name one to four"),
        ("urls = ['turn://turn.example']", "give a URL such as"),
        ("urls = ['turn:turn.example']\nlifetime_s = 59", "turn.lifetime_s: must be from 60"),
    ] {
        let error = with(keys).unwrap_err();
        assert!(error.contains(expected), "{error}");
    }
}
