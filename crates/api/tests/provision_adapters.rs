//! Tests the files of analogue adapters, Gigaset's DECT bases and Acrobits' app, and firmware URLs.

use serde_json::json;

use crate::node::Node;
use crate::provision::{MAC, SECRET, fetch_with, file, office, parse, put, write};

/// The file without the white space between its elements. It must be well-formed.
async fn two_lines(node: &Node, vendor: &str, model: &str, name: &str) -> String {
    let text = fetch_with(node, json!({"vendor": vendor, "model": model}), name).await;
    assert!(!parse(&text).is_empty(), "{text}");
    text.lines().map(str::trim).collect()
}

#[track_caller]
fn assert_contains(text: &str, parts: &[&str]) {
    parts.iter().for_each(|part| assert!(text.contains(part), "{part} in {text}"));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_adapter_gets_a_line_for_each_port_with_fax_and_its_countrys_tones() {
    let node = office().await;
    let (grandstream, cisco) = (format!("cfg{MAC}.xml"), format!("{MAC}.xml"));
    assert!(!two_lines(&node, "grandstream", "ht802", &grandstream).await.contains("<P4000>"), "no country");
    node.apply(json!({"tenants": [{"name": "acme", "dial_rules": {"country": "44"}}]})).await;
    let text = two_lines(&node, "grandstream", "ht802", &grandstream).await;
    assert_contains(
        &text,
        &["<P35>101</P35>", "<P735>102</P735>", "<P710>0</P710>", "<P863>9</P863>", "<P4000>f1=350"],
    );
    assert!(!text.contains("<P1347>"), "a desk phone's setting");
    assert_contains(
        &two_lines(&node, "cisco", "ata191", &cisco).await,
        &["<User_ID_2_>102<", "<FAX_Enable_T38_2_>Yes<", "<Caller_ID_FSK_Standard>v.23<"],
    );
    assert_contains(&two_lines(&node, "gigaset", "n670", &cisco).await, &["value=\"101\"", "value=\"102\""]);
    let one_port = json!({"vendor": "grandstream", "model": "ht801", "extension": "101", "lines": ["102"]});
    let path = format!("/v1/tenants/acme/devices/{MAC}");
    assert_eq!(node.request("PUT", &path, &node.operator, Some(&one_port), &[]).await.status, 422);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn only_the_exact_model_gets_a_firmware_url() {
    let node = office().await;
    for (vendor, model, other, name) in [
        ("grandstream", "ht802", "ht802v2", format!("cfg{MAC}.xml")),
        ("cisco", "ata191", "ata192", format!("{MAC}.xml")),
        ("gigaset", "n670", "n870", format!("{MAC}.xml")),
        ("yealink", "t54w", "t54", format!("{MAC}.cfg")),
    ] {
        let firmware =
            json!({"vendor": vendor, "model": model, "url": "https://files.example/a-V2.65.0.bin"});
        write(&node, &format!("/v1/firmware/{model}"), firmware.clone()).await;
        assert_eq!(
            node.request("PUT", "/v1/firmware/again", &node.operator, Some(&firmware), &[]).await.status,
            422
        );
        for (model, has_url) in [(model, true), (other, false)] {
            let text = fetch_with(&node, json!({"vendor": vendor, "model": model}), &name).await;
            assert_eq!(text.contains("files.example/a-V2.65.0.bin"), has_url, "{model}");
        }
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_link_of_acrobits_app_has_its_scheme_and_leads_to_an_account_with_push() {
    let node = office().await;
    put(&node, json!({"vendor": "acrobits", "model": "groundwire", "extension": "101", "secret": SECRET}))
        .await;
    let created =
        node.request("POST", "/v1/tokens", &node.operator, Some(&json!({"device": MAC})), &[]).await;
    let path = created.body["url"].as_str().unwrap().strip_prefix("provlinkbs://phones.example").unwrap();
    let (status, text) = file(&node, path).await;
    assert!(status == 200 && !parse(&text).is_empty(), "{text}");
    assert_contains(&text, &["<username>101</username>", "<icm>push</icm>"]);
    node.stop().await;
}
