//! The effect of configuration changes on recent calls (decision 0220). This module chooses the CDRs and the reader's
//! view of money. The switch replays them, at low priority and within the client's share.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Instant;

use tandem_cluster::archive::{Archive, ArchiveError, CdrQuery};
use tandem_state::billing::rates::Rates;
use tandem_state::config::{ConfigChange, Kind, UserRole};
use tandem_state::{Cdr, ClusterTime, FileHash, Message, State, TenantId, message};

use crate::api::Api;
use crate::problem::Problem;
use crate::session::Session;
use crate::time::parse_rfc3339;
use crate::views::ImpactView;
use crate::workers::{self, Priority, yielding};

/// Four weeks, which the switch maps onto the weeks after the change.
const REPLAYED_MS: u64 = 28 * 24 * 3_600_000;
const CDRS_MAX: usize = 100_000;
const PAGE: usize = 1_000;
/// For more tenants than this, one scan of all CDRs is faster than one for each.
const SCANS_MAX: usize = 50;
const AHEAD_MS_MAX: u64 = 5 * 366 * 24 * 3_600_000;

/// The reader of the result.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Viewer {
    Operator,
    Reseller,
    /// Sees neither money nor trunks.
    Tenant,
}

/// The input of [`crate::switch::Switch::impact`].
pub struct Trial<'a> {
    pub before: &'a State,
    pub after: &'a State,
    /// The files of the new rate deck versions in `after`.
    pub rates: &'a [(FileHash, Arc<Rates>)],
    pub at: ClusterTime,
    pub viewer: Viewer,
    pub cdrs: &'a mut dyn Iterator<Item = Cdr>,
    /// Whether one of the provider's own resources changes.
    pub is_of_provider: bool,
    /// Whether the replay must stop.
    pub is_over: &'a dyn Fn() -> bool,
    /// Whether the search for losses must stop. It runs first, and leaves half of the time to the replay.
    pub is_half_over: &'a dyn Fn() -> bool,
}

/// A state with changes that are not committed.
#[derive(Debug)]
pub struct Draft {
    after: State,
    /// The tenants whose calls the changes can affect. `None` for all.
    tenants: Option<BTreeSet<TenantId>>,
    rates: Vec<(FileHash, Arc<Rates>)>,
}

impl Draft {
    /// `after` is `before` with the changes.
    pub fn new(before: &State, after: State, changes: impl Iterator<Item = ConfigChange>) -> Draft {
        let mut tenants = Some(BTreeSet::new());
        for change in changes {
            let (owner, kind, key) = change.subject();
            let name = if kind == Kind::Tenant { key } else { owner };
            let Some(known) = tenants.as_mut().filter(|_| !name.is_empty()) else {
                tenants = None;
                break;
            };
            known.extend(before.tenant_by_name(name).map(|(id, _)| id));
            known.extend(before.resold_by(name).map(|(id, _)| id).filter(|_| kind == Kind::Tenant));
        }
        Draft { after, tenants, rates: Vec::new() }
    }

    /// Fails if `apply` would refuse the changes.
    pub fn of(session: &Session, changes: Vec<ConfigChange>) -> Result<Draft, Problem> {
        let after = crate::warnings::report(session, &session.view).preview(changes.iter())?;
        Ok(Draft::new(&session.view, after, changes.into_iter()))
    }

    /// Adds the files of new rate deck versions.
    pub fn with_rates(self, rates: Vec<(FileHash, Arc<Rates>)>) -> Draft {
        Draft { rates, ..self }
    }

    /// The effect on the calls that the session may see, from `at` on or from now on.
    pub async fn impact(
        self,
        api: &Api,
        session: &Session,
        at: Option<ClusterTime>,
    ) -> Result<ImpactView, Problem> {
        let (own, session) = (api.clone(), session.clone());
        let deadline = Instant::now() + api.limits.request_timeout * 2 / 3;
        let replay = move || self.replay(&own, &session, at, deadline);
        workers::run_paced(&api.pools.list_searches, Priority::Low, replay).await?
    }

