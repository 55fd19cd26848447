use super::*;
use crate::config::Secret;
use crate::fixture::FakeEnv;

fn trunk(proxy: &str) -> Trunk {
    Trunk { name: "carrier-a".into(), proxy: proxy.into(), ..Trunk::default() }
}

#[test]
fn a_proxy_is_parsed_in_each_form() {
    let (tcp, udp, tls) = (Some(Transport::Tcp), Some(Transport::Udp), Some(Transport::Tls));
    for (written, host, port, transport) in [
        ("sip:127.0.0.9:5070", "127.0.0.9", Some(5070), None),
        ("carrier.example", "carrier.example", None, None),
        ("sip:carrier.example;transport=TCP", "carrier.example", None, tcp),
        ("sip:[2001:db8::1]:5060;transport=udp", "2001:db8::1", Some(5060), udp),
        ("[2001:db8::1]", "2001:db8::1", None, None),
        ("sips:carrier.example", "carrier.example", None, tls),
        ("carrier.example:5061;transport=tls", "carrier.example", Some(5061), tls),
    ] {
        assert_eq!(Proxy::parse("proxy", written), Ok(Proxy { host, port, transport }), "{written}");
    }
    for odd in [
        "",
        "sip:",
        "sip:a b",
        "sips:a;transport=udp",
        "a:0",
        "a:x",
        "a:70000",
        "a;transport=sctp",
        "127.0.0.900",
        "[::1]x",
        "2001:db8::1",
    ] {
        assert_eq!(trunk(odd).check().map_err(|unfit| unfit.field), Err("proxy"), "{odd}");
    }
}

#[test]
fn invalid_trunk_options_are_refused() {
    for (rules, field) in [
        (r#""headers":{"X-Account":"4711"},"codecs":["PCMA"],"number_prefix":"","weight":3"#, None),
        (r#""hours":{"open":["Mon-Fri 08:00-18:00"]}"#, None),
        (r#""srtp":true"#, Some("srtp")),
        (r#""headers":{"from":"x"}"#, Some("headers")),
        (r#""headers":{"X-A":"a\r\nVia: b"}"#, Some("headers")),
        (r#""headers":{"X A":"a"}"#, Some("headers")),
        (r#""codecs":["PCMA/8000"]"#, Some("codecs")),
        (r#""number_prefix":"00x""#, Some("number_prefix")),
        (r#""backup_proxies":["b.example","c d"]"#, Some("backup_proxies")),
        (r#""weight":0"#, Some("weight")),
        (r#""hours":{}"#, Some("hours")),
    ] {
        let text = format!(r#"{{"name":"a","proxy":"a.example",{rules}}}"#);
        let trunk: Trunk = serde_json::from_str(&text).unwrap();
        assert_eq!(trunk.check().err().map(|unfit| unfit.field), field, "{rules}");
    }
    assert_eq!(Trunk { srtp: true, ..trunk("sips:a.example") }.check(), Ok(()));
}

#[test]
fn a_network_contains_the_addresses_with_its_prefix() {
    let network = |text: &str| text.parse::<Network>().unwrap();
    let has = |of: &str, address: &str| network(of).contains(address.parse().unwrap());
    assert!(has("192.0.2.0/24", "192.0.2.255") && !has("192.0.2.0/24", "192.0.3.0"));
    assert!(
        has("192.0.2.7", "192.0.2.7")
            && has("192.0.2.7", "::ffff:192.0.2.7")
            && !has("192.0.2.7", "192.0.2.6")
    );
    assert!(has("0.0.0.0/0", "203.0.113.1") && !has("0.0.0.0/0", "::1"));
    assert!(has("2001:db8::/32", "2001:db8:1::1") && !has("2001:db8::/32", "2001:db9::1"));
    for odd in ["", "x", "192.0.2.0/33", "192.0.2.7/24", "192.0.2.0/", "192.0.2.0/24/1"] {
        assert!(odd.parse::<Network>().is_err(), "{odd}");
    }
}

#[test]
fn an_overly_wide_source_network_is_refused() {
    let from = |network: &str| Trunk { from: vec![network.parse().unwrap()], ..trunk("a.example") };
    assert_eq!(from("0.0.0.0/0").check().map_err(|unfit| unfit.field), Err("from"));
    assert_eq!(from("10.0.0.0/8").check(), Ok(()));
}

#[test]
fn the_longest_prefix_counts() {
    let one = Trunk { prefixes: vec!["+".into(), "+44".into()], ..trunk("a") };
    assert_eq!(
        (one.outbound_prefix_len("+4420"), one.outbound_prefix_len("+49"), one.outbound_prefix_len("101")),
        (Some(3), Some(1), None)
    );
}

#[test]
fn a_trunk_password_is_kept_when_omitted_and_is_redacted() {
    let auth = |password: &str| {
        Some(Login { username: "u".into(), password: Secret(password.into()), register: false })
    };
    let former = Trunk { auth: auth("topsecret"), ..trunk("a") };
    let mut now = Trunk { auth: auth(""), ..trunk("b") };
    now.complete(Some(&former), "", &FakeEnv).unwrap();
    assert_eq!((now.check(), &now.auth), (Ok(()), &former.auth));
    crate::Record::conceal(&mut now, crate::config::Audience::Export);
    assert_eq!(now.check().map_err(|unfit| unfit.field), Err("auth"));
    assert!(!serde_json::to_string(&now).unwrap().contains("topsecret"));
}
