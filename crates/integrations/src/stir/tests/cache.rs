//! The fetching of certificates: its rules, its cache and its limits.

use std::net::Ipv4Addr;

use tokio::time::{advance, sleep, timeout};

use super::pki::LATENCY;
use super::*;
use crate::stir::cache::{Cache, FETCHES_MAX, FRESH, KEPT, RETRY};
use crate::stir::fetch::check_x5u;

#[test]
fn a_certificates_url_is_https_on_a_usual_port_unless_its_address_is_an_inner_one() {
    let is_allowed = |url: &str| check_x5u(url, |address| address == Ipv4Addr::new(10, 0, 0, 1)).is_ok();
    for url in ["https://cr.example/a.pem", "https://cr.example:8443/a.pem", "http://10.0.0.1:81/a.pem"] {
        assert!(is_allowed(url), "{url}");
    }
    for url in [
        "http://cr.example/a.pem",
        "http://10.0.0.2/a.pem",
        "https://cr.example:444/a.pem",
        "https://user@cr.example/a.pem",
        "https://cr.example/a.pem?b",
        "https://cr.example/a.pem#b",
        "ftp://10.0.0.1/a.pem",
        "a.pem",
    ] {
        assert!(!is_allowed(url), "{url}");
    }
}

#[tokio::test(start_paused = true)]
async fn calls_share_one_fetch_which_outlasts_a_call_that_stops_waiting() {
    let world = World::new();
    let identity = fresh(&world.provider(URL));
    assert!(timeout(LATENCY / 2, world.result(identity.clone())).await.is_err());
    assert_eq!(tokio::join!(world.result(identity.clone()), world.result(identity)), (Passed, Passed));
    assert_eq!(world.repository.fetches(URL), 1);
}

#[tokio::test(start_paused = true)]
async fn a_failure_is_remembered_briefly_and_a_certificate_outlasts_its_repository_for_a_day() {
    let world = World::new();
    let profile = world.ca.issue(URL, &signer_params(1, Some(provider_code())));
    let identity = fresh(&Signer::of(&profile).unwrap());
    world.repository.put(URL, "<html>");
    assert_eq!(world.result(identity.clone()).await, CertificateUnavailable);
    let error = world.repository.last_error.lock().unwrap().clone().unwrap();
    assert_eq!(
        error,
        "cannot fetch the certificate from cr.example: the response is not 1 to 5 certificates in PEM"
    );
    world.publish(&profile);
    assert_eq!(world.result(identity.clone()).await, CertificateUnavailable);
    advance(RETRY).await;
    assert_eq!(world.result(identity.clone()).await, Passed);
    assert_eq!(
        (world.repository.fetches(URL), world.repository.last_error.lock().unwrap().clone()),
        (2, None)
    );

    world.repository.documents.lock().unwrap().clear();
    advance(FRESH).await;
    assert_eq!(
        timeout(LATENCY / 2, world.result(identity.clone())).await,
        Ok(Passed),
        "a refresh delays no call"
    );
    sleep(2 * LATENCY).await;
    assert_eq!((world.result(identity.clone()).await, world.repository.fetches(URL)), (Passed, 3));
    advance(KEPT).await;
    assert_eq!(world.result(identity).await, CertificateUnavailable);
}

#[tokio::test(start_paused = true)]
async fn a_full_cache_drops_failures_first_and_running_fetches_have_a_limit() {
    let cache = Cache::new(3);
    for (url, value) in [("a", Some(1)), ("bad", None), ("b", Some(2)), ("c", Some(3))] {
        cache.refresh(url, || Box::pin(async move { value }));
        assert_eq!(cache.get(url).await.as_deref().copied(), value);
        advance(LATENCY).await;
    }
    assert_eq!(cache.get("a").await.as_deref(), Some(&1));
    cache.refresh("d", || Box::pin(async { Some(4) }));
    assert_eq!(cache.get("a").await, None);

    let cache = Cache::<u8>::new(1_000);
    (0..FETCHES_MAX).for_each(|nth| cache.refresh(&nth.to_string(), || Box::pin(std::future::pending())));
    cache.refresh("one more", || Box::pin(async { Some(1) }));
    assert_eq!(cache.get("one more").await, None);
}

#[tokio::test(start_paused = true)]
async fn other_callers_broken_urls_neither_fail_a_signer_nor_keep_the_error() {
    let world = World::new();
    let good = fresh(&world.provider(URL));
    let profile = world.ca.issue(URL, &signer_params(1, Some(provider_code())));
    let broken = |nth: usize| {
        fresh(&Signer::of(&StirShaken { certificate_url: format!("{URL}{nth}"), ..profile.clone() }).unwrap())
    };
    for nth in 0..FETCHES_MAX {
        assert!(timeout(LATENCY / 1_000, world.result(broken(nth))).await.is_err());
    }
    assert_eq!(world.result(good.clone()).await, CertificateLate);
    sleep(2 * LATENCY).await;
    assert_eq!(world.result(good.clone()).await, Passed);
    assert_eq!(world.result(broken(FETCHES_MAX)).await, CertificateUnavailable);
    assert!(world.repository.last_error.lock().unwrap().is_some());
    assert_eq!(world.result(good).await, Passed);
    assert_eq!(*world.repository.last_error.lock().unwrap(), None);
}

#[tokio::test(start_paused = true)]
async fn no_call_waits_for_the_retry_of_a_revocation_list() {
    let world = World::new();
    let identity = fresh(&world.provider(URL));
    world.repository.documents.lock().unwrap().remove(CRL_URL);
    assert_eq!(world.result(identity.clone()).await, Passed);
    world.repository.put(CRL_URL, world.ca.revoke(1, &world.ca));
    advance(RETRY).await;
    assert_eq!(timeout(LATENCY / 2, world.result(identity.clone())).await, Ok(Passed));
    sleep(2 * LATENCY).await;
    assert_eq!((world.result(identity).await, world.repository.fetches(CRL_URL)), (CertificateRevoked, 2));
}
