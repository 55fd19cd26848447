use serde_json::{Value, json};
use tandem_state::calls::{CallSummary, Decision, DecisionKind, Timeline, refused_cdr};
use tandem_state::config::{
    Callflow, ConfigChange, Extension, Number, Plan, RateDeck, ResourceTable, Tenant, Trunk,
};
use tandem_state::tables::NEWEST_APPLY_VERSION;
use tandem_state::{CallDirection, Command, NodeId, Party, RefusedCall};

use super::*;
use crate::fixture::{self, Node};
use crate::routing::rating::below_cost::visit_losses;

const ACME: TenantId = TenantId(1);
const DID: &str = "+442075866660";
const LONDON: &str = "+442071234567";
/// Monday, 2027-01-11, 00:00 UTC.
const MONDAY: u64 = 1_799_625_600_000;
const HOUR: u64 = 3_600_000;
const NOW: u64 = MONDAY + 24 * HOUR;

fn put<T: ResourceTable>(owner: &str, fields: Value) -> ConfigChange {
    ConfigChange::put(owner, serde_json::from_value::<T>(fields).unwrap())
}

fn deck(name: &str, per_minute: &str) -> ConfigChange {
    let rate = json!({"prefix": "+44", "per_minute": per_minute, "increments": "60/60"});
    put::<RateDeck>("", json!({"name": name, "currency": "GBP", "rates": [rate]}))
}

fn trunk(name: &str) -> ConfigChange {
    put::<Trunk>(
        "",
        json!({"name": name, "proxy": "sips:carrier.example", "prefixes": ["+"], "rate_deck": name}),
    )
}

fn acme(fields: Value) -> ConfigChange {
    let mut all = json!({"name": "acme", "domain": "acme.example", "currency": "GBP", "timezone": "UTC",
        "dial_rules": {"country": "44", "international": "00", "national": "0"},
        "account": {"balance": "5", "rate_deck": "retail"}});
    all.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    ConfigChange::tenant(serde_json::from_value::<Tenant>(all).unwrap())
}

fn front_desk(open: &str, second_choice: &str) -> ConfigChange {
    let steps = json!({
        "hours": {"schedule": {"open": [open]}, "then": {"open": "menu", "closed": "closed"}},
        "menu": {"menu": {"prompt": "goodbye"}, "then": {"1": "sales", "2": "support"}},
        "sales": {"dial": {"to": ["101"]}},
        "support": {"dial": {"to": [second_choice]}},
        "closed": {"voicemail": {"of": "101"}},
    });
    put::<Callflow>("acme", json!({"name": "front", "start": "hours", "steps": steps}))
}

fn changed(state: &State, changes: Vec<ConfigChange>) -> State {
    let mut state = state.clone();
    fixture::apply(&mut state, 2_000, Command::Configure { changes });
    state
}

/// acme pays 0.03 a minute, and the carrier `a` charges 0.01.
fn provider() -> State {
    let did = put::<Number>("acme", json!({"number": DID, "to": {"flow": "front"}}));
    let changes = vec![
        deck("retail", "0.03"),
        deck("a", "0.01"),
        trunk("a"),
        acme(json!({})),
        front_desk("Mon-Fri 09:00-17:00", "102"),
        did,
    ];
    changed(&fixture::state().at_version(NEWEST_APPLY_VERSION), changes)
}

/// A call of two minutes that began on Monday, `after_ms` after midnight.
fn cdr(direction: CallDirection, (from, to): (&str, &str), after_ms: u64, timeline: Timeline) -> Cdr {
    let (start, party) =
        (ClusterTime(MONDAY + after_ms), |number: &str| Party { number: number.into(), name: String::new() });
    let (answer, end) = (Some(start), Some(start.plus_ms(120_000)));
    let call = RefusedCall {
        direction,
        from: party(from),
        to: party(to),
        start,
        answer,
        end,
        ..fixture::refused_call(after_ms.into())
    };
    let summary = Some(Box::new(CallSummary { start, direction, from: None, timeline }));
    Cdr { summary, ..refused_cdr(&call, NodeId(1), ClusterTime(NOW), "GBP".into()) }
}

fn outbound(after_ms: u64) -> Cdr {
    let mut timeline = Timeline::default();
    timeline.note_digits("02071234567", LONDON);
    cdr(CallDirection::Outbound, ("101", LONDON), after_ms, timeline)
}

