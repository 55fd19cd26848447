use serde_json::json;

use super::*;
use crate::billing::money::Money;
use crate::billing::{MonthBill, PeriodBounds};
use crate::bounds::DAY_MS;
use crate::commerce::Action;
use crate::config::{ConfigChange, Retention};
use crate::fixture::*;
use crate::privacy::RetainedData;
use crate::{Attempt, AttemptEnd, CallChange, Cause, Command, NodeId, TenantId};

const ACME: TenantId = TenantId(1);
/// The leader's timestamp when a test begins.
const T: u64 = 100 * DAY_MS;
const MONTH_MS: u64 = 30 * DAY_MS;

struct Cluster {
    state: State,
    seq: u64,
}

impl Cluster {
    fn new() -> Cluster {
        let mut cluster = Cluster { state: with_account("50.00").at_version(5), seq: 100 };
        cluster.run(T, renew(1, 2));
        cluster
    }

    fn run(&mut self, stamp: u64, command: Command) -> crate::Applied {
        self.seq += 1;
        let applied = run_at(&mut self.state, stamp, propose(1, self.seq, command));
        assert!(applied.outcomes[0].is_ok(), "{:?}", applied.outcomes);
        applied
    }

    fn step(&mut self, stamp: u64, step: fn(ClusterTime) -> TimeStep, to: u64) {
        self.run(stamp, Command::Time(step(ClusterTime(to))));
    }

    fn open_periods(&mut self, stamp: u64, day_ends: u64, month: std::ops::Range<u64>) {
        let [day_ends, month_begins, month_ends] = [day_ends, month.start, month.end].map(ClusterTime);
        let periods = vec![PeriodBounds { tenant: ACME, day_ends, month_ends, month_begins, days: None }];
        self.run(stamp, Command::OpenPeriods { periods });
    }

    /// Opens what is due, as the leader does, in a calendar whose months have 30 days. Returns the running month.
    fn open_due(&mut self, stamp: u64) -> u64 {
        self.run(stamp, Command::Tick);
        let now = self.state.time;
        let month = self.account().month_to_open(now).unwrap_or(now).0 / MONTH_MS;
        self.open_periods(stamp, now.0 + 1, month * MONTH_MS..(month + 1) * MONTH_MS);
        self.account().month_start.0 / MONTH_MS
    }

    /// Invoices the closed months that have ended, and returns them.
    fn invoice(&mut self, stamp: u64) -> Vec<u64> {
        let mut due = self.account().closed_months.clone();
        due.retain(|month| month.until <= self.state.time);
        for until in due.iter().map(|month| month.until) {
            let (nth, booked, added_tax) = (self.account().books.next_bill(), Money(0), Money(0));
            let bill = MonthBill { tenant: ACME, until, booked, added_tax, total: None, files: None, nth };
            self.run(stamp, Action::BillMonths(vec![bill]).into());
        }
        due.iter().map(|month| month.from.0 / MONTH_MS).collect()
    }

    fn account(&self) -> &crate::Account {
        &self.state.billing.accounts()[&ACME]
    }
}

#[test]
fn an_entry_that_was_stamped_before_a_step_back_does_not_undo_it() {
    let mut cluster = Cluster::new();
    cluster.step(T, TimeStep::Set, T - DAY_MS);
    cluster.run(T + 20, Command::Tick);
    assert_eq!(cluster.state.time, ClusterTime(T - DAY_MS + 20));
    let snapshot = State::decode_snapshot(&cluster.state.encode_snapshot(), tandem_encoding::ApplyVersion(5));
    assert_eq!(snapshot, Ok(cluster.state));
}

#[test]
fn a_step_is_in_no_calls_duration_even_if_the_owner_has_not_seen_it() {
    for to in [T + 4 * DAY_MS, T - 4 * DAY_MS] {
        let mut cluster = Cluster::new();
        let (start, answer) = (ClusterTime(T), Some(ClusterTime(T)));
        let attempt = Attempt { start, answer, ..paid_attempt(&cluster.state, "+4930123", 60) };
        cluster.run(T, create_paid(1, attempt.clone()));
        cluster.step(T + 10_000, TimeStep::Set, to);
        let end = Some(AttemptEnd { at: ClusterTime(T + 44_000), cause: Cause::NormalClearing });
        let change = CallChange { attempts: vec![Attempt { end, ..attempt }], ..CallChange::default() };
        let cdr = cdrs(&cluster.run(T + 44_000, end_call(1, change))).remove(0);
        assert_eq!((cdr.billed_s, cdr.end, cdr.cost), (44, ClusterTime(to + 34_000), "0.10".parse().ok()));
    }
}

#[test]
fn a_step_neither_extends_nor_ends_a_lease_or_a_registration() {
    for to in [T + DAY_MS, T - DAY_MS] {
        let mut cluster = Cluster::new();
        let Command::Bind { node_epoch, mut binding, replaces } = bind("101", 1) else { panic!() };
        binding.expires = ClusterTime(T + 60_000);
        cluster.run(T, Command::Bind { node_epoch, binding, replaces });
        cluster.step(T, TimeStep::Set, to);
        assert_eq!(cluster.state.nodes.leases[&NodeId(1)].end(), ClusterTime(to + 1_800));
        cluster.run(T + 59_000, Command::Tick);
        assert_eq!(cluster.state.registrations.bindings().len(), 1);
        cluster.run(T + 60_000, Command::Tick);
        assert!(cluster.state.registrations.bindings().is_empty());
    }
}

