use serde_json::{Value, json};

use super::bound::{Bound, of_resource};
use super::*;
use crate::alerts::AlertKind;
use crate::billing::money::Money;
use crate::command::{Command, IdempotencyKey, IntegrationAction, Principal};
use crate::commerce::Probation;
use crate::config::SubscriptionFields;
use crate::config::*;
use crate::event::EventKind;
use crate::fixture::*;
use crate::ids::ClusterTime;
use crate::messaging::chat::{ChatAction, ConversationKey, SendChat};
use crate::outcome::Applied;
use crate::privacy::PrivacyAction;

const ACME: TenantId = TenantId(1);
const GLOBEX: TenantId = TenantId(2);

fn commit(state: &mut State, command: Command) -> Applied {
    let proposal = propose(1, state.position + 100, command);
    run(state, proposal)
}

fn change(state: &mut State, changes: Vec<ConfigChange>) -> Result<(), Refusal> {
    commit(state, configure(changes)).outcomes[0].clone().map(drop)
}

fn two_tenants() -> State {
    let mut state = started().at_version(5);
    change(&mut state, vec![ConfigChange::tenant(tenant("globex")), put_extension("globex", "101")]).unwrap();
    state
}

fn edit_tenant(state: &mut State, name: &str, edit: impl FnOnce(&mut Tenant)) -> Result<(), Refusal> {
    let mut tenant = state.tenant_by_name(name).unwrap().1.clone();
    edit(&mut tenant);
    change(state, vec![ConfigChange::tenant(tenant)])
}

fn set_share(state: &mut State, name: &str, share: Share, limit: u32) {
    let shares = Some(BTreeMap::from([(share.name().to_owned(), limit)]));
    edit_tenant(state, name, |tenant| tenant.shares = shares).unwrap();
}

fn start_probation(state: &mut State) {
    let probation = Probation { until: None, daily_spend: Money(0), numbers: 1 };
    state.commerce.edit().customers.entry(ACME).or_default().probation = Some(probation);
}

fn reached(name: &str, limit: u32) -> Result<(), Refusal> {
    Err(Refusal::LimitReached { name: name.to_owned(), limit })
}

fn token(owner: &str, id: &str, until: Option<u64>) -> ConfigChange {
    ConfigChange::put(owner, Token { id: id.into(), until: until.map(ClusterTime), ..Token::default() })
}

fn token_ids(state: &State, owner: TenantId) -> Vec<&str> {
    state.all_of::<Token>(owner).map(|token| token.id.as_str()).collect()
}

/// Acme, on probation, fills its share of a resource type. Globex then adds one too.
fn fill<T: ResourceTable>(resource: impl Fn(u32) -> Value) {
    let Bound::Share(share) = of_resource(T::KIND) else { panic!("{} has no share", T::NOUN) };
    let put = |owner, nth| ConfigChange::put(owner, serde_json::from_value::<T>(resource(nth)).unwrap());
    let (mut state, limit) = (two_tenants(), share.terms().probation);
    start_probation(&mut state);
    change(&mut state, (0..limit).map(|nth| put("acme", nth)).collect()).unwrap();
    let refused = commit(&mut state, configure(vec![put("acme", limit)]));
    assert_eq!(refused.outcomes[0].clone().map(drop), reached(share.name(), limit));
    let events: Vec<EventKind> = refused.events.into_iter().map(|event| event.kind).collect();
    assert_eq!(events, [EventKind::LimitHit(share.name().to_owned())]);
    change(&mut state, vec![put("globex", limit)]).unwrap();
    assert_eq!([ACME, GLOBEX].map(|owner| share.used_by(&state, owner)), [limit as usize, 1]);
    assert_eq!(state.check_invariants(), Ok(()));
}

#[test]
fn a_tenant_at_its_share_is_refused_with_an_event_and_another_is_not() {
    let secret = "0123456789abcdef";
    fill::<Callflow>(|n| json!({"name": format!("f{n}"), "start": "bye", "steps": {"bye": {"hangup": {}}}}));
    fill::<Conference>(|n| json!({"name": format!("r{n}")}));
    fill::<SharedMailbox>(|n| json!({"number": format!("7{n}")}));
    fill::<ChatGroup>(|n| json!({"name": format!("g{n}")}));
    fill::<SmsOptOut>(|n| json!({"number": format!("+4930123{n}")}));
    fill::<Token>(|n| json!({"id": format!("t{n}")}));
    fill::<StreamToken>(|n| json!({"name": format!("s{n}"), "secret": secret}));
    fill::<VoicemailMessage>(|n| json!({"id": format!("m{n}"), "extension": "101"}));
    fill::<Contact>(|n| json!({"id": format!("c{n}"), "name": "Dana", "numbers": [{"number": "+4930123"}]}));
    fill::<Webhook>(|n| json!({"name": format!("w{n}"), "url": "https://crm.example/in", "secret": secret}));
}

