//! One change of many customers, with its start, its invoices and its undo; and the e-mails of an announcement.

use tandem_state::alerts::AlertKind;
use tandem_state::bounds::CUSTOMER_CHANGES_KEPT;
use tandem_state::commerce::Topic;
use tandem_state::commerce::bulk::{ChangeRequest, ChangeStage};
use tandem_state::config::Announcement;

use super::contracts::customer;
use super::periods::day;
use super::*;

const GLOBEX: TenantId = TenantId(2);

fn large(currency: &str) -> ConfigChange {
    let plan = json!({"name": "large", "currency": currency, "monthly": "62", "minimum_months": 12});
    ConfigChange::put("", of::<Plan>(plan))
}

/// On 11 January, acme has the plan `office` and globex the plan `basic`.
fn two_customers() -> Provider {
    let mut provider = customer(&json!({}), &invoiced());
    provider.configure(large("USD"));
    provider.put("globex", json!({"plans": ["basic"]}), json!({}));
    provider.travel(hour("01-11T00"));
    provider.add_relay();
    provider
}

fn request(set: Value, start: Option<&str>) -> ChangeRequest {
    ChangeRequest { set: of(set), start: start.map(day), notify: true, ..ChangeRequest::default() }
}

impl Provider {
    fn try_change(&mut self, request: ChangeRequest) -> Outcome {
        self.try_run(Action::ChangeCustomers(TenantId::PROVIDER, vec![ACME, GLOBEX], Box::new(request)))
    }

    fn change_both(&mut self, request: ChangeRequest) -> u64 {
        let Reply::Placed(id) = self.try_change(request).unwrap() else { panic!("no ID") };
        id
    }

    fn undo_change(&mut self, id: u64) -> Outcome {
        self.try_run(Action::UndoCustomerChange(TenantId::PROVIDER, id))
    }

    fn change_stages(&self, id: u64) -> Vec<ChangeStage> {
        let change = &self.state.commerce.customer_changes()[&(TenantId::PROVIDER, id)];
        change.stages(&self.state).map(|(_, stage)| stage).collect()
    }

    /// The plans of acme and of globex.
    fn both_plans(&self) -> [String; 2] {
        [ACME, GLOBEX].map(|id| self.state.tenant(id).unwrap().account.as_ref().unwrap().plans.join(" "))
    }

    fn has_alert(&self, kind: AlertKind) -> bool {
        tandem_state::alerts::of_state(&self.state, |_| true).iter().any(|alert| alert.kind == kind)
    }

    #[track_caller]
    fn assert_raised(&self, kind: AlertKind) {
        assert!(self.has_alert(kind));
    }

    #[track_caller]
    fn assert_cleared(&self, kind: AlertKind) {
        assert!(!self.has_alert(kind));
    }
}

#[test]
fn a_dated_change_starts_once_and_the_new_month_has_only_the_new_plan() {
    let mut provider = two_customers();
    let id = provider.change_both(request(json!({"plans": ["large"]}), Some("02-01")));
    provider.travel(hour("01-31T23"));
    assert_eq!(provider.both_plans(), ["office", "basic"]);
    assert_eq!(provider.notices(ACME), [Topic::CustomerChange(id)]);

    provider.bill_at("02-01T00");
    assert_eq!(provider.both_plans(), ["large", "large"]);
    assert_eq!(provider.change_stages(id), [ChangeStage::Applied; 2]);
    provider.put("globex", json!({"plans": ["basic"]}), json!({}));
    provider.bill_at("03-01T00");
    assert_eq!(provider.both_plans(), ["large", "basic"]);
    assert_eq!(provider.totals(), ["21.00", "62.00"]);
}

#[test]
fn a_waiting_change_keeps_its_plan_from_deletion_until_it_is_cancelled() {
    let mut provider = two_customers();
    let id = provider.change_both(request(json!({"plans": ["large"]}), Some("02-01")));
    let removal = || Command::Configure { changes: vec![ConfigChange::remove::<Plan>("", "large")] };
    assert!(provider.try_run(removal()).unwrap_err().to_string().contains("yet to start"));

    provider.undo_change(id).unwrap();
    assert_eq!(provider.notices(GLOBEX), [Topic::CustomerChange(id), Topic::CustomerChangeUndone(id)]);
    assert!(matches!(provider.undo_change(id), Err(Refusal::Conflict(_))));
    provider.bill_at("02-01T00");
    assert_eq!(provider.both_plans(), ["office", "basic"]);
    assert_eq!(provider.change_stages(id), [ChangeStage::Cancelled; 2]);
    provider.run(removal());
}

