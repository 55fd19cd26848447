use super::*;
use crate::calls::AttemptEnd;
use crate::calls::CallChange;
use crate::calls::Cause;
use crate::command::Command;
use crate::config::ConfigChange;
use crate::fixture::*;
use crate::numbers::class::NumberClass;
use crate::outcome::{Outcome, Reply};
use crate::tables::State;

const ACME: TenantId = TenantId(1);

fn change(attempt: Attempt) -> CallChange {
    CallChange { attempts: vec![attempt], ..CallChange::default() }
}

fn call(state: &mut State, id: u64, attempt: Attempt) -> Outcome {
    run_at(state, 10_000, propose(1, 100 + id, create_paid(id, attempt))).outcomes[0].clone()
}

#[test]
fn reservations_never_exceed_the_credit_and_unused_credit_is_released() {
    let mut state = with_account("0.25");
    let one = paid_attempt(&state, "+49301234", 60);
    assert!(call(&mut state, 1, one.clone()).is_ok() && call(&mut state, 4, one.clone()).is_ok());
    assert_eq!(
        (
            call(&mut state, 3, one.clone()),
            state.billing.available_credit(&state.common, &state.commerce, ACME)
        ),
        (Err(Refusal::NoCredit), Money(50_000))
    );

    // The second minute is refused at first, and granted once the other call has ended unanswered.
    let longer =
        || Command::Checkpoint { call: CallId(1), epoch: CallEpoch(1), change: change(attempt_of(&one, 61)) };
    assert_eq!(run(&mut state, propose(1, 200, longer())).outcomes, [Err(Refusal::NoCredit)]);
    run(&mut state, propose(1, 201, end_call(4, CallChange::default())));
    assert_eq!(run(&mut state, propose(1, 202, longer())).outcomes, [Ok(Reply::Done)]);
    assert_eq!(state.billing.available_credit(&state.common, &state.commerce, ACME), Money(50_000));
}

fn attempt_of(one: &Attempt, paid_s: u32) -> Attempt {
    let charge = one.charge.clone().map(|charge| Charge { paid_s, ..charge });
    Attempt { answer: Some(ClusterTime(10_000)), charge, ..one.clone() }
}

#[test]
fn an_answered_call_never_costs_more_than_was_reserved() {
    let mut state = with_account("1.00");
    let one = paid_attempt(&state, "+49301234", 60);
    for (id, end) in [(1, 40_000), (3, 500_000)] {
        call(&mut state, id, one.clone()).unwrap();
        let end = AttemptEnd { at: ClusterTime(end), cause: Cause::NormalClearing };
        let ended = change(Attempt { end: Some(end), ..attempt_of(&one, 60) });
        let applied = run_at(&mut state, 600_000, propose(1, 300 + id, end_call(id.into(), ended)));
        assert_eq!(cdrs(&applied)[0].cost, Some(Money(100_000)));
    }
    assert_eq!(
        (
            state.billing.accounts[&ACME].balance,
            state.billing.available_credit(&state.common, &state.commerce, ACME)
        ),
        (Money(800_000), Money(800_000))
    );
}

#[test]
fn only_emergency_calls_go_out_without_a_charge() {
    let mut state = with_account("1.00");
    let free = Attempt { charge: None, ..paid_attempt(&state, "+49301234", 60) };
    assert!(matches!(call(&mut state, 1, free.clone()), Err(Refusal::Invalid { .. })));
    assert!(call(&mut state, 3, Attempt { trunk: String::new(), ..free }).is_ok());
}

#[test]
fn the_opening_balance_counts_once() {
    let mut state = with_account("1.00");
    let mut config = state.tenant(ACME).unwrap().clone();
    config.account.as_mut().unwrap().balance = Money(5);
    let changes = vec![ConfigChange::tenant(config)];
    run(&mut state, propose(1, 61, Command::Configure { changes }));
    assert_eq!(state.billing.accounts[&ACME].balance, Money(1_000_000));
}

/// Sets the tenant's spend limits.
fn limit(state: &mut State, limits: SpendLimits) {
    let mut config = state.tenant(ACME).unwrap().clone();
    config.account.as_mut().unwrap().spend_limits = limits;
    run(state, propose(1, 70, configure(vec![ConfigChange::tenant(config)]))).outcomes[0].clone().unwrap();
}

#[test]
fn a_spend_limit_holds_for_concurrent_and_consecutive_calls() {
    let money = |text: &str| Some(text.parse().unwrap());
    for limits in [
        SpendLimits { daily: money("0.25"), ..SpendLimits::default() },
        SpendLimits { monthly: money("0.25"), ..SpendLimits::default() },
        SpendLimits { extension_daily: money("0.25"), ..SpendLimits::default() },
    ] {
        let mut state = with_account("9.00");
        limit(&mut state, limits);
        let one = paid_attempt(&state, "+49301234", 60);
        assert!(call(&mut state, 1, one.clone()).is_ok() && call(&mut state, 4, one.clone()).is_ok());
        assert!(matches!(call(&mut state, 3, one.clone()), Err(Refusal::SpendLimit(_))), "{limits:?}");
        for id in [1, 4] {
            let ended = end_call(id, change(attempt_of(&one, 60)));
            run_at(&mut state, 30_000, propose(1, 300 + u64::try_from(id).unwrap(), ended));
        }
        assert!(matches!(call(&mut state, 5, one), Err(Refusal::SpendLimit(_))), "{limits:?}");
    }
}

