//! Verification: what phones and carriers are told, slow and broken repositories, and the policy.

use std::time::{Duration, Instant};

use serde_json::json;

use super::{CALLER, DID, MOBILE, Provider, cdr_where, configure, header, refuse_next};
use crate::support::demo::Demo;
use crate::support::{SOON, eventually, timing};

const FAILED: &str = "TN-Validation-Failed";
const UNKNOWN: &str = "No-TN-Validation";

impl Provider {
    /// Rings the desk, which is busy. Returns its `verstat` with the attestation, and the carrier's `Reason`.
    pub(super) fn verstat_at(&mut self, numbers: (&str, &str), identities: &[String]) -> (String, String) {
        let mut out = self.call_in(numbers, identities);
        // Waiting for a response lets the carrier retransmit.
        self.carrier.await_response(&mut out, 100);
        let seen = refuse_next(&mut self.desk, 486);
        let reason = self.carrier.expect(&mut out, 486).get("Reason").unwrap_or_default().to_owned();
        assert_eq!(seen.invite.get("Identity"), None);
        let verstat = |name| Some(header(&seen, name).split_once(";verstat=")?.1.split_once('>')?.0);
        assert_eq!(verstat("From"), verstat("P-Asserted-Identity"));
        let shown = format!("{} {}", verstat("From").unwrap_or_default(), header(&seen, "Attestation-Info"));
        (shown.trim().to_owned(), reason)
    }

    pub(super) fn verstat(&mut self, from: &str, identities: &[String]) -> String {
        self.verstat_at((from, DID), identities).0
    }

    pub(super) fn verstat_by(&mut self, signer: &str, path: &str) -> String {
        let identity = self.pki.sign(signer, path, (CALLER, DID));
        self.verstat(CALLER, &[identity])
    }

    /// Calls until the certificate is there. A loaded machine may need longer for a fetch than a call waits.
    pub(super) fn settled(&mut self, mut call: impl FnMut(&mut Provider) -> String) -> String {
        eventually(3 * SOON, "a result", || Some(call(self)).filter(|verstat| verstat != UNKNOWN))
    }

    /// The response to a call that rings no phone.
    fn rejection(&mut self, identities: &[String], status: u16) -> String {
        let mut out = self.call_in((CALLER, DID), identities);
        self.carrier.expect(&mut out, status).get("Reason").unwrap_or_default().to_owned()
    }
}

fn await_error(demo: &Demo, part: &str) {
    eventually(SOON, part, || {
        demo.items(2, "/v1/stir-shaken")[0]["last_error"].as_str()?.contains(part).then_some(())
    });
}