#[test]
fn a_long_downtime_ends_no_month_and_ages_no_data_until_it_is_confirmed() {
    let mut cluster = Cluster::new();
    let rule: Retention = serde_json::from_str(r#"{"name": "cdrs", "keep": "30d"}"#).unwrap();
    cluster.run(T, configure(vec![ConfigChange::put("", rule)]));
    let month = T - 28 * DAY_MS..T + 2 * DAY_MS;
    cluster.open_periods(T, T + 1, month.clone());
    cluster.step(T, TimeStep::Downtime, T + 4 * DAY_MS);
    cluster.open_periods(T, T + 5 * DAY_MS, month.clone());
    assert_eq!(cluster.account().day.ends, ClusterTime(T + 5 * DAY_MS), "daily limits go on");
    assert_eq!(cluster.account().closed_months, []);
    assert_eq!(cluster.state.retention_ms(RetainedData::Cdrs), Some(34 * DAY_MS));

    cluster.step(T, TimeStep::Set, T + 4 * DAY_MS);
    cluster.open_periods(T, T + 5 * DAY_MS, month.end..month.end + 30 * DAY_MS);
    assert_eq!(cluster.account().closed_months.len(), 1);
    assert_eq!(cluster.state.retention_ms(RetainedData::Cdrs), Some(30 * DAY_MS));
}

#[test]
fn a_short_downtime_needs_no_confirmation() {
    let mut cluster = Cluster::new();
    cluster.step(T, TimeStep::Downtime, T + DOWNTIME_CONFIRMED_MAX_MS);
    assert_eq!(cluster.state.clock.confirmed(cluster.state.time), ClusterTime(T + 300_000));
}

#[test]
fn a_month_that_was_invoiced_early_is_not_closed_again() {
    let mut cluster = Cluster::new();
    let (december, january) = (T - 28 * DAY_MS..T + 2 * DAY_MS, T + 2 * DAY_MS..T + 33 * DAY_MS);
    cluster.open_periods(T, T + 1, december.clone());
    cluster.step(T, TimeStep::Set, T + 4 * DAY_MS);
    cluster.open_periods(T, T + 5 * DAY_MS, january.clone());
    assert_eq!(cluster.invoice(T).len(), 1);

    cluster.step(T, TimeStep::Set, T);
    cluster.open_periods(T, T + 1, december);
    assert_eq!(cluster.account().day.ends, ClusterTime(T + 1));
    cluster.open_periods(january.start, january.start + 1, january.clone());
    assert_eq!(cluster.account().closed_months, []);
    cluster.open_periods(january.end, january.end + 1, january.end..january.end + 28 * DAY_MS);
    let closed = &cluster.account().closed_months[0];
    assert_eq!(closed.from, ClusterTime(january.start));
}

#[test]
fn each_month_is_billed_once_and_in_time_after_a_long_step_back() {
    // Time runs ahead in month 3: to month 7, or to 7 and on to 8, whose invoice can be issued or still wait.
    for (ahead, is_invoiced, expected) in [
        (&[7][..], true, [3, 4, 5, 6, 7, 8, 9]),
        (&[7, 8][..], true, [3, 7, 4, 5, 6, 8, 9]),
        (&[7, 8][..], false, [3, 4, 5, 6, 7, 8, 9]),
    ] {
        let (mut cluster, mut billed) = (Cluster::new(), Vec::new());
        let plan = json!({"name": "basic", "currency": "GBP", "monthly": "1.00"});
        let plan: crate::config::Plan = serde_json::from_value(plan).unwrap();
        let mut tenant = cluster.state.tenant(ACME).unwrap().clone();
        tenant.account.as_mut().unwrap().plans = vec!["basic".into()];
        let changes = vec![ConfigChange::put("", plan), ConfigChange::tenant(tenant)];
        cluster.run(T, configure(changes));
        assert_eq!(cluster.open_due(T), 3);
        for month in ahead {
            cluster.step(T, TimeStep::Set, month * MONTH_MS + DAY_MS);
            assert_eq!(cluster.open_due(T), *month);
            billed.extend(if is_invoiced { cluster.invoice(T) } else { Vec::new() });
        }
        cluster.step(T, TimeStep::Set, T);
        assert_eq!(cluster.open_due(T), 4);
        assert_eq!(cluster.account().month_to_open(ClusterTime(T)), None);
        for month in 4..=10 {
            let is_skipped = billed.contains(&month);
            assert_eq!(cluster.open_due(month * MONTH_MS), month + u64::from(is_skipped));
            billed.extend(cluster.invoice(month * MONTH_MS));
        }
        assert_eq!(billed, expected);
        // Two thirds of month 3, and six whole months.
        assert_eq!(cluster.account().balance.to_string(), "43.333333");
    }
}
