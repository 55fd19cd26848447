//! The tenants, their limits, and their calls' commands. Two tenants pay the provider, and two pay a reseller.

use std::collections::BTreeMap;

use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use tandem_state::billing::money::Money;
use tandem_state::config::{ConfigChange, RateDeck, SpendCap, Tenant};
use tandem_state::survival::SurvivalAction;
use tandem_state::*;

use crate::world::Random;

/// The price of a second, at each paying level.
pub(super) const CENT: i64 = 10_000;
const CALLED: &str = "+4940123456";
const RESELLER: &str = "partner";
/// In the order of their IDs, each with its reseller.
const TENANTS: [(&str, &str); 5] =
    [(RESELLER, ""), ("acme", ""), ("globex", ""), ("bakery", RESELLER), ("garage", RESELLER)];

/// The limits, in cents.
#[derive(Debug, Clone, Copy)]
struct Terms {
    balance: i64,
    credit: i64,
    daily: i64,
}

pub(super) struct Provider {
    terms: [Terms; 5],
    cap: i64,
}

fn of<T: DeserializeOwned>(value: Value) -> T {
    serde_json::from_value(value).expect("the simulation's JSON is valid")
}

fn decimal(cents: i64) -> String {
    Money(cents * CENT).to_string()
}

impl Provider {
    pub(super) fn new(random: &mut Random) -> Provider {
        let mut cents = |low, high| random.between(low, high).cast_signed();
        let terms = TENANTS.map(|_| Terms {
            balance: cents(100, 1_500),
            credit: cents(0, 500),
            daily: cents(400, 3_000),
        });
        Provider { terms, cap: cents(1_000, 6_000) }
    }

    fn tenants(&self) -> impl Iterator<Item = ((&'static str, &'static str), Terms)> {
        TENANTS.into_iter().zip(self.terms)
    }

    fn tenant(((name, reseller), terms): ((&str, &str), Terms), allowance: i64) -> ConfigChange {
        let account = json!({"balance": decimal(terms.balance), "credit_limit": decimal(terms.credit),
            "spend_limits": {"daily": decimal(terms.daily)}, "rate_deck": "retail",
            "survival_allowance": decimal(allowance)});
        let tenant = json!({"name": name, "domain": format!("{name}.example"), "currency": "EUR",
            "timezone": "UTC", "reseller": reseller, "account": account});
        ConfigChange::tenant(of::<Tenant>(tenant))
    }

    pub(super) fn configuration(&self) -> Vec<Command> {
        let rate = json!({"prefix": "+49", "per_minute": decimal(60), "increments": "1/1"});
        let deck: RateDeck = of(json!({"name": "retail", "currency": "EUR", "rates": [rate]}));
        let cap: SpendCap = of(json!({"currency": "EUR", "daily": decimal(self.cap)}));
        let changes = [ConfigChange::put("", deck), ConfigChange::put("", cap)].into_iter();
        let changes = changes.chain(self.tenants().map(|one| Provider::tenant(one, 400)));
        let commands = changes.map(|change| Command::Configure { changes: vec![change] });
        commands.chain([SurvivalAction::Allow(true).into()]).collect()
    }

    /// An operator's change that makes the nodes reserve or return credit.
    pub(super) fn change(&self, random: &mut Random) -> Command {
        if random.chance(300) {
            return SurvivalAction::Allow(random.chance(800)).into();
        }
        let allowance = random.pick(&[0, 50, 150, 400, 400]).copied().unwrap_or_default();
        let tenant = random.pick(&Vec::from_iter(self.tenants())).copied();
        Command::Configure { changes: Vec::from_iter(tenant.map(|one| Provider::tenant(one, allowance))) }
    }

