//! Certificates by ACME from `pebble`, which validates each name through the test's name server and port 80.

use std::net::SocketAddrV4;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use serde_json::{Value, json};
use tandem_state::alerts::AlertKind;

use crate::support::alerts::{await_cleared, await_raised};
use crate::support::baresip::Baresip;
use crate::support::demo::{ChildGuard, Demo, EnvVars};
use crate::support::{SOON, eventually, scratch, subnet};

/// An order takes seconds. This leaves room for an election, and for the back-off after a leader's loss.
const ORDERED: Duration = Duration::from_secs(60);
const NINETY_DAYS_S: u32 = 90 * 86_400;
const SIP_TLS: u16 = 5061;
const HTTPS: u16 = 8080;

/// Runs a shell script in a folder, and returns its output if it succeeds.
fn shell(dir: &Path, script: &str) -> Option<String> {
    let output = Command::new("sh").args(["-c", script]).current_dir(dir).output().expect("a shell");
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).into_owned())
}

/// A CA and its name server. `nN.tandem.example` leads to node N, and `after-nN.tandem.example` to the next node.
/// `acme.example` leads to node 2, and `globex.example` to no node.
struct Authority {
    net: u8,
    dir: PathBuf,
    pebble: ChildGuard,
    _names: ChildGuard,
}

fn name_server(net: u8) -> ChildGuard {
    let of_nodes = (1..=3_u8).flat_map(|node| {
        [(format!("n{node}.tandem.example"), node), (format!("after-n{node}.tandem.example"), node % 3 + 1)]
    });
    let records = of_nodes.chain([("acme.example".to_owned(), 2), ("globex.example".to_owned(), 99)]);
    let mut own: Vec<String> =
        records.map(|(name, host)| format!("--host-record={name},127.0.{net}.{host}")).collect();
    own.push(format!("--listen-address=127.0.{net}.53"));
    let fixed = "--keep-in-foreground --conf-file=/dev/null --no-resolv --no-hosts --bind-interfaces --user= \
        --pid-file= --local=/example/";
    let arguments: Vec<&str> = fixed.split(' ').chain(own.iter().map(String::as_str)).collect();
    ChildGuard::start(Path::new("/usr/sbin/dnsmasq"), &arguments, Stdio::null(), Stdio::inherit())
}

/// Each start of pebble forgets all accounts, and makes a new root, which this adds to `roots.pem`.
fn start_pebble(net: u8, dir: &Path) -> ChildGuard {
    let (config, names) = (dir.join("pebble.json").display().to_string(), format!("127.0.{net}.53:53"));
    let settings = ["PEBBLE_VA_NOSLEEP=1", "PEBBLE_WFE_NONCEREJECT=0", "PEBBLE_AUTHZREUSE=0"];
    let arguments = [&settings[..], &["pebble", "-config", &config, "-dnsserver", &names]].concat();
    let log = std::fs::File::create(dir.join("pebble.log")).expect("a log");
    let pebble = ChildGuard::start(Path::new("env"), &arguments, log.into(), Stdio::inherit());
    let fetch =
        format!("curl -sf --noproxy '*' --cacert cert.pem https://127.0.{net}.54:15000/roots/0 >> roots.pem");
    // It first generates several RSA keys, which takes a random time.
    eventually(12 * SOON, "pebble serves its root", || shell(dir, &fetch));
    pebble
}

impl Authority {
    fn start(lifetime_s: u32) -> Authority {
        let net = subnet();
        let (dir, host) = (scratch(&format!("pebble-{net}")), format!("127.0.{net}.54"));
        let keys = format!(
            "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 -subj /CN=files \
             -addext subjectAltName=IP:{host},DNS:files.example -addext basicConstraints=critical,CA:FALSE \
             -keyout key.pem -out cert.pem && cp cert.pem roots.pem && openssl genpkey -algorithm RSA -out rsa.pem"
        );
        shell(&dir, &keys).expect("openssl makes the keys");
        let config = json!({"pebble": {
            "listenAddress": format!("{host}:14000"), "managementListenAddress": format!("{host}:15000"),
            "certificate": dir.join("cert.pem"), "privateKey": dir.join("key.pem"),
            "httpPort": 80, "tlsPort": 443, "certificateValidityPeriod": lifetime_s}});
        std::fs::write(dir.join("pebble.json"), config.to_string()).expect("pebble's config");
        let resolver = format!("nameserver 127.0.{net}.53\noptions timeout:1\n");
        std::fs::write(dir.join("resolv.conf"), resolver).expect("resolv.conf");
        Authority { net, _names: name_server(net), pebble: start_pebble(net, &dir), dir }
    }

