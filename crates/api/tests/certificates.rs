//! Tests the names in the routes of certificates.

use serde_json::json;
use tandem_state::Principal;
use tandem_state::certificates::{AcmeSettings, CertificateAction};

use crate::node::Node;

const OF_ACME: &str = "/v1/tenants/acme/certificates";

async fn with_acme() -> Node {
    let node = Node::with_tenants().await;
    let id = node.cluster.node_id();
    let settings = AcmeSettings { directory: "https://ca.example".into(), ..AcmeSettings::default() };
    let announce = CertificateAction::Announce(id, Some(settings));
    node.cluster.propose(Principal::Node(id), None, announce.into()).await.unwrap().outcome.unwrap();
    node
}

#[tokio::test(flavor = "multi_thread")]
async fn case_and_a_final_dot_do_not_make_another_name() {
    let node = with_acme().await;
    for list in [OF_ACME, "/v1/certificates"] {
        for (method, name) in [("PUT", "ACME.example."), ("POST", "Acme.Example./renew")] {
            let reply = node.request(method, &format!("{list}/{name}"), &node.operator, None, &[]).await;
            assert_eq!((reply.status, &reply.body["name"]), (200, &json!("acme.example")), "{}", reply.text);
        }
        let removed =
            node.request("DELETE", &format!("{list}/acme.EXAMPLE."), &node.operator, None, &[]).await;
        assert_eq!(removed.status, 204, "{}", removed.text);
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_name_that_the_provider_takes_over_leaves_the_tenants_list() {
    let node = with_acme().await;
    for (list, left) in [(OF_ACME, 1), ("/v1/certificates", 0)] {
        let reply = node.request("PUT", &format!("{list}/acme.example"), &node.operator, None, &[]).await;
        assert_eq!(reply.status, 200, "{}", reply.text);
        assert_eq!(node.get(OF_ACME).await.body["items"].as_array().unwrap().len(), left);
    }
    node.stop().await;
}
