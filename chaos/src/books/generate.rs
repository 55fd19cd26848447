//! Makes a provider's year from a seed. It does not look at Tandem's answers, so some steps are refused.

use super::model::month_around;
use super::scenario::{CENT, CLOSING_LAG_MS, DAY_MS, ONE, START_MS, Scenario, Step, Verb};
use super::settings::*;
use crate::world::Random;

const ZONES: [&str; 6] =
    ["UTC", "Europe/Berlin", "America/New_York", "Asia/Kolkata", "Pacific/Kiritimati", "Pacific/Pago_Pago"];
const CUSTOMERS: [&str; 8] = ["acme", "globex", "initech", "hooli", "umbrella", "wayne", "stark", "tyrell"];
const ISSUERS: [&str; 3] = ["us", "them", RESELLERS_ISSUER];
const PRODUCTS: [&str; 9] =
    ["plan", "extensions", "number", "addon", "calls", "sms", "one_time", "hardware", "surcharge"];
const ORDERED_PLANS: [&str; 6] = ["small", "small", "medium", BASE_PLAN, BASE_PLAN, RESELLERS_PLAN];
const GOODS: [&str; 3] = ["did", QUOTA_ADDON, EXTENSION_ADDON];

/// The verbs that are drawn more often than the others, with their weights.
const FREQUENT: [(Verb, u64); 10] = [
    (Verb::Call, 10),
    (Verb::Order, 7),
    (Verb::Transfer, 4),
    (Verb::Price, 2),
    (Verb::Tax, 2),
    (Verb::Sms, 2),
    (Verb::Rerate, 2),
    (Verb::Confirm, 2),
    (Verb::CreditNote, 2),
    (Verb::CreditLine, 2),
];

/// One in four years begins at state machine version 4.
pub fn generate(seed: u64) -> Scenario {
    let mut random = Random::new(seed);
    let upgrade = random.chance(250).then(|| START_MS + random.between(0, 200 * DAY_MS));
    let (steps, tenants, verbs) = Default::default();
    let mut generator = Generator { random, steps, tenants, verbs, joined: 0, upgrade, now: START_MS };
    generator.choose_verbs();
    generator.found();
    for _ in 0..12 {
        generator.month();
    }
    Scenario { starts_at_version_4: upgrade.is_some(), steps: generator.steps }
}

/// A customer is charged in January, and gets all of it back in some way. Returns the most that rounding can then leave
/// in an account: nothing, unless refunds and credit notes share the work.
pub(super) fn round_trip(seed: u64) -> (Scenario, i64) {
    let (steps, tenants, verbs) = Default::default();
    let mut generator = Generator {
        random: Random::new(seed),
        steps,
        tenants,
        verbs,
        joined: 0,
        upgrade: None,
        now: START_MS,
    };
    let (january, is_refunded) = (month_around("UTC", START_MS), generator.random.chance(500));
    generator.push(Verb::Join, "acme", "", 0);
    [Verb::Tax, Verb::Levy].into_iter().for_each(|verb| generator.act(verb, "acme"));
    generator.act(Verb::Salvage, "acme");
    let is_credited = !is_refunded || generator.random.chance(500);
    if is_credited {
        let (product, amount) = (generator.of(&PRODUCTS), generator.cents());
        generator.push(Verb::Charge, "acme", product, amount);
        generator.maybe(500, Verb::Surcharge, "acme");
    }
    if is_credited || generator.random.chance(700) {
        generator.wait_until(january.end - 1);
        generator.push(Verb::Surcharge, "acme", "number", 0);
        generator.wait_until(january.end + DAY_MS);
        generator.push(Verb::Bill, "", "", 0);
    }
    let mut corrections = vec![Verb::Tax, Verb::InvoiceBy];
    corrections.extend(is_refunded.then_some(Verb::RefundCall));
    corrections.extend([Verb::CreditLine, Verb::CreditNote].into_iter().filter(|_| is_credited));
    while !corrections.is_empty() {
        let at = generator.random.between(0, corrections.len() as u64 - 1);
        match corrections.swap_remove(usize::try_from(at).unwrap_or(0)) {
            Verb::RefundCall => generator.push(Verb::RefundCall, "acme", "#0", 0),
            verb => generator.maybe(600, verb, "acme"),
        }
    }
    if is_credited {
        generator.push(Verb::CreditNote, "acme", "#0", 100 * ONE);
    }
    let rounding = if is_refunded && is_credited { 2 * CENT } else { 0 };
    (Scenario { starts_at_version_4: false, steps: generator.steps }, rounding)
}

