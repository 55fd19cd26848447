//! Tests of staged tenants, their activation and their rollback.

use super::*;
use crate::EventKind;
use crate::config::{Mail, ScheduledCall, ScheduledTarget, VoicemailMessage, Webhook};
use crate::outbox::Task;

impl Shop {
    fn cut_over(&mut self, tenant: TenantId, action: CutoverAction) -> Result<u64, Refusal> {
        self.act(tenant, TenantAction::Cutover(action))
    }

    /// Each tenant has a plan, and acme a DID with a fee. `tenant` is staged from the start of the month.
    fn staging(tenant: TenantId) -> Shop {
        let mut shop = Shop::open();
        shop.state.common.apply_version = 5;
        shop.cut_over(tenant, CutoverAction::Stage).unwrap();
        let account = json!({"rate_deck": "retail", "plans": ["office"]});
        let numbers = json!([{"number": OWN, "to": {"extension": "101"}, "product": "did"}]);
        let tenants = json!([{"name": "acme", "account": account, "numbers": numbers},
            {"name": "resold", "account": account}]);
        shop.apply(json!({"plans": [{"name": "office", "reseller_monthly": "6"}], "tenants": tenants}))
            .unwrap();
        shop
    }

    fn last_month_cost(&self, tenant: TenantId) -> String {
        self.state.billing.accounts()[&tenant].closed_months.last().unwrap().cost().to_string()
    }
}

#[test]
fn fees_run_only_between_activation_and_rollback() {
    for (tenant, payer, expected) in [(ACME, ACME, "5.50"), (RESOLD, PARTNER, "3.00")] {
        let mut shop = Shop::staging(tenant);
        for (days, action) in
            [(2, CutoverAction::Activate), (3, CutoverAction::Stage), (3, CutoverAction::Activate)]
        {
            shop.wait(days * DAY_MS);
            shop.cut_over(tenant, action.clone()).unwrap();
            shop.cut_over(tenant, action).unwrap();
        }
        shop.end_month();
        assert_eq!(shop.last_month_cost(payer), expected, "five days of ten");
    }
}

#[test]
fn a_month_with_fees_or_debt_is_not_billed_while_its_tenant_is_staged() {
    let is_held = |shop: &Shop| shop.state.billing.is_bill_held(&shop.state.common, ACME);
    // The first month began before version 5, so only the archive knows whether it has charges.
    let staged = || {
        let mut shop = Shop::staging(ACME);
        shop.end_month();
        assert!(is_held(&shop));
        shop.invoice(ACME);
        shop
    };
    let mut shop = staged();
    shop.end_month();
    assert_eq!((shop.last_month_cost(ACME), is_held(&shop)), ("0.00".into(), false));
    shop.cut_over(ACME, CutoverAction::SetBalance(money("-1"))).unwrap();
    assert!(is_held(&shop));

    let mut shop = staged();
    shop.cut_over(ACME, CutoverAction::Activate).unwrap();
    shop.wait(DAY_MS);
    shop.cut_over(ACME, CutoverAction::Stage).unwrap();
    shop.end_month();
    let is_reported = |shop: &Shop| {
        let found = crate::billing::Audit::default().differences(&shop.state, |_| Default::default());
        found.iter().any(|(_, text)| text.contains("rolled back"))
    };
    assert!(is_held(&shop) && is_reported(&shop));
    shop.cut_over(ACME, CutoverAction::Activate).unwrap();
    assert!(!is_held(&shop) && !is_reported(&shop));
}

#[test]
fn only_a_new_tenant_takes_staged_from_its_settings() {
    let mut shop = Shop::staging(ACME);
    let file =
        |staged: bool| json!({"tenants": [{"name": "new", "domain": "new.example", "staged": staged}]});
    shop.apply(file(true)).unwrap();
    let new = shop.state.tenant_by_name("new").unwrap().0;
    assert!(diff::plan(&serde_json::from_value(file(false)).unwrap(), &shop.state, false, &FakeEnv).is_err());
    let stale = ConfigChange::tenant(shop.state.tenant(new).unwrap().clone());
    assert!(shop.state.is_staged(new));
    shop.cut_over(new, CutoverAction::Activate).unwrap();
    assert_eq!(shop.plan(file(true), false), []);
    shop.run(configure(vec![stale])).unwrap();
    assert!(!shop.state.is_staged(new));
}

#[test]
fn a_reseller_is_active_whenever_one_of_its_customers_is() {
    let mut shop = Shop::staging(ACME);
    assert!(shop.cut_over(PARTNER, CutoverAction::Stage).is_err());
    shop.cut_over(RESOLD, CutoverAction::Stage).unwrap();
    shop.cut_over(PARTNER, CutoverAction::Stage).unwrap();
    assert!(shop.cut_over(RESOLD, CutoverAction::Activate).is_err());
    let customer = |staged: bool| {
        json!({"tenants": [{"name": "new", "domain": "new.example", "currency": "GBP", "reseller": "partner",
            "account": {"rate_deck": "retail"}, "staged": staged}]})
    };
    assert!(shop.apply(customer(false)).is_err());
    shop.apply(customer(true)).unwrap();
}