fn add<T: ResourceTable>(fields: Value) -> Command {
    configure(vec![ConfigChange::put("acme", serde_json::from_value::<T>(fields).unwrap())])
}

/// Acme pays in pounds, has a product to resell, and has its voicemail transcribed.
fn equipped() -> State {
    let mut state = with_account("1.00").at_version(5);
    let product = Product { name: "did".into(), currency: "GBP".into(), ..Product::default() };
    state.common.put_resource(TenantId::PROVIDER, product);
    let service =
        SpeechService { name: "local".into(), url: "http://speech.example/v1".into(), ..Default::default() };
    change(&mut state, vec![ConfigChange::put("", service)]).unwrap();
    let speech = SpeechSettings { service: "local".into(), voicemail: true, ..Default::default() };
    edit_tenant(&mut state, "acme", |acme| acme.speech = Some(Box::new(speech))).unwrap();
    state
}

#[test]
fn a_share_without_room_takes_no_row_and_emits_an_event() {
    let acme = |resource: AnyResource| configure(vec![ConfigChange::put("acme", resource)]);
    let (ann, later) = (String::from("101"), ClusterTime(u64::from(u32::MAX)));
    let recording = Recording { id: "r".into(), ..Default::default() };
    let blf = Subscription::from(SubscriptionFields {
        id: "s".into(),
        by: ann.clone(),
        of: "102".into(),
        until: later,
        ..Default::default()
    });
    let (calls, by, to) = (ann.clone(), ann.clone(), ScheduledTarget::WakeUp);
    let wake_up = ScheduledCall { id: "w".into(), calls, by, to, at: later, ..Default::default() };
    let conversation = ConversationKey::Direct(ann.clone(), "102".into());
    let chat = SendChat { tenant: ACME, from: ann, conversation, text: "Lunch?".into(), original: None };
    let sso = json!({"name": "sso", "issuer": "https://id.example", "client_id": "tandem",
        "domains": ["acme.example"]});
    let app = json!({"name": "m", "directory_id": "d", "client_id": "c", "client_secret": "0123456789abcdef",
        "login_url": "https://login.example", "graph_url": "https://graph.example"});
    let rows: [(Share, Command); 9] = [
        (Share::Recordings, acme(recording.into())),
        (Share::Subscriptions, acme(blf.into())),
        (Share::ScheduledCalls, acme(wake_up.into())),
        (Share::InstantMessages, ChatAction::Send(chat).into()),
        (Share::PendingTranscripts, add::<VoicemailMessage>(json!({"id": "m", "extension": "101"}))),
        (Share::Prices, add::<ResalePrice>(json!({"name": "did", "kind": "product"}))),
        (Share::Crms, add::<Crm>(json!({"name": "c", "template": "espocrm", "url": "https://crm.example"}))),
        (Share::IdentityProviders, add::<IdentityProvider>(sso)),
        (Share::MicrosoftApps, add::<MicrosoftApp>(app)),
    ];
    for (share, command) in rows {
        for limit in [0, 1] {
            let mut state = equipped();
            set_share(&mut state, "acme", share, limit);
            let applied = commit(&mut state, command.clone());
            let seen = (share.used_by(&state, ACME), has_hit(&applied, share));
            assert_eq!(seen, (limit as usize, limit == 0), "{share:?}: {:?}", applied.outcomes);
        }
    }
}

fn has_hit(applied: &Applied, share: Share) -> bool {
    applied.events.iter().any(|event| event.kind == EventKind::LimitHit(share.name().to_owned()))
}

#[test]
fn a_tenant_above_its_share_keeps_changes_and_removes_its_rows() {
    let mut state = two_tenants();
    set_share(&mut state, "acme", Share::Extensions, 1);
    assert_eq!(change(&mut state, vec![put_extension("acme", "103")]), reached("extensions", 1));
    let renamed = Extension { name: "Ann".into(), ..extension("101") };
    change(&mut state, vec![ConfigChange::put("acme", renamed)]).unwrap();
    change(&mut state, vec![ConfigChange::remove::<Extension>("acme", "102")]).unwrap();
    set_share(&mut state, "acme", Share::Extensions, 2);
    change(&mut state, vec![put_extension("acme", "103")]).unwrap();
}