struct Tenant {
    name: &'static str,
    zone: &'static str,
    is_leaving: bool,
}

struct Generator {
    random: Random,
    steps: Vec<Step>,
    tenants: Vec<Tenant>,
    /// Each verb as often as its weight in this year.
    verbs: Vec<Verb>,
    joined: usize,
    upgrade: Option<u64>,
    now: u64,
}

impl Generator {
    /// Each year leaves out some verbs and stresses others, so that rare sequences occur.
    fn choose_verbs(&mut self) {
        for verb in Verb::ALL.iter().filter(|verb| ![Verb::At, Verb::Upgrade].contains(verb)) {
            let usual = FREQUENT.iter().find(|(of, _)| of == verb).map_or(1, |(_, weight)| *weight);
            let factor = self.of(&[0, 1, 1, 1, 1, 4]);
            self.verbs.extend((0..usual * factor).map(|_| *verb));
        }
    }

    fn of<T: Copy + Default>(&mut self, choices: &[T]) -> T {
        self.random.pick(choices).copied().unwrap_or_default()
    }

    fn between(&mut self, low: i64, high: i64) -> i64 {
        low + i64::try_from(self.random.between(0, high.abs_diff(low))).unwrap_or(0)
    }

    /// Mostly small, and sometimes up to 60.00.
    fn cents(&mut self) -> i64 {
        let most = self.of(&[100, 1_500, 6_000]);
        self.between(1, most) * CENT
    }

