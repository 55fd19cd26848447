use std::net::IpAddr;

use super::*;

/// The example of RFC 7616 section 3.9.1.
const USER: &str = "Mufasa";
const REALM: &str = "http-auth@example.org";
const PASSWORD: &str = "Circle of Life";
const NONCE: &str = "7ypf/xlj9XXwfDPEoM4URrv/xwf94BcCAzFZH4GiTo0v";
const CNONCE: &str = "f2/wE4q74E6zIJEtWaHKaf5wv/H5QzzpXusqGemxURZJ";

/// The realm and host for which the test nonces are issued.
const ACME: (&str, IpAddr) = ("acme.example", IpAddr::V4(std::net::Ipv4Addr::new(192, 0, 2, 1)));

fn header(algorithm: &str, response: &str) -> String {
    format!(
        "Digest username=\"{USER}\", realm=\"{REALM}\",uri=\"/dir/index.html\", algorithm={algorithm}, \
         nonce=\"{NONCE}\", nc=00000001, cnonce=\"{CNONCE}\", qop=auth, response=\"{response}\", opaque=\"x,=y\""
    )
}

#[test]
fn the_example_of_rfc_7616_verifies() {
    let (md5, sha256) = (ha1_md5(USER, REALM, PASSWORD), ha1_sha256(USER, REALM, PASSWORD));
    let stored = StoredHa1 { md5: Some(&md5), sha256: Some(&sha256) };
    let cases = [
        ("MD5", "8ca523f5e9506fed4657c9700eebdbec"),
        ("SHA-256", "753927fa0e85d155564e2e272a28d1802ca10daf4496794697cf8db5856cb6c1"),
    ];
    for (algorithm, response) in cases {
        let text = header(algorithm, response);
        let credentials = Credentials::parse(&text).unwrap();
        assert_eq!(credentials.verify("GET", stored), DigestResult::Valid);
        assert_eq!(credentials.verify("PUT", stored), DigestResult::Invalid);
        assert_eq!(credentials.verify("GET", StoredHa1 { md5: None, sha256: None }), DigestResult::NoHa1);
        assert_eq!(credentials.nonce_count(), Some(1));
    }
}

#[test]
fn unverifiable_credentials_give_a_specific_error() {
    let good = header("MD5", "0");
    let error = |from: &str, to: &str| Credentials::parse(&good.replace(from, to)).unwrap_err();
    assert_eq!(error("Digest ", "Basic "), CredentialsError::Scheme);
    assert_eq!(error("qop=auth", "qop=auth-int"), CredentialsError::Qop);
    assert_eq!(error("algorithm=MD5", "algorithm=MD5-sess"), CredentialsError::Algorithm);
    assert_eq!(error("realm=", "rea="), CredentialsError::Parameter("realm"));
    assert_eq!(error("opaque=", "nonce="), CredentialsError::Parameter("nonce"));
    assert_eq!(error("nc=00000001, ", ""), CredentialsError::Parameter("nc"));
}

#[test]
fn a_client_answers_both_challenges_and_the_server_agrees() {
    let key = NonceKey::new([7; 32]);
    let nonce = key.issue(ACME, 1_000, 1);
    let (md5, sha256) = (ha1_md5("101", "acme.example", "pw"), ha1_sha256("101", "acme.example", "pw"));
    let stored = StoredHa1 { md5: Some(&md5), sha256: Some(&sha256) };
    for (challenge, ha1) in challenges("acme.example", &nonce, false).iter().zip([&sha256, &md5]) {
        let challenge = ServerChallenge::parse(challenge).unwrap();
        assert!(!challenge.stale);
        let client = ClientCredentials { username: "101", ha1, cnonce: "c", nc: 10 };
        let answer = challenge.authorization(client, "REGISTER", "sip:acme.example");
        let credentials = Credentials::parse(&answer).unwrap();
        assert_eq!(credentials.verify("REGISTER", stored), DigestResult::Valid);
        assert_eq!((credentials.username, credentials.nonce_count()), ("101", Some(10)));
    }
    let stale = &challenges("acme.example", &nonce, true)[0];
    assert!(ServerChallenge::parse(stale).unwrap().stale);
}

#[test]
fn sha_256_is_offered_first() {
    assert_eq!(
        challenges("r", "n", false),
        [
            "Digest algorithm = SHA-256, realm=\"r\", nonce=\"n\", qop=\"auth\"",
            "Digest algorithm=MD5, realm=\"r\", nonce=\"n\", qop=\"auth\""
        ]
    );
}

#[test]
fn a_nonce_is_bound_to_the_challenged_host() {
    let key = NonceKey::new([7; 32]);
    let nonce = key.issue(ACME, 100_000, 1);
    let check = |host: &str| key.check(("acme.example", host.parse().unwrap()), &nonce, 100_000, 60_000);
    assert_eq!(check("::ffff:192.0.2.1"), NonceState::Fresh { issued_ms: 100_000 });
    assert_eq!(check("192.0.2.2"), NonceState::Forged);
}

#[test]
fn a_nonce_expires_and_cannot_be_forged() {
    let key = NonceKey::new([7; 32]);
    let nonce = key.issue(ACME, 100_000, 1);
    let fresh = NonceState::Fresh { issued_ms: 100_000 };
    assert_eq!(key.check(ACME, &nonce, 100_000, 60_000), fresh);
    assert_eq!(key.check(ACME, &nonce, 160_000, 60_000), fresh);
    assert_eq!(key.check(ACME, &nonce, 99_000, 60_000), fresh);
    assert_eq!(key.check(ACME, &nonce, 160_001, 60_000), NonceState::Stale);
    assert_eq!(key.check(("globex.example", ACME.1), &nonce, 100_000, 60_000), NonceState::Forged);
    assert_eq!(NonceKey::new([8; 32]).check(ACME, &nonce, 100_000, 60_000), NonceState::Forged);
    assert_ne!(nonce, key.issue(ACME, 100_000, 2), "nonces issued at the same time differ");
    let later = nonce.replacen("186a0", "186a1", 1);
    assert_eq!(key.check(ACME, &later, 100_000, 60_000), NonceState::Forged);
    for text in ["", "x", &nonce[1..], &"ä".repeat(32), &"0".repeat(64)] {
        assert_eq!(key.check(ACME, text, 100_000, 60_000), NonceState::Forged);
    }
}

#[test]
fn a_challenge_without_qop_gets_an_rfc_2069_response() {
    let challenge = ServerChallenge::parse("Digest realm=\"r\", nonce=\"n\"").unwrap();
    let ha1 = ha1_md5("u", "r", "p");
    let client = ClientCredentials { username: "u", ha1: &ha1, cnonce: "c", nc: 1 };
    let answer = challenge.authorization(client, "INVITE", "sip:a");
    let digest = Algorithm::Md5.hash(&[&ha1, "n", &Algorithm::Md5.hash(&["INVITE", "sip:a"])]);
    assert!(answer.contains(&format!("response=\"{digest}\"")), "{answer}");
    assert!(!answer.contains("qop") && !answer.contains("nc="), "{answer}");
    let read = Credentials::parse(&answer).unwrap();
    assert_eq!(read.verify("INVITE", StoredHa1 { md5: Some(&ha1), sha256: None }), DigestResult::Valid);
    assert_eq!(read.nonce_count(), Some(1));
    assert_eq!(
        ServerChallenge::parse("Digest realm=\"r\", nonce=\"n\", qop=\"auth-int\""),
        Err(ChallengeError)
    );
}
