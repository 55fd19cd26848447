//! Tests of unconfirmed addresses, the daily limits and the freeze.

use super::*;
use crate::EventKind;
use crate::config::{Limits, Mail, SpeechService, SpeechSettings, User, UserRole, VoicemailMessage};

const ANN: &str = "ann@acme.example";
const NEWCOMER: &str = "owner@bakery.example";

fn user(email: &str, unconfirmed: bool) -> User {
    User { email: email.into(), role: UserRole::TenantAdmin, unconfirmed, ..User::default() }
}

impl Shop {
    /// Acme is on probation. Ann has confirmed her address, and the newcomer has not.
    fn on_probation() -> Shop {
        let mut shop = Shop::open();
        shop.state.common.apply_version = 5;
        let probation = Probation { until: None, daily_spend: money("5"), numbers: 1 };
        shop.state.commerce.customers.entry(ACME).or_default().probation = Some(probation);
        let users = [user(ANN, false), user(NEWCOMER, true)].map(|one| ConfigChange::put("acme", one));
        shop.run(configure(users.into())).unwrap();
        shop
    }

    fn change_acme(&mut self, change: impl FnOnce(&mut Tenant)) {
        let mut acme = self.state.tenant(ACME).unwrap().clone();
        change(&mut acme);
        self.run(configure(vec![ConfigChange::tenant(acme)])).unwrap();
    }

    fn events_of(&mut self, command: Command) -> Vec<EventKind> {
        let proposal = propose(1, self.state.position + 500, command);
        run(&mut self.state, proposal).events.into_iter().map(|event| event.kind).collect()
    }

    /// Leaves a message, which must be stored. Returns the limit that has withheld its e-mail.
    fn leave_message(&mut self, to: &str) -> Option<String> {
        let id = format!("m{}", self.state.position);
        let message = VoicemailMessage { id: id.clone(), extension: "101".into(), ..Default::default() };
        let mail = Mail { message: id.clone(), to: to.into() };
        let changes = vec![ConfigChange::put("acme", message), ConfigChange::put("acme", mail)];
        let limit = self.events_of(configure(changes)).into_iter().find_map(|event| match event {
            EventKind::LimitHit(limit) => Some(limit),
            _ => None,
        });
        assert!(self.state.find::<VoicemailMessage>(ACME, &id).is_some());
        assert_eq!(self.state.outbox.mails().any(|mail| mail == (ACME, id.as_str())), limit.is_none());
        limit
    }
}

#[test]
fn an_unconfirmed_address_blocks_nobody() {
    let mut shop = Shop::on_probation();
    shop.run(configure(vec![ConfigChange::put("partner", user(NEWCOMER, false))])).unwrap();
    let confirmed = shop.run(configure(vec![ConfigChange::put("acme", user(NEWCOMER, false))]));
    assert!(matches!(confirmed, Err(Refusal::Taken { .. })));
    shop.run(configure(vec![ConfigChange::remove::<User>("acme", NEWCOMER)])).unwrap();
    assert_eq!(shop.state.user_in_reach(TenantId::PROVIDER, NEWCOMER).map(|(owner, _)| owner), Some(PARTNER));
}

#[test]
fn on_probation_only_confirmed_users_get_mail() {
    let mut shop = Shop::on_probation();
    assert_eq!(shop.leave_message("Ann@acme.example"), None);
    for to in [NEWCOMER, "other@elsewhere.example"] {
        assert_eq!(shop.leave_message(to).as_deref(), Some("unconfirmed_recipient"));
        assert_eq!(recipients::or_admin(&shop.state, ACME, Some(to)), Some(ANN));
    }
    shop.act(ACME, TenantAction::LiftProbation).unwrap();
    assert_eq!(shop.leave_message(NEWCOMER), None);
}