#[test]
fn the_spend_cap_limits_all_tenants_together() {
    let mut state = with_account("9.00");
    let currency = state.tenant(ACME).unwrap().currency.clone();
    let cap = |daily: &str| SpendCap { currency: currency.clone(), daily: daily.parse().ok(), monthly: None };
    let capped = |state: &mut State, seq, daily: &str| {
        run(state, propose(1, seq, configure(vec![ConfigChange::put("", cap(daily))]))).outcomes[0]
            .clone()
            .unwrap();
    };
    capped(&mut state, 70, "0.25");
    let one = paid_attempt(&state, "+49301234", 60);
    assert!(call(&mut state, 1, one.clone()).is_ok() && call(&mut state, 4, one.clone()).is_ok());
    assert!(matches!(call(&mut state, 3, one.clone()), Err(Refusal::SpendLimit(_))));
    let ended = end_call(1, change(attempt_of(&one, 60)));
    run_at(&mut state, 30_000, propose(1, 301, ended));
    assert!(
        matches!(call(&mut state, 5, one.clone()), Err(Refusal::SpendLimit(_))),
        "settled cost counts towards the cap"
    );
    capped(&mut state, 71, "0.30");
    assert!(call(&mut state, 6, one).is_ok());
}

#[test]
fn calls_to_a_barred_number_class_are_refused() {
    let mut state = with_account("9.00");
    let mut premium = paid_attempt(&state, "+49301234", 60);
    premium.charge.as_mut().unwrap().class = NumberClass::Premium;
    assert!(matches!(call(&mut state, 1, premium), Err(Refusal::ClassNotAllowed(_))));
}

/// `acme` pays 0.10 per minute, and its reseller `globex` pays 0.04.
fn resold(balance: &str) -> State {
    let mut state = with_account("9.00");
    let mut terms = state.tenant(ACME).unwrap().account.clone().unwrap();
    terms.balance = balance.parse().unwrap();
    let seller = crate::config::Tenant { account: Some(terms), ..tenant("globex") };
    let mut own = state.tenant(ACME).unwrap().clone();
    own.reseller = "globex".into();
    let changes = vec![ConfigChange::tenant(seller), ConfigChange::tenant(own)];
    run(&mut state, propose(1, 65, configure(changes))).outcomes[0].clone().unwrap();
    state
}

fn resold_attempt(state: &State) -> Attempt {
    let mut attempt = paid_attempt(state, "+49301234", 60);
    let charge = attempt.charge.as_mut().unwrap();
    let mut wholesale = charge.clone();
    wholesale.tariff.per_minute = Money(40_000);
    charge.reseller_charge =
        Some(Box::new(ResellerCharge { reseller: TenantId(2), charge: wholesale, cost: None }));
    attempt
}

#[test]
fn an_account_with_an_active_call_cannot_be_deleted_or_change_currency() {
    let mut state = resold("9.00");
    let attempt = resold_attempt(&state);
    call(&mut state, 1, attempt).unwrap();
    // A zero balance, as is usual for accounts that call on credit.
    for id in [ACME, TenantId(2)] {
        state.billing.accounts.get_mut(&id).unwrap().balance = Money(0);
    }
    let alone = crate::config::Tenant { reseller: String::new(), ..state.tenant(ACME).unwrap().clone() };
    let left = run(&mut state, propose(1, 298, configure(vec![ConfigChange::tenant(alone)])));
    left.outcomes[0].clone().unwrap();
    let mut changes = vec![ConfigChange::remove::<crate::config::Tenant>("", "globex")];
    for name in ["acme", "globex"] {
        let in_yen = crate::config::Tenant { currency: "JPY".into(), ..tenant(name) };
        changes.extend([tenant(name), in_yen].map(ConfigChange::tenant));
    }
    for (change, seq) in changes.into_iter().zip(300..) {
        let outcome = run(&mut state, propose(1, seq, configure(vec![change]))).outcomes.remove(0);
        let message = outcome.unwrap_err().to_string();
        assert!(message.contains("pays for calls that are up"), "{message}");
    }
}

#[test]
fn each_reseller_level_needs_credit_and_is_debited_at_its_own_rate() {
    let mut state = resold("0.09");
    let one = resold_attempt(&state);
    let unsold = paid_attempt(&state, "+49301234", 60);
    assert!(
        matches!(call(&mut state, 9, unsold), Err(Refusal::Invalid { .. })),
        "the reseller must be charged too"
    );
    assert!(call(&mut state, 1, one.clone()).is_ok() && call(&mut state, 4, one.clone()).is_ok());
    assert_eq!(
        call(&mut state, 3, one.clone()),
        Err(Refusal::NoCredit),
        "the reseller is out of credit, although the tenant is not"
    );
    let gone = ConfigChange::remove::<crate::config::Tenant>("globex", "globex");
    assert!(run(&mut state, propose(1, 299, configure(vec![gone]))).outcomes[0].is_err());
    let ended = run_at(&mut state, 30_000, propose(1, 300, end_call(1, change(attempt_of(&one, 60)))));
    let entries: Vec<(u32, String)> =
        ledger(&ended).iter().map(|entry| (entry.tenant.0, entry.entry.amount.to_string())).collect();
    assert_eq!(entries, [(2, "-0.04".to_owned()), (1, "-0.10".to_owned())]);
    assert_eq!(state.billing.available_credit(&state.common, &state.commerce, TenantId(2)), Money(10_000));
}