#[test]
fn an_undo_ends_the_new_minimum_term_and_leaves_a_customer_that_has_changed_since() {
    let mut provider = two_customers();
    let id = provider.change_both(request(json!({"plans": ["large"], "limits": {"calls": 9}}), None));
    let bound_until = |provider: &Provider, plan: &str| {
        provider.state.billing.minimum_until(&provider.state, ACME, plan).map(|day| day.to_string())
    };
    assert_eq!(bound_until(&provider, "large").as_deref(), Some("2028-01-10"));
    provider.put("globex", json!({"plans": ["large"]}), json!({"limits": {"calls": 4}}));

    provider.undo_change(id).unwrap();
    assert_eq!(provider.change_stages(id), [ChangeStage::Reverted, ChangeStage::Kept]);
    assert_eq!(provider.both_plans(), ["office", "large"]);
    assert_eq!([ACME, GLOBEX].map(|id| provider.state.tenant(id).unwrap().limits.calls), [None, Some(4)]);
    assert_eq!(bound_until(&provider, "office"), None);
    assert_eq!(provider.notices(GLOBEX), [Topic::CustomerChange(id)]);
}

#[test]
fn only_the_replaced_plans_give_way() {
    for (replaces, plans) in
        [(vec!["basic".to_owned()], ["office", "large"]), (Vec::new(), ["office large", "basic large"])]
    {
        let mut provider = two_customers();
        let all = request(json!({"plans": ["large"]}), None);
        provider.change_both(ChangeRequest { replaces: Some(replaces), notify: false, ..all });
        assert_eq!(provider.both_plans(), plans);
        assert_eq!(provider.notices(GLOBEX), []);
    }
}

#[test]
fn a_refusal_for_one_customer_changes_none() {
    let mut provider = two_customers();
    let euro = json!({"name": "euro", "currency": "EUR"});
    provider.configure(ConfigChange::put("", of::<RateDeck>(euro)));
    let initech = json!({"name": "initech", "domain": "initech.example", "currency": "EUR",
        "account": {"rate_deck": "euro"}});
    provider.configure(ConfigChange::tenant(of::<Tenant>(initech)));
    for start in [None, Some("02-01")] {
        let request = Box::new(request(json!({"plans": ["large"]}), start));
        let action = Action::ChangeCustomers(TenantId::PROVIDER, vec![ACME, TenantId(3)], request);
        assert!(provider.try_run(action).unwrap_err().to_string().contains("has plan large in USD"));
    }
    assert_eq!(provider.both_plans(), ["office", "basic"]);
    assert!(provider.state.commerce.customer_changes().is_empty() && provider.notices(ACME).is_empty());
}

#[test]
fn a_change_that_is_refused_on_its_day_has_an_alert_until_it_is_undone() {
    let mut provider = two_customers();
    let id = provider.change_both(request(json!({"plans": ["large"]}), Some("01-20")));
    provider.configure(large("EUR"));
    provider.travel(hour("01-20T00"));
    assert_eq!(provider.change_stages(id), [ChangeStage::Failed; 2]);
    assert_eq!(provider.both_plans(), ["office", "basic"]);
    provider.assert_raised(AlertKind::CustomerChangeFailed);
    provider.undo_change(id).unwrap();
    provider.assert_cleared(AlertKind::CustomerChangeFailed);
}

#[test]
fn a_new_change_displaces_only_one_that_has_started() {
    let mut provider = two_customers();
    let limit = |calls: u32, start| ChangeRequest {
        notify: false,
        ..request(json!({"limits": {"calls": calls}}), start)
    };
    let started = provider.change_both(limit(1, None));
    for nth in 0..CUSTOMER_CHANGES_KEPT {
        provider.change_both(limit(nth + 2, Some("02-01")));
    }
    assert!(matches!(provider.undo_change(started), Err(Refusal::NoSuch(_))));
    assert!(matches!(provider.try_change(limit(99, None)), Err(Refusal::LimitReached { .. })));
    provider.travel(hour("02-01T00"));
    assert_eq!(provider.state.tenant(ACME).unwrap().limits.calls, Some(CUSTOMER_CHANGES_KEPT + 1));
}

#[test]
fn an_announcement_is_mailed_once_for_each_period_to_each_tenant_with_an_address() {
    let mut provider = two_customers();
    let with_address = json!({"invoices": {"issuer": "us", "email": "ann@acme.example"}});
    provider.put("acme", with_address.clone(), json!({}));
    let announce = |provider: &mut Provider, text: &str, ends: &str| {
        let works = json!({"name": "works", "title": "Maintenance", "text": text, "mail": true,
            "starts": "2027-01-02T00:00:00Z", "ends": format!("2027-{ends}T00:00:00Z")});
        provider.configure(ConfigChange::put("", of::<Announcement>(works)));
        for _ in 0..2 {
            provider.run(Action::Review(provider.state.due_reviews(provider.state.time)));
        }
        [ACME, GLOBEX].map(|tenant| provider.notices(tenant).len())
    };
    assert_eq!(announce(&mut provider, "Over.", "01-03"), [0, 0]);
    assert_eq!(announce(&mut provider, "Brief.", "01-20"), [1, 0]);
    assert_eq!(provider.notices(ACME), [Topic::Announcement("works".into())]);
    assert_eq!(announce(&mut provider, "Very brief.", "01-20"), [1, 0]);
    provider.put("globex", with_address, json!({}));
    assert_eq!(announce(&mut provider, "Very brief.", "01-20"), [1, 1]);
    assert_eq!(announce(&mut provider, "Longer.", "01-21"), [2, 2]);
}
