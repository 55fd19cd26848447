//! Signs calls with one provider's profile, and verifies them with another's. Time is paused.

mod cache;
mod pki;
mod profile;

use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use tandem_state::config::StirShaken;
use tandem_state::stir::VerificationResult::*;
use tandem_state::stir::{Attestation, Chain, Verification, VerificationResult};
use tandem_state::{CallId, ClusterTime};

use self::pki::{CRL_URL, Ca, Repository, der, provider_code, signer_params};
use super::{Inbound, Signer, Verifier, check_certificates, date};

const NOW_S: u64 = 1_800_000_000;
const NOW: ClusterTime = ClusterTime(NOW_S * 1_000);
const CALLER: &str = "12025550100";
const CALLED: &str = "12025550199";
const FORMER: &str = "12025550150";
const URL: &str = "https://cr.example/1.pem";

struct World {
    ca: Ca,
    repository: Arc<Repository>,
    verifier: Verifier,
    /// The verifying profile.
    profile: StirShaken,
}

impl World {
    fn new() -> World {
        let (root, repository) = (Ca::new("Root", None), Arc::new(Repository::default()));
        let ca = Ca::new("Intermediate", Some(&root));
        repository.put(CRL_URL, ca.revoke(99, &ca));
        let profile =
            StirShaken { trusted_roots: Ca::new("Other", None).pem + &root.pem, ..StirShaken::default() };
        World { ca, verifier: Verifier::with_source(repository.clone()), repository, profile }
    }

    fn publish(&self, profile: &StirShaken) -> Signer {
        self.repository.put(&profile.certificate_url, profile.certificate.clone());
        Signer::of(profile).unwrap()
    }

    fn provider(&self, url: &str) -> Signer {
        self.publish(&self.ca.issue(url, &signer_params(1, Some(provider_code()))))
    }

    /// Verifies a call from [`CALLER`] to [`CALLED`] with this number in `To`.
    async fn verify(&self, identities: &[String], to: &str) -> Verification {
        let chain = match Chain::of(identities) {
            Ok(chain) => chain,
            Err(result) => return result.into(),
        };
        let call = Inbound { chain: &chain, caller: CALLER, called: CALLED, to: Some(to), now_s: NOW_S };
        self.verifier.verify(&self.profile, call).await
    }

    async fn result(&self, identity: String) -> VerificationResult {
        self.verify(&[identity], CALLED).await.result
    }
}

fn signed(signer: &Signer, numbers: (&str, &str), iat: u64) -> String {
    signer.shaken(Attestation::Partial, numbers, CallId(7), iat).unwrap()
}

fn fresh(signer: &Signer) -> String {
    signed(signer, (CALLER, CALLED), NOW_S)
}

fn part(identity: &str, nth: usize) -> String {
    String::from_utf8(URL_SAFE_NO_PAD.decode(identity.split('.').nth(nth).unwrap()).unwrap()).unwrap()
}