    /// A private mount namespace replaces `resolv.conf` for the nodes only.
    fn resolver(&self) -> EnvVars {
        let file = self.dir.join("resolv.conf");
        let script = format!("mount --bind {} /etc/resolv.conf && exec \"$0\" \"$@\"", file.display());
        ["unshare", "--mount", "sh", "-c", &script].map(str::to_owned).into()
    }

    /// A cluster whose nodes each list their two names. `more` gives further lines of a node's config.
    fn cluster(&self, more: impl Fn(u8) -> String) -> Demo {
        let (net, ca) = (self.net, self.dir.join("cert.pem"));
        let plain = Demo::start_new_with_env(net, &EnvVars::new());
        plain.stop();
        for node in 1..=3 {
            let file = plain.dir.join(format!("n{node}/tandem.toml"));
            let config = format!(
                "{}\n[acme]\ndirectory = 'https://127.0.{net}.54:14000/dir'\nemail = 'ops@tandem.example'\n\
                 ca_file = '{}'\nnames = ['n{node}.tandem.example', 'after-n{node}.tandem.example']\n{}",
                std::fs::read_to_string(&file).expect("the node's config"),
                ca.display(),
                more(node)
            );
            std::fs::write(&file, config).expect("the node's config");
        }
        Demo::start_with_env(net, plain.dir.clone(), &self.resolver())
    }

    /// The text of the certificate that a node presents, if it is trusted and valid for `name`.
    fn verified(&self, node: u8, port: u16, sni: &str, name: &str) -> Option<String> {
        let sni = if sni.is_empty() { "-noservername".to_owned() } else { format!("-servername {sni}") };
        let script = format!(
            "seen=$(openssl s_client -connect 127.0.{}.{node}:{port} {sni} -verify_hostname {name} -CAfile roots.pem \
             -verify_return_error </dev/null) && echo \"$seen\" | openssl x509 -noout -text",
            self.net
        );
        shell(&self.dir, &script)
    }

    /// Waits until a node presents a trusted certificate for the name, other than `former`.
    #[track_caller]
    fn await_certificate(&self, node: u8, name: &str, former: &str) -> String {
        eventually(ORDERED, &format!("n{node} presents a new certificate for {name}"), || {
            self.verified(node, SIP_TLS, name, name).filter(|seen| seen != former)
        })
    }
}

fn listed(demo: &Demo, node: u8, name: &str) -> Option<Value> {
    demo.items(node, "/v1/certificates").into_iter().find(|one| one["name"] == name)
}

#[track_caller]
fn run(demo: &Demo, node: u8, arguments: &[&str]) -> String {
    let (code, out, error) = demo.cli(node, arguments);
    assert_eq!(code, 0, "{arguments:?}: {error}");
    out
}

#[test]
fn each_listener_chooses_by_name_and_a_tenant_gets_only_its_own_names() {
    let ca = Authority::start(NINETY_DAYS_S);
    let folder = ca.dir.display();
    let demo = ca.cluster(|node| match node {
        2 => format!("rsa_key = '{folder}/rsa.pem'\n"),
        3 => format!("[tls]\ncertificate = '{folder}/cert.pem'\nkey = '{folder}/key.pem'\n"),
        _ => String::new(),
    });
    let (n1, n2, n3) = ("n1.tandem.example", "n2.tandem.example", "n3.tandem.example");
    let first = ca.await_certificate(1, n1, "");
    assert!(first.contains("id-ecPublicKey"), "{first}");
    assert!(ca.await_certificate(2, n2, "").contains("Public Key Algorithm: rsaEncryption"));
    ca.await_certificate(3, n3, "");
    for port in [SIP_TLS, HTTPS] {
        assert_eq!(ca.verified(1, port, "", n1).as_ref(), Some(&first), "without a name");
        assert!(
            ca.verified(3, port, "other.example", "files.example").is_some(),
            "the files are the fallback"
        );
    }

    let put = |path: &str| demo.request(1, "PUT", path, "").expect("the node answers").0;
    assert_eq!(put("/v1/tenants/acme/certificates/globex.example"), 422);
    assert_eq!(put("/v1/tenants/acme/certificates/n1.tandem.example"), 422);
    run(&demo, 1, &["certificates", "add", "ACME.example.", "--tenant", "acme"]);
    assert_eq!(put("/v1/tenants/globex/certificates/globex.example"), 200);
    let tenants = ca.await_certificate(1, "acme.example", "");
    assert_eq!(ca.await_certificate(3, "acme.example", ""), tenants);
    assert_eq!(ca.verified(3, HTTPS, "acme.example", "acme.example").as_ref(), Some(&tenants));
    let failed = eventually(ORDERED, "the name that leads elsewhere fails", || {
        listed(&demo, 1, "globex.example").filter(|one| one["state"] == "failed")
    });
    assert!(failed["last_error"].as_str().unwrap().contains("does not lead to this cluster"), "{failed}");
    let asked = std::fs::read_to_string(ca.dir.join("pebble.log")).expect("pebble's log");
    assert!(asked.contains("acme.example") && !asked.contains("globex.example"), "{asked}");
    let table = run(&demo, 2, &["certificates"]);
    assert!(table.contains("globex.example") && table.contains("valid") && !table.contains("KEY"), "{table}");
    eventually(ORDERED, "the metric counts six names of nodes and one of a tenant", || {
        demo.metric(2, "tandem_acme_certificates{state=\"valid\"}").filter(|count| *count == 7.0)
    });

    assert!(demo.request(1, "DELETE", "/v1/tenants/acme", "").expect("the node answers").0 < 300);
    eventually(SOON, "a deleted tenant's name gets the node's certificate", || {
        ca.verified(1, SIP_TLS, "acme.example", n1)
    });
    let entry = demo.items(1, "/v1/trash")[0]["id"].to_string();
    run(&demo, 1, &["trash", "restore", &entry]);
    assert_eq!(ca.await_certificate(1, "acme.example", ""), tenants, "it returns without an order");
}