#[test]
fn a_mailbox_is_full_at_the_tenants_share() {
    let mut state = two_tenants();
    set_share(&mut state, "acme", Share::Voicemail, 0);
    assert_eq!([ACME, GLOBEX].map(|tenant| has_mailbox_room(&state, tenant)), [false, true]);
    let report = |tenant| {
        has_hit(&commit(&mut state, IntegrationAction::NoteFullMailbox(tenant).into()), Share::Voicemail)
    };
    assert_eq!([ACME, GLOBEX].map(report), [true, false]);
}

#[test]
fn before_version_5_no_share_applies_and_no_token_expires() {
    let mut state = started().at_version(4);
    start_probation(&mut state);
    change(&mut state, (200..500).map(|number| put_extension("acme", &number.to_string())).collect())
        .unwrap();
    change(&mut state, vec![token("acme", "old", Some(1))]).unwrap();
    commit(&mut state, Command::Tick);
    assert_eq!(token_ids(&state, ACME), ["old"]);
}

#[test]
fn an_unknown_share_and_a_capped_one_above_its_cap_are_invalid() {
    let check = |name: &str, limit| check_overrides(&BTreeMap::from([(name.to_owned(), limit)])).is_ok();
    assert_eq!([check("flow", 1), check("webhooks", 21)], [false; 2]);
    assert_eq!([check("flows", 1_000_000), check("webhooks", 20)], [true; 2]);
}

fn default_share(fields: Value) -> DefaultShare {
    serde_json::from_value(fields).unwrap()
}

#[test]
fn an_operators_default_applies_to_the_tenants_without_a_share_of_their_own() {
    let mut state = two_tenants();
    let limits = |state: &State| {
        [ACME, GLOBEX]
            .map(|id| TenantShares::of(&state.common, &state.commerce, id).limit(Share::Extensions).unwrap())
    };
    let set = |state: &mut State, fields| {
        change(state, vec![ConfigChange::put("", default_share(fields))]).unwrap()
    };
    set(&mut state, json!({"name": "extensions", "standard": 2}));
    assert_eq!(change(&mut state, vec![put_extension("acme", "103")]), reached("extensions", 2));
    set_share(&mut state, "globex", Share::Extensions, 7);
    start_probation(&mut state);
    assert_eq!(limits(&state), [2, 7], "probation gives no more than the default");
    set(&mut state, json!({"name": "extensions", "probation": 500}));
    assert_eq!(limits(&state), [500, 7]);
    change(&mut state, vec![ConfigChange::remove::<DefaultShare>("", "extensions")]).unwrap();
    assert_eq!(limits(&state), [200, 7]);
}

#[test]
fn a_default_stays_within_its_cap_and_its_table() {
    let cases = [
        (json!({"name": "flow"}), Some("name")),
        (json!({"name": "webhooks", "standard": 21}), Some("standard")),
        (json!({"name": "tokens", "standard": 190_001}), Some("standard")),
        (json!({"name": "tokens", "standard": 190_000}), None),
        (json!({"name": "flows", "standard": 5, "probation": 6}), Some("probation")),
        (json!({"name": "voicemail", "cluster": 1_000_000}), Some("cluster")),
        (json!({"name": "voicemail", "keep": "30d"}), Some("keep")),
        (json!({"name": "trash_mb", "keep": "6m"}), Some("keep")),
        (json!({"name": "trash_mb", "standard": 600}), Some("standard")),
        (json!({"name": "trash_mb", "standard": 600, "cluster": 2_000, "keep": "30d"}), None),
    ];
    for (fields, wrong) in cases {
        assert_eq!(default_share(fields.clone()).check().err().map(|error| error.field), wrong, "{fields}");
    }
}

#[test]
fn a_full_table_refuses_probation_first_then_customers_and_the_provider_last() {
    let mut state = two_tenants();
    start_probation(&mut state);
    let admitted = |all| {
        [ACME, GLOBEX, TenantId::PROVIDER].map(|owner| {
            TenantShares::of(&state.common, &state.commerce, owner).check(Share::Tokens, 0, all).is_ok()
        })
    };
    assert_eq!(admitted(170_999), [true, true, true]);
    assert_eq!(admitted(171_000), [false, true, true]);
    assert_eq!(admitted(190_000), [false, false, true]);
    assert_eq!(admitted(200_000), [false, false, false]);
}

