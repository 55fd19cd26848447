//! A dry run of an old system's CDRs through `explain`, as if the tenant were active. Nothing is stored.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::Upload;
use tandem_api_core::idempotency::Repeatable;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Path, Query};
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::views::migration::{CdrRehearsalView, RehearsedCallView};
use tandem_api_core::workers::abandonable;
use tandem_sheets::old_cdrs::{self, OldCall, Tally};
use tandem_sheets::{ImportError, Mapping};
use tandem_state::config::{Extension, Number, Tenant};
use tandem_state::{Message, State, TenantId};
use utoipa::IntoParams;

/// An unknown number of more digits counts as an external one.
const INTERNAL_DIGITS_MAX: usize = 6;

const LISTED_DEFAULT: usize = 1_000;
const LISTED_MAX: usize = 10_000;
/// A shorter number is internal.
const EXTERNAL_DIGITS_MIN: usize = 7;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(rehearse), Access::OPERATOR, BodyLimit::Table, ListKind::No);
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct RehearsalOptions {
    /// Comma-separated mappings of a field to a column's header or number, such as `from=A party,to=3`. The fields are
    /// `from`, `to`, `answered` and `direction`.
    #[serde(default)]
    #[param(example = "from=src")]
    map: String,
    /// The most calls to list, up to 10,000. The default is 1,000. The counts always cover all rows.
    #[param(example = 100)]
    max_calls: Option<usize>,
}

/// Try a tenant's old CDRs
///
/// Explains each call of a CDR export of FusionPBX, Asterisk, FreePBX or 3CX (CSV, XLSX or ZIP) as if the tenant were
/// active now. Returns first the calls that were answered there, and would be refused here. It changes nothing.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/migration/rehearsal", tag = "migration",
    params(("tenant" = String, Path), RehearsalOptions), request_body(content = String, content_type = "text/csv"),
    responses((status = 200, body = CdrRehearsalView)))]
async fn rehearse(
    api: Shared,
    _: Repeatable,
    Path(tenant): Path<String>,
    Query(options): Query<RehearsalOptions>,
    Upload { session, bytes, .. }: Upload,
) -> Result<JsonResponse<CdrRehearsalView>, Problem> {
    let (id, _) = session.tenant(&tenant)?;
    let mapping = Mapping::parse(&options.map).map_err(ImportError::from)?;
    let listed = options.max_calls.unwrap_or(LISTED_DEFAULT);
    if listed > LISTED_MAX {
        return Err(Problem::bad_parameter("max_calls", format!("at most {LISTED_MAX} calls are listed")));
    }
    let (api, view) = (Api::clone(&api), tandem_state::commerce::as_if_active(&session.view, id));
    let done = abandonable(move |is_abandoned| {
        let cdrs = old_cdrs::read(&bytes, &mapping)?;
        run(&api, &NumberingPlan::of(&view, id), cdrs, listed, is_abandoned)
    });
    Ok(session.respond(done.await??))
}

fn run(
    api: &Api,
    plan: &NumberingPlan<'_>,
    cdrs: old_cdrs::OldCdrs,
    listed: usize,
    is_abandoned: &dyn Fn() -> bool,
) -> Result<CdrRehearsalView, Problem> {
    let mut view = CdrRehearsalView {
        layout: cdrs.layout.to_owned(),
        notes: Message::texts(&cdrs.notes),
        ..Default::default()
    };
    let mut distinct = BTreeMap::<Dialled<'_>, Tally>::new();
    for (call, tally) in &cdrs.calls {
        view.rows += tally.rows;
        let Some(call) = plan.resolve(call) else {
            view.skipped += tally.rows;
            continue;
        };
        let sum = distinct.entry(call).or_insert(Tally { rows: 0, answered: 0, ..*tally });
        *sum = Tally {
            line: sum.line.min(tally.line),
            rows: sum.rows + tally.rows,
            answered: sum.answered + tally.answered,
        };
    }
    view.call_count = distinct.len();
    let mut ranked = BTreeMap::new();
    for ((is_inbound, from, to), Tally { line, rows, answered }) in distinct {
        if is_abandoned() {
            return Err(Problem::timeout("the request has ended"));
        }
        let explained = api.switch.rehearse(plan.state, plan.tenant, (from, to), is_inbound);
        let explained =
            explained.ok_or_else(|| Problem::unavailable("this node does not handle calls; use another"))?;
        let (rank, result, count) = match explained.decision.cause.as_deref() {
            None | Some("not_registered") => (2, "routed", &mut view.routed),
            // The call that was picked up is long over.
            Some(_) if explained.steps.iter().any(|one| one.step == "pickup") => {
                (2, "routed", &mut view.routed)
            }
            Some(_) if answered == 0 => (1, "failed_before", &mut view.failed_before),
            Some(_) => (0, "refused", &mut view.refused),
        };
        *count += rows;
        let is_own = to.starts_with('*')
            || plan.state.extension(plan.tenant, to).is_some()
            || plan.state.find::<Number>(plan.tenant, to).is_some();
        // A refused call has no caller ID.
        let is_outbound = explained.steps.iter().any(|one| one.step == "caller_id")
            || (!is_own && to.len() > INTERNAL_DIGITS_MAX);
        let direction = match (is_inbound, is_outbound) {
            (true, _) => "inbound",
            (false, true) => "outbound",
            (false, false) => "internal",
        };
        let [direction, from, to, result] = [direction, from, to, result].map(str::to_owned);
        let (decision, steps) = (explained.decision, explained.steps);
        let call = RehearsedCallView { line, rows, answered, direction, from, to, result, decision, steps };
        ranked.insert((rank, Reverse(rows), line), call);
        if ranked.len() > listed {
            ranked.pop_last();
        }
    }
    Ok(CdrRehearsalView { calls: ranked.into_values().collect(), ..view })
}

