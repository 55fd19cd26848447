//! Tests CDR searches and traffic reports against sums that are taken from the CDRs themselves.

use crate::node::Node;
use crate::node::cdrs::{MONTH_START, cdr};
use serde_json::{Value, json};
use tandem_state::billing::money::Money;
use tandem_state::{Cause, Cdr, Charge, ClusterTime, NumberClass, ResellerCharge};

type Condition<'a> = &'a dyn Fn(&Cdr) -> bool;

const HOUR_MS: u64 = 3_600_000;

/// 1,500 calls of acme and globex, archived in two parts with a report between them.
async fn with_calls() -> (Node, Vec<Cdr>) {
    let node = Node::with_tenants().await;
    let tenants = [node.tenant_id("acme"), node.tenant_id("globex")];
    let cdrs: Vec<Cdr> = (0..1_500).map(|nth| cdr(nth, &tenants)).collect();
    for part in cdrs.chunks(750) {
        node.archive(part.iter().cloned()).await;
        assert_eq!(node.get("/v1/reports/traffic").await.status, 200);
    }
    (node, cdrs)
}

/// All items of a list, through pages of seven.
async fn all(node: &Node, token: &str, path: &str) -> Vec<Value> {
    let (mut items, mut cursor) = (Vec::new(), String::new());
    loop {
        let reply = node.request("GET", &format!("{path}&limit=7{cursor}"), token, None, &[]).await;
        assert_eq!(reply.status, 200, "{path}: {}", reply.text);
        items.extend(reply.body["items"].as_array().unwrap().clone());
        let Some(next) = reply.body["next_cursor"].as_str() else { return items };
        cursor = format!("&cursor={next}");
    }
}

async fn row(node: &Node, token: &str, path: &str, key: &str) -> Value {
    all(node, token, path).await.into_iter().find(|row| row["key"] == key).unwrap_or_default()
}