fn inbound(after_ms: u64, key: &str) -> Cdr {
    let mut timeline = Timeline::default();
    timeline.note(0, Decision::at(DecisionKind::Menu, "menu").with_result(key));
    cdr(CallDirection::Inbound, ("+447700900123", DID), after_ms, timeline)
}

fn impact_for(seller: Seller, changes: Vec<ConfigChange>, cdrs: &[Cdr]) -> Impact {
    let (node, before) = (Node::default(), provider());
    let change = Change { after: &changed(&before, changes), rates: &[], at: ClusterTime(NOW), seller };
    of_change(&node.context(&before, NOW), &change, &mut cdrs.iter().cloned(), &|| false)
}

/// The counts, the revenue and the margin of a change to three outbound calls, of which two overlap.
fn sums(changes: Vec<ConfigChange>) -> String {
    let calls = [outbound(10 * HOUR), outbound(10 * HOUR + 60_000), outbound(11 * HOUR)];
    let impact = impact_for(Seller::Provider, changes, &calls);
    assert_eq!(impact.calls_tried, 3);
    let own = impact.tenants.get(&ACME).cloned().unwrap_or_default();
    format!("{:?} {} {}", own.calls, own.revenue_change, own.margin_change)
}

#[test]
fn each_kind_of_change_shows_its_effect_on_calls_revenue_and_margin() {
    let own = provider().extension(ACME, "101").unwrap().clone();
    let barred = Extension { call_barring: Some(vec!["deny +4420.".into()]), ..own };
    let plan = put::<Plan>(
        "",
        json!({"name": "five", "currency": "GBP", "free_minutes": 5, "free_classes": ["domestic"]}),
    );
    let with_plan = acme(json!({"account": {"rate_deck": "retail", "plans": ["five"]}}));
    let nine_first = acme(json!({"dial_rules": {"country": "44", "international": "900", "national": "90"}}));
    for (changes, expected) in [
        (vec![deck("b", "0.02"), trunk("b")], "{} 0.00 0.00"),
        (vec![deck("a", "0.04")], "{Refused: 3} -0.18 -0.12"),
        (vec![deck("a", "0.02")], "{Repriced: 3} 0.00 -0.06"),
        (vec![deck("retail", "0.05")], "{Repriced: 3} 0.12 0.12"),
        (vec![deck("b", "0.005"), trunk("b")], "{Rerouted: 3} 0.00 0.03"),
        (vec![ConfigChange::put("acme", barred)], "{Refused: 3} -0.18 -0.12"),
        (vec![nine_first], "{Refused: 3} -0.18 -0.12"),
        (vec![acme(json!({"limits": {"calls": 1}}))], "{Refused: 1} -0.06 -0.04"),
        (vec![plan, with_plan], "{Repriced: 3} -0.15 -0.15"),
    ] {
        assert_eq!(sums(changes.clone()), expected, "{changes:?}");
    }
}

#[test]
fn callers_keep_their_hour_and_their_choice_in_a_menu() {
    let calls = [inbound(10 * HOUR, "1"), inbound(11 * HOUR, "2"), inbound(16 * HOUR, "1")];
    let rerouted = |flow| {
        let impact = impact_for(Seller::Nobody, vec![flow], &calls);
        let hour = |one: &AffectedCall| (one.effect, (one.call.start.0 - MONDAY) / HOUR);
        Vec::from_iter(impact.calls.iter().map(hour))
    };
    assert_eq!(rerouted(front_desk("Mon-Fri 09:00-15:00", "102")), [(Effect::Rerouted, 16)]);
    assert_eq!(rerouted(front_desk("Mon-Fri 09:00-17:00", "101")), [(Effect::Rerouted, 11)]);
    assert_eq!(rerouted(front_desk("Mon 09:00-17:00", "102")), []);
}

#[test]
fn a_call_that_rang_out_meets_the_step_behind_it_and_an_unknown_choice_is_counted() {
    let flow = |backup: &str| {
        let steps = json!({"first": {"dial": {"to": ["101"]}, "then": {"no_answer": "next"}},
            "next": {"voicemail": {"of": backup}}});
        vec![put::<Callflow>("acme", json!({"name": "front", "start": "first", "steps": steps}))]
    };
    let (node, mut before) = (Node::default(), changed(&provider(), flow("101")));
    let (node_epoch, binding) = (tandem_state::NodeEpoch(1), fixture::binding());
    fixture::apply(&mut before, 2_000, Command::Bind { node_epoch, binding, replaces: None });
    let calls = [inbound(10 * HOUR, ""), Cdr { cause: Cause::NoAnswer, ..inbound(11 * HOUR, "1") }];
    let after = &changed(&before, flow("102"));
    let change = Change { after, rates: &[], at: ClusterTime(NOW), seller: Seller::Nobody };
    let impact = of_change(&node.context(&before, NOW), &change, &mut calls.into_iter(), &|| false);
    assert_eq!(Vec::from_iter(impact.calls.iter().map(|one| one.call.start.0)), [MONDAY + 11 * HOUR]);
    assert_eq!(impact.calls_with_unknown_choice, 1);
}