/// Whether a call is inbound, its caller, and the dialled number.
type Dialled<'a> = (bool, &'a str, &'a str);

/// Finds the tenant's extensions and DIDs among the parties that an old system has logged.
struct NumberingPlan<'a> {
    state: &'a State,
    tenant: TenantId,
    /// The extension of each number and login.
    extensions: BTreeMap<&'a str, &'a str>,
    /// The DIDs by their last digits, which every format has.
    dids: BTreeMap<&'a str, Vec<&'a str>>,
}

fn last_digits(number: &str) -> Option<&str> {
    number.get(number.len().checked_sub(EXTERNAL_DIGITS_MIN)?..)
}

fn is_number(text: &str) -> bool {
    text.bytes().all(|b| b.is_ascii_digit() || b"+*#".contains(&b))
}

impl<'a> NumberingPlan<'a> {
    fn of(state: &'a State, tenant: TenantId) -> NumberingPlan<'a> {
        let (mut extensions, mut dids) = (BTreeMap::new(), BTreeMap::<_, Vec<_>>::new());
        for one in state.all_of::<Extension>(tenant) {
            for login in one.logins() {
                extensions.entry(login.username.as_str()).or_insert(one.number.as_str());
            }
            extensions.insert(one.number.as_str(), one.number.as_str());
        }
        for did in state.all_of::<Number>(tenant).filter(|one| one.number.starts_with('+')) {
            dids.entry(last_digits(&did.number).unwrap_or_default()).or_default().push(did.number.as_str());
        }
        NumberingPlan { state, tenant, extensions, dids }
    }

    fn did(&self, logged: &str) -> Option<&'a str> {
        let digits = logged.trim_start_matches(['+', '0']);
        self.dids.get(last_digits(logged)?)?.iter().copied().find(|did| did.ends_with(digits))
    }

    /// `None` for a row that is no call of this tenant.
    fn resolve(&self, call: &'a OldCall) -> Option<Dialled<'a>> {
        let is_own = |config: &Tenant| config.domain == call.domain || config.has_further_host(&call.domain);
        if !call.domain.is_empty() && !self.state.tenant(self.tenant).is_some_and(is_own) {
            return None;
        }
        let callers = || call.callers.iter().map(String::as_str);
        let dialled = || call.dialled.iter().map(String::as_str).filter(|to| is_number(to));
        let extension = callers().find_map(|one| self.extensions.get(one).copied());
        if let Some(extension) = extension.filter(|_| call.is_inbound != Some(true)) {
            return Some((false, extension, dialled().next()?));
        }
        let is_external = |one: &&str| is_number(one) && one.len() >= EXTERNAL_DIGITS_MIN;
        let external = callers().find(is_external);
        let unknown_extension = callers().find(|one| is_number(one)).filter(|_| external.is_none());
        match (call.is_inbound, unknown_extension) {
            (None | Some(false), Some(from)) => Some((false, from, dialled().next()?)),
            // The second leg of a forwarded call.
            (Some(false), None) => None,
            (None | Some(true), _) => {
                let to = dialled().find_map(|to| self.did(to)).or_else(|| dialled().next())?;
                Some((true, external.unwrap_or("anonymous"), to))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_row_is_matched_with_the_tenants_extensions_and_dids() {
        let (state, did) = (State::default(), "+442079460100");
        let (extensions, dids) = ([("101", "101"), ("desk", "101")].into(), [("9460100", vec![did])].into());
        let plan = NumberingPlan { state: &state, tenant: TenantId(1), extensions, dids };
        let cases = [
            ("desk 02079460100", "907700900123", None, Some((false, "101", "907700900123"))),
            ("carrier 07700900123", "s 02079460100", None, Some((true, "07700900123", did))),
            ("101 07700900123", "442079460100 101", Some(true), Some((true, "07700900123", did))),
            ("Restricted", "12129460100", Some(true), Some((true, "anonymous", "12129460100"))),
            ("555", "101", None, Some((false, "555", "101"))),
            ("07700900123", "07700900456", Some(false), None),
            ("101", "h", None, None),
        ];
        for (callers, dialled, is_inbound, expected) in cases {
            let words = |text: &str| text.split(' ').map(str::to_owned).collect();
            let call = OldCall {
                callers: words(callers),
                dialled: words(dialled),
                is_inbound,
                domain: String::new(),
            };
            assert_eq!(plan.resolve(&call), expected, "{callers}");
        }
    }
}
