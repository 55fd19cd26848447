//! Tests desk phone provisioning: the links, the device's permanent URL, and the file of each vendor.

use std::collections::BTreeMap;
use std::io::Write as _;
use std::process::{Command, Stdio};

use crate::node::Node;
use serde_json::{Value, json};

pub(crate) const MAC: &str = "001565aabbcc";

async fn with_phone(vendor: &str) -> Node {
    let node = Node::with_tenants().await;
    let device = json!({"vendor": vendor, "model": "t54w", "extension": "101", "keys": ["101"]});
    put(&node, device).await;
    node
}

pub(crate) async fn put(node: &Node, device: Value) {
    let path = "/v1/tenants/acme/devices/00:15:65:AA:BB:CC";
    let created = node.request("PUT", path, &node.operator, Some(&device), &[]).await;
    assert_eq!(created.status, 200, "{}", created.text);
    assert!(!created.text.contains("secret"), "{}", created.text);
}

async fn one_time_token(node: &Node) -> String {
    let created =
        node.request("POST", "/v1/tokens", &node.operator, Some(&json!({"device": MAC})), &[]).await;
    assert_eq!(created.status, 201, "{}", created.text);
    created.body["token"].as_str().unwrap().to_owned()
}

pub(crate) async fn file(node: &Node, path: &str) -> (u16, String) {
    let reply = node.request("GET", path, "", None, &[]).await;
    (reply.status, reply.text)
}

/// The value of a setting in a Yealink configuration file.
fn value<'a>(settings: &'a str, name: &str) -> &'a str {
    let line = settings.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(" = "));
    line.unwrap_or_else(|| panic!("no {name} in {settings}"))
}