    /// Adds up the booked CDRs, which cost a reseller as much as its customer. Returns whether they have used
    /// nine tenths of a limit.
    pub(super) fn check_limits(&self, cdrs: &BTreeMap<CallId, Vec<Cdr>>) -> Result<bool, String> {
        let spent_by = |is_payer: &dyn Fn(&str, &str) -> bool| -> i64 {
            let ids = TENANTS.iter().zip(1..).filter(|((name, reseller), _)| is_payer(name, reseller));
            let of = |id| cdrs.values().flatten().filter(move |cdr| cdr.tenant == TenantId(id));
            ids.flat_map(|(_, id)| of(id)).map(|cdr| cdr.cost.unwrap_or_default().0 / CENT).sum()
        };
        let own = self.tenants().map(|((payer, _), terms)| {
            let spent = spent_by(&|name, reseller| [name, reseller].contains(&payer));
            (payer, spent, terms.daily.min(terms.balance + terms.credit))
        });
        let mut is_reached = false;
        for (name, spent, limit) in own.chain([("the spend cap", spent_by(&|_, _| true), self.cap)]) {
            if spent > limit {
                return Err(format!("{name} is overspent: {spent} cents of {limit}"));
            }
            is_reached |= spent * 10 >= limit * 9;
        }
        Ok(is_reached)
    }
}

fn charge(view: &State, payer: TenantId, paid_s: u32) -> Option<Charge> {
    let rate = view.find::<RateDeck>(TenantId::PROVIDER, "retail")?.rate(CALLED)?;
    let resold = |reseller| {
        Some(Box::new(ResellerCharge { reseller, charge: charge(view, reseller, paid_s)?, cost: None }))
    };
    Some(Charge {
        deck: "retail".into(),
        prefix: rate.prefix.clone(),
        tariff: rate.tariff(),
        paid_s,
        class: NumberClass::Domestic,
        since: ClusterTime(0),
        price_steps: Vec::new(),
        free_s: 0,
        reseller_charge: view.reseller(payer).and_then(resold),
        jurisdiction: None,
        bundles: Default::default(),
    })
}

/// A call of one of the four customers, which the carrier answers at once.
pub(super) fn new_call(view: &State, random: &mut Random, owner: NodeId, start: ClusterTime) -> NewCall {
    let party = |number: &str| Party { number: number.into(), name: String::new() };
    let (id, tenant) = (random.id(), TenantId(random.pick(&[2, 3, 4, 5]).copied().unwrap_or_default()));
    let attempt = Attempt {
        number: 1,
        to: party(CALLED),
        start,
        answer: Some(start),
        end: None,
        quality: None,
        trunk: "carrier".into(),
        by: None,
        charge: charge(view, tenant, random.pick(&[5, 20, RESERVATION_S]).copied().unwrap_or_default()),
        carriers: Vec::new(),
    };
    let dial =
        ProgramStep { id: "dial".into(), kind: StepKind::Dial { number: CALLED.into(), ring_until: start } };
    NewCall {
        id: CallId(id),
        interaction: InteractionId(id),
        tenant,
        owner,
        direction: CallDirection::Outbound,
        from: party("101"),
        to: party(CALLED),
        start,
        program: Program { flow: String::new(), path: vec![dial], recordings_done: 0, payer: None },
        change: CallChange { attempts: vec![attempt], ..CallChange::default() },
    }
}

/// The next command of a call's owner. It ends the call when its time is up, or else tries to reserve more.
pub(super) fn next_command(call: &Call, now: ClusterTime, hangs_up: ClusterTime) -> Option<Command> {
    let attempt = call.attempts.values().next()?;
    let (answer, paid_s) = (attempt.answer?, attempt.charge.as_ref()?.paid_s);
    let at = hangs_up.min(answer.plus_ms(u64::from(paid_s) * 1_000));
    let (call, epoch) = (call.id, call.epoch);
    if at <= now {
        let end = Some(AttemptEnd { at, cause: Cause::NormalClearing });
        let change =
            CallChange { attempts: vec![Attempt { end, ..attempt.clone() }], ..CallChange::default() };
        return Some(Command::EndCall { call, epoch, change });
    }
    let change = CallChange { paid_s: [(1, paid_s + 20)].into(), ..CallChange::default() };
    (at < hangs_up && at.since_ms(now) <= 3_000).then_some(Command::Checkpoint { call, epoch, change })
}
