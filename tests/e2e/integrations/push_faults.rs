//! Push notifications across the loss of a node, through ring groups and queues, and with fakes of APNs and FCM.

use std::path::Path;
use std::process::{Command, Stdio};

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::signature::{
    self, EcdsaKeyPair, KeyPair as _, RsaKeyPair, UnparsedPublicKey, VerificationAlgorithm,
};
use rustls::pki_types::PrivateKeyDer;
use rustls::pki_types::pem::PemObject as _;
use serde_json::{Value, json};

use crate::support::carrier::answer_next_call;
use crate::support::demo::{ChildGuard, Demo};
use crate::support::phone::Phone;
use crate::support::teams::certificate;
use crate::support::web_push::{WebPush, fall_asleep, service, wake_up};
use crate::support::{SOON, eventually, scratch, subnet, web};

#[test]
fn the_wait_survives_the_loss_of_the_node_that_has_the_call_and_the_phones_connection() {
    let demo = Demo::start();
    let push = WebPush::start(&demo);
    push.allow(&demo);
    let (a, b, subscription) = (demo.account(), demo.account(), push.subscribe());
    let mut ann = Phone::registered(&demo, &a, 1);
    let suspended = wake_up(&demo, &b, 1, &subscription.parameters);
    let call = ann.call(&b.number);
    let first = push.await_message(&subscription, 1);
    eventually(SOON, "the call is replicated", || demo.items(2, "/v1/tenants/acme/calls").pop());
    demo.kill(1);
    drop(suspended);
    assert_eq!(push.await_message(&subscription, 2)["call"], first["call"]);
    let mut mobile = wake_up(&demo, &b, 3, &subscription.parameters);
    answer_next_call(&mut mobile);
    ann.await_ok_without_ack(&call);
}

#[test]
fn a_ring_group_and_a_queue_wake_a_sleeping_phone_and_an_unanswered_push_takes_the_no_answer_path() {
    let demo = Demo::start();
    let push = WebPush::start(&demo);
    push.allow(&demo);
    let (a, b, c, subscription) = (demo.account(), demo.account(), demo.account(), push.subscribe());
    demo.apply(&json!({"tenants": [{"name": "acme",
        "queues": [{"name": "support", "agents": [b.number]}],
        "flows": [{"name": "group", "start": "all", "steps": {"all": {"dial": {"to": [b.number, c.number]}}}}],
        "numbers": [{"number": "700", "to": {"queue": "support"}}, {"number": "701", "to": {"flow": "group"}}]}]}));
    let mut ann = Phone::registered(&demo, &a, 1);
    fall_asleep(&demo, wake_up(&demo, &b, 2, &subscription.parameters));
    for (number, dialled) in [(1, "700"), (2, "701")] {
        let mut call = ann.call(dialled);
        if dialled == "700" {
            ann.expect(&mut call, 200);
        }
        assert_eq!(push.await_message(&subscription, number)["caller"], a.number.as_str());
        let mut mobile = wake_up(&demo, &b, 3, &subscription.parameters);
        let woken = answer_next_call(&mut mobile);
        if dialled == "701" {
            ann.expect(&mut call, 200);
        }
        // A queue would take an agent's immediate BYE for a dropped call.
        ann.hang_up(&mut call);
        mobile.await_bye(&woken);
        fall_asleep(&demo, mobile);
    }

    let mut carla = Phone::registered(&demo, &c, 2);
    demo.apply(&json!({"push_services": [{"name": "web", "wait": "2s"}]}));
    assert_eq!(service(&demo, "web")["public_key"], push.public_key.as_str());
    let mut call = ann.call(&b.number);
    ann.expect(&mut call, 480);
    let forward = json!({"number": b.number, "forward": {"no_answer": c.number}});
    demo.apply(&json!({"tenants": [{"name": "acme", "extensions": [forward]}]}));
    ann.call(&b.number);
    carla.ring_incoming();
}

/// A new private key in PEM, and in DER.
fn private_key(options: &[&str]) -> (String, Vec<u8>) {
    let pem =
        Command::new("openssl").arg("genpkey").args(options).output().expect("openssl is installed").stdout;
    let der = PrivateKeyDer::from_pem_slice(&pem).expect("a key").secret_der().to_vec();
    (String::from_utf8(pem).expect("PEM"), der)
}

/// The header and the claims of a token whose signature is valid.
fn verified(token: &str, algorithm: &'static dyn VerificationAlgorithm, public_key: &[u8]) -> Vec<Value> {
    let decode = |part: &str| URL_SAFE_NO_PAD.decode(part).expect("base64url");
    let (input, signature) = token.rsplit_once('.').expect("a JWT");
    UnparsedPublicKey::new(algorithm, public_key)
        .verify(input.as_bytes(), &decode(signature))
        .expect("a signature");
    input.split('.').map(|part| serde_json::from_slice(&decode(part)).expect("JSON")).collect()
}

/// Calls a phone whose token is dead, which removes its registration.
fn call_dead_phone(demo: &Demo, caller: &mut Phone, parameters: &str) {
    let account = demo.account();
    fall_asleep(demo, wake_up(demo, &account, 2, parameters));
    let mut call = caller.call(&account.number);
    caller.expect(&mut call, 480);
    demo.await_registrations(2, &account, 0);
}

