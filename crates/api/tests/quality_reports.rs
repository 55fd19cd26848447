//! Tests quality reports against counts that are taken from the CDRs themselves, and the phones' own reports.

use serde_json::{Value, json};
use tandem_state::IntegrationAction;
use tandem_state::phones::{DialogKey, Endpoint, EndpointRole, PhoneMetrics, PhoneReport};
use tandem_state::{Cdr, FaultFinding, MediaFault, Principal, Quality, StreamQuality, TenantId};

use crate::node::Node;
use crate::node::cdrs::{MONTH_START, cdr};

const OLD: &str = "Yealink SIP-T46S 66.84.0.125";

/// A call to a carrier from one of three phones. One in four of those with the old firmware is poor.
fn call(nth: u64, tenants: &[TenantId]) -> Cdr {
    let base = cdr(nth, tenants);
    let user_agent =
        [OLD, "Yealink SIP-T46S 66.86.0.15", "snomD785/10.1.54.13"][usize::try_from(nth % 3).unwrap()];
    let phone = Endpoint {
        role: EndpointRole::Caller,
        trunk: String::new(),
        user_agent: user_agent.into(),
        address: Some([198, 51, 100, 7].into()),
        dialog: DialogKey::of(&format!("call-{nth}")),
        media: None,
    };
    let carrier =
        Endpoint { role: EndpointRole::Callee, trunk: base.trunk.clone(), address: None, ..phone.clone() };
    let good = StreamQuality { mos_x100: 440, loss_ppm: 0, jitter_us: 2_000 };
    let is_poor = nth.is_multiple_of(12);
    let own =
        if is_poor { StreamQuality { mos_x100: 300, loss_ppm: 80_000, jitter_us: 6_000 } } else { good };
    let quality = Some(Quality { from_caller: Some(own), from_callee: Some(good), ..Quality::default() });
    let faults = nth.is_multiple_of(24).then(|| MediaFault::new(FaultFinding::LossFrom, 80, 1_000));
    Cdr { endpoints: vec![phone, carrier], quality, faults: faults.into_iter().collect(), ..base }
}

async fn with_calls() -> (Node, Vec<Cdr>) {
    let node = Node::with_tenants().await;
    let tenants = [node.tenant_id("acme"), node.tenant_id("globex")];
    let cdrs: Vec<Cdr> = (0..240).map(|nth| call(nth, &tenants)).collect();
    for part in cdrs.chunks(120) {
        node.archive(part.iter().cloned()).await;
        assert_eq!(node.get("/v1/reports/quality").await.status, 200);
    }
    (node, cdrs)
}

async fn items(node: &Node, token: &str, path: &str) -> Vec<Value> {
    let reply = node.request("GET", path, token, None, &[]).await;
    assert_eq!(reply.status, 200, "{path}: {}", reply.text);
    reply.body["items"].as_array().unwrap().clone()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_report_sums_its_calls_and_leads_to_them() {
    let (node, cdrs) = with_calls().await;
    let get = async |path: &str| items(&node, &node.operator, path).await;
    let worst = json!({"key": "Yealink T46S", "firmware": "66.84.0.125", "tenant": null, "calls": 80, "mos": 4.05,
        "loss_percent": 2.0, "jitter_ms": 3.0, "poor_calls": 20, "poor_percent": 25.0, "fault_calls": 10,
        "fault_percent": 12.5, "reported_mos": null});
    assert_eq!(get("/v1/reports/quality?by=firmware").await[0], worst);
    let models = get("/v1/reports/quality").await;
    assert_eq!((models.len(), &models[0]["calls"]), (2, &160.into()));
    let carriers = get("/v1/reports/quality?by=carrier").await;
    assert!(
        carriers.len() == 2 && carriers.iter().all(|row| row["poor_calls"] == 0 && row["fault_calls"] == 0)
    );
    let (since, until) = (MONTH_START.plus_ms(200_000_000), MONTH_START.plus_ms(1_500_000_000));
    let path = format!("/v1/reports/quality?by=site&since={}&until={}", since.rfc3339(), until.rfc3339());
    let sites = get(&path).await;
    assert_eq!(sites.len(), 2, "two tenants share the address");
    for site in sites {
        let tenant = node.tenant_id(site["tenant"].as_str().unwrap());
        let own = cdrs.iter().filter(|cdr| cdr.tenant == tenant && (since..until).contains(&cdr.start));
        assert_eq!((&site["key"], &site["calls"]), (&"198.51.100.7".into(), &own.count().into()));
    }
    for (conditions, count) in [
        ("phone_model=yealink%20T46S&firmware=66.84.0.125", 80),
        ("phone_model=Yealink%20T46S&audio=poor", 20),
        ("site=198.51.100.7&audio=fault", 10),
        ("carrier=north&audio=poor", 0),
    ] {
        assert_eq!(get(&format!("/v1/cdrs?limit=100&{conditions}")).await.len(), count, "{conditions}");
    }
    assert!(node.get("/v1/reports/quality?format=csv").await.text.contains("Snom D785"));
    assert_eq!(node.get("/v1/cdrs?audio=bad").await.status, 400);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_tenant_sees_its_own_rows_and_reports_and_no_carriers() {
    let (node, cdrs) = with_calls().await;
    let (acme, token) = (node.tenant_id("acme"), node.tenant_token("acme").await);
    let sites = items(&node, &token, "/v1/tenants/acme/reports/quality?by=site").await;
    let own: Vec<(usize, &Cdr)> = cdrs.iter().enumerate().filter(|(_, cdr)| cdr.tenant == acme).collect();
    assert_eq!((sites.len(), &sites[0]["calls"]), (1, &own.len().into()));
    for path in ["reports/quality?by=carrier", "cdrs?carrier=north"] {
        let reply = node.request("GET", &format!("/v1/tenants/acme/{path}"), &token, None, &[]).await;
        assert_eq!(reply.status, 403, "{path}");
    }
    let (nth, cdr) = own[0];
    for (tenant, mos) in [(node.tenant_id("globex"), 100), (acme, 380)] {
        let metrics = PhoneMetrics { mos_lq_x100: Some(mos), ..PhoneMetrics::default() };
        let report = PhoneReport {
            extension: "101".into(),
            sip_call_id: format!("call-{nth}"),
            codec: String::new(),
            metrics,
        };
        let command = IntegrationAction::QualityReport(tenant, Box::new(report)).into();
        let done = node.cluster.propose(Principal::Node(node.cluster.node_id()), None, command).await;
        done.unwrap().outcome.unwrap();
    }
    let reports = items(&node, &token, &format!("/v1/tenants/acme/calls/{}/quality-reports", cdr.call)).await;
    assert_eq!((reports.len(), &reports[0]["metrics"]["mos_lq_x100"]), (1, &380.into()));
    assert_eq!(node.get(&format!("/v1/tenants/globex/calls/{}/quality-reports", cdr.call)).await.status, 404);
    node.stop().await;
}
