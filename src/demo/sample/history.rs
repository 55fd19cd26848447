//! Replays the sample provider's days since the start of last month: calls, weekly top-ups and the monthly invoices.

use anyhow::Context;
use jiff::civil::{Date, Weekday};
use jiff::tz::TimeZone;
use jiff::{Timestamp, ToSpan};
use serde_json::Value;
use tandem_state::billing::money::Money;
use tandem_state::emergency::registration::{DidAddress, RegistrationStage};
use tandem_state::queues::QueueAction;
use tandem_state::survival::SurvivalAction;
use tandem_state::{Cdr, ClusterTime, Command, EntryKind, NewEntry, Principal};

use super::call_centre::CallCentre;
use super::calls::CallMaker;
use super::messages::Messages;
use super::past_node::PastNode;
use crate::demo::layout::Layout;

/// The sample user who enters the top-ups.
pub(super) const OPERATOR: &str = "olivia@provider.example";
/// The time zone of all sample customers.
const ZONE: &str = "Europe/London";
const CALL_CENTRE_DAYS: usize = 31;
const MINUTE_MS: u64 = 60_000;
const HOUR_MS: u64 = 60 * MINUTE_MS;
/// How far the replay ends before the real time. Cluster time must never be ahead, because it cannot go back.
const MARGIN_MS: u64 = 20_000;

/// The relative number of calls in each hour of a day.
const OFFICE_HOURS: [u32; 24] = [0, 0, 0, 0, 0, 0, 0, 1, 5, 12, 15, 14, 8, 9, 13, 12, 9, 4, 1, 0, 0, 0, 0, 0];
const ALL_HOURS: [u32; 24] = [2, 1, 1, 1, 1, 2, 3, 6, 9, 7, 5, 5, 6, 5, 5, 7, 8, 9, 8, 6, 5, 4, 4, 3];

struct Customer {
    tenant: &'static str,
    /// The typical number of calls on a weekday, and on a Saturday or Sunday.
    calls: (u32, u32),
    hours: [u32; 24],
    /// The balance in pounds that the customer restores every Monday.
    balance: i64,
}

/// The dentist stays below its low balance threshold, so that the dashboard has an alert.
const CUSTOMERS: [Customer; 5] = [
    Customer { tenant: "acme", calls: (34, 2), hours: OFFICE_HOURS, balance: 100 },
    Customer { tenant: "city-cabs-sample", calls: (24, 28), hours: ALL_HOURS, balance: 150 },
    Customer { tenant: "harbour-dental-sample", calls: (12, 0), hours: OFFICE_HOURS, balance: 40 },
    Customer { tenant: "oak-legal-sample", calls: (16, 0), hours: OFFICE_HOURS, balance: 100 },
    Customer { tenant: "bright-telecom-sample", calls: (0, 0), hours: OFFICE_HOURS, balance: 200 },
];
/// Customers pay in multiples of ten pounds.
const POUND: i64 = 1_000_000;
const PAYMENT_STEP: i64 = 10 * POUND;

/// Applies the configuration `files` to the first node's new cluster, and gives it a history up to now.
pub(super) async fn write(layout: &Layout, token: &str, files: &[Value]) -> anyhow::Result<()> {
    let (zone, now) = (TimeZone::get(ZONE)?, Timestamp::now());
    let today = now.to_zoned(zone.clone()).date();
    let first = today.first_of_month().checked_sub(1.month())?;
    let days: Vec<Date> = first.series(1.day()).take_while(|day| *day <= today).collect();
    let end = ClusterTime(u64::try_from(now.as_millisecond())?.saturating_sub(MARGIN_MS));
    // Plans that begin before the month are invoiced in full.
    let node = PastNode::start(layout, ClusterTime(midnight(first, &zone)?.0 - HOUR_MS)).await?;
    node.apply(layout, token, files).await?;
    confirm_addresses(&node).await?;
    let view = node.cluster.view();
    let mut maker = CallMaker::new(&view, node.cluster.node_id());
    let messages = Messages::new(&mut maker, end)?;
    let mut cdrs = messages.cdrs();
    for day in &days {
        cdrs.extend(calls_of_day(&mut maker, *day, midnight(*day, &zone)?));
    }
    let (acme, _) = view.tenant_by_name("acme").context("the sample has no tenant acme")?;
    let mut centre = CallCentre::new(acme);
    for day in days.iter().rev().take(CALL_CENTRE_DAYS).rev().filter(|day| !is_weekend(**day)) {
        centre.add_day(&mut maker, midnight(*day, &zone)?);
    }
    cdrs.append(&mut centre.cdrs);
    // The invented shifts are the agents' only time.
    node.commit_all(centre.logins(false)).await?;
    cdrs.sort_by_key(|cdr| cdr.end);
    for day in days {
        let evening = ClusterTime(midnight(day.tomorrow()?, &zone)?.0 - MINUTE_MS).min(end);
        let later = cdrs.split_off(cdrs.partition_point(|cdr| cdr.end <= evening));
        replay_day(&node, day, evening, std::mem::replace(&mut cdrs, later)).await?;
        let log = centre.log.extract_if(.., |record| record.at <= evening).collect();
        node.commit_all(vec![QueueAction::Archive(log).of(acme)]).await?;
    }
    node.commit_all(centre.logins(true)).await?;
    messages.store(&node).await?;
    node.commit(Principal::Token(OPERATOR.to_owned()), SurvivalAction::Allow(true).into()).await?;
    node.cluster.shutdown().await;
    Ok(())
}