#[test]
fn a_staged_tenant_reaches_nobody() {
    let mut shop = Shop::staging(ACME);
    assert!(shop.state.numbers.find_hosted_did(&shop.state.common, OWN).is_none());
    assert!(matches!(shop.order(ACME, &[product("ivr")]), Err(Refusal::Conflict(_))));
    assert!(matches!(shop.act(ACME, pay(PaymentMethod::Checkout, "10")), Err(Refusal::Conflict(_))));
    let hook = Webhook { name: "all".into(), ..Webhook::default() };
    shop.state.common.put_resource(ACME, hook);
    let (id, calls) = ("a".to_owned(), "101".to_owned());
    let wake_up =
        ScheduledCall { id, calls, to: ScheduledTarget::WakeUp, at: shop.state.time, ..Default::default() };
    shop.state.common.put_resource(ACME, wake_up.clone());
    let message = VoicemailMessage { id: "m".into(), extension: "101".into(), ..Default::default() };
    let mail = Mail { message: "m".into(), to: "ann@acme.example".into() };
    shop.run(configure(vec![ConfigChange::put("acme", message), ConfigChange::put("acme", mail)])).unwrap();
    shop.wait(DAY_MS);
    let backlogs = |shop: &Shop| shop.state.cursors.backlogs(Kind::Webhook).count();
    assert_eq!((shop.state.outbox.mails().count(), backlogs(&shop)), (0, 0));
    assert_eq!(shop.state.find(ACME, "a"), Some(&wake_up));
    let invitation = Task::Invitation(ACME, "link".into());
    assert!(invitation.is_held(&shop.state.common));

    shop.cut_over(ACME, CutoverAction::Activate).unwrap();
    assert!(shop.state.numbers.find_hosted_did(&shop.state.common, OWN).is_some());
    assert_eq!((backlogs(&shop), invitation.is_held(&shop.state.common)), (1, false));
    assert_eq!(shop.state.find::<ScheduledCall>(ACME, "a"), None, "yesterday's wake-up call is dropped");
}

#[test]
fn dunning_waits_while_a_tenant_is_staged() {
    let mut shop = Shop::staging(ACME);
    shop.apply(json!({"dunning_policies": [{"name": "default", "on_balance": true}]})).unwrap();
    shop.cut_over(ACME, CutoverAction::SetBalance(money("-5"))).unwrap();
    for expected in [Standing::Active, Standing::Suspended] {
        shop.wait(1);
        shop.wait(3 * DAY_MS);
        assert_eq!(shop.state.commerce.customer(ACME).standing(), expected);
        shop.cut_over(ACME, CutoverAction::Activate).unwrap();
    }
}

#[test]
fn the_opening_balance_is_booked_once() {
    let mut shop = Shop::staging(ACME);
    let entries = shop.ledger.len();
    for _ in 0..2 {
        shop.cut_over(ACME, CutoverAction::SetBalance(money("12.50"))).unwrap();
    }
    assert_eq!((shop.balance(ACME), shop.ledger.len()), ("12.50".into(), entries + 1));
    assert!(shop.cut_over(ACME, CutoverAction::SetBalance(money("3"))).is_err(), "acme has been in service");

    let new = json!({"name": "new", "domain": "new.example", "currency": "GBP", "staged": true,
        "account": {"rate_deck": "retail"}});
    shop.apply(json!({"tenants": [new]})).unwrap();
    let new = shop.state.tenant_by_name("new").unwrap().0;
    for balance in ["8.00", "-2.00"] {
        shop.cut_over(new, CutoverAction::SetBalance(money(balance))).unwrap();
        assert_eq!(shop.balance(new), balance);
    }
}

#[test]
fn an_old_message_is_stored_once_and_is_not_announced() {
    let mut shop = Shop::staging(RESOLD);
    let add = |extension: &str, heard| {
        let message =
            VoicemailMessage { id: "m".into(), extension: extension.into(), heard, ..Default::default() };
        TenantAction::Cutover(CutoverAction::AddMessage(Box::new(message)))
    };
    assert!(matches!(shop.act(ACME, add("555", false)), Err(Refusal::NoSuch(_))));
    let proposal = propose(1, shop.state.position + 500, Action::Tenant(ACME, add("101", false)).into());
    let events: Vec<EventKind> =
        run(&mut shop.state, proposal).events.into_iter().map(|one| one.kind).collect();
    assert_eq!(events, [EventKind::TenantChanged("acme".into())]);
    for heard in [true, false] {
        shop.act(ACME, add("101", heard)).unwrap();
    }
    let heard: Vec<bool> = shop.state.all_of::<VoicemailMessage>(ACME).map(|one| one.heard).collect();
    assert_eq!(heard, [true]);
}