    fn nth(&mut self) -> &'static str {
        self.of(&["#0", "#0", "#0", "#1", "#2", "#5"])
    }

    fn push(&mut self, verb: Verb, subject: &str, item: &str, amount: i64) {
        self.steps.push(Step::new(verb, subject, item, amount));
    }

    fn found(&mut self) {
        for reseller in RESELLERS.into_iter().take(self.of(&[1, 1, 2])) {
            self.push(Verb::Join, reseller, "", 0);
            self.push(Verb::Limit, reseller, "", 2_000 * ONE);
            self.tenants.push(Tenant { name: reseller, zone: "UTC", is_leaving: false });
            self.act(Verb::Tax, reseller);
        }
        self.push(Verb::Price, "partner-plus.monthly", "", 35 * ONE);
        self.push(Verb::Issuer, RESELLERS_ISSUER, "P-", 0);
        (0..2).for_each(|_| self.add_customer(Verb::Join));
    }

    fn add_customer(&mut self, verb: Verb) {
        let Some(name) = CUSTOMERS.get(self.joined).filter(|_| self.tenants.len() < 5) else { return };
        self.joined += 1;
        self.tenants.push(Tenant { name, zone: "UTC", is_leaving: false });
        if verb == Verb::SignUp {
            let (plan, amount) = (self.of(&["small", BASE_PLAN]), self.of(&[10, 50]) * ONE);
            self.push(verb, name, plan, amount);
            return self.maybe(700, Verb::Confirm, name);
        }
        let (reseller, opening) = (self.of(&["", "partner"]), self.of(&[0, 0, 1, -1]) * self.cents());
        self.push(verb, name, reseller, opening);
        for (per_mille, verb) in [(800, Verb::Tax), (700, Verb::Order), (300, Verb::Limit), (200, Verb::Zone)]
        {
            self.maybe(per_mille, verb, name);
        }
    }

    /// Acts at some times of a month in UTC, and around its end in the zone of one tenant.
    fn month(&mut self) {
        let month = month_around("UTC", self.now + 5 * DAY_MS);
        let mut times: Vec<u64> =
            (0..3).map(|_| self.random.between(month.start, month.end - DAY_MS)).collect();
        times.sort_unstable();
        for time in times {
            let tenant = self.tenant().0;
            self.moment(time, tenant);
        }
        let (tenant, zone) = self.tenant();
        let end = month_around(zone, month.start + 15 * DAY_MS).end;
        let (before, unclosed) = (self.random.between(1, 5_000), self.random.between(0, CLOSING_LAG_MS - 1));
        for time in [end - before, end + self.of(&[0, unclosed]), end + CLOSING_LAG_MS + before] {
            if self.random.chance(700) {
                self.moment(time, tenant);
            }
        }
        self.wait_until(month.end + DAY_MS / 2);
        self.maybe(850, Verb::Bill, "");
        self.see_off();
    }

    fn tenant(&mut self) -> (&'static str, &'static str) {
        self.random.pick(&self.tenants).map_or(("", "UTC"), |tenant| (tenant.name, tenant.zone))
    }

    fn wait_until(&mut self, time: u64) {
        if time > self.now {
            self.now = time;
            self.steps.push(Step::at(time));
        }
    }

    fn moment(&mut self, time: u64, tenant: &'static str) {
        self.wait_until(time);
        for _ in 0..self.random.between(1, 5) {
            if self.upgrade.take_if(|at| *at <= time && self.random.chance(300)).is_some() {
                self.push(Verb::Upgrade, "", "", 0);
            }
            let tenant = if self.random.chance(800) { tenant } else { self.tenant().0 };
            let verb = self.random.pick(&self.verbs).copied().unwrap_or(Verb::Call);
            self.act(verb, tenant);
        }
    }

    /// Terminated tenants settle their accounts and are deleted, unless Tandem objects.
    fn see_off(&mut self) {
        for tenant in std::mem::take(&mut self.tenants) {
            if tenant.is_leaving && self.random.chance(600) {
                [Verb::Settle, Verb::Delete].into_iter().for_each(|verb| self.push(verb, tenant.name, "", 0));
            } else {
                self.tenants.push(tenant);
            }
        }
        if self.tenants.len() < 3 {
            self.add_customer(Verb::Join);
        }
    }

    fn maybe(&mut self, per_mille: u64, verb: Verb, tenant: &'static str) {
        if self.random.chance(per_mille) {
            self.act(verb, tenant);
        }
    }

    fn act(&mut self, verb: Verb, tenant: &'static str) {
        match verb {
            Verb::Bill => self.push(verb, "", "", 0),
            Verb::Join | Verb::SignUp => self.add_customer(verb),
            Verb::Price => self.change_price(),
            Verb::Close => {
                let (issuer, days) = (self.of(&["us", "us", "them", ""]), self.of(&[0, 0, 1, 10, 35]));
                self.push(verb, issuer, "", days * ONE);
            }
            Verb::Issuer | Verb::RemoveIssuer => {
                let (name, prefix) = (self.of(&ISSUERS), self.of(&["", "A-", "B-", "P-"]));
                self.push(verb, name, if verb == Verb::Issuer { prefix } else { "" }, 0);
            }
            Verb::Zone if self.upgrade.is_some() && self.random.chance(800) => {}
            Verb::Terminate | Verb::Resume if self.random.chance(500) => {}
            _ => {
                let (item, amount) = self.arguments(verb);
                self.push(verb, tenant, item, amount);
                self.follow_up(verb, tenant, item);
            }
        }
    }

    fn change_price(&mut self) {
        let (name, first) = self.of(FIRST_PRICES);
        let price = first * self.of(&[1, 3, 5, 8]) / 4;
        if self.random.chance(250) {
            let name =
                format!("{}.{}", self.of(&RESELLERS), self.of(&["small", BASE_PLAN, "did", QUOTA_ADDON]));
            let price = self.cents();
            return self.push(Verb::Price, &name, "", price);
        }
        self.push(Verb::Price, name, "", if name.ends_with(".minutes") { price / ONE * ONE } else { price });
    }

    fn arguments(&mut self, verb: Verb) -> (&'static str, i64) {
        let sign = self.of(&[1, 1, -1]);
        match verb {
            Verb::Zone => (self.of(&ZONES), 0),
            Verb::InvoiceBy => (self.of(&["us", "us", "them", "them", RESELLERS_ISSUER, ""]), 0),
            Verb::Tax => {
                (self.of(&["net", "gross"]), self.of(&[0, 7_700_000, 8_875_000, 19 * ONE, 25 * ONE]))
            }
            Verb::Levy => (self.of(&PRODUCTS), self.of(&[0, 2_500_000, 6_250_000, 34 * ONE])),
            Verb::Category => (self.of(&["standard", "standard", "export", "reverse_charge"]), 0),
            Verb::Surcharge => (self.of(&["number", "extension"]), self.of(&[0, 75 * CENT, 120 * CENT])),
            Verb::Reseller => (self.of(&["", "partner", "agency"]), 0),
            Verb::Limit => ("", self.of(&[0, 20, 200, 1_000]) * ONE),
            Verb::Assign => (self.of(&["", "small", "medium", BASE_PLAN, STAFF_PLAN, RESELLERS_PLAN]), 0),
            Verb::Extensions => ("", self.between(1, 6) * ONE),
            Verb::Call | Verb::Salvage => {
                let most = self.of(&[20, 600, 7_200, 7_200]);
                ("", self.between(1, most) * ONE)
            }
            Verb::Rerate => (self.nth(), sign * self.between(2, 5 * ONE)),
            Verb::RefundCall => (self.nth(), self.cents()),
            Verb::Order if sign > 0 && self.random.chance(700) => (self.of(&ORDERED_PLANS), 0),
            Verb::Order if self.random.chance(250) => ("supplied", 0),
            Verb::Order | Verb::Release => (self.of(&GOODS), 0),
            Verb::Deliver | Verb::Confirm => (self.of(&["", "", "", "failed"]), 0),
            Verb::Undo | Verb::Chargeback | Verb::Reverse => (self.nth(), 0),
            Verb::Charge => (self.of(&PRODUCTS), sign * self.cents()),
            Verb::CorrectLine => (self.nth(), self.of(&[0, 0, 0, 1, 2, 3]) * ONE),
            Verb::Adjust | Verb::Line => ("", sign * self.cents()),
            Verb::Refund | Verb::TopUp => ("", self.cents()),
            Verb::Card | Verb::AutoTopUp => ("", 5 * ONE + self.cents()),
            Verb::WriteOff => (if sign < 0 { "" } else { self.nth() }, self.of(&[0, 0, 1]) * self.cents()),
            Verb::Transfer | Verb::Statement if sign < 0 => ("", self.cents()),
            Verb::Transfer | Verb::Statement => (self.nth(), self.of(&[0, 0, 1]) * self.cents()),
            Verb::CreditNote | Verb::PayBack => (self.nth(), self.of(&[10, 33, 50, 100]) * ONE),
            Verb::CreditLine => (self.nth(), self.between(1, 6) * ONE),
            _ => ("", 0),
        }
    }

    /// Adds the steps that tend to follow, such as the calls and the downgrade of a customer who games its plan.
    fn follow_up(&mut self, verb: Verb, name: &'static str, item: &'static str) {
        if let Some(tenant) = self.tenants.iter_mut().find(|tenant| tenant.name == name) {
            match verb {
                Verb::Zone => (tenant.zone, self.upgrade) = (item, None),
                Verb::Terminate | Verb::Resume => tenant.is_leaving = verb == Verb::Terminate,
                _ => {}
            }
        }
        match verb {
            Verb::Order if PLANS.contains(&item) => {
                self.maybe(500, Verb::Call, name);
                if self.random.chance(300) {
                    self.push(Verb::Order, name, "small", 0);
                    self.maybe(300, Verb::KeepPlan, name);
                }
            }
            Verb::Order if item == "supplied" => self.maybe(600, Verb::Deliver, name),
            Verb::Card => self.maybe(800, Verb::Confirm, name),
            Verb::Confirm => self.maybe(150, Verb::Chargeback, name),
            Verb::Sms => self.maybe(150, Verb::FailSms, name),
            _ => {}
        }
    }
}
