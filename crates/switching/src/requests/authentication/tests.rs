use super::*;
use crate::fixture::*;
use tandem_sip::digest::{Algorithm, ClientCredentials, ServerChallenge, challenge, ha1_md5, ha1_sha256};
use tandem_sip::header::Header;

const NOW_MS: u64 = 1_000_000;

fn key() -> NonceKey {
    NonceKey::new([7; 32])
}

/// The realm and host for which a nonce is issued to the fixture's phone.
fn at(realm: &str) -> (&str, IpAddr) {
    (realm, flow(0).remote.ip())
}

/// A REGISTER of 101 at `domain`, with credentials for the given user, password, realm and nonce.
fn register_with_credentials(
    domain: &str,
    user: &str,
    password: &str,
    realm: &str,
    nonce: &str,
    algorithm: Algorithm,
) -> Message {
    let text = challenge(realm, nonce, algorithm, false);
    let server_challenge = ServerChallenge::parse(&text).unwrap();
    let ha1 = match algorithm {
        Algorithm::Md5 => ha1_md5(user, realm, password),
        Algorithm::Sha256 => ha1_sha256(user, realm, password),
    };
    let client = ClientCredentials { username: user, ha1: &ha1, cnonce: "c", nc: 1 };
    let authorization = server_challenge.authorization(client, "REGISTER", &format!("sip:{domain}"));
    register("101", domain, 1, &[&format!("Authorization: {authorization}")])
}

fn check(request: &Message) -> AuthResult {
    check_with(&mut UsedNonces::since(0, 9), request)
}

fn check_with(used: &mut UsedNonces, request: &Message) -> AuthResult {
    check_at(&state(), NodeId(0), used, request)
}

fn check_at(state: &State, node: NodeId, used: &mut UsedNonces, request: &Message) -> AuthResult {
    let claim = Claim::of(state, request);
    authenticate(
        state,
        Nonces { key: &key(), used, node, issuer: IssuerSays::Nothing },
        now(NOW_MS),
        flow(0).remote.ip(),
        &claim,
    )
}

fn of_acme(user: &str, password: &str) -> Message {
    let nonce = key().issue(at("acme.example"), NOW_MS, 1);
    register_with_credentials("acme.example", user, password, "acme.example", &nonce, Algorithm::Sha256)
}

fn wrong() -> AuthResult {
    AuthResult::Refused {
        status: 403,
        reason: "wrong_credentials",
        why: Some(AuthFailureReason::WrongPassword),
    }
}

#[test]
fn a_request_without_credentials_is_challenged_for_its_tenants_realm() {
    let challenged = |realm: &str| AuthResult::Challenged { realm: realm.into(), stale: false };
    assert_eq!(check(&register("101", "acme.example", 1, &[])), challenged("acme.example"));
    assert_eq!(check(&register("101", "GLOBEX.example", 1, &[])), challenged("globex.example"));
    assert_eq!(
        check(&register("999", "acme.example", 1, &[])),
        challenged("acme.example"),
        "the challenge does not reveal which extensions exist"
    );
}

#[test]
fn the_right_password_authenticates_with_either_algorithm() {
    let nonce = key().issue(at("acme.example"), NOW_MS, 1);
    for algorithm in [Algorithm::Sha256, Algorithm::Md5] {
        let request = register_with_credentials(
            "acme.example",
            "101",
            "pw-acme-101",
            "acme.example",
            &nonce,
            algorithm,
        );
        let AuthResult::Authenticated(user) = check(&request) else {
            panic!("not admitted by {algorithm:?}")
        };
        assert_eq!(
            (user.tenant, user.party.number.as_str(), user.domain.as_str()),
            (TenantId(1), "101", "acme.example")
        );
    }
}

#[test]
fn a_wrong_password_and_an_unknown_user_get_the_same_response() {
    assert_eq!(check(&of_acme("101", "guess")), wrong());
    for password in ["guess".to_owned(), "-".repeat(32)] {
        let AuthResult::Refused { status: 403, reason: "wrong_credentials", why } =
            check(&of_acme("999", &password))
        else {
            panic!("not refused")
        };
        assert_eq!(why, Some(AuthFailureReason::UnknownExtension), "administrators see the real reason");
    }
}

#[test]
fn a_stale_nonce_is_challenged_with_the_right_password_and_rejected_with_a_wrong_one() {
    let old = key().issue(at("acme.example"), NOW_MS - NONCE_MS - 1_000, 1);
    let with = |password| {
        register_with_credentials("acme.example", "101", password, "acme.example", &old, Algorithm::Sha256)
    };
    assert_eq!(
        check(&with("pw-acme-101")),
        AuthResult::Challenged { realm: "acme.example".into(), stale: true }
    );
    assert_eq!(check(&with("guess")), wrong());
}