#[test]
fn a_login_at_the_share_ends_the_tenants_own_oldest_session() {
    let mut state = two_tenants();
    set_share(&mut state, "acme", Share::Tokens, 3);
    let tokens = [
        ("globex", "other", Some(5_000)),
        ("acme", "api", None),
        ("acme", "z", Some(6_000)),
        ("acme", "b", Some(7_000)),
    ];
    change(&mut state, tokens.map(|(owner, id, until)| token(owner, id, until)).into()).unwrap();
    assert_eq!(change(&mut state, vec![token("acme", "api2", None)]), reached("tokens", 3));
    change(&mut state, vec![token("acme", "c", Some(8_000))]).unwrap();
    assert_eq!((token_ids(&state, ACME), token_ids(&state, GLOBEX)), (vec!["api", "b", "c"], vec!["other"]));
}

#[test]
fn a_tick_removes_the_expired_tokens_of_all_owners() {
    let mut state = two_tenants();
    let tokens =
        [("", "a", Some(5_000)), ("acme", "b", Some(5_000)), ("acme", "c", Some(5_001)), ("acme", "d", None)];
    change(&mut state, tokens.map(|(owner, id, until)| token(owner, id, until)).into()).unwrap();
    run_at(&mut state, 5_000, propose(1, 90, Command::Tick));
    assert_eq!((token_ids(&state, TenantId::PROVIDER).len(), token_ids(&state, ACME)), (0, vec!["c", "d"]));
}

#[test]
fn refused_commands_displace_only_the_tenants_own_idempotency_keys() {
    let mut state = two_tenants();
    set_share(&mut state, "acme", Share::IdempotencyKeys, 2);
    change(&mut state, vec![token("acme", "a", None), token("globex", "g", None)]).unwrap();
    for (nth, by) in (0..).zip(["g", "a", "a", "a", "a"]) {
        let mut proposal = propose(1, 500 + nth, configure(vec![put_extension("nobody", "101")]));
        proposal.principal = Principal::Token(by.into());
        proposal.idempotency = Some(IdempotencyKey { key: format!("k{nth}"), body_hash: [0; 32] });
        let applied = run_at(&mut state, 2_000 + nth, proposal);
        assert!(matches!(applied.outcomes[0], Err(Refusal::NoTenant(_))));
    }
    let keys: Vec<&str> = state.nodes.idempotency().keys().map(|(_, key)| key.as_str()).collect();
    assert_eq!(keys, ["k3", "k4", "k0"]);
}

#[test]
fn erasures_have_a_share() {
    let mut state = two_tenants();
    set_share(&mut state, "acme", Share::ErasuresPerDay, 1);
    let mut erase = |tenant| {
        let command = PrivacyAction::Erase(tenant, "+442079460321".into()).into();
        commit(&mut state, command).outcomes[0].clone().map(drop)
    };
    assert_eq!([erase(ACME), erase(ACME), erase(GLOBEX)], [Ok(()), reached("erasures_per_day", 1), Ok(())]);
}

fn resold() -> State {
    let mut state = with_account("1.00").at_version(5);
    edit_tenant(&mut state, "acme", |acme| acme.limits.customers_calls = Some(10)).unwrap();
    state
}

fn put_customer(state: &mut State, name: &str, calls: Option<u32>) -> Result<(), Refusal> {
    let (account, limits) =
        (state.tenant(ACME).unwrap().account.clone(), Limits { calls, ..Limits::default() });
    change(
        state,
        vec![ConfigChange::tenant(Tenant { account, limits, reseller: "acme".into(), ..tenant(name) })],
    )
}

#[test]
fn a_resellers_customers_stay_within_its_sums_and_their_number() {
    let (mut state, exceeded) = (resold(), reached("customers_calls", 10));
    put_customer(&mut state, "one", Some(6)).unwrap();
    assert_eq!(put_customer(&mut state, "two", Some(5)), exceeded);
    assert_eq!(put_customer(&mut state, "two", None), exceeded);
    put_customer(&mut state, "two", Some(4)).unwrap();
    assert_eq!(put_customer(&mut state, "one", Some(7)), exceeded);
    edit_tenant(&mut state, "acme", |acme| acme.limits.customers_calls = Some(1)).unwrap();
    put_customer(&mut state, "one", Some(5)).unwrap();
    set_share(&mut state, "acme", Share::Customers, 2);
    assert_eq!(put_customer(&mut state, "three", Some(0)), reached("customers", 2));
}

#[test]
fn an_unpaid_sign_up_raises_no_critical_alert() {
    use crate::alerts::{AlertSeverity, of_state};
    let severity = |state: &State| {
        let low = of_state(state, |_| true).into_iter().find(|alert| alert.kind == AlertKind::LowBalance);
        low.map(|alert| alert.severity)
    };
    let mut state = with_account("0.00").at_version(5);
    assert_eq!(severity(&state), Some(AlertSeverity::Critical));
    start_probation(&mut state);
    assert_eq!(severity(&state), Some(AlertSeverity::Warning));
}

