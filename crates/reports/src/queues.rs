//! The call centre's reports: what a record of the queue log adds to which row.

mod totals;

use std::collections::BTreeMap;
use std::ops::Range;

use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::TimeZone;
use serde::Deserialize;
use tandem_encoding::encode;
use tandem_state::config::Queue;
use tandem_state::queues::log::{QueueEntry, QueueRecord};
use tandem_state::{ClusterTime, Common, TenantId};
use utoipa::ToSchema;

use crate::periods::{DAY_MS, HOUR_MS, period_key};

pub use totals::{QueueReportRow, QueueTotals};

/// The first byte of the rollups' keys.
pub const ROLLUPS: u8 = b'D';

/// The grouping of a report's rows. `hour` is the hour of the day.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum QueuesBy {
    #[default]
    Queue,
    Agent,
    Hour,
    Number,
    Outcome,
    Day,
    Total,
}

impl QueuesBy {
    /// The time that one rollup covers. Every time zone's offset is a multiple of a quarter of an hour.
    pub fn grain(self) -> u64 {
        if matches!(self, QueuesBy::Hour | QueuesBy::Day) { HOUR_MS / 4 } else { DAY_MS }
    }

    /// The start of the keys of one grain's rollups. The encoded queue and [`QueuesBy::value_in`] follow.
    pub fn rollup_key(self, tenant: TenantId, start: u64) -> Vec<u8> {
        let dimension = match self {
            QueuesBy::Agent => b'a',
            QueuesBy::Number => b'n',
            QueuesBy::Outcome => b'o',
            QueuesBy::Queue | QueuesBy::Hour | QueuesBy::Day | QueuesBy::Total => b'q',
        };
        period_key([ROLLUPS, dimension], self.grain(), tenant, start)
    }

    /// A record's queue, and its group within that. `None` if this grouping leaves the record out.
    fn value_in(self, record: &QueueRecord) -> Option<(&str, &str)> {
        let call = match &record.entry {
            QueueEntry::Call(call) => call,
            QueueEntry::Missed(queue) => return (self == QueuesBy::Agent).then_some((queue, &record.agent)),
            QueueEntry::Presence { .. } | QueueEntry::Note(_) => return None,
        };
        let value = match self {
            QueuesBy::Agent | QueuesBy::Outcome if !call.result.is_answered() => return None,
            QueuesBy::Agent => &record.agent,
            QueuesBy::Outcome => &call.outcome,
            QueuesBy::Number => &call.dialled,
            QueuesBy::Queue | QueuesBy::Hour | QueuesBy::Day | QueuesBy::Total => "",
        };
        Some((&call.queue, value))
    }
}

/// Adds a record to the rollups, by their keys.
pub fn roll_up(record: &QueueRecord, rollups: &mut BTreeMap<Vec<u8>, QueueTotals>) {
    let (totals, at) = (QueueTotals::of(record), record.counted_at().0);
    for by in [QueuesBy::Queue, QueuesBy::Agent, QueuesBy::Hour, QueuesBy::Number, QueuesBy::Outcome] {
        let Some((queue, value)) = by.value_in(record) else { continue };
        let group = encode(&(queue.to_owned(), value.to_owned()));
        rollups
            .entry([by.rollup_key(record.tenant, at - at % by.grain()), group].concat())
            .or_default()
            .add(&totals);
    }
}

/// Selects a report, or the calls behind one of its rows.
#[derive(Debug, Clone)]
pub struct QueueQuery {
    pub tenant: TenantId,
    pub period: Range<ClusterTime>,
    pub by: QueuesBy,
    /// Empty for all.
    pub queues: Vec<String>,
    pub zone: TimeZone,
}

impl QueueQuery {
    /// All queues, in the tenant's time zone.
    pub fn new(common: &Common, tenant: TenantId, period: Range<ClusterTime>, by: QueuesBy) -> QueueQuery {
        let zone = common.tenant(tenant).and_then(|own| TimeZone::get(&own.timezone).ok());
        QueueQuery { tenant, period, by, queues: Vec::new(), zone: zone.unwrap_or(TimeZone::UTC) }
    }

    pub fn local(&self, at: ClusterTime) -> DateTime {
        let at = i64::try_from(at.0).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
        self.zone.to_datetime(at.unwrap_or_default())
    }

    /// The key of the row in which a call or a missed offer counts, if it counts.
    pub fn key_of(&self, record: &QueueRecord) -> Option<String> {
        self.key(record.counted_at(), self.by.value_in(record)?)
    }

    fn key(&self, at: ClusterTime, (queue, value): (&str, &str)) -> Option<String> {
        let is_selected = self.queues.is_empty() || self.queues.iter().any(|one| one == queue);
        (is_selected && self.period.contains(&at)).then(|| match self.by {
            QueuesBy::Queue => queue.to_owned(),
            QueuesBy::Hour => format!("{:02}", self.local(at).hour()),
            QueuesBy::Day => self.local(at).date().to_string(),
            QueuesBy::Agent | QueuesBy::Number | QueuesBy::Outcome | QueuesBy::Total => value.to_owned(),
        })
    }
}

/// A report while its records are added.
#[derive(Debug)]
pub struct QueueReport<'a> {
    query: &'a QueueQuery,
    rows: BTreeMap<String, QueueTotals>,
}

impl<'a> QueueReport<'a> {
    pub fn new(query: &'a QueueQuery) -> QueueReport<'a> {
        QueueReport {
            query,
            rows: (query.by == QueuesBy::Total).then(Default::default).into_iter().collect(),
        }
    }

    pub fn add(&mut self, record: &QueueRecord) {
        if let Some(key) = self.query.key_of(record) {
            self.rows.entry(key).or_default().add(&QueueTotals::of(record));
        }
        let (QueuesBy::Agent, QueueEntry::Presence { length_ms, pause }) = (self.query.by, &record.entry)
        else {
            return;
        };
        let (period, from) = (&self.query.period, ClusterTime(record.at.0.saturating_sub(*length_ms)));
        if let within_ms @ 1.. = record.at.min(period.end).since_ms(from.max(period.start)) {
            self.rows.entry(record.agent.clone()).or_default().add_time(within_ms, pause.as_deref());
        }
    }

    /// Adds a rollup that lies within the period.
    pub fn add_rollup(
        &mut self,
        start: ClusterTime,
        (queue, value): &(String, String),
        totals: &QueueTotals,
    ) {
        if let Some(key) = self.query.key(start, (queue, value)) {
            self.rows.entry(key).or_default().add(totals);
        }
    }

    /// The rows, by their keys. An agent's time is of all queues, so an agent of other queues alone is left out.
    pub fn rows(self, common: &Common) -> Vec<QueueReportRow> {
        let QueueQuery { tenant, by, queues, .. } = self.query;
        let queue = |name: &str| common.find::<Queue>(*tenant, name);
        let is_shown = |(key, totals): &(String, QueueTotals)| {
            let is_member = || queues.iter().filter_map(|name| queue(name)).any(|one| one.has_agent(key));
            *by != QueuesBy::Agent || queues.is_empty() || totals.offered() > 0 || is_member()
        };
        let row = |(key, totals): (String, QueueTotals)| {
            let name = match by {
                QueuesBy::Queue => queue(&key).map(Queue::label),
                QueuesBy::Agent => common.extension(*tenant, &key).map(|own| own.name.as_str()),
                _ => None,
            };
            let name = name.filter(|name| !name.is_empty()).unwrap_or(&key).to_owned();
            QueueReportRow { key, name, ..totals.row() }
        };
        self.rows.into_iter().filter(is_shown).map(row).collect()
    }
}