#[test]
fn a_foreign_nonce_or_one_of_another_realm_is_challenged() {
    for nonce in [
        "forged".to_owned(),
        key().issue(at("globex.example"), NOW_MS, 1),
        NonceKey::new([8; 32]).issue(at("acme.example"), NOW_MS, 1),
    ] {
        let request = register_with_credentials(
            "acme.example",
            "101",
            "pw-acme-101",
            "acme.example",
            &nonce,
            Algorithm::Sha256,
        );
        assert_eq!(
            check(&request),
            AuthResult::Challenged { realm: "acme.example".into(), stale: true },
            "{nonce}"
        );
    }
}

#[test]
fn credentials_of_one_tenant_are_invalid_for_the_same_number_at_another() {
    let nonce = key().issue(at("acme.example"), NOW_MS, 1);
    let at_globex = register_with_credentials(
        "globex.example",
        "101",
        "pw-acme-101",
        "acme.example",
        &nonce,
        Algorithm::Sha256,
    );
    assert_eq!(check(&at_globex), AuthResult::Challenged { realm: "globex.example".into(), stale: false });
    let nonce = key().issue(at("globex.example"), NOW_MS, 1);
    let with_acmes = register_with_credentials(
        "globex.example",
        "101",
        "pw-acme-101",
        "globex.example",
        &nonce,
        Algorithm::Sha256,
    );
    assert_eq!(check(&with_acmes), wrong());
}

#[test]
fn an_unknown_domain_is_rejected_but_an_ip_address_is_resolved_by_the_realm() {
    let nobody = register("101", "nobody.example", 1, &[]);
    assert_eq!(
        check(&nobody),
        AuthResult::Refused {
            status: 403,
            reason: "unknown_domain",
            why: Some(AuthFailureReason::UnknownDomain)
        }
    );
    let nonce = key().issue(at("acme.example"), NOW_MS, 1);
    let bare = register_with_credentials(
        "192.0.2.200",
        "101",
        "pw-acme-101",
        "acme.example",
        &nonce,
        Algorithm::Md5,
    );
    assert!(matches!(check(&bare), AuthResult::Authenticated(user) if user.tenant == TenantId(1)));
}

#[test]
fn credentials_for_another_method_are_rejected() {
    let request = of_acme("101", "pw-acme-101");
    let text = String::from_utf8(request.bytes().to_vec()).unwrap();
    let invite = text
        .replace("REGISTER sip:acme.example SIP", "INVITE sip:acme.example SIP")
        .replace("1 REGISTER", "1 INVITE");
    assert_eq!(check(&Message::parse(invite.into()).unwrap()), wrong());
}

#[test]
fn credentials_for_another_uri_get_400_for_any_user() {
    for password in ["pw-acme-101", "guess"] {
        let text = String::from_utf8(of_acme("101", password).bytes().to_vec()).unwrap();
        let moved = text.replace("uri=\"sip:acme.example\"", "uri=\"sip:102@acme.example\"");
        assert_ne!(text, moved);
        let refused = AuthResult::Refused {
            status: 400,
            reason: "wrong_uri",
            why: Some(AuthFailureReason::WrongDigestUri),
        };
        assert_eq!(check(&Message::parse(moved.into()).unwrap()), refused);
    }
}

#[test]
fn replayed_credentials_are_challenged_and_a_wrong_password_does_not_use_the_nonce() {
    let (mut used, stale) =
        (UsedNonces::since(0, 9), AuthResult::Challenged { realm: "acme.example".into(), stale: true });
    assert_eq!(check_with(&mut used, &of_acme("101", "guess")), wrong());
    let request = of_acme("101", "pw-acme-101");
    assert!(matches!(check_with(&mut used, &request), AuthResult::Authenticated(_)));
    assert_eq!(check_with(&mut used, &request), stale);
    let text = String::from_utf8(request.bytes().to_vec()).unwrap();
    let odd = text.replace("nc=00000001", "nc=1");
    assert_ne!(text, odd);
    assert_eq!(
        check_with(&mut used, &Message::parse(odd.into()).unwrap()),
        wrong(),
        "the count is signed too"
    );
}

