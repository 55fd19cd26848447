//! Checks that `explain` predicts what happens to a real call.

use proptest::prelude::*;
use tandem_state::config::{AccountSettings, RateDeck, SpendLimits};
use tandem_state::*;

use super::*;
use crate::routing::explain::{self, Outcome as Fate};

/// A tenant's account and the rates of two carriers.
#[derive(Debug, Clone)]
struct World {
    balance: i64,
    daily: Option<i64>,
    allow: Vec<NumberClass>,
    retail: i64,
    costs: [Option<i64>; 2],
    channels: u32,
    is_below_cost: bool,
}

fn world() -> impl Strategy<Value = World> {
    let classes = proptest::sample::subsequence(
        vec![NumberClass::Domestic, NumberClass::International, NumberClass::Premium],
        0..=3,
    );
    let cost = || proptest::option::weighted(0.8, 0i64..200_000);
    let money = (0i64..300_000, proptest::option::of(0i64..300_000), 0i64..200_000);
    (money, classes, [cost(), cost()], 0u32..2, any::<bool>()).prop_map(
        |((balance, daily, retail), allow, costs, channels, is_below_cost)| World {
            balance,
            daily,
            allow,
            retail,
            costs,
            channels,
            is_below_cost,
        },
    )
}

fn deck(name: &str, prefix: &str, per_minute: i64, below_cost: bool) -> ConfigChange {
    let per_minute = billing::money::Money(per_minute);
    let row = format!(r#"{{"prefix":{prefix:?},"per_minute":"{per_minute}","increments":"60/60"}}"#);
    let rates = vec![serde_json::from_str(&row).unwrap()];
    let currency = "USD".to_owned();
    ConfigChange::put("", RateDeck { name: name.into(), currency, rates, below_cost, ..RateDeck::default() })
}

fn harness(world: &World) -> Harness {
    let mut harness = Harness::with_a_carrier();
    harness.state.common.apply_version = tables::NEWEST_APPLY_VERSION;
    let limits = SpendLimits { daily: world.daily.map(billing::money::Money), ..SpendLimits::default() };
    let terms = AccountSettings {
        balance: billing::money::Money(world.balance),
        rate_deck: "retail".into(),
        allow: world.allow.clone(),
        spend_limits: limits,
        ..AccountSettings::default()
    };
    let acme = harness.state.tenant(TenantId(1)).unwrap().clone();
    let mut changes = vec![deck("retail", "+4", world.retail, world.is_below_cost)];
    changes.push(ConfigChange::tenant(Tenant {
        currency: "USD".into(),
        account: Some(Box::new(terms)),
        ..acme
    }));
    for (name, cost) in ["a", "b"].into_iter().zip(world.costs) {
        // A carrier without a rate for the number does not get the call.
        changes.push(deck(name, if cost.is_some() { "+4" } else { "+9" }, cost.unwrap_or(0), false));
        let proxy = format!("203.0.113.{}", name.len());
        let channels = (name == "a").then_some(world.channels);
        let (prefixes, rate_deck) = (vec!["+".into()], name.to_owned());
        let trunk = Trunk { name: name.into(), proxy, prefixes, channels, rate_deck, ..Trunk::default() };
        changes.push(ConfigChange::put("", trunk));
    }
    apply(&mut harness.state, 2_000, Command::Configure { changes });
    harness
}

/// Applies `CreateCall` for an admitted call, and returns the outcome.
fn created(harness: &mut Harness, call: &crate::requests::NewCall) -> Fate {
    let target = &call.route.targets[0];
    let line = target.trunk_line.as_ref().unwrap();
    let start = ClusterTime(2_000);
    let attempt = Attempt {
        number: 1,
        to: call.route.to.clone(),
        start,
        answer: None,
        end: None,
        quality: None,
        trunk: line.trunk.clone(),
        by: None,
        charge: line.charge.clone(),
        carriers: Vec::new(),
    };
    let new_call = tandem_state::NewCall {
        id: CallId(1),
        interaction: InteractionId(1),
        tenant: TenantId(1),
        owner: NodeId(1),
        direction: call.route.direction,
        from: call.user.party.clone(),
        to: call.route.to.clone(),
        start,
        program: Program { flow: String::new(), path: vec![], recordings_done: 0, payer: None },
        change: CallChange { attempts: vec![attempt], ..CallChange::default() },
    };
    let create = Command::CreateCall { node_epoch: NodeEpoch(1), call: new_call, invite: None };
    let origin = Origin { node: NodeId(1), incarnation: Incarnation(1), seq: 9_999, low_water: 0 };
    let proposal = Proposal {
        origin,
        principal: Principal::Node(NodeId(1)),
        idempotency: None,
        command: create,
        client: None,
    };
    let batch = Batch { stamp: ClusterTime(2_000), proposals: vec![proposal] };
    let applied = harness.state.apply_unchecked(harness.state.position + 1, &batch);
    match &applied.outcomes[0] {
        Ok(_) => Fate::Trunk(line.trunk.clone()),
        Err(refusal) => {
            let cause = crate::refusal::cause_of_refusal(refusal);
            Fate::Refused(cause, crate::refusal::response_for(cause).status)
        }
    }
}

#[test]
fn explain_reports_that_a_node_without_a_lease_rejects_calls() {
    let mut harness = Harness::with_a_carrier();
    harness.node.lease.is_valid = false;
    let predicted = |dialled| {
        explain::explain(&harness.node.context(&harness.state, 2_000), TenantId(1), "101", dialled).outcome
    };
    assert_eq!(predicted("+4930123456"), Fate::Refused(Cause::NodeLost, 503));
    assert!(matches!(predicted("999"), Fate::Trunk(_)));
}

#[test]
fn explain_gives_a_pstn_caller_480_for_a_forward_that_is_refused() {
    use tandem_state::config::{Extension, Forward, Number, NumberTarget};
    const DID: &str = "+442079460177";
    let mut harness = harness(&World {
        balance: 0,
        daily: None,
        allow: vec![NumberClass::Domestic, NumberClass::International],
        retail: 100_000,
        costs: [Some(1); 2],
        channels: 1,
        is_below_cost: false,
    });
    let forward = Some(Box::new(Forward { always: "+4930123456".into(), ..Forward::default() }));
    let away = Extension { forward, ..harness.state.extension(TenantId(1), "102").unwrap().clone() };
    let did = Number { number: DID.into(), to: NumberTarget::Extension("102".into()), ..Number::default() };
    let changes = vec![ConfigChange::put("acme", away), ConfigChange::put("acme", did)];
    apply(&mut harness.state, 2_000, Command::Configure { changes });
    let ctx = harness.node.context(&harness.state, 2_000);
    let colleague = explain::explain(&ctx, TenantId(1), "101", "102").outcome;
    let Fate::Refused(cause, 402 | 403) = colleague else { panic!("{colleague:?}") };
    let outside = explain::explain_inbound(&ctx, TenantId(1), "+441632960111", DID).outcome;
    assert_eq!(outside, Fate::Refused(cause, 480));
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 300, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn a_real_call_has_the_outcome_that_explain_predicts(
        world in world(),
        dialled in prop_oneof![
            Just("+4930123456"), Just("+442079460123"), Just("+449012345678"), Just("+33123456"), Just("999"),
                Just("102"),
        ],
    ) {
        let mut harness = harness(&world);
        let predicted = {
            let ctx = harness.node.context(&harness.state, 2_000);
            explain::explain(&ctx, TenantId(1), "101", dialled)
        };
        let outputs = harness.calls(dialled);
        let begun = outputs.iter().find_map(|output| if let Output::Begin(call) = output { Some(call) } else { None });
        let actual = match begun {
            Some(call) => created(&mut harness, call),
            None => Fate::Refused(Cause::Internal, status(&outputs).unwrap()),
        };
        let same = match (&predicted.outcome, &actual) {
            (Fate::Refused(_, predicted), Fate::Refused(_, heard)) => predicted == heard,
            (predicted, actual) => predicted == actual,
        };
        prop_assert!(same, "{:?} and {:?}", predicted, actual);
    }
}