fn revenue<'a>(cdrs: impl Iterator<Item = &'a Cdr>) -> Money {
    Money(cdrs.filter_map(|cdr| cdr.cost).map(|cost| cost.0).sum())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_search_finds_every_matching_cdr_once_and_newest_first() {
    let (node, mut cdrs) = with_calls().await;
    cdrs.sort_by_key(|cdr| std::cmp::Reverse(cdr.start));
    let (acme, week) = (node.tenant_id("acme"), MONTH_START.plus_ms(7 * 24 * HOUR_MS));
    let called = cdrs[40].to.number.clone();
    let cases: [(String, Condition<'_>); 9] = [
        ("/v1/cdrs?number=107".into(), &|cdr| cdr.from.number == "107"),
        (format!("/v1/cdrs?number={called}"), &|cdr| cdr.to.number == called),
        (format!("/v1/tenants/acme/cdrs?from=107&until={}", week.rfc3339()), &|cdr| {
            cdr.tenant == acme && cdr.from.number == "107" && cdr.start < week
        }),
        ("/v1/tenants/acme/cdrs?trunk=south&cause=busy".into(), &|cdr| {
            cdr.tenant == acme && cdr.trunk == "south" && cdr.cause == Cause::Busy
        }),
        ("/v1/cdrs?status=not_answered&q=PERSON%20119".into(), &|cdr| {
            cdr.answer.is_none() && cdr.from.number == "119"
        }),
        ("/v1/cdrs?q=%2B353%2020".into(), &|cdr| cdr.to.number.contains("35320")),
        ("/v1/cdrs?number=102&filter=sip_code:486".into(), &|cdr| {
            cdr.from.number == "102" && cdr.cause == Cause::Busy
        }),
        (format!("/v1/cdrs?q=00{}", &called[1..]), &|cdr| cdr.to.number == called),
        (format!("/v1/cdrs?call={}", cdrs[9].call), &|cdr| cdr.call == cdrs[9].call),
    ];
    for (path, is_match) in cases {
        let found = all(&node, &node.operator, &path).await;
        let ids: Vec<&str> = found.iter().map(|cdr| cdr["id"].as_str().unwrap()).collect();
        let expected: Vec<&str> =
            cdrs.iter().filter(|cdr| is_match(cdr)).map(|cdr| cdr.id.as_str()).collect();
        assert!(!expected.is_empty(), "{path}");
        assert_eq!(ids, expected, "{path}");
    }
    let longest = node.get("/v1/cdrs?sort=-billed_s&limit=1").await.body;
    assert_eq!(longest["items"][0]["billed_s"], cdrs.iter().map(|cdr| cdr.billed_s).max().unwrap());
    assert_eq!(longest["total"], 1_500);
    assert_eq!(node.get("/v1/cdrs?cause=engaged").await.body["field"], "cause");
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_report_equals_the_sum_of_its_cdrs_for_any_period() {
    let (node, cdrs) = with_calls().await;
    let at = |hours: u64, ms: u64| MONTH_START.plus_ms(hours * HOUR_MS + ms);
    let acme = node.tenant_id("acme");
    for (since, until) in
        [(at(0, 0), at(720, 0)), (at(29, 123_456), at(530, 2_000_001)), (at(50, 0), at(70, 0))]
    {
        let period = format!("since={}&until={}", since.rfc3339(), until.rfc3339());
        let cases: [(&str, &str, Condition<'_>); 7] = [
            ("/v1/reports/traffic?by=destination&trunk=north", "+44", &|cdr| {
                cdr.trunk == "north" && cdr.to.number.starts_with("+44")
            }),
            ("/v1/reports/traffic?by=day&direction=outbound&tenant=acme", "2026-11-03", &|cdr| {
                cdr.tenant == acme && (at(48, 0)..at(72, 0)).contains(&cdr.start)
            }),
            ("/v1/reports/traffic?by=trunk", "north", &|cdr| cdr.trunk == "north"),
            ("/v1/reports/traffic?by=tenant", "acme", &|cdr| cdr.tenant == acme),
            ("/v1/reports/traffic?by=tenant&tenant=acme", "acme", &|cdr| cdr.tenant == acme),
            ("/v1/tenants/acme/reports/traffic?by=destination", "+44", &|cdr| {
                cdr.tenant == acme && cdr.to.number.starts_with("+44")
            }),
            ("/v1/reports/traffic?by=day&timezone=Asia/Kolkata", "2026-11-03", &|cdr| {
                (at(42, HOUR_MS / 2)..at(66, HOUR_MS / 2)).contains(&cdr.start)
            }),
        ];
        for (path, key, is_match) in cases {
            let own: Vec<&Cdr> =
                cdrs.iter().filter(|cdr| (since..until).contains(&cdr.start) && is_match(cdr)).collect();
            let row = row(&node, &node.operator, &format!("{path}&{period}"), key).await;
            let bytes: u64 =
                own.iter().filter_map(|cdr| cdr.quality).map(|quality| quality.media_bytes).sum();
            let answered = own.iter().filter(|cdr| cdr.answer.is_some()).count();
            assert_eq!(
                json!([row["attempts"], row["answered"], row["media_bytes"], row["revenue"]]),
                json!([own.len(), answered, bytes, revenue(own.iter().copied())]),
                "{path} {period}"
            );
        }
    }
    // A carrier that refuses its calls has attempts, although no CDR names it as its trunk.
    let flaky = row(&node, &node.operator, "/v1/reports/traffic?by=trunk", "flaky").await;
    let refused = cdrs.iter().filter(|cdr| cdr.carriers.len() == 2).count();
    assert_eq!(json!([flaky["attempts"], flaky["asr_percent"], flaky["acd_s"]]), json!([refused, 0.0, null]));
    assert_eq!(node.get("/v1/reports/traffic?by=trunk&trunk=flaky").await.column("key"), ["flaky"]);
    assert_eq!(node.get("/v1/reports/traffic?by=trunk&trunk=nobody").await.body["items"], json!([]));
    assert_eq!(node.get("/v1/reports/traffic?direction=inbound").await.body["items"], json!([]));
    assert_eq!(node.get("/v1/reports/traffic?direction=sideways").await.body["field"], "direction");
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn currencies_are_never_added_and_a_margin_needs_their_exchange_rate() {
    let (node, cdrs) = with_calls().await;
    let acme = node.tenant_id("acme");
    let earned = |trunk: &str| revenue(cdrs.iter().filter(|cdr| cdr.trunk == trunk)).0;
    let money = async |path: &str, key: &str| {
        let row = row(&node, &node.operator, &format!("/v1/reports/traffic?by={path}"), key).await;
        json!([row["carrier_cost"], row["carrier_currency"], row["margin"]])
    };
    let (north, south) = (earned("north"), earned("south"));
    assert_eq!(money("trunk", "north").await, json!([Money(north / 3), "GBP", Money(north - north / 3)]));
    assert_eq!(money("trunk", "south").await, json!([Money(south / 3), "USD", null]));
    assert_eq!(money("tenant", "acme").await, json!([null, null, null]));
    node.apply(json!({"exchange_rates": [{"name": "GBP-USD", "rate": "2"}]})).await;
    assert_eq!(money("trunk", "south").await, json!([Money(south / 3), "USD", Money(south - south / 6)]));
    assert_eq!(money("tenant", "acme").await[1], "GBP");

    let answered = cdrs.iter().find(|cdr| cdr.answer.is_some()).unwrap();
    let euro = Cdr { currency: "EUR".into(), carrier_cost: None, tenant: acme, ..answered.clone() };
    let other = cdr(9_999, &[acme]);
    node.archive([Cdr { id: other.id, call: other.call, ..euro }].into_iter()).await;
    let rows = all(&node, &node.operator, "/v1/reports/traffic?by=tenant&tenant=acme").await;
    assert_eq!((rows.len(), &rows[0]["currency"], &rows[1]["currency"]), (2, &json!("EUR"), &json!("GBP")));
    assert_eq!(
        json!([rows[0]["uncosted"], rows[0]["margin"]]),
        json!([1, null]),
        "an unknown cost is not zero"
    );
    node.stop().await;
}

/// A call of `shop`: it pays 0.60, its reseller pays 0.30, and the carrier charges 0.006.
fn resold_call(node: &Node) -> Cdr {
    let charge = |per_minute, reseller_charge| Charge {
        deck: "retail".into(),
        prefix: "+".into(),
        tariff: tandem_state::billing::money::Tariff { per_minute: Money(per_minute), ..Default::default() },
        paid_s: 60,
        class: NumberClass::Domestic,
        since: ClusterTime(0),
        price_steps: Vec::new(),
        free_s: 0,
        reseller_charge,
        jurisdiction: None,
        bundles: Default::default(),
    };
    let wholesale =
        ResellerCharge { reseller: node.tenant_id("globex"), charge: charge(300_000, None), cost: None };
    let base = cdr(1, &[node.tenant_id("shop")]);
    Cdr {
        answer: Some(base.start),
        billed_s: 60,
        cost: Some(Money(600_000)),
        charge: Some(charge(600_000, Some(Box::new(wholesale)))),
        carrier_cost: Some(tandem_state::CarrierCost {
            amount: Money(6_000),
            currency: "GBP".into(),
            ..Default::default()
        }),
        ..base
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn each_level_sees_its_own_revenue_and_only_operators_see_the_carriers_cost() {
    let node = Node::with_tenants().await;
    let account = json!({"rate_deck": "retail"});
    node.apply(json!({
        "rate_decks": [{"name": "retail", "currency": "GBP"}],
        "tenants": [{"name": "globex", "currency": "GBP", "account": account},
            {"name": "shop", "domain": "shop.example", "currency": "GBP", "account": account, "reseller": "globex"}],
    }))
    .await;
    node.archive([resold_call(&node), cdr(2, &[node.tenant_id("acme")])].into_iter()).await;
    let token = json!({"tenant": "globex", "role": "reseller"});
    let reseller = node.send("POST", "/v1/tokens", &node.operator, token).await.field("token");
    let admin = node.tenant_token("shop").await;
    for (token, path, expected) in [
        (&node.operator, "/v1/reports", json!(["0.30", "0.006", "0.294"])),
        (&reseller, "/v1/reports", json!(["0.60", "0.30", "0.30"])),
        (&admin, "/v1/tenants/shop/reports", json!(["0.60", null, null])),
    ] {
        let row = row(&node, token, &format!("{path}/traffic?by=tenant"), "shop").await;
        assert_eq!(json!([row["revenue"], row["carrier_cost"], row["margin"]]), expected, "{row}");
    }
    assert_eq!(all(&node, &reseller, "/v1/reports/traffic?by=tenant").await.len(), 1);
    assert_eq!(all(&node, &reseller, "/v1/cdrs?q=").await.len(), 1);
    assert_eq!(all(&node, &node.operator, "/v1/tenants/shop/cdrs?q=").await[0]["carrier_cost"], "0.006");
    for token in [&reseller, &admin] {
        for query in ["q=", "format=csv&columns=id,carrier_cost,carriers", "sort=carrier_cost"] {
            let reply =
                node.request("GET", &format!("/v1/tenants/shop/cdrs?{query}"), token, None, &[]).await;
            assert!(reply.status == 200 && !reply.text.contains("0.006"), "{}", reply.text);
        }
        assert!(all(&node, token, "/v1/tenants/shop/cdrs?filter=carrier_cost:0.006").await.is_empty());
    }
    node.stop().await;
}