#[test]
fn apns_gets_voip_notifications_over_http_2_with_one_signed_token() {
    let net = subnet();
    let (dir, host) = (scratch(&format!("apns-{net}")), format!("127.0.{net}.91"));
    certificate(&dir, &format!("IP:{host}"));
    let [key, cert, log] = ["key.pem", "cert.pem", "log"].map(|name| dir.join(name).display().to_string());
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/e2e/integrations/web-push/apns.mjs");
    let out = std::fs::File::create(&log).expect("a file").into();
    let _apple =
        ChildGuard::start(Path::new("node"), &[script, &host, "8443", &key, &cert], out, Stdio::inherit());
    let demo = Demo::start_new_with_env(net, &vec![format!("SSL_CERT_FILE={cert}")]);
    eventually(SOON * 3, "the fake listens", || std::net::TcpStream::connect((host.as_str(), 8443)).ok());
    let (pem, der) = private_key(&["-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:P-256"]);
    demo.apply(&json!({"push_services": [{"name": "ios", "kind": "apns", "app": "com.example.phone", "team_id": "TEAM",
        "key_id": "KEY", "private_key": pem, "url": format!("https://{host}:8443")}]}));
    let parameters =
        |token: &str| format!(";pn-provider=apns;pn-prid={token};pn-param=TEAM.com.example.phone.voip");
    let (mut ann, b) = (Phone::registered(&demo, &demo.account(), 1), demo.account());
    fall_asleep(&demo, wake_up(&demo, &b, 2, &parameters("00fc")));
    let mut call = ann.call(&b.number);
    assert_eq!(ann.await_response(&mut call, 180).status(), Some(180));
    answer_next_call(&mut wake_up(&demo, &b, 3, &parameters("00fc")));
    call_dead_phone(&demo, &mut ann, &parameters("dead"));

    let lines = std::fs::read_to_string(&log).expect("the fake's output");
    let requests: Vec<Value> = lines.lines().map(|line| serde_json::from_str(line).expect("JSON")).collect();
    let headers = &requests[0]["headers"];
    let names = [":path", "apns-topic", "apns-push-type", "apns-priority", "apns-expiration"];
    assert_eq!(
        names.map(|name| headers[name].clone()),
        ["/3/device/00fc", "com.example.phone.voip", "voip", "10", "0"]
    );
    assert_eq!(requests[0]["body"]["call"]["caller"], ann.account.number.as_str());
    assert_eq!(requests[1]["headers"]["authorization"], headers["authorization"]);
    let random = ring::rand::SystemRandom::new();
    let pair =
        EcdsaKeyPair::from_pkcs8(&signature::ECDSA_P256_SHA256_FIXED_SIGNING, &der, &random).expect("a key");
    let token =
        headers["authorization"].as_str().and_then(|value| value.strip_prefix("Bearer ")).expect("a token");
    let parts = verified(token, &signature::ECDSA_P256_SHA256_FIXED, pair.public_key().as_ref());
    assert!(parts[0]["kid"] == "KEY" && parts[1]["iss"] == "TEAM" && parts[1]["iat"].is_u64(), "{parts:?}");
}

#[test]
fn fcm_gets_high_priority_data_messages_after_one_login() {
    let demo = Demo::start();
    let (google, received) = web::serve(|request| match request.request_line() {
        "POST /token" => (200, json!({"access_token": "ya29", "expires_in": 3_600}).to_string()),
        _ if request.body.contains("\"dead\"") => (
            404,
            json!({"error": {"status": "NOT_FOUND", "details": [{"errorCode": "UNREGISTERED"}]}}).to_string(),
        ),
        _ => (200, json!({"name": "projects/acme/messages/1"}).to_string()),
    });
    let (pem, der) = private_key(&["-algorithm", "RSA"]);
    demo.apply(&json!({"push_services": [{"name": "android", "kind": "fcm", "app": "acme", "email": "push@example.com",
        "private_key": pem, "url": format!("http://{google}"), "token_url": format!("http://{google}/token")}]}));
    let parameters = |token: &str| format!(";pn-provider=fcm;pn-prid={token};pn-param=acme");
    let (mut ann, b) = (Phone::registered(&demo, &demo.account(), 1), demo.account());
    fall_asleep(&demo, wake_up(&demo, &b, 2, &parameters("a:b")));
    let mut call = ann.call(&b.number);
    assert_eq!(ann.await_response(&mut call, 180).status(), Some(180));
    answer_next_call(&mut wake_up(&demo, &b, 3, &parameters("a:b")));
    call_dead_phone(&demo, &mut ann, &parameters("dead"));

    let [login, sent, second] = [(); 3].map(|()| received.recv_timeout(SOON).expect("a request"));
    let (_, assertion) = login.body.split_once("assertion=").expect("an assertion");
    let pair = RsaKeyPair::from_pkcs8(&der).expect("a key");
    let claims =
        verified(assertion, &signature::RSA_PKCS1_2048_8192_SHA256, pair.public_key().as_ref()).remove(1);
    assert!(
        claims["iss"] == "push@example.com" && claims["aud"] == format!("http://{google}/token"),
        "{claims}"
    );
    assert_eq!([sent.request_line(), second.request_line()], ["POST /v1/projects/acme/messages:send"; 2]);
    assert_eq!(sent.header("authorization"), Some("Bearer ya29"));
    let message = serde_json::from_str::<Value>(&sent.body).expect("JSON")["message"].take();
    assert_eq!(
        (&message["token"], &message["android"]),
        (&json!("a:b"), &json!({"priority": "HIGH", "ttl": "0s"}))
    );
    assert!(message["data"].as_object().expect("data").values().all(Value::is_string), "{message}");
}
