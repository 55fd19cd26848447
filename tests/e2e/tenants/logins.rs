//! Phones that keep the logins and hosts of another system.

use std::path::Path;

use serde_json::{Value, json};
use tandem_api::HostEnv;
use tandem_state::config::ResourceEnv as _;

use crate::support::demo::{Account, Demo};
use crate::support::namespace;
use crate::support::softphone::{Make, Softphone};
use crate::support::wan_link::WanLink;

const ALIAS: &str = "pbx.old.example";
const SHARED: &str = "sip.old.example";
const PASSWORD: &str = "1234";

/// An extension whose only login has an MD5 digest.
fn extension(number: &str, username: &str, realm: &str) -> Value {
    let login = json!({"username": username, "realm": realm,
        "password_digest": {"md5": HostEnv.digests(username, realm, PASSWORD).md5}});
    json!({"number": number, "name": format!("User {number}"), "logins": [login]})
}

fn account(user: &str, host: &str) -> Account {
    Account { tenant: "moved".into(), domain: host.into(), number: user.into(), password: PASSWORD.into() }
}

fn use_login_of_202(folder: &Path) {
    let file = folder.join("accounts");
    let line = std::fs::read_to_string(&file).expect("baresip's account");
    std::fs::write(file, line.replace("auth_user=202", "auth_user=T2_202")).expect("baresip's account");
}

fn talk(one: &Softphone, other: &Softphone) {
    one.await_tone_of(other);
    other.await_tone_of(one);
}

#[test]
fn phones_register_call_and_transfer_with_their_old_settings_and_survive_a_node() {
    namespace::isolated(|| {
        let demo = Demo::start();
        // The first challenge for 202 at the shared host has the realm of the tenant `first`.
        demo.apply(&json!({"tenants": [
            {"name": "first", "domain": "first.example", "shared_hosts": [SHARED],
                "extensions": [extension("202", "T1_202", "3CXPhoneSystem")]},
            {"name": "moved", "domain": "moved.example", "domain_aliases": [ALIAS], "shared_hosts": [SHARED],
                "extensions": [extension("201", "ann", "asterisk"), extension("202", "T2_202", "asterisk"),
                    extension("203", "0019159BF771", "asterisk")]},
        ]}));
        let start = |make: Make, node: u8, account: Account, configure: fn(&Path)| {
            let phone =
                Softphone::start_as(&demo, (make, account), node, WanLink::DIRECT.site(&demo), configure);
            phone.await_message(0, "received SIP/2.0 200", " REGISTER\r\n");
            phone
        };
        let ann = start(Make::Pjsua, 1, account("ann", ALIAS), |_| {});
        let ben = start(Make::Baresip, 2, account("202", SHARED), use_login_of_202);
        let carla = start(Make::Pjsua, 3, account("0019159BF771", SHARED), |_| {});
        demo.await_applied();
        assert!(ann.messages().iter().all(|message| !message.contains("SHA-256")));

        ben.answer_after(|| ann.dial("202"));
        ben.await_message(0, "received INVITE", "\"User 201\" <sip:201@moved.example>");
        talk(&ann, &ben);
        carla.answer_after(|| ben.transfer_to("203"));
        talk(&ann, &carla);

        let from = carla.messages().len();
        demo.kill(1);
        carla.await_message(from, "received INVITE", "");
        talk(&ann, &carla);

        let body = extension("202", "other", "asterisk").to_string();
        let reply =
            demo.request(2, "PUT", "/v1/tenants/moved/extensions/202", &body).expect("the node answers");
        assert_eq!(reply.0, 200, "{}", reply.1);
        demo.await_registrations(2, &account("202", SHARED), 0);
        demo.await_registrations(2, &account("203", SHARED), 1);
    });
}