#[test]
fn a_faulty_call_goes_on_with_verstat_and_reason_until_the_policy_rejects_it() {
    let demo = Demo::start();
    let mut provider = Provider::start(&demo);
    assert_eq!(
        provider.settled(|provider| provider.verstat_by("other", "/other.pem")),
        "TN-Validation-Passed A"
    );
    for signer in ["revoked", "plain", "untrusted"] {
        assert_eq!(
            provider.settled(|provider| provider.verstat_by(signer, &format!("/{signer}.pem"))),
            FAILED
        );
    }
    let sign = |provider: &Provider, signer: &str, numbers| {
        provider.pki.sign(signer, &format!("/{signer}.pem"), numbers)
    };
    let good = sign(&provider, "other", (CALLER, DID));
    // `secsipidx` and Kamailio let the first three pass.
    let faults = [
        (provider.pki.with_iat(&good, 3_600), "stale", 403),
        (sign(&provider, "plain", (CALLER, DID)), "certificate_untrusted", 437),
        (sign(&provider, "other", (CALLER, MOBILE)), "wrong_number", 438),
        (provider.pki.with_iat(&good, -120), "stale", 403),
        (sign(&provider, "revoked", (CALLER, DID)), "certificate_revoked", 437),
        (provider.pki.sign("untrusted", "/other.pem", (CALLER, DID)), "bad_signature", 438),
    ];
    for (identity, result, status) in &faults {
        let (verstat, reason) = provider.verstat_at((CALLER, DID), std::slice::from_ref(identity));
        assert!(
            verstat == FAILED && reason.starts_with(&format!("STIR;cause={status};")),
            "{result}: {reason}"
        );
    }
    assert_eq!([provider.pki.fetches("/other.pem"), provider.pki.fetches("/crl.der")], [1, 1]);
    let claimed = format!("{CALLER};verstat=TN-Validation-Passed");
    assert_eq!(provider.verstat_at((&claimed, DID), &[]), (UNKNOWN.to_owned(), String::new()));

    configure(&demo, json!({"reject_failed": true}));
    for (identity, result, status) in faults {
        assert!(provider.rejection(&[identity], status).starts_with(&format!("STIR;cause={status};")));
        let is_rejection =
            |stir: &serde_json::Value| stir["verification"] == result && stir["rejected"] == true;
        let cdr = cdr_where(&demo, |cdr| is_rejection(&cdr["stir_shaken"]));
        assert_eq!(cdr["sip_code"], status);
        assert_eq!(cdr["trunk"], "carrier");
    }
    let rejected = "tandem_stir_verifications_total{result=\"stale\",action=\"rejected\"}";
    assert_eq!(demo.metric(1, rejected), Some(2.0));
    assert_eq!(provider.verstat(CALLER, &[]), UNKNOWN);
    configure(&demo, json!({"reject_unsigned": true}));
    assert_eq!(provider.rejection(&[], 428), "STIR;cause=428;text=\"Use Identity Header\"");
    assert_eq!(provider.verstat_by("other", "/other.pem"), "TN-Validation-Passed A");
    let missing = provider.pki.sign("other", "/missing.pem", (CALLER, DID));
    provider.rejection(&[missing], 436);

    // An emergency service that calls back is never rejected.
    provider.call_out("999");
    cdr_where(&demo, |cdr| cdr["to"] == "999");
    demo.await_applied();
    provider.carrier.set_server(demo.sip(1));
    assert_eq!(provider.verstat(CALLER, &[]), UNKNOWN);

    configure(&demo, json!({"verify_trunks": [], "trusted_trunks": ["carrier"]}));
    assert_eq!(provider.verstat(&claimed, &[]), "TN-Validation-Passed");
    configure(&demo, json!({"trusted_trunks": []}));
    assert_eq!(provider.verstat(&claimed, &[]), "");
}

#[test]
fn a_repository_that_is_slow_broken_or_private_delays_no_call_by_more_than_half_a_second() {
    let demo = Demo::start();
    let mut provider = Provider::start(&demo);
    let slow = [provider.pki.sign("other", "/slow/other.pem", (CALLER, DID))];
    for _ in 0..2 {
        let began = Instant::now();
        let mut out = provider.call_in((CALLER, DID), &slow);
        let mut ringing = provider.desk.ring_incoming();
        assert!(began.elapsed() < timing::limit(Duration::from_millis(500)));
        assert!(header(&ringing, "From").contains(UNKNOWN));
        provider.desk.answer(&mut ringing, 486, "Busy Here");
        provider.carrier.expect(&mut out, 486);
    }
    provider.pki.gate.open();
    assert_eq!(provider.settled(|provider| provider.verstat(CALLER, &slow)), "TN-Validation-Passed A");
    assert_eq!(provider.pki.fetches("/slow/other.pem"), 1);
    cdr_where(&demo, |cdr| cdr["stir_shaken"]["verification"] == "certificate_late");

    std::fs::write(provider.pki.dir.join("large.pem"), provider.pki.read("other.pem").repeat(100))
        .expect("a file");
    for (path, error) in
        [("/crl.der", "certificates in PEM"), ("/large.pem", "too large"), ("/moved/other.pem", "307")]
    {
        // A change of the profile clears its last error.
        configure(&demo, json!({"crl_signers": provider.pki.read("root.pem") + path}));
        assert_eq!(provider.verstat_by("other", path), UNKNOWN);
        await_error(&demo, error);
        assert_eq!(provider.verstat_by("other", path), UNKNOWN);
    }
    assert_eq!([provider.pki.fetches("/large.pem"), provider.pki.fetches("/target/other.pem")], [1, 0]);

    let network = format!("/v1/inner-networks/127.0.{}.0%2F24", demo.host().octets()[2]);
    assert_eq!(demo.request(1, "DELETE", &network, "").expect("a response").0, 204);
    configure(&demo, json!({"crl_signers": ""}));
    assert_eq!(provider.verstat_by("other", "/private/other.pem"), UNKNOWN);
    await_error(&demo, "inner_networks");
    assert_eq!(provider.pki.fetches("/private/other.pem"), 0);
}