#[test]
fn a_passport_has_sorted_keys_and_no_spaces() {
    let signer = World::new().provider(URL);
    let identity = fresh(&signer);
    assert!(identity.ends_with(";info=<https://cr.example/1.pem>;alg=ES256;ppt=shaken"), "{identity}");
    assert_eq!(
        part(&identity, 0),
        format!(r#"{{"alg":"ES256","ppt":"shaken","typ":"passport","x5u":"{URL}"}}"#)
    );
    let start = r#"{"attest":"B","dest":{"tn":["12025550199"]},"iat":1800000000,"orig":{"tn":"12025550100"},"origid":""#;
    assert_eq!(part(&identity, 1).strip_prefix(start).map(str::len), Some(36 + 2));
    let diversion = signer.diversion("2", ("1", "3"), 4).unwrap();
    assert_eq!(part(&diversion, 1), r#"{"dest":{"tn":["3"]},"div":{"tn":"2"},"iat":4,"orig":{"tn":"1"}}"#);
    assert_eq!(date(NOW_S), "Fri, 15 Jan 2027 08:00:00 GMT");
}

#[tokio::test(start_paused = true)]
async fn a_signature_passes_only_for_its_numbers_and_within_a_minute_either_way() {
    let world = World::new();
    let signer = world.provider(URL);
    let passed = world.verify(&[fresh(&signer)], CALLED).await;
    assert_eq!(passed, Verification { attestation: Some(Attestation::Partial), ..Passed.into() });
    for (iat, result) in
        [(NOW_S - 60, Passed), (NOW_S + 60, Passed), (NOW_S - 61, Stale), (NOW_S + 61, Stale)]
    {
        assert_eq!(world.result(signed(&signer, (CALLER, CALLED), iat)).await, result, "{iat}");
    }
    assert_eq!(world.result(signed(&signer, (FORMER, CALLED), NOW_S)).await, WrongNumber);
    assert_eq!(world.result(signed(&signer, (CALLER, FORMER), NOW_S)).await, WrongNumber);
    assert_eq!(world.verify(&[fresh(&signer)], FORMER).await.result, WrongNumber, "`To` differs from `dest`");
    let replayed = signed(&signer, (CALLER, FORMER), NOW_S);
    assert_eq!(world.verify(&[replayed], FORMER).await.result, UnsignedDiversion);
    assert_eq!((world.repository.fetches(URL), world.repository.fetches(CRL_URL)), (1, 1));
}

#[tokio::test(start_paused = true)]
async fn a_changed_or_malformed_passport_fails() {
    let world = World::new();
    let identity = fresh(&world.provider(URL));
    let with_part = |nth, from: &str, to: &str| {
        let changed = URL_SAFE_NO_PAD.encode(part(&identity, nth).replace(from, to));
        identity.replace(identity.split('.').nth(nth).unwrap(), &changed)
    };
    for (changed, result) in [
        (identity.replace("ppt=shaken", "ppt=\"shaken\""), Passed),
        (with_part(1, "\"B\"", "\"A\""), BadSignature),
        (with_part(1, "\"B\"", "\"D\""), Malformed),
        (with_part(1, "1800000000", "\"1800000000\""), Malformed),
        (with_part(0, "ES256", "none"), Malformed),
        (with_part(0, "shaken", "rcd"), Unsigned),
        (identity.replace("info=<https://cr", "info=<https://other"), Malformed),
        ("garbage".to_owned(), Malformed),
    ] {
        assert_eq!(world.result(changed.clone()).await, result, "{changed}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_certificate_needs_a_trusted_root_its_validity_and_authority_over_the_number() {
    let world = World::new();
    let text = |number: &str| der(0x16, &[number.as_bytes()]);
    let range = |start: &str| der(0xa1, &[&der(0x30, &[&text(start), &der(2, &[&[10]])])]);
    let valid_in = |from, until| {
        let mut params = signer_params(1, Some(provider_code()));
        (params.not_before, params.not_after) =
            (rcgen::date_time_ymd(from, 1, 1), rcgen::date_time_ymd(until, 1, 1));
        params
    };
    let cases = [
        (valid_in(2027, 2028), Passed),
        (valid_in(2026, 2027), CertificateUntrusted),
        (valid_in(2028, 2029), CertificateUntrusted),
        (signer_params(1, None), CertificateUntrusted),
        (signer_params(1, Some(der(0xa2, &[&text(CALLER)]))), Passed),
        (signer_params(1, Some(der(0xa2, &[&text(FORMER)]))), CertificateUntrusted),
        (signer_params(1, Some(range("12025550091"))), Passed),
        (signer_params(1, Some(range("12025550090"))), CertificateUntrusted),
        (signer_params(99, Some(provider_code())), CertificateRevoked),
    ];
    for (nth, (params, result)) in cases.iter().enumerate() {
        let signer = world.publish(&world.ca.issue(&format!("{URL}{nth}"), params));
        assert_eq!(world.result(fresh(&signer)).await, *result, "case {nth}");
    }
    let forged = Ca::new("Root", None).issue(URL, &signer_params(1, Some(provider_code())));
    assert_eq!(world.result(fresh(&world.publish(&forged))).await, CertificateUntrusted);
}

#[tokio::test(start_paused = true)]
async fn a_delegate_certificate_covers_no_more_than_its_ca() {
    let world = World::new();
    let number = |number: &str| der(0xa2, &[&der(0x16, &[number.as_bytes()])]);
    let cases = [
        (provider_code(), number(CALLER), Passed),
        (number(CALLER), number(CALLER), Passed),
        (number(FORMER), number(CALLER), CertificateUntrusted),
        (number(FORMER), provider_code(), CertificateUntrusted),
    ];
    for (nth, (of_ca, of_signer, result)) in cases.into_iter().enumerate() {
        let params = signer_params(1, Some(of_signer));
        let signer = world.publish(&world.ca.delegate(of_ca).issue(&format!("{URL}{nth}"), &params));
        assert_eq!(world.result(fresh(&signer)).await, result, "case {nth}");
    }
}

#[tokio::test(start_paused = true)]
async fn an_indirect_revocation_list_counts_only_from_a_known_signer_and_for_the_named_ca() {
    let (mut world, administrator) = (World::new(), Ca::new("Administrator", None));
    world.repository.put(CRL_URL, administrator.revoke(1, &world.ca));
    let identity = fresh(&world.provider(URL));
    world.profile.crl_signers = Ca::new("Administrator", None).pem;
    assert_eq!(world.result(identity.clone()).await, Passed);
    let error = world.repository.last_error.lock().unwrap().clone().unwrap();
    assert_eq!(error, "the revocation list from pa.example has an unknown signer; add it to `crl_signers`");
    world.profile.crl_signers.clone_from(&administrator.pem);
    assert_eq!(world.result(identity.clone()).await, CertificateRevoked);

    world.verifier = Verifier::with_source(world.repository.clone());
    world.repository.put(CRL_URL, administrator.revoke(1, &Ca::new("Another CA", None)));
    assert_eq!(world.result(identity).await, Passed);
}

#[tokio::test(start_paused = true)]
async fn a_diverted_call_needs_an_unbroken_chain_whose_last_passport_is_fresh() {
    let world = World::new();
    let (first, second) = (world.provider(URL), world.provider("https://cr.example/2.pem"));
    let original = |age_s: u64| signed(&first, (CALLER, FORMER), NOW_S - age_s);
    let div = |from: &str, to: &str, age_s: u64| second.diversion(from, (CALLER, to), NOW_S - age_s).unwrap();
    let twice = [div("13", CALLED, 0), original(600), div(FORMER, "13", 300)];
    let passed = Verification { attestation: Some(Attestation::Partial), is_diverted: true, ..Passed.into() };
    assert_eq!(world.verify(&twice, FORMER).await, passed);
    assert_eq!(world.verify(&twice, CALLED).await, passed);
    let untrusted =
        Ca::new("Untrusted", None).issue("https://x.example/", &signer_params(1, Some(provider_code())));
    let forged = world.publish(&untrusted).diversion(FORMER, (CALLER, CALLED), NOW_S).unwrap();
    for (identities, result) in [
        ([original(0), div("13", CALLED, 0)], WrongNumber),
        ([original(0), second.diversion(FORMER, ("13", CALLED), NOW_S).unwrap()], WrongNumber),
        ([original(61), div(FORMER, CALLED, 61)], Stale),
        ([original(4 * 3_600), div(FORMER, CALLED, 0)], Stale),
        ([original(0), forged], CertificateUntrusted),
        ([div(FORMER, CALLED, 0), div("13", FORMER, 0)], Unsigned),
    ] {
        assert_eq!(world.verify(&identities, CALLED).await.result, result, "{identities:?}");
    }
}

#[test]
fn a_profile_needs_an_sti_certificate_and_its_own_key() {
    let ca = Ca::new("Root", None);
    let mut params = signer_params(1, Some(provider_code()));
    params.not_after = rcgen::date_time_ymd(2028, 1, 1);
    let (good, other) = (ca.issue(URL, &params), ca.issue(URL, &params));
    assert_eq!(check_certificates(&good, NOW).unwrap().unwrap().rfc3339(), "2028-01-01T00:00:00.000Z");
    let with_key = good.certificate.clone() + &good.private_key.0;
    for (profile, field) in [
        (StirShaken { private_key: other.private_key, ..good.clone() }, "private_key"),
        (StirShaken { certificate: with_key, ..good.clone() }, "certificate"),
        (StirShaken { trusted_roots: "none".into(), ..good.clone() }, "trusted_roots"),
        (StirShaken { crl_signers: ca.pem.replace("MII", "AAA"), ..good.clone() }, "crl_signers"),
        (ca.issue(URL, &signer_params(1, None)), "certificate"),
    ] {
        assert_eq!(check_certificates(&profile, NOW).unwrap_err().field, field);
    }
}
