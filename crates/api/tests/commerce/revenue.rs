//! The reports on recurring revenue and margins. No job runs, so they have only the running month.

use serde_json::{Value, json};
use tandem_state::Cdr;
use tandem_state::billing::CarrierCost;
use tandem_state::billing::money::Money;

use crate::node::Reply;
use crate::node::cdrs::cdr;
use crate::node::shop::{Shop, did};

async fn report(shop: &Shop, token: &str, name: &str) -> Reply {
    shop.node.request("GET", &format!("/v1/reports/{name}"), token, None, &[]).await
}

/// acme has the plan `team` and a DID, and kiosk has a DID.
async fn with_orders() -> Shop {
    let shop = Shop::open().await;
    let items = json!([{"plan": "team"}, did("+442079460100")]);
    assert_eq!(shop.order(&shop.acme, "acme", items).await.status, 201);
    assert_eq!(shop.order(&shop.kiosk, "kiosk", json!([did("+442079460101")])).await.status, 201);
    shop
}

/// A call of acme for GBP 3.00, which has cost 1.00 in this currency.
async fn add_call(shop: &Shop, nth: u64, currency: &str) {
    let start = shop.node.cluster.view().time;
    let cost = CarrierCost { amount: Money(1_000_000), currency: currency.into(), ..CarrierCost::default() };
    let (answer, base) = (Some(start), cdr(nth, &[shop.node.tenant_id("acme")]));
    let call =
        Cdr { start, answer, end: start, cost: Some(Money(3_000_000)), carrier_cost: Some(cost), ..base };
    shop.node.archive(std::iter::once(call)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_provider_and_a_reseller_each_get_the_recurring_revenue_of_their_own_customers() {
    let shop = with_orders().await;
    for (token, customers, fees) in [(&shop.operator, 2, "21.70"), (&shop.rita, 1, "1.00")] {
        let rows = report(&shop, token, "recurring-revenue").await;
        assert_eq!(rows.column("recurring"), [fees]);
        let row = &rows.body["items"][0];
        assert_eq!((&row["customers"], &row["lost_customers"]), (&json!(customers), &Value::Null));
        assert_eq!(report(&shop, token, "lost-customers").await.body["items"], json!([]));
    }
    let file =
        report(&shop, &shop.operator, "recurring-revenue?format=csv&columns=customers,recurring").await;
    assert_eq!(file.text, "customers,recurring\r\n2,21.70\r\n");
    for name in ["recurring-revenue", "lost-customers", "margins"] {
        assert_eq!(report(&shop, &shop.acme, name).await.status, 403);
    }
    shop.node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_margin_has_fees_calls_and_the_cost_of_numbers() {
    let shop = with_orders().await;
    add_call(&shop, 1, "GBP").await;
    let columns = "margins?format=csv&columns=tenant,recurring,calls,other,recurring_cost,call_cost,margin";
    let rows = async |token: &str| {
        Vec::from_iter(report(&shop, token, columns).await.text.lines().skip(1).map(str::to_owned))
    };
    assert_eq!(
        rows(&shop.operator).await,
        ["acme,21.00,3.00,2.00,0.10,1.00,24.90", "globex,0.70,0.00,1.50,0.10,0.00,2.10"]
    );
    assert_eq!(rows(&shop.rita).await, ["kiosk,1.00,0.00,2.00,0.70,0.00,2.30"]);

    add_call(&shop, 2, "USD").await;
    assert_eq!(rows(&shop.operator).await[0], "acme,21.00,6.00,2.00,0.10,,");
    shop.node.apply(json!({"exchange_rates": [{"name": "USD-GBP", "rate": "0.5"}]})).await;
    assert_eq!(rows(&shop.operator).await[0], "acme,21.00,6.00,2.00,0.10,1.50,27.40");
    for query in ["month=2020-01", "month=january", "since=2020-01-01"] {
        assert_eq!(report(&shop, &shop.operator, &format!("margins?{query}")).await.status, 400, "{query}");
    }
    shop.node.stop().await;
}