#[test]
fn the_names_of_a_lost_leader_are_renewed_through_another_node() {
    let ca = Authority::start(NINETY_DAYS_S);
    let demo = ca.cluster(|_| String::new());
    eventually(ORDERED, "all names have a certificate", || {
        demo.metric(1, "tandem_acme_certificates{state=\"valid\"}").filter(|count| *count == 6.0)
    });
    let lost = eventually(SOON, "a leader", || demo.leader(1));
    let other = lost % 3 + 1;
    let (own, moved) = (format!("n{lost}.tandem.example"), format!("after-n{lost}.tandem.example"));
    let (own_before, moved_before) =
        (ca.await_certificate(other, &own, ""), ca.await_certificate(other, &moved, ""));
    demo.kill(lost);
    eventually(SOON, "another leader", || demo.leader(other).filter(|leader| *leader != lost));

    run(&demo, other, &["certificates", "renew", &moved]);
    let renewed = ca.await_certificate(other, &moved, &moved_before);
    run(&demo, other, &["certificates", "renew", &own]);
    let failed = eventually(ORDERED, "the CA cannot reach the lost node", || {
        listed(&demo, other, &own).filter(|one| one["last_error"].is_string())
    });
    assert!(failed["last_error"].as_str().unwrap().contains("connection refused"), "{failed}");
    assert_eq!(ca.await_certificate(other, &own, ""), own_before, "a failure keeps the certificate");

    demo.restart_with_env(lost, &ca.resolver());
    assert_eq!(ca.await_certificate(lost, &moved, &moved_before), renewed);
    ca.await_certificate(lost, &own, &own_before);
}

#[test]
fn a_cluster_starts_without_its_ca_and_outlives_its_account() {
    let mut ca = Authority::start(NINETY_DAYS_S);
    ca.pebble.stop();
    let demo = ca.cluster(|_| String::new());
    let alert = await_raised(&demo, 1, AlertKind::CertificateExpiring);
    assert!(alert["message"].as_str().unwrap().contains("cannot reach the CA"), "{alert}");
    eventually(SOON, "doctor names what is missing", || {
        let (_, checks) = demo.get(1, "/v1/cluster/checkup").ok()?;
        checks.contains("n1.tandem.example has no valid certificate").then_some(())
    });
    ca.pebble = start_pebble(ca.net, &ca.dir);
    for name in
        (1..=3).flat_map(|node| ["", "after-"].map(|prefix| format!("{prefix}n{node}.tandem.example")))
    {
        run(&demo, 1, &["certificates", "renew", &name]);
    }
    let first = ca.await_certificate(1, "n1.tandem.example", "");
    await_cleared(&demo, 1, AlertKind::CertificateExpiring);

    ca.pebble.stop();
    ca.pebble = start_pebble(ca.net, &ca.dir);
    run(&demo, 1, &["certificates", "renew", "n1.tandem.example"]);
    ca.await_certificate(1, "n1.tandem.example", &first);
}