#[test]
fn a_call_to_an_internal_number_follows_the_number_and_not_its_former_extension() {
    let number = |to: &str| vec![put::<Number>("acme", json!({"number": "500", "to": {"extension": to}}))];
    let (node, before) = (Node::default(), changed(&provider(), number("102")));
    let calls = [("500", 10), ("102", 11)].map(|(digits, hour)| {
        let mut timeline = Timeline::default();
        timeline.note_internal_number(digits, "102");
        cdr(CallDirection::Internal, ("101", "102"), hour * HOUR, timeline)
    });
    let after = &changed(&before, number("101"));
    let change = Change { after, rates: &[], at: ClusterTime(NOW), seller: Seller::Nobody };
    let impact = of_change(&node.context(&before, NOW), &change, &mut calls.into_iter(), &|| false);
    assert_eq!(Vec::from_iter(impact.calls.iter().map(|one| &*one.call.dialled)), ["500"]);
}

#[test]
fn a_change_names_the_destinations_that_it_puts_below_cost_although_nobody_has_called_them() {
    let costs = |prefixes: &[&str]| {
        let dear = prefixes.iter().map(|prefix| json!({"prefix": prefix, "per_minute": "0.09"}));
        let rates = Vec::from_iter([json!({"prefix": "+44", "per_minute": "0.01"})].into_iter().chain(dear));
        vec![put::<RateDeck>("", json!({"name": "a", "currency": "GBP", "rates": rates}))]
    };
    let (node, before) = (Node::default(), changed(&provider(), costs(&["+447"])));
    let able =
        |deck: &str| acme(json!({"name": "able", "domain": "able.example", "account": {"rate_deck": deck}}));
    let with_able = changed(&before, vec![deck("dear", "0.2"), able("dear")]);
    for (before, changes, is_over, expected) in [
        (&before, costs(&["+447", "+448"]), false, vec![r#"+448 ["acme"]"#]),
        (&before, costs(&["+447", "+448"]), true, vec![]),
        (&before, costs(&["+447", "+4479"]), false, vec![]),
        (&before, vec![able("retail")], false, vec![]),
        (&with_able, vec![able("retail")], false, vec![r#"+447 ["able"]"#]),
    ] {
        let after = &changed(before, changes);
        let change = Change { after, rates: &[], at: ClusterTime(NOW), seller: Seller::Provider };
        let losses = new_losses(&node.context(before, NOW), &change, &|| is_over);
        assert_eq!(
            Vec::from_iter(losses.iter().map(|loss| format!("{} {:?}", loss.prefix, loss.tenants))),
            expected
        );
    }
}

#[test]
fn a_tenant_learns_neither_money_nor_trunks() {
    let calls = [outbound(10 * HOUR)];
    let cheaper =
        impact_for(Seller::Nobody, vec![deck("b", "0.005"), trunk("b"), deck("retail", "0.05")], &calls);
    assert_eq!(cheaper, Impact { calls_tried: 1, ..Impact::default() });
}

#[test]
fn a_destination_is_below_cost_only_if_every_trunk_makes_a_loss() {
    let losses = |changes| {
        let (state, mut found) = (changed(&provider(), changes), Vec::new());
        visit_losses(&Node::default().context(&state, NOW), &mut |loss| {
            found.push(format!(
                "{} {} {} {:?} {}",
                loss.deck, loss.prefix, loss.trunk, loss.tenants, loss.is_refused
            ));
            true
        });
        found
    };
    let rates = json!([{"prefix": "+44", "per_minute": "0.01"}, {"prefix": "+447", "per_minute": "0.09"}]);
    let mobiles = || put::<RateDeck>("", json!({"name": "a", "currency": "GBP", "rates": rates}));
    assert_eq!(losses(vec![mobiles()]), ["retail +447 a [\"acme\"] true"]);
    assert_eq!(losses(vec![mobiles(), deck("b", "0.02"), trunk("b")]), [""; 0]);
}
