//! Single sign-on, with npm `oidc-provider` as the identity provider. Each login starts at node 1 and ends at node 2.

use serde_json::{Value, json};

use crate::support::demo::Demo;
use crate::support::oidc::{CLIENT_SECRET, OidcServer};
use crate::support::{SOON, eventually};

const ORIGIN: &str = "https://pbx.example";
const ANN: &str = "1,ann@north.example,true";
const PASSWORD: &str = "a-long-one-please";

/// The tenants `north` and `south`, and the provider, each have the identity provider `staff`. Ann is North's user.
struct Site {
    server: OidcServer,
    demo: Demo,
}

impl Site {
    fn open() -> Site {
        let demo = Demo::start();
        let server = OidcServer::start(
            &demo,
            &["north/staff", "south/staff", "staff"].map(|path| format!("{ORIGIN}/sso/{path}")),
        );
        let staff = |client: &str| json!([{"name": "staff", "issuer": server.issuer(), "client_id": client, "client_secret": CLIENT_SECRET}]);
        let ann = json!({"email": "ann@north.example", "role": "tenant_admin", "password": PASSWORD});
        demo.apply(&json!({"identity_providers": staff("ES256"), "tenants": [
            {"name": "north", "domain": "north.example", "identity_providers": staff("RS256"), "users": [ann]},
            {"name": "south", "domain": "south.example", "identity_providers": staff("PS256")}]}));
        Site { server, demo }
    }

    fn set(&self, tenant: &str, mut fields: Value) {
        fields["name"] = "staff".into();
        self.demo.apply(&json!({"tenants": [{"name": tenant, "identity_providers": [fields]}]}));
    }

    fn post(&self, node: u8, path: &str, body: &Value) -> (u16, Value) {
        let (status, text) =
            self.demo.request(node, "POST", path, &body.to_string()).expect("the node answers");
        (status, serde_json::from_str(&text).expect("JSON"))
    }

    /// The body of the callback after a login at the identity provider.
    fn authorize(&self, tenant: Option<&str>, account: &str) -> Value {
        let body = json!({"tenant": tenant, "provider": "staff", "origin": ORIGIN});
        let (status, started) = self.post(1, "/v1/session/sso", &body);
        assert_eq!(status, 200, "{started}");
        let url = self.server.authorize(started["url"].as_str().expect("a URL"), account);
        json!({"ticket": started["ticket"], "url": url})
    }

    fn finish(&self, callback: &Value) -> (u16, Value) {
        self.post(2, "/v1/session/sso/callback", callback)
    }

    #[track_caller]
    fn assert_logs_in(&self, tenant: Option<&str>, account: &str, email: &str) -> Value {
        let (status, session) = self.finish(&self.authorize(tenant, account));
        assert_eq!((status, session["email"].as_str()), (201, Some(email)), "{session}");
        session
    }

    #[track_caller]
    fn assert_refused(&self, tenant: &str, account: &str, why: &str) {
        let (status, problem) = self.finish(&self.authorize(Some(tenant), account));
        assert!(status >= 400 && problem["detail"].as_str().unwrap().contains(why), "{problem}");
    }
}

#[test]
fn users_are_linked_by_a_verified_address_and_then_known_by_their_subject() {
    let site = Site::open();
    site.assert_refused("north", "1,ann@north.example,false", "not verified");
    site.assert_refused("north", "1,ann@north.example,", "not verified");
    site.assert_refused("south", ANN, "has no user here");
    site.assert_logs_in(Some("north"), ANN, "ann@north.example");
    site.assert_logs_in(None, ANN, "ann@north.example");
    site.assert_logs_in(Some("north"), "1,renamed@north.example,false", "ann@north.example");
    site.assert_refused("north", "2,ann@north.example,true", "linked to another account");
    let link = "/v1/tenants/north/identity-providers/staff/links/ann@north.example";
    assert_eq!(site.demo.request(1, "DELETE", link, "").unwrap().0, 204);
    site.assert_logs_in(Some("north"), "2,ann@north.example,true", "ann@north.example");

    site.set(
        "south",
        json!({"domains": ["south.example"], "default_role": "supervisor", "trust_email": true}),
    );
    site.assert_refused("south", "3,sam@other.example,true", "not in a domain");
    let sam = site.assert_logs_in(Some("south"), "3,Sam@south.example,", "sam@south.example");
    assert_eq!([&sam["role"], &sam["tenant"], &sam["name"]], ["supervisor", "south", "Sam Smith"]);
    let audited = site.demo.items(2, "/v1/audit");
    assert!(audited.iter().any(|record| record["action"] == "log in with identity provider south/staff"));

    let with_password =
        || site.post(3, "/v1/session", &json!({"email": "ann@north.example", "password": PASSWORD})).0;
    assert_eq!(with_password(), 201);
    site.set("north", json!({"disable_passwords": true}));
    assert_eq!(with_password(), 403);
}

#[test]
fn a_login_survives_its_node_and_new_keys_and_works_only_once() {
    let mut site = Site::open();
    site.assert_logs_in(Some("north"), ANN, "ann@north.example");
    site.server.restart();
    let (callback, other) = (site.authorize(Some("north"), ANN), site.authorize(Some("north"), ANN));
    assert_eq!(site.finish(&json!({"ticket": other["ticket"], "url": callback["url"]})).0, 401);
    site.demo.kill(1);
    eventually(SOON, "a quorum", || {
        site.demo.get(2, "/v1/tenants?consistent=true").ok().filter(|got| got.0 == 200)
    });
    assert_eq!([site.finish(&callback).0, site.finish(&callback).0], [201, 401]);
}

#[test]
fn the_tenant_sees_why_its_identity_provider_fails() {
    let mut site = Site::open();
    let path = "/v1/tenants/north/identity-providers";
    assert_eq!(site.post(1, &format!("{path}/staff/test"), &json!({})), (200, json!({"error": null})));
    site.set("north", json!({"client_secret": "a wrong one"}));
    site.assert_refused("north", ANN, "does not accept the client ID and secret");
    eventually(SOON, "the last error", || {
        site.demo.items(1, path).pop().filter(|staff| staff["last_error"].is_string())
    });
    site.server.stop();
    let (_, tested) = site.demo.request(1, "POST", &format!("{path}/staff/test"), "").unwrap();
    assert!(tested.contains("cannot read the discovery document"), "{tested}");
}