#[test]
fn simultaneous_challenges_can_each_be_answered() {
    let mut used = UsedNonces::since(0, 9);
    for salt in [1, 2] {
        let nonce = key().issue(at("acme.example"), NOW_MS, salt);
        let request = register_with_credentials(
            "acme.example",
            "101",
            "pw-acme-101",
            "acme.example",
            &nonce,
            Algorithm::Sha256,
        );
        assert!(matches!(check_with(&mut used, &request), AuthResult::Authenticated(_)));
    }
}

#[test]
fn a_tenant_is_limited_to_its_calls_per_second() {
    let mut rates = CallRates::default();
    let mut take = |at| rates.try_acquire(at, (TenantId(1), None), Some(2));
    assert_eq!([take(0), take(0), take(0), take(499), take(500)], [true, true, false, false, true]);
    assert!(rates.try_acquire(500, (TenantId(2), None), Some(2)), "another tenant has its own");
    assert!(rates.try_acquire(500, (TenantId(1), None), None), "no limit");
}

#[test]
fn a_flood_from_one_phone_leaves_calls_for_the_others_and_uses_the_rest() {
    let (mut rates, mut flood) = (CallRates::default(), 0);
    for at in (0..10_000).step_by(10) {
        flood += u32::from(rates.try_acquire_shared(at, (TenantId(1), "101"), Some(10)));
        if at % 500 == 250 {
            assert!(rates.try_acquire_shared(at, (TenantId(1), "102"), Some(10)), "at {at} ms");
        }
    }
    assert!((75..=90).contains(&flood), "{flood}");
}

#[test]
fn a_lost_nodes_nonce_is_accepted_only_from_a_phone_registered_from_that_host() {
    let made = key().issue(at("acme.example"), NOW_MS, salt(NodeId(2), u64::MAX));
    let contact = "Contact: <sip:101@192.0.2.1>";
    let signed_register = register_with_credentials(
        "acme.example",
        "101",
        "pw-acme-101",
        "acme.example",
        &made,
        Algorithm::Sha256,
    );
    let authorization = signed_register.header(Header::Authorization).unwrap().to_owned();
    let request = |contact: &str| {
        register("101", "acme.example", 1, &[&format!("Authorization: {authorization}"), contact])
    };
    let at = |state: &State, node, request: &Message| {
        matches!(
            check_at(state, NodeId(node), &mut UsedNonces::since(0, 9), request),
            AuthResult::Authenticated(_)
        )
    };
    let mut state = state();
    assert!(at(&state, 2, &request(contact)));
    assert!(!at(&state, 1, &request(contact)), "the nonce may have been used at node 2");
    let binding = tandem_state::NewBinding {
        tenant: TenantId(1),
        number: "101".into(),
        key: tandem_state::BindingKey::Contact("sip:101@192.0.2.1".into()),
        contact: "sip:101@192.0.2.1".into(),
        flow: flow(0),
        path: vec![],
        call_id: "r".into(),
        cseq: 1,
        q_milli: 1_000,
        user_agent: String::new(),
        device: String::new(),
        uses_sha256: false,
        granted_s: 0,
        session: String::new(),
        login: String::new(),
        expires: tandem_state::ClusterTime(9_000_000),
        behind: None,
    };
    let bind =
        tandem_state::Command::Bind { node_epoch: tandem_state::NodeEpoch(1), binding, replaces: None };
    apply(&mut state, 2_000, bind);
    assert!(at(&state, 1, &request(contact)));
    assert!(!at(&state, 1, &request("Contact: <sip:101@203.0.113.66>")), "a replay must not redirect calls");
}

#[test]
fn the_claimed_account_comes_from_the_credentials_or_else_the_address_of_record() {
    let state = state();
    let account = |request: Message| claimed_account(&state, &request);
    assert_eq!(account(register("101", "acme.example", 1, &[])), Some((TenantId(1), "101".to_owned())));
    assert_eq!(account(of_acme("999", "wrong")), Some((TenantId(1), "999".to_owned())));
    assert_eq!(account(register("101", "unknown.invalid", 1, &[])), None);
}

#[test]
fn the_dummy_digests_do_not_authenticate_an_account_without_digests() {
    let challenge = challenge("acme.example", "n", Algorithm::Md5, false);
    let offered = ServerChallenge::parse(&challenge).unwrap();
    let client = ClientCredentials { username: "101", ha1: DUMMY_HA1.md5.unwrap(), cnonce: "c", nc: 1 };
    let header = format!("Authorization: {}", offered.authorization(client, "REGISTER", "sip:acme.example"));
    let request = register("101", "acme.example", 1, &[&header]);
    assert!(!verify_digest(&credentials(&request).unwrap(), &request, [None, None]));
}
