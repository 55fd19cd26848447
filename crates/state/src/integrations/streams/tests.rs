//! Tests of streams and their charges.

use std::collections::BTreeMap;

use tandem_callflow::{Event, Progress, Step};

use super::*;
use crate::billing::money::Money;
use crate::calls::{Attempt, CallChange, Program, ProgramStep, StepKind};
use crate::command::Command;
use crate::config::{Callflow, ConfigChange, Markup, RateDeck, Tenant};
use crate::fixture::*;
use crate::ids::TenantId;
use crate::outcome::{Outcome, Refusal};
use crate::tables::State;

const ACME: TenantId = TenantId(1);
const CALL: CallId = CallId(1);
const START_MS: u64 = 10_000;

fn submit(state: &mut State, at_ms: u64, command: Command) -> Outcome {
    let seq = 100 + state.position;
    run_at(state, at_ms, propose(1, seq, command)).outcomes.remove(0)
}

fn steps() -> BTreeMap<String, Step> {
    serde_json::from_str(r#"{"bot": {"stream": {"url": "wss://bot.example"}}, "bye": {"hangup": {}}}"#)
        .unwrap()
}

fn deck(name: &str, price: Option<&str>) -> RateDeck {
    let stream_per_minute = price.map(|price| price.parse().unwrap());
    RateDeck { name: name.into(), currency: "GBP".into(), stream_per_minute, ..RateDeck::default() }
}

/// acme has a ringing call, and pays 0.01 for each second of a stream.
fn ringing(balance: &str) -> State {
    let mut state = with_account(balance);
    state.common.apply_version = 4;
    let flow = Callflow { name: "agent".into(), display_name: None, start: "bot".into(), steps: steps() };
    let changes = vec![ConfigChange::put("", deck("retail", Some("0.60"))), ConfigChange::put("acme", flow)];
    submit(&mut state, START_MS, configure(changes)).unwrap();
    submit(&mut state, START_MS, create_call(1)).unwrap();
    state
}

/// Answers the call, at this step of the flow.
fn enter(state: &mut State, at_ms: u64, step: &str) {
    let mut progress = Progress::at(&steps(), step, None).unwrap();
    progress.handle_event(&steps(), Event::Started);
    let path = vec![ProgramStep { id: step.into(), kind: StepKind::Named(progress.step_state().clone()) }];
    let program = Some(Program { flow: "agent".into(), path, recordings_done: 0, payer: None });
    let attempts = vec![Attempt { answer: Some(ClusterTime(START_MS)), ..attempt(1) }];
    submit(state, at_ms, checkpoint(1, CallChange { program, attempts, ..CallChange::default() })).unwrap();
}

fn fork(state: &mut State) -> Outcome {
    submit(
        state,
        START_MS,
        StreamAction::Fork(CALL, Stream { url: "ws://ear.example".into(), ..Stream::default() }).into(),
    )
}

fn causes(state: &State) -> Vec<Option<StreamCause>> {
    state.streams.streams_of(CALL).map(|(_, stream)| stream.end.as_ref().map(|end| end.cause)).collect()
}

/// Ends the call. Returns the costs of its streams.
fn hang_up(state: &mut State, at_ms: u64) -> Vec<String> {
    let applied = run_at(state, at_ms, propose(1, 9_000, end_call(1, CallChange::default())));
    assert!(state.streams.active.is_empty());
    cdrs(&applied).iter().filter(|cdr| cdr.is_stream()).map(|cdr| cdr.cost.unwrap().to_string()).collect()
}

fn tick_until(state: &mut State, end_ms: u64) {
    for at_ms in (START_MS..=end_ms).step_by(1_000) {
        submit(state, at_ms, Command::Tick).unwrap();
    }
}

#[test]
fn a_bots_stream_lasts_as_long_as_its_step_and_is_billed_by_the_second() {
    let mut state = ringing("5.00");
    enter(&mut state, START_MS, "bot");
    enter(&mut state, START_MS, "bot");
    assert_eq!(
        (causes(&state), state.billing.available_credit(&state.common, &state.commerce, ACME)),
        (vec![None], Money(4_400_000))
    );
    tick_until(&mut state, START_MS + 150_000);
    enter(&mut state, START_MS + 150_000, "bye");
    assert_eq!(causes(&state), [Some(StreamCause::Completed)]);
    assert_eq!(hang_up(&mut state, START_MS + 200_000), ["1.50"]);
    assert_eq!(state.billing.available_credit(&state.common, &state.commerce, ACME), Money(3_500_000));
}

#[test]
fn a_stream_ends_with_the_credit_and_the_call_goes_on() {
    let mut state = ringing("0.73");
    enter(&mut state, START_MS, "bot");
    tick_until(&mut state, START_MS + 72_000);
    assert_eq!(causes(&state), [None]);
    submit(&mut state, START_MS + 73_000, Command::Tick).unwrap();
    assert_eq!(causes(&state), [Some(StreamCause::Refused)]);
    assert_eq!(state.counterparts.counterpart_errors(ACME).count(), 1);
    assert!(matches!(fork(&mut state), Err(Refusal::PaymentRequired(_))));
    assert_eq!(causes(&state), [Some(StreamCause::Refused)], "a refused fork leaves no stream");
    assert_eq!(hang_up(&mut state, START_MS + 90_000), ["0.73"]);
}

#[test]
fn a_spend_limit_counts_streams() {
    let mut state = ringing("5.00");
    let mut config = state.tenant(ACME).unwrap().clone();
    config.account.as_mut().unwrap().spend_limits.daily = Some(Money(100_000));
    submit(&mut state, START_MS, configure(vec![ConfigChange::tenant(config)])).unwrap();
    enter(&mut state, START_MS, "bot");
    tick_until(&mut state, START_MS + 20_000);
    assert_eq!(hang_up(&mut state, START_MS + 20_000), ["0.10"]);
}

#[test]
fn a_fork_waits_for_the_answer_and_costs_nothing_if_it_never_connects() {
    let mut state = ringing("5.00");
    assert_eq!((0..5).filter(|_| fork(&mut state).is_ok()).count(), 4);
    assert_eq!(state.billing.available_credit(&state.common, &state.commerce, ACME), Money(5_000_000));
    enter(&mut state, START_MS, "bye");
    assert!(state.streams.streams_of(CALL).all(|(_, stream)| stream.is_running()));
    let (key, cause) = (StreamKey { call: CALL, number: 1 }, StreamCause::Unreachable);
    let stop = |epoch| {
        StreamAction::Stop { key, epoch: Some(CallEpoch(epoch)), cause, error: "refused".into() }.into()
    };
    assert!(submit(&mut state, START_MS, stop(7)).is_err(), "only the call's owner reports an end");
    submit(&mut state, START_MS, stop(1)).unwrap();
    assert_eq!(hang_up(&mut state, START_MS + 10_000), ["0.10"; 3]);
}

#[test]
fn a_reseller_pays_its_own_price_and_a_markup_applies() {
    let mut state = ringing("5.00");
    let own = Tenant { reseller: "globex".into(), ..state.tenant(ACME).unwrap().clone() };
    let mut seller = Tenant { account: own.account.clone(), ..tenant("globex") };
    seller.account.as_mut().unwrap().rate_deck = "wholesale".into();
    let markup = Some(Markup { on: "wholesale".into(), percent: "100".parse().unwrap() });
    let decks = [deck("wholesale", Some("0.06")), RateDeck { markup, ..deck("retail", None) }];
    let changes = decks
        .map(|deck| ConfigChange::put("", deck))
        .into_iter()
        .chain([seller, own].map(ConfigChange::tenant));
    submit(&mut state, START_MS, configure(changes.collect())).unwrap();
    enter(&mut state, START_MS, "bot");
    assert_eq!(hang_up(&mut state, START_MS + 30_000), ["0.06"]);
    assert_eq!(state.billing.available_credit(&state.common, &state.commerce, TenantId(2)), Money(4_970_000));
}