#[test]
fn after_the_probation_addresses_need_confirmation_until_a_payment_or_staff_end_that() {
    let (method, reference) = (PaymentMethod::BankTransfer, "4711".into());
    let transfer = NewPayment { method, amount: money("5"), reference, ..NewPayment::default() };
    for remedy in [TenantAction::StartPayment(transfer), TenantAction::LiftProbation] {
        let mut shop = Shop::on_probation();
        let probation = Probation { until: Some(shop.state.time), daily_spend: money("5"), numbers: 1 };
        shop.state.commerce.customers.entry(ACME).or_default().probation = Some(probation);
        shop.wait(DAY_MS);
        assert_eq!(shop.state.commerce.customer(ACME).probation, None);
        assert_eq!(shop.leave_message(NEWCOMER).as_deref(), Some("unconfirmed_recipient"));
        shop.act(ACME, remedy).unwrap();
        assert!(!recipients::needs_confirmation(&shop.state, ACME));
    }
}

#[test]
fn the_daily_limit_withholds_the_mail_until_the_next_day() {
    let mut shop = Shop::on_probation();
    shop.change_acme(|acme| acme.limits = Limits { mails_per_day: Some(2), ..Limits::default() });
    shop.act(ACME, TenantAction::Take(Allowance::Mails)).unwrap();
    assert_eq!(shop.leave_message(ANN), None);
    assert_eq!(shop.leave_message(ANN).as_deref(), Some("mails_per_day"));
    assert!(shop.act(ACME, TenantAction::Take(Allowance::Mails)).is_err());
    shop.wait(DAY_MS);
    assert_eq!(shop.leave_message(ANN), None);
}

#[test]
fn before_version_5_every_mail_is_queued_and_none_is_counted() {
    let mut shop = Shop::on_probation();
    shop.state.common.apply_version = 4;
    assert_eq!(shop.leave_message(NEWCOMER), None);
    assert_eq!(shop.state.commerce.customer(ACME).daily_use, None);
}

#[test]
fn transcripts_count_as_speech() {
    let mut shop = Shop::on_probation();
    let limits = [ACME, PARTNER].map(|tenant| Allowance::Speech.limit(&shop.state, tenant));
    assert_eq!(limits, [Some(100), None]);
    let service =
        SpeechService { name: "local".into(), url: "http://speech.example/v1".into(), ..Default::default() };
    shop.run(configure(vec![ConfigChange::put("", service)])).unwrap();
    shop.change_acme(|acme| {
        acme.limits.speech_per_day = Some(1);
        acme.speech =
            Some(Box::new(SpeechSettings { service: "local".into(), voicemail: true, ..Default::default() }));
    });
    assert_eq!([shop.leave_message(ANN), shop.leave_message(ANN)], [None, None]);
    assert_eq!(shop.state.outbox.transcripts().count(), 1);
    assert!(shop.state.speech.transcripts().values().any(|one| one.error.contains("daily limit")));
}

#[test]
fn a_reseller_cannot_lift_the_providers_freeze_and_a_termination_freezes_too() {
    let mut shop = Shop::on_probation();
    let set = |frozen, by_operator| TenantAction::SetFrozen { frozen, reason: String::new(), by_operator };
    let events = shop.events_of(Action::Tenant(RESOLD, set(true, true)).into());
    assert_eq!(events.iter().map(EventKind::name).collect::<Vec<_>>(), ["account.frozen"]);
    assert!(shop.act(RESOLD, set(false, false)).is_err() && shop.state.commerce.customer(RESOLD).is_frozen());
    assert_eq!(shop.state.commerce.standing(&shop.state.common, RESOLD), Standing::Active, "calls go on");
    shop.act(RESOLD, set(false, true)).unwrap();
    assert!(!shop.state.commerce.customer(RESOLD).is_frozen());
    let (standing, reason) = (Standing::Terminated, String::new());
    shop.act(RESOLD, TenantAction::SetStanding { standing, reason, by_operator: true }).unwrap();
    assert!(shop.state.commerce.customer(RESOLD).is_frozen());
}