    fn replay(
        self,
        api: &Api,
        session: &Session,
        at: Option<ClusterTime>,
        deadline: Instant,
    ) -> Result<ImpactView, Problem> {
        let (before, now) = (&*session.view, api.cluster.now());
        let all = || before.index().by_name.values().copied().collect();
        let is_of_provider = self.tenants.is_none();
        let mut tenants: BTreeSet<TenantId> = self.tenants.unwrap_or_else(all);
        tenants.retain(|tenant| session.can_see_tenant(*tenant));
        let (archive, failure) = (api.cluster.archive(), Cell::new(None));
        let since = ClusterTime(now.0.saturating_sub(REPLAYED_MS));
        let scans: Vec<Option<TenantId>> =
            if tenants.len() > SCANS_MAX { vec![None] } else { tenants.iter().copied().map(Some).collect() };
        // Each scan gets what the earlier ones have left, in equal parts.
        let (left, is_capped) = (Cell::new(CDRS_MAX), Cell::new(false));
        let mut cdrs = scans.iter().enumerate().flat_map(|(done, tenant)| {
            let (share, left, is_capped) = (left.get() / (scans.len() - done), &left, &is_capped);
            let query = CdrQuery { tenant: *tenant, since: Some(since), limit: PAGE, ..CdrQuery::default() };
            let wanted = pages(&archive, query, &failure).take_while(move |_| Instant::now() < deadline);
            let wanted = wanted.flatten().filter(|cdr| tenants.contains(&cdr.tenant)).enumerate();
            wanted.map_while(move |(count, cdr)| {
                is_capped.set(is_capped.get() || count == share);
                left.set(left.get().saturating_sub(usize::from(count < share)));
                (count < share).then_some(cdr)
            })
        });
        let is_after = |time| {
            yielding::step();
            Instant::now() > time
        };
        let halfway = Instant::now() + deadline.saturating_duration_since(Instant::now()) / 2;
        let (at, viewer) = (at.unwrap_or(now).max(now), Viewer::of(session));
        let trial = Trial {
            before,
            after: &self.after,
            rates: &self.rates,
            at,
            viewer,
            cdrs: &mut cdrs,
            is_of_provider,
            is_over: &|| is_after(deadline),
            is_half_over: &|| is_after(halfway),
        };
        let impact = api.switch.impact(trial);
        let mut impact = impact
            .ok_or_else(|| Problem::unavailable("this node does not handle calls; use another node"))?;
        if let Some(error) = failure.take() {
            return Err(error.into());
        }
        impact.note_messages.extend(is_capped.get().then(|| {
            message!(
                latest_cdrs_only(most = CDRS_MAX),
                "only the latest calls were tried, from up to {most} CDRs"
            )
        }));
        metrics::counter!("tandem_impact_calls_total").increment(impact.calls_tried);
        Ok(ImpactView { notes: Message::texts(&impact.note_messages), ..impact })
    }
}

/// The pages of a query, until one fails.
fn pages<'a>(
    archive: &'a Archive,
    first: CdrQuery,
    failure: &'a Cell<Option<ArchiveError>>,
) -> impl Iterator<Item = Vec<Cdr>> + 'a {
    let mut next = Some(first);
    std::iter::from_fn(move || {
        let query = next.take()?;
        let page = archive.cdrs(&query).map_err(|error| failure.set(Some(error))).ok()?;
        next = page.next_cursor.map(|cursor| CdrQuery { cursor: Some(cursor), ..query });
        Some(page.items)
    })
}

impl Viewer {
    fn of(session: &Session) -> Viewer {
        match (session.identity.role, session.identity.limited_to) {
            (_, Some(role)) if role != UserRole::Billing => Viewer::Tenant,
            (UserRole::Operator, _) => Viewer::Operator,
            (UserRole::Reseller, _) => Viewer::Reseller,
            _ => Viewer::Tenant,
        }
    }
}

/// The effect of changes that the session may make.
pub async fn of_changes(
    api: &Api,
    session: &Session,
    changes: Vec<ConfigChange>,
    at: Option<ClusterTime>,
) -> Result<ImpactView, Problem> {
    let own = session.clone();
    workers::blocking(move || Draft::of(&own, changes)).await??.impact(api, session, at).await
}

/// Parses the time from which a change applies.
pub fn parse_start(api: &Api, text: Option<&str>) -> Result<Option<ClusterTime>, Problem> {
    let parse = |text| parse_rfc3339(text).filter(|at| at.since_ms(api.cluster.now()) <= AHEAD_MS_MAX);
    let bad = || {
        Problem::bad_parameter(
            "at",
            "expected an RFC 3339 time up to five years ahead, such as 2027-04-01T00:00:00Z",
        )
    };
    text.map(|text| parse(text).ok_or_else(bad)).transpose()
}