#[test]
fn a_call_over_tls_goes_on_while_its_certificate_is_renewed() {
    let (ca, name) = (Authority::start(45), "n1.tandem.example");
    let demo = ca.cluster(|_| String::new());
    ca.await_certificate(1, name, "");
    let (a, b, low, high) = (demo.account(), demo.account(), 500.0, 1300.0);
    let caller =
        Baresip::start_over("tls", &a, demo.host(), SocketAddrV4::new(*demo.sip(1).ip(), SIP_TLS), low);
    let callee = Baresip::start(&b, demo.host(), demo.sip(3), high);
    demo.await_registrations(1, &a, 1);
    demo.await_registrations(1, &b, 1);
    caller.dial(&b);
    eventually(SOON, "the call is answered", || {
        demo.items(2, "/v1/tenants/acme/calls").iter().any(|call| call["state"] == "answered").then_some(())
    });

    let during = ca.await_certificate(1, name, "");
    ca.await_certificate(1, name, &during);
    for (phone, remote_tone) in [(&caller, high), (&callee, low)] {
        let before = phone.received_audio().map_or(0.0, |heard| heard.seconds_of_audio());
        let heard = eventually(Duration::from_secs(20), "two more seconds of audio", || {
            phone.received_audio().filter(|heard| heard.seconds_of_audio() > before + 2.0)
        });
        assert!(heard.last_second().energy_share(remote_tone) > 0.8, "{}", phone.log());
    }
    // The callee's BYE reaches the caller only over the connection that it opened before the renewal.
    callee.hang_up();
    demo.await_no_calls(&a);
    eventually(SOON, "the caller gets the BYE", || caller.log().contains("terminated").then_some(()));
}

/// Revokes the certificate that node 1 presents, in a request that its key `rsa.pem` signs (RFC 8555 section 7.6).
const REVOKE: &str = r#"
set -e
b64() { basenc --base64url -w0 | tr -d =; }
ask() { curl -sf --noproxy '*' --cacert cert.pem "$@"; }
der=$(openssl s_client -connect "$node" </dev/null | openssl x509 -outform der | b64)
n=$(openssl rsa -in rsa.pem -noout -modulus | cut -d= -f2 | basenc --base16 -d | b64)
nonce=$(ask -I "$ca/nonce-plz" | sed -n 's/^replay-nonce: \([-_0-9a-z]*\).*/\1/Ip')
header='{"alg":"RS256","jwk":{"kty":"RSA","e":"AQAB","n":"%s"},"nonce":"%s","url":"%s"}'
header=$(printf "$header" "$n" "$nonce" "$ca/revoke-cert" | b64)
body=$(printf '{"certificate":"%s"}' "$der" | b64)
signature=$(printf %s "$header.$body" | openssl dgst -sha256 -sign rsa.pem | b64)
printf '{"protected":"%s","payload":"%s","signature":"%s"}' "$header" "$body" "$signature" |
    ask -H 'Content-Type: application/jose+json' --data-binary @- "$ca/revoke-cert"
"#;

#[test]
fn a_revoked_certificate_is_replaced_and_no_other() {
    let ca = Authority::start(NINETY_DAYS_S);
    let key = format!("rsa_key = '{}/rsa.pem'\n", ca.dir.display());
    let demo = ca.cluster(|node| if node == 1 { key.clone() } else { String::new() });
    let names = ["n1.tandem.example", "n2.tandem.example"];
    let [revoked, other] = names.map(|name| ca.await_certificate(1, name, ""));
    let addresses = format!("node=127.0.{0}.1:{SIP_TLS} ca=https://127.0.{0}.54:14000", ca.net);
    shell(&ca.dir, &(addresses + REVOKE)).expect("the CA revokes the certificate");

    // A new leader asks at once, and the old one only after six hours.
    let leader = eventually(SOON, "a leader", || demo.leader(1));
    run(&demo, 1, &["cluster", "transfer-leader", &format!("n{}", leader % 3 + 1)]);
    ca.await_certificate(1, names[0], &revoked);
    assert_eq!(ca.await_certificate(1, names[1], ""), other);
    let asked = std::fs::read_to_string(ca.dir.join("pebble.log")).expect("pebble's log");
    assert_eq!(asked.matches("is a replacement of").count(), 1, "{asked}");
}

#[test]
fn one_node_that_wants_rsa_gives_each_name_an_rsa_key_of_its_own() {
    let ca = Authority::start(NINETY_DAYS_S);
    let demo = ca.cluster(|node| if node == 2 { "rsa = true\n".to_owned() } else { String::new() });
    let own = ca.await_certificate(2, "n2.tandem.example", "");
    run(&demo, 1, &["certificates", "add", "acme.example", "--tenant", "acme"]);
    let keys = [own, ca.await_certificate(1, "acme.example", "")].map(|text| {
        let (_, key) = text.split_once("Public Key Algorithm: rsaEncryption").expect(&text);
        key.split("Exponent").next().map(str::to_owned)
    });
    assert_ne!(keys[0], keys[1]);
}