/// Confirms that the carriers have the customers' emergency addresses, which is an operator's task.
async fn confirm_addresses(node: &PastNode) -> anyhow::Result<()> {
    let view = node.cluster.view();
    let dids = view.index().by_name.values().flat_map(|tenant| DidAddress::unregistered(&view, *tenant));
    let confirm =
        |did: DidAddress<'_>| Command::RegisterAddress(Box::new(did.report(RegistrationStage::Registered)));
    let commands: Vec<Command> = dids.map(confirm).collect();
    for command in commands {
        node.commit(Principal::Token(OPERATOR.to_owned()), command).await?;
    }
    Ok(())
}

fn midnight(day: Date, zone: &TimeZone) -> anyhow::Result<ClusterTime> {
    Ok(ClusterTime(u64::try_from(day.to_zoned(zone.clone())?.timestamp().as_millisecond())?))
}

fn is_weekend(day: Date) -> bool {
    matches!(day.weekday(), Weekday::Saturday | Weekday::Sunday)
}

fn calls_of_day(maker: &mut CallMaker<'_>, day: Date, midnight: ClusterTime) -> Vec<Cdr> {
    let mut cdrs = Vec::new();
    for customer in &CUSTOMERS {
        let typical = if is_weekend(day) { customer.calls.1 } else { customer.calls.0 };
        for _ in 0..typical * maker.random.between(75, 126) / 100 {
            let hour = maker.random.weighted(customer.hours.into_iter().zip(0_u64..)).unwrap_or(0);
            let start = midnight.plus_ms(hour * HOUR_MS + u64::from(maker.random.between(0, 3_600_000)));
            cdrs.extend(maker.call(customer.tenant, start));
        }
    }
    cdrs
}

/// Books a day's calls at its end. The calls come after the new period and before the last month's invoices.
async fn replay_day(node: &PastNode, day: Date, evening: ClusterTime, cdrs: Vec<Cdr>) -> anyhow::Result<()> {
    node.advance_to(evening).await?;
    tandem_jobs::open_due_periods(&node.cluster).await?;
    node.commit_all(cdrs.into_iter().map(|cdr| Command::Salvage { cdr: Box::new(cdr) }).collect()).await?;
    tandem_jobs::issue_due_invoices(&node.cluster).await?;
    if day.weekday() == Weekday::Monday {
        for customer in &CUSTOMERS {
            top_up(node, customer).await?;
        }
    }
    Ok(())
}

async fn top_up(node: &PastNode, customer: &Customer) -> anyhow::Result<()> {
    let view = node.cluster.view();
    let Some((tenant, _)) = view.tenant_by_name(customer.tenant) else { return Ok(()) };
    let balance = view.billing.accounts().get(&tenant).map_or(0, |account| account.balance.0);
    let steps = (customer.balance * POUND - balance + PAYMENT_STEP - 1) / PAYMENT_STEP;
    if steps <= 0 {
        return Ok(());
    }
    let (amount, reason) = (Money(steps * PAYMENT_STEP), "Bank transfer (sample)".to_owned());
    let entry = NewEntry { kind: EntryKind::TopUp, amount, cdr: String::new(), reason };
    node.commit(Principal::Token(OPERATOR.to_owned()), Command::PostEntry { tenant, entry }).await
}