#[tokio::test(flavor = "multi_thread")]
async fn a_phone_gets_its_own_transport_or_its_tenants_and_a_new_one_its_security() {
    const DEVICE: &str = "/v1/tenants/acme/devices/001565aabbcc";
    let node = with_phone("yealink").await;
    let fetched =
        async || file(&node, &format!("/provision/{}/{MAC}.cfg", one_time_token(&node).await)).await.1;
    let mut shown = Vec::new();
    for (tenants, own) in
        [("auto", "auto"), ("tls", "auto"), ("tls", "udp"), ("tcp", "auto"), ("auto", "auto")]
    {
        node.apply(json!({"tenants": [{"name": "acme", "phone_transport": tenants}]})).await;
        put(&node, json!({"vendor": "yealink", "model": "t54w", "extension": "101", "transport": own})).await;
        let text = fetched().await;
        let of = |name: &str| value(&text, &format!("account.1.{name}")).to_owned();
        shown.push(format!("{} {}", of("sip_server.1.transport_type"), of("outbound_proxy.1.port")));
    }
    assert_eq!(shown, ["0 5070", "2 5071", "0 5070", "0 5070", "0 5070"], "no node listens on TCP");

    let password = node.get(&format!("{DEVICE}/admin-password")).await.field("password");
    assert_eq!(value(&fetched().await, "static.security.user_password"), format!("admin:{password}"));
    assert!(!node.get(&format!("{DEVICE}/configuration")).await.text.contains(&password[2..]));
    for (srtp, mode) in [(true, "2"), (false, "0")] {
        node.apply(json!({"tenants": [{"name": "acme", "extensions": [{"number": "101", "srtp": srtp}]}]}))
            .await;
        assert_eq!(value(&fetched().await, "account.1.srtp_encryption"), mode);
    }

    put(&node, json!({"vendor": "yealink", "model": "t54w", "extension": "101", "managed_security": false}))
        .await;
    put(&node, json!({"vendor": "yealink", "model": "t54w", "extension": "101"})).await;
    let text = fetched().await;
    assert!(!text.contains("user_password") && !text.contains("srtp"), "{text}");
    assert_eq!(node.get(&format!("{DEVICE}/admin-password")).await.status, 404);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_yealink_is_provisioned_by_a_one_time_url_and_then_by_its_permanent_url() {
    let node = with_phone("yealink").await;
    let link = format!("/provision/{}/{MAC}.cfg", one_time_token(&node).await);
    assert_eq!(
        node.request("HEAD", &link, "", None, &[]).await.status,
        200,
        "HEAD does not consume the token"
    );
    let (status, settings) = file(&node, &link).await;
    assert_eq!(status, 200, "{settings}");
    assert!(settings.starts_with("#!version:1.0.0.1\n"), "{settings}");
    assert_eq!(value(&settings, "account.1.user_name"), "101");
    assert_eq!(value(&settings, "account.1.auth_name"), MAC);
    assert_eq!(value(&settings, "account.1.label"), "Ann");
    assert_eq!(value(&settings, "linekey.2.value"), "101");
    assert_eq!(file(&node, &link).await.0, 404, "the token works only once");
    let url = value(&settings, "static.auto_provision.server.url");
    let own = &url[url.find("/provision").unwrap()..];
    let again = file(&node, &format!("{own}{MAC}.cfg")).await;
    assert_eq!(again, (200, settings.clone()));
    // After the secret changes, the phone uses the old URL to fetch the new one.
    put(&node, json!({"vendor": "yealink", "model": "t54w", "extension": "101", "secret": "x".repeat(32)}))
        .await;
    assert_eq!(
        file(&node, &format!("{own}{MAC}.cfg")).await.0,
        200,
        "the old secret still fetches the new one"
    );
    assert_eq!(file(&node, &format!("{own}{MAC}.cfg")).await.0, 200);
    let now = file(&node, &format!("/provision/{}/{MAC}.cfg", "x".repeat(32))).await.1;
    assert_ne!(value(&now, "account.1.password"), value(&settings, "account.1.password"));
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_grandstream_gets_xml_and_unauthenticated_requests_get_nothing() {
    let node = with_phone("grandstream").await;
    let name = json!({"name": "Ann <&> Ben", "password": "a-long-one-please"});
    assert_eq!(
        node.request("PUT", "/v1/tenants/acme/extensions/101", &node.operator, Some(&name), &[]).await.status,
        200
    );
    let link = one_time_token(&node).await;
    for odd in [
        format!("/provision/{link}/{MAC}.cfg"),
        format!("/provision/{link}/cfg001565aabbcd.xml"),
        format!("/provision/{}/cfg{MAC}.xml", "0".repeat(64)),
        format!("/provision/{}/cfg{MAC}.xml", node.operator),
        format!("/provision/{link}/cfg.xml"),
    ] {
        assert_eq!(file(&node, &odd).await.0, 404, "{odd}");
    }
    let (status, settings) = file(&node, &format!("/provision/{link}/cfg{MAC}.xml")).await;
    assert_eq!(status, 200, "{settings}");
    assert!(
        settings.contains("<P35>101</P35>") && settings.contains("<P3>Ann &lt;&amp;&gt; Ben</P3>"),
        "{settings}"
    );
    node.stop().await;
}

pub(crate) const SECRET: &str = "0123456789abcdef";
/// The permanent URL, under the public base URL of the test node.
const URL: &str = "https://phones.example/provision/0123456789abcdef/";
const BEN: &str = "Ben <&> \"B\"";

/// Prints the texts and attributes of an XML document as a JSON object. An element with `idx` is named `tag[idx]`.
const PARSE_XML: &str = r#"
import json, sys, xml.etree.ElementTree as tree
pairs = []
for element in tree.parse(sys.stdin.buffer).iter():
    # Gigaset names each setting and operation in an attribute.
    if element.tag in ("param", "oper"):
        name = element.get("name")
        is_repeated = name in ("add_hs", "hs.RegStatus")
        pairs += [] if is_repeated else [(name, element.get("value", ""))]
        continue
    idx = element.get("idx")
    name = element.tag if idx is None else f"{element.tag}[{idx}]"
    pairs.append((name, element.text or ""))
    pairs += [(key if "." in key else f"{name}@{key}", text) for key, text in element.items()]
assert len(dict(pairs)) == len(pairs), "a setting is repeated"
print(json.dumps(dict(pairs)))
"#;

type Settings = BTreeMap<String, String>;

pub(crate) fn parse(text: &str) -> Settings {
    if !text.starts_with("<?xml") {
        let pairs = text.lines().skip(1).map(|line| line.split_once(" = ").unwrap());
        return pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
    }
    let mut python = Command::new("python3")
        .args(["-c", PARSE_XML])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    python.stdin.take().unwrap().write_all(text.as_bytes()).unwrap();
    let output = python.wait_with_output().unwrap();
    assert!(output.status.success(), "{text}");
    serde_json::from_slice(&output.stdout).unwrap()
}

/// A tenant in Berlin with the extensions 101 and 102.
pub(crate) async fn office() -> Node {
    let node = Node::with_tenants().await;
    for (path, body) in [
        ("/v1/tenants/acme", json!({"domain": "acme.example", "timezone": "Europe/Berlin"})),
        ("/v1/tenants/acme/extensions/102", json!({"name": BEN, "password": "a-long-one-please"})),
    ] {
        let reply = node.request("PUT", path, &node.operator, Some(&body), &[]).await;
        assert_eq!(reply.status, 200, "{}", reply.text);
    }
    node
}

/// Makes the device a phone of this model with one BLF key, and fetches a file from its permanent URL.
async fn fetch_as(node: &Node, vendor: &str, model: &str, name: &str) -> Settings {
    put(
        node,
        json!({"vendor": vendor, "model": model, "extension": "101", "keys": ["102"], "secret": SECRET}),
    )
    .await;
    let (status, text) = file(node, &format!("/provision/{SECRET}/{name}")).await;
    assert_eq!(status, 200, "{name}: {text}");
    assert!(!text.contains("&#x2f;"), "{text}");
    parse(&text)
}

#[track_caller]
fn assert_has(settings: &Settings, expected: &[(&str, &str)]) {
    for (name, value) in expected {
        assert_eq!(settings.get(*name).map(String::as_str), Some(*value), "{name}");
    }
}

async fn office_link(node: &Node, tenant: &str) -> String {
    let body = json!({"tenant": tenant, "provisioning": true});
    let created = node.request("POST", "/v1/tokens", &node.operator, Some(&body), &[]).await;
    assert_eq!(created.status, 201, "{}", created.text);
    let token = created.body["token"].as_str().unwrap();
    assert_eq!(created.body["url"], format!("https://phones.example/provision/{token}/"));
    token.to_owned()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_yealink_gets_the_real_port_the_public_url_its_keys_and_the_time_zone() {
    let node = office().await;
    let settings = fetch_as(&node, "yealink", "t33g", "001565aabbcc.cfg").await;
    let expected = [
        ("account.1.outbound_proxy.1.address", "127.0.0.1"),
        ("account.1.outbound_proxy.1.port", "5070"),
        ("account.1.sip_server.1.transport_type", "0"),
        ("sip.trust_ctrl", "1"),
        ("linekey.2.type", "16"),
        ("linekey.2.label", BEN),
        ("linekey.3.type", "0"),
        ("linekey.12.value", "%NULL%"),
        ("local_time.time_zone", "+1"),
        ("local_time.start_time", "3/5/7/2"),
        ("local_time.end_time", "10/5/7/3"),
        ("static.auto_provision.server.url", URL),
        ("static.auto_provision.dhcp_option.enable", "0"),
    ];
    assert_has(&settings, &expected);
    assert!(!settings.contains_key("linekey.13.type"));
    put(
        &node,
        json!({"vendor": "yealink", "model": "t31p", "extension": "101", "keys": ["102", "103", "104"]}),
    )
    .await;
    assert_eq!(node.get("/v1/tenants/acme/devices").await.body["items"][0]["surplus_keys"], 2);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_grandstream_gets_the_keys_of_its_model_and_leaves_star_codes_to_the_switch() {
    let node = office().await;
    let name = "cfg001565aabbcc.xml";
    let settings = fetch_as(&node, "grandstream", "grp2612", name).await;
    let expected = [
        ("P48", "127.0.0.1:5070"),
        ("P2333", ""),
        ("P191", "0"),
        ("P290", "{ [*x]+ | \\+x+ }"),
        ("P1365", "1"),
        ("P1467", BEN),
        ("P1468", "102"),
        ("P1373", "-1"),
        ("P23800", "-1"),
        ("P23839", ""),
        ("P246", "STD-01:00DST-02:00,M3.5.0/02:00:00,M10.5.0/03:00:00"),
        ("P212", "2"),
        ("P237", "phones.example/provision/0123456789abcdef"),
        ("P145", "0"),
        ("P4428", "1"),
    ];
    assert_has(&settings, &expected);
    assert!(!settings.contains_key("P323") && !settings.contains_key("P23840"));
    let settings = fetch_as(&node, "grandstream", "grp2614", name).await;
    assert_has(&settings, &[("P323", "1"), ("P303", "102"), ("P324", "-1"), ("P1365", "-1")]);
    assert_has(&fetch_as(&node, "grandstream", "gxp2170", name).await, &[("P1365", "11")]);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_snom_gets_its_file_under_its_model_and_upper_case_mac_address() {
    let node = office().await;
    let settings = fetch_as(&node, "snom", "d785", "snomD785-001565AABBCC.htm").await;
    let expected = [
        ("user_name[1]", "101"),
        ("user_pname[1]", MAC),
        ("user_host[1]", "acme.example"),
        ("user_outbound[1]", "127.0.0.1:5070;transport=udp"),
        ("fkey[1]", "blf 102|**"),
        ("fkey[1]@label", BEN),
        ("fkey[23]", "none"),
        ("utc_offset", "3600"),
        ("dst", "3600 03.05.07 02:00:00 10.05.07 03:00:00"),
        ("setting_server", "https://phones.example/provision/0123456789abcdef/snomd785-{mac}.htm"),
    ];
    assert_has(&settings, &expected);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_poly_fetches_its_master_file_and_its_settings_with_one_link() {
    let node = office().await;
    put(
        &node,
        json!({"vendor": "poly", "model": "vvx250", "extension": "101", "keys": ["102"], "secret": SECRET}),
    )
    .await;
    let link = one_time_token(&node).await;
    let master = parse(&file(&node, &format!("/provision/{link}/{MAC}.cfg")).await.1);
    let path = format!("/provision/{link}/{}", master["APPLICATION@CONFIG_FILES"]);
    let expected = [
        ("reg.1.address", "101"),
        ("reg.1.auth.userId", MAC),
        ("reg.1.server.1.address", "acme.example"),
        ("reg.1.outboundProxy.port", "5070"),
        ("attendant.resourceList.1.address", "102"),
        ("attendant.resourceList.1.label", BEN),
        ("attendant.resourceList.3.address", ""),
        ("tcpIpApp.sntp.gmtOffset", "3600"),
        ("tcpIpApp.sntp.daylightSavings.stop.month", "10"),
        ("tcpIpApp.sntp.daylightSavings.stop.dayOfWeek", "1"),
        ("tcpIpApp.sntp.daylightSavings.stop.dayOfWeek.lastInMonth", "1"),
        ("device.prov.serverName", "https://phones.example/provision/0123456789abcdef"),
        ("device.dhcp.bootSrvUseOpt", "Static"),
    ];
    assert_has(&parse(&file(&node, &path).await.1), &expected);
    assert_eq!(file(&node, &path).await.0, 404, "the settings use up the link");
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cisco_is_sent_from_its_models_file_to_its_own() {
    let node = office().await;
    let link = office_link(&node, "acme").await;
    let first = parse(&file(&node, &format!("/provision/{link}/8851-3PCC.xml")).await.1);
    assert_eq!(first["Profile_Rule"], format!("https://phones.example/provision/{link}/$MA.xml"));
    assert_eq!(file(&node, &format!("/provision/{}/8851-3PCC.xml", node.operator)).await.0, 404);
    let expected = [
        ("User_ID_1_", "101"),
        ("Auth_ID_1_", MAC),
        ("Outbound_Proxy_1_", "127.0.0.1:5070"),
        ("Extended_Function_2_", "fnc=blf+sd+cp;sub=102@$PROXY;ext=102@$PROXY;nme=Ben <&> \"B\""),
        ("Extended_Function_10_", ""),
        ("CW_Per_Call_Act_Code", ""),
        ("Time_Zone", "GMT+01:00"),
        ("Daylight_Saving_Time_Rule", "start=3/-1/7/02:00:00;end=10/-1/7/03:00:00;save=1:0:0"),
        ("Profile_Rule", "https://phones.example/provision/0123456789abcdef/$MA.xml"),
        ("Auth_Resync-Reboot_1_", "No"),
    ];
    assert_has(&fetch_as(&node, "cisco", "8851", "001565aabbcc.xml").await, &expected);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_tenants_link_works_once_for_each_of_its_phones_and_for_nothing_else() {
    let node = with_phone("yealink").await;
    let (link, foreign) = (office_link(&node, "acme").await, office_link(&node, "globex").await);
    let second = json!({"vendor": "yealink", "model": "t54w", "extension": "101"});
    let added = node
        .request("PUT", "/v1/tenants/acme/devices/001565aabbcd", &node.operator, Some(&second), &[])
        .await;
    assert_eq!(added.status, 200, "{}", added.text);
    assert_eq!(file(&node, &format!("/provision/{foreign}/{MAC}.cfg")).await.0, 404);
    for mac in [MAC, "001565aabbcd"] {
        let path = format!("/provision/{link}/{mac}.cfg");
        assert_eq!(value(&file(&node, &path).await.1, "account.1.auth_name"), mac);
        assert_eq!(file(&node, &path).await.0, 404, "{mac} has used the link");
    }
    let after_reset = format!("/provision/{}/{MAC}.cfg", one_time_token(&node).await);
    assert_eq!(file(&node, &after_reset).await.0, 200);

    assert_eq!(node.request("GET", "/v1/tenants/acme/extensions", &link, None, &[]).await.status, 403);
    let login = node.request("POST", "/v1/session", "", Some(&json!({"token": link})), &[]).await;
    assert_eq!(login.status, 401, "{}", login.text);
    for body in
        [json!({"provisioning": true}), json!({"provisioning": true, "tenant": "acme", "extension": "101"})]
    {
        let refused = node.request("POST", "/v1/tokens", &node.operator, Some(&body), &[]).await;
        assert!(refused.text.contains("a provisioning link requires a tenant"), "{}", refused.text);
    }
    node.stop().await;
}

pub(crate) async fn write(node: &Node, path: &str, body: Value) {
    let reply = node.request("PUT", path, &node.operator, Some(&body), &[]).await;
    assert_eq!(reply.status, 200, "{path}: {}", reply.text);
}

/// Makes the device Ann's phone with Ben as its second line and these further fields, and fetches a file.
pub(crate) async fn fetch_with(node: &Node, mut device: Value, name: &str) -> String {
    (device["extension"], device["lines"], device["secret"]) = (json!("101"), json!(["102"]), json!(SECRET));
    put(node, device).await;
    let (status, text) = file(node, &format!("/provision/{SECRET}/{name}")).await;
    assert_eq!(status, 200, "{name}: {text}");
    text
}

#[tokio::test(flavor = "multi_thread")]
async fn a_phone_gets_its_lines_and_then_the_keys_of_its_profile_in_the_tenants_codes() {
    let node = office().await;
    write(&node, "/v1/tenants/acme/night-modes/main", json!({"code": "*281", "display_name": "Closed"}))
        .await;
    let keys = json!([{"type": "night_mode", "value": "main"}, {"type": "blank"}, {"type": "parking", "value": "1"}]);
    write(&node, "/v1/tenants/acme/key-profiles/desk", json!({"keys": keys})).await;
    write(
        &node,
        "/v1/tenants/acme",
        json!({"domain": "acme.example", "feature_codes": {"preset": "fusionpbx"}}),
    )
    .await;
    let own = json!([{"type": "speed_dial", "value": "+442079460123", "label": "Laboratory"},
        {"type": "feature", "value": "dnd", "module": 1}]);
    let device = json!({"vendor": "yealink", "model": "t54w", "key_profile": "desk", "keys": ["102"],
        "function_keys": own, "expansion_modules": ["exp50"]});
    let settings = parse(&fetch_with(&node, device, "001565aabbcc.cfg").await);
    let expected = [
        ("account.2.user_name", "102"),
        ("account.2.auth_name", MAC),
        ("account.16.enable", "0"),
        ("features.feature_key_sync.enable", "1"),
        ("linekey.2.type", "15"),
        ("linekey.2.line", "2"),
        ("linekey.3.value", "*281"),
        ("linekey.3.label", "Closed"),
        ("linekey.4.type", "0"),
        ("linekey.5.value", "*5901"),
        ("linekey.6.label", BEN),
        ("linekey.7.type", "13"),
        ("linekey.7.label", "Laboratory"),
        ("expansion_module.1.key.1.type", "16"),
        ("expansion_module.1.key.1.value", "*77"),
        ("expansion_module.1.key.60.type", "0"),
    ];
    assert_has(&settings, &expected);
    for used in ["key-profiles/desk", "night-modes/main", "extensions/102"] {
        let refused =
            node.request("DELETE", &format!("/v1/tenants/acme/{used}"), &node.operator, None, &[]).await;
        assert_eq!(refused.body["reason"], "in_use", "{used}: {}", refused.text);
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn each_vendor_gets_a_second_line_a_speed_dial_and_its_expansion_module() {
    let node = office().await;
    let phone = |vendor: &str, model: &str, module: &str| {
        let keys = json!([{"type": "speed_dial", "value": "0207"}, {"value": "101", "module": 1}]);
        let modules = Vec::from_iter(Some(module).filter(|name| !name.is_empty()));
        json!({"vendor": vendor, "model": model, "function_keys": keys, "expansion_modules": modules})
    };
    let text = fetch_with(&node, phone("grandstream", "grp2615", "gbx20"), "cfg001565aabbcc.xml").await;
    let expected = [("P404", "102"), ("P501", "0"), ("P1365", "31"), ("P1367", "0"), ("P23003", "101")];
    assert_has(&parse(&text), &expected);
    let mut wordy = phone("grandstream", "grp2615", "");
    wordy["function_keys"] = json!([{"value": "101", "label": "x".repeat(40)}]);
    let text = fetch_with(&node, wordy, "cfg001565aabbcc.xml").await;
    assert_has(&parse(&text), &[("P1469", "x".repeat(32).as_str())]);
    let text = fetch_with(&node, phone("snom", "d785", "d7"), "snomD785-001565AABBCC.htm").await;
    let expected = [("user_name[2]", "102"), ("fkey[2]", "speed 0207"), ("fkey[24]", "blf 101|**")];
    assert_has(&parse(&text), &expected);
    let text = fetch_with(&node, phone("poly", "vvx450", "em50"), "001565aabbcc-settings.cfg").await;
    let settings = parse(&text);
    assert_has(&settings, &[("reg.2.address", "102"), ("attendant.resourceList.2.address", "101")]);
    assert!(!settings.contains_key("attendant.resourceList.51.address"));
    let text = fetch_with(&node, phone("cisco", "8851", "bekem"), "001565aabbcc.xml").await;
    let expected = [
        ("User_ID_2_", "102"),
        ("KEM_Type", "BEKEM"),
        ("Extended_Function_3_", "fnc=sd;ext=0207@$PROXY;nme=0207"),
        ("Unit_1_Key_1_", "fnc=blf+sd+cp;sub=101@$PROXY;ext=101@$PROXY;nme=Ann"),
    ];
    assert_has(&parse(&text), &expected);
    let settings = parse(&fetch_with(&node, phone("yealink", "w70b", ""), "001565aabbcc.cfg").await);
    assert_has(&settings, &[("handset.2.incoming_lines", "2"), ("handset.10.dial_out_lines", "1")]);
    assert!(!settings.contains_key("linekey.2.type"));
    let settings = parse(&fetch_with(&node, phone("yealink", "w90dm", ""), "001565aabbcc.cfg").await);
    let expected = [
        ("template.1.sip_server.1.address", "acme.example"),
        ("template.1.outbound.enable", "1"),
        ("account.2.sip_server.template", "1"),
        ("account.250.enable", "0"),
    ];
    assert_has(&settings, &expected);
    assert!(!settings.keys().any(|name| name.starts_with("handset.") || name.contains("outbound_proxy")));
    let text = fetch_with(&node, phone("fanvil", "x4u", ""), "001565aabbcc.cfg").await;
    let text: String = text.lines().map(str::trim).collect();
    for part in [
        "<line index=\"2\"><EnableReg>1</EnableReg><PhoneNumber>102<",
        "<Fkey index=\"2\"><Type>2</Type><Value>SIP2<",
        "<internal index=\"1\"><Fkey index=\"1\"><Type>1</Type><Value>0207@1/f<",
        "<TimeZone>4<",
    ] {
        assert!(text.contains(part), "{part} in {text}");
    }
    assert_eq!(node.get("/v1/tenants/acme/devices").await.body["items"][0]["surplus_keys"], 1);
    let mut chained = phone("fanvil", "x6u", "");
    chained["expansion_modules"] = json!(["em20", "em20"]);
    let text = fetch_with(&node, chained, "001565aabbcc.cfg").await;
    let text: String = text.lines().map(str::trim).collect();
    assert!(
        text.contains("<external index=\"1\"><exKey index=\"1\"><Type>1</Type><Value>101@1/bc**101<"),
        "{text}"
    );
    assert_eq!([text.matches("<external ").count(), text.matches("<exKey index=\"20\">").count()], [2, 2]);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn each_vendors_phone_is_set_to_answer_pages_and_intercom_calls() {
    let node = office().await;
    for (vendor, model, name, setting) in [
        ("snom", "d785", "snomD785-001565AABBCC.htm", "<answer_after_policy perm=\"R\">idle<"),
        ("poly", "vvx450", "001565aabbcc-settings.cfg", "SIP.alertInfo.1.value=\"alert-autoanswer\""),
        ("poly", "vvx450", "001565aabbcc-settings.cfg", "SIP.alertInfo.1.class=\"autoAnswer\""),
        ("grandstream", "gxp2170", "cfg001565aabbcc.xml", "<P298>1<"),
        ("grandstream", "gxp2170", "cfg001565aabbcc.xml", "<P438>1<"),
        ("yealink", "t54w", "001565aabbcc.cfg", "\nfeatures.intercom.allow = 1\n"),
        ("yealink", "w70b", "001565aabbcc.cfg", "\naccount.2.auto_external_intercom = 2\n"),
        ("fanvil", "x4u", "001565aabbcc.cfg", "<EnableIntercom>1<"),
        ("fanvil", "x3sp", "001565aabbcc.cfg", "<Enable_Intercom>1<"),
        ("cisco", "8851", "001565aabbcc.xml", "<Auto_Answer_Page>Yes<"),
    ] {
        let text = fetch_with(&node, json!({"vendor": vendor, "model": model}), name).await;
        assert!(text.contains(setting), "{model}: no {setting} in {text}");
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_most_specific_override_wins_and_only_operators_see_overrides() {
    let node = office().await;
    let first = fetch_as(&node, "yealink", "t54w", "001565aabbcc.cfg").await;
    for (path, scope, names) in [
        ("/v1/phone-overrides/z", json!({}), "a b c d"),
        ("/v1/phone-overrides/y", json!({"model": "t54"}), "b c d"),
        ("/v1/phone-overrides/other-model", json!({"model": "t46u"}), "a e"),
        ("/v1/tenants/acme/phone-overrides/x", json!({}), "c d"),
        ("/v1/tenants/acme/phone-overrides/w", json!({"device": "00:15:65:AA:BB:CC"}), "d sip.trust_ctrl"),
        ("/v1/tenants/globex/phone-overrides/other-tenant", json!({}), "a e"),
    ] {
        let mut body = scope;
        let settings: BTreeMap<&str, &str> =
            names.split(' ').map(|name| (name, path.rsplit('/').next().unwrap())).collect();
        (body["vendor"], body["settings"]) = (json!("yealink"), json!(settings));
        write(&node, path, body).await;
    }
    let settings = fetch_as(&node, "yealink", "t54w", "001565aabbcc.cfg").await;
    assert_has(&settings, &[("a", "z"), ("b", "y"), ("c", "x"), ("d", "w"), ("sip.trust_ctrl", "w")]);
    assert_eq!(settings.len(), first.len() + 4);

    let preview = node.get(&format!("/v1/tenants/acme/devices/{MAC}/configuration")).await;
    assert_has(
        &parse(preview.body["text"].as_str().unwrap()),
        &[("d", "w"), ("account.1.password", "********")],
    );
    assert!(!preview.text.contains(SECRET), "{}", preview.text);

    let admin =
        node.request("POST", "/v1/tokens", &node.operator, Some(&json!({"tenant": "acme"})), &[]).await;
    let admin = admin.body["token"].as_str().unwrap();
    assert_eq!(node.request("GET", "/v1/tenants/acme/phone-overrides", admin, None, &[]).await.status, 403);
    let deleted = node.request("DELETE", &format!("/v1/tenants/acme/devices/{MAC}"), admin, None, &[]).await;
    assert!(deleted.status < 300, "{}", deleted.text);
    let own = "/v1/tenants/acme/phone-overrides/w";
    assert_eq!(node.request("GET", own, &node.operator, None, &[]).await.status, 404);
    let id = node.get("/v1/tenants/acme/trash").await.body["items"][0]["id"].clone();
    let restore = format!("/v1/tenants/acme/trash/{id}/restore");
    let restored = node.request("POST", &restore, admin, None, &[]).await;
    assert!(restored.status < 300, "{}", restored.text);
    assert_eq!(node.get(own).await.body["device"], MAC, "the override returns with its phone");
    node.stop().await;
}