#[test]
fn no_share_sum_or_freeze_refuses_an_emergency_call() {
    let mut state = two_tenants();
    start_probation(&mut state);
    let freeze = crate::commerce::Freeze { reason: String::new(), since: state.time, by_operator: true };
    state.commerce.edit().customers.entry(ACME).or_default().freeze = Some(freeze);
    edit_tenant(&mut state, "acme", |acme| {
        acme.shares = Some(Share::ALL.iter().map(|share| (share.name().to_owned(), 0)).collect());
        acme.limits.customers_calls = Some(0);
        acme.dial_rules =
            Some(DialRules { country: "44".into(), emergency: vec!["999".into()], ..DialRules::default() });
    })
    .unwrap();
    assert_eq!(commit(&mut state, create_call(1)).outcomes[0].clone().map(drop), reached("calls", 0));
    let mut emergency = create_call(3);
    if let Command::CreateCall { call, .. } = &mut emergency {
        call.to = party("999");
    }
    assert!(commit(&mut state, emergency).outcomes[0].is_ok());
}

fn alerted(state: &State, kind: AlertKind) -> Vec<(Option<TenantId>, String)> {
    let alerts = crate::alerts::of_state(state, |_| true).into_iter().filter(|alert| alert.kind == kind);
    alerts.map(|alert| (alert.tenant, alert.subject)).collect()
}

fn assert_raised(state: &State, kind: AlertKind, tenant: Option<TenantId>, share: Share) {
    assert_eq!(alerted(state, kind), [(tenant, share.name().to_owned())]);
}

fn assert_cleared(state: &State, kind: AlertKind) {
    assert_eq!(alerted(state, kind), []);
}

#[test]
fn a_nearly_used_share_has_an_alert_until_it_is_raised() {
    let mut state = two_tenants();
    set_share(&mut state, "acme", Share::Extensions, 2);
    assert_raised(&state, AlertKind::ShareNearlyFull, Some(ACME), Share::Extensions);
    set_share(&mut state, "acme", Share::Extensions, 3);
    assert_cleared(&state, AlertKind::ShareNearlyFull);
}

#[test]
fn a_nearly_full_table_has_an_alert_until_rows_go() {
    let mut state = two_tenants();
    for nth in 0..40_000 {
        let group = ChatGroup { name: format!("g{nth}"), ..ChatGroup::default() };
        state.common.put_resource(TenantId(100 + nth % 100), group);
    }
    assert_raised(&state, AlertKind::ShareNearlyFull, None, Share::ChatGroups);
    state.common.take_resource::<ChatGroup>(TenantId(100), "g0");
    assert_cleared(&state, AlertKind::ShareNearlyFull);
}

macro_rules! cluster_limits {
    ($($number:tt $list:ident $type:ident since $since:tt,)*) => {
        const CLUSTER_LIMITS: &[(Kind, usize, bool)] = &[$((Kind::$type, $type::MAX, $type::TENANT_OWNED)),*];
    };
}

crate::for_each_resource!(cluster_limits);

#[test]
fn the_shares_agree_with_the_resource_types() {
    for (kind, max, is_tenant_owned) in CLUSTER_LIMITS.iter().copied() {
        match of_resource(kind) {
            Bound::Share(Share::Tokens) | Bound::Follows(_) | Bound::Rule(_) => {}
            Bound::Share(share) => {
                assert_eq!(
                    share.terms_before_bundles().cluster.map_or(usize::MAX, |rows| rows as usize),
                    max,
                    "{kind:?}"
                );
            }
            Bound::Provider => assert!(!is_tenant_owned, "{kind:?}"),
        }
    }
}

#[test]
fn the_sizing_page_has_the_table_of_shares() {
    let page = include_str!("../../../../../docs/operations/sizing.md").replace(',', "");
    let text = |rows: Option<u32>| rows.map(|rows| rows.to_string()).unwrap_or_default();
    for share in Share::ALL {
        let ShareTerms { name, standard, probation, cluster, reserve, is_capped, meaning } = share.terms();
        let in_state = share.terms_before_bundles().standard;
        assert!(probation < standard && cluster.is_none_or(|rows| in_state <= rows / 2), "{name}");
        let (cap, meaning) = (if is_capped { " at most" } else { "" }, meaning.replace(',', ""));
        let (cluster, reserve) = (text(cluster), text(Some(reserve).filter(|rows| *rows > 0)));
        let row = format!("| `{name}` | {meaning} | {standard}{cap} | {probation} | {cluster} | {reserve} |");
        assert!(page.contains(&row), "docs/operations/sizing.md lacks {row}");
    }
}
