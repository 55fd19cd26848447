//! The validation and publication of a profile's own certificate.

use tandem_state::config::Secret;

use super::*;
use crate::stir::certificate::read_pem;
use crate::stir::published_chain;

fn issued(ca: &Ca) -> StirShaken {
    ca.issue(URL, &signer_params(1, Some(provider_code())))
}

#[test]
fn a_chain_is_published_in_strict_pem_however_it_was_given() {
    let good = issued(&Ca::new("Root", None));
    let pem = &good.certificate;
    assert_eq!(published_chain(&good), *pem);
    for certificate in [
        format!("\u{feff}{}", pem.replace('\n', "\r\n")),
        pem.replace('\n', " "),
        pem.replace('\n', "\n\n"),
        pem.replace("-----\n-----", "----------"),
        format!("subject=CN=SHAKEN 1234\n{pem}"),
    ] {
        assert_eq!(read_pem(&certificate), read_pem(pem));
        assert_eq!(published_chain(&StirShaken { certificate, ..good.clone() }), *pem);
    }
    assert_eq!(read_pem(&format!("{pem}{}", &pem[..100])), None, "the last block has no end");
}

#[test]
fn a_profile_whose_calls_would_fail_verification_is_refused_with_the_reason() {
    let ca = Ca::new("Root", None);
    let good = issued(&ca);
    let own = good.certificate.replace(&ca.pem, "");
    let with_chain = |certificate: String| StirShaken { certificate, ..good.clone() };
    let with_url = |url: &str| StirShaken { certificate_url: url.into(), ..good.clone() };
    let mut future = signer_params(1, Some(provider_code()));
    future.not_before = rcgen::date_time_ymd(2027, 2, 1);
    let encrypted = Secret(good.private_key.0.replace("PRIVATE KEY", "ENCRYPTED PRIVATE KEY"));
    let served = StirShaken { public_url: "https://voice.example:8080".into(), ..with_url("") };
    for (profile, field, why) in [
        (with_chain(format!("{}{own}", ca.pem)), "certificate", "wrong order"),
        (with_chain(format!("{own}{}", Ca::new("Other", None).pem)), "certificate", "its own issuer"),
        (ca.issue(URL, &future), "certificate", "not valid until 2027-02-01"),
        (StirShaken { private_key: encrypted, ..good.clone() }, "private_key", "passphrase"),
        (with_url("http://cr.example/1.pem"), "certificate_url", "HTTPS"),
        (with_url("http://192.0.2.1/1.pem"), "certificate_url", "HTTPS"),
        (served, "public_url", "HTTPS"),
    ] {
        let error = check_certificates(&profile, NOW).unwrap_err();
        assert!(error.field == field && error.why.contains(why), "{why}: {error:?}");
    }
    for profile in [with_chain(own), with_url("http://10.0.0.1:8080/1.pem")] {
        check_certificates(&profile, NOW).unwrap();
    }
}
