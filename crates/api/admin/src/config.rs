//! Exports, applies and checks the replicated configuration as a whole, as `tandem export` and `tandem apply` do.

mod paths;

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{JsonRequest, execute};
use tandem_api_core::config_edge::HostEnv;
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::impact::{self, Draft};
use tandem_api_core::media_file::references;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Path, Query};
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::ImpactView;
use tandem_api_core::views::changes::FieldChange;
use tandem_api_core::warnings::report;
use tandem_state::bounds::CHANGES_MAX;
use tandem_state::config::apply_file::ApplyFile;
use tandem_state::config::diff::plan_packed;
use tandem_state::config::history::RecordedChange;
use tandem_state::config::packed::PackedChange;
use tandem_state::config::{AnyResource, ConfigChange, ReferenceReport, Tenant};
use tandem_state::emergency::setup;
use tandem_state::{Command, Message, Reply, State, TenantId};
use utoipa::{IntoParams, ToSchema};

/// Maximum encoded size of one command's changes. A larger Raft entry would delay the heartbeats behind it.
const PART_BYTES: usize = 1024 * 1024;
/// The most changes in a command of a file that is written in parts. Each takes about a kilobyte when it is unpacked.
const WRITTEN_AT_ONCE: usize = 2_000;
/// The number of changes that are unpacked together for a check.
const CHECKED_AT_ONCE: usize = 256;
/// The most fields whose values a response has.
const FIELDS_MAX: usize = 1_000;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(dangling), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
    table.route(handler!(export), Access::OPERATOR, BodyLimit::None, ListKind::No);
    table.route(handler!(apply), Access::OPERATOR, BodyLimit::Bulk, ListKind::No);
}

/// Options for applying a configuration.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ApplyOptions {
    /// Report the changes without making them.
    #[serde(default)]
    dry_run: bool,
    /// Also delete the entries that are missing from each list in the file. Fails if one of them has active calls.
    #[serde(default)]
    prune: bool,
    /// With `dry_run`: replay recent calls against the changes, and report the effect.
    #[serde(default)]
    impact: bool,
    /// With `impact`: when the changes would take effect (RFC 3339). If omitted, now.
    #[param(format = DateTime)]
    at: Option<String>,
}

/// The changes that an apply file made, or would make.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub(crate) struct AppliedView {
    /// Changes. One line for each change. Empty if the configuration already matches.
    /// Example: `["+ extension acme/101"]`.
    changes: Vec<String>,
    /// Fields. The old and new values in the resources that exist already, up to 1,000. Omitted if there is none, and
    /// for a request with an `Idempotency-Key`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    fields: Vec<FieldChange>,
    /// Dry run. The changes were only reported, not made.
    dry_run: bool,
    /// Warnings. One line for each reference that the changes leave without a target. Omitted if there is none.
    /// Example: `["device acme/001565aabbcc: keys names 109, which is not an extension"]`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<String>,
    /// Impact. The effect on recent calls, if the request has asked for it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    impact: Option<ImpactView>,
}

/// The references in a tenant's configuration that lead nowhere.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct WarningsView {
    /// Warnings. One line for each reference that leads nowhere.
    /// Example: `["device acme/001565aabbcc: keys names 109, which is not an extension"]`.
    warnings: Vec<String>,
    /// Warning messages. `warnings`, each with its code and parameters.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    warning_messages: Vec<Message>,
}

/// List references that lead nowhere
///
/// Checks the numbers in the tenant's forwards, speed dials, BLF keys, call flows, dial-out lists and scheduled calls,
/// its settings for emergency calls, and whether the public holidays of its holiday lists run out.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/warnings", tag = "config",
    params(("tenant" = String, Path), ReadConsistency), responses((status = 200, body = WarningsView)))]
pub(crate) async fn dangling(
    session: Session,
    Path(tenant): Path<String>,
) -> Result<JsonResponse<WarningsView>, Problem> {
    let (id, _) = session.tenant(&tenant)?;
    let mut warnings = report(&session, &session.view).dangling(id);
    warnings.extend(setup::warnings(&session.view, id));
    warnings.extend(tandem_state::hours::warnings(&session.view, id));
    Ok(session.respond(WarningsView { warnings: Message::texts(&warnings), warning_messages: warnings }))
}

/// Options for exporting the configuration.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct ExportOptions {
    /// Include clear-text secrets, such as trunk passwords and device secrets.
    #[serde(default)]
    with_secrets: bool,
}

/// Export the configuration
///
/// Returns the configuration as an apply file, with digests in place of SIP passwords. It has password hashes and
/// conference PINs also without `with_secrets`, so keep it private.
#[utoipa::path(get, path = "/v1/config", tag = "config", params(ExportOptions, ReadConsistency),
    responses((status = 200, body = ApplyFile)))]
pub(crate) async fn export(
    session: Session,
    Query(options): Query<ExportOptions>,
) -> Result<JsonResponse<ApplyFile>, Problem> {
    Ok(session.respond(session.view.export_config(options.with_secrets)))
}

/// Apply a configuration
///
/// Makes the configuration match the apply file, atomically.
///
/// More than 1 MiB of changes is validated as a whole and then written in parts, and does not accept an
/// `Idempotency-Key`. If a part fails, the error says how many were written. Apply the same file again to finish.
#[utoipa::path(post, path = "/v1/config", tag = "config", params(ApplyOptions), request_body = ApplyFile,
    responses((status = 200, body = AppliedView)))]
pub(crate) async fn apply(
    api: Shared,
    Query(options): Query<ApplyOptions>,
    JsonRequest { session, key, body: file }: JsonRequest<ApplyFile>,
) -> Result<JsonResponse<AppliedView>, Problem> {
    if (options.impact && !options.dry_run) || (options.at.is_some() && !options.impact) {
        return Err(Problem::bad_parameter("impact", "impact needs dry_run=true, and at needs impact=true"));
    }
    let at = impact::parse_start(&api, options.at.as_deref())?;
    let (view, prune) = (Arc::clone(&session.view), options.prune);
    let planned = tokio::task::spawn_blocking(move || {
        plan_changes(&file, &view, prune).map_err(|problem| paths::locate(problem, &file))
    })
    .await;
    let ApplyPlan { lines, mut fields, mut warnings, busy, parts, draft } =
        planned.map_err(|_| Problem::internal())??;
    let mut of_crms = Vec::new();
    let batches: Vec<&[PackedChange]> = parts.iter().flat_map(|part| part.chunks(CHECKED_AT_ONCE)).collect();
    for batch in batches {
        let changes = unpack(batch);
        warnings.extend(Message::texts(&tandem_api_core::guards::warnings(&session, changes.iter())));
        references::check_changes(&api, &session.view, &changes).await?;
        tandem_api_core::resources::printable::check_changes(&session.view, &changes).await?;
        of_crms.extend(changes.into_iter().filter(is_of_crm));
        tokio::task::yield_now().await;
    }
    tandem_api_core::resources::crm_check::check_changes(&session.view, &of_crms)?;
    if options.dry_run || (parts.is_empty() && key.is_none()) {
        let impact = match draft {
            _ if !options.impact => None,
            Some(draft) => Some(draft.impact(&api, &session, at).await?),
            None => return Err(with_active_calls(&busy)),
        };
        return Ok(session.respond(AppliedView {
            changes: lines,
            fields,
            dry_run: options.dry_run,
            warnings,
            impact,
        }));
    }
    if !busy.is_empty() {
        return Err(with_active_calls(&busy));
    }
    if parts.len() > 1 {
        if key.is_some() {
            let detail = "omit Idempotency-Key: a file this large is written in parts, and is safe to resend";
            return Err(Problem::bad_parameter("Idempotency-Key", detail));
        }
        // Spawned, so that all parts are written even if the client disconnects.
        let written = tokio::spawn(async move { write(&api, &session, parts).await }).await;
        let position = written.map_err(|_| Problem::internal())??;
        return Ok(JsonResponse::ok(
            position,
            AppliedView { changes: lines, fields, dry_run: false, warnings, impact: None },
        ));
    }
    let keyed = key.is_some();
    fields.retain(|_| !keyed);
    let changes = parts.first().map(|part| unpack(part)).unwrap_or_default();
    let done = execute(&api, &session, key, Command::Configure { changes }).await?;
    let changes = match done.reply {
        // With an idempotency key, return the stored reply, so that a retry gets the same response.
        Reply::Configured(names) if keyed => names,
        Reply::Configured(_)
        | Reply::Done
        | Reply::Bound(_)
        | Reply::Created(_)
        | Reply::Placed(_)
        | Reply::SmsQueued(_)
        | Reply::Response(_)
        | Reply::Ended(_)
        | Reply::Entered(..) => lines,
    };
    Ok(JsonResponse::ok(
        done.position,
        AppliedView { changes, fields, dry_run: false, warnings, impact: None },
    ))
}

fn with_active_calls(busy: &[String]) -> Problem {
    let detail = format!("cannot delete resources that have active calls: {}", busy.join(", "));
    Problem::new(tandem_api_core::problem::ErrorCode::ActiveCalls, detail)
}

/// The changes that an apply file would make.
struct ApplyPlan {
    lines: Vec<String>,
    fields: Vec<FieldChange>,
    warnings: Vec<String>,
    busy: Vec<String>,
    /// The changes in a valid order, grouped into one part per command.
    parts: Vec<Vec<PackedChange>>,
    /// `None` if active calls keep the changes from being tried.
    draft: Option<Draft>,
}

fn unpack(changes: &[PackedChange]) -> Vec<ConfigChange> {
    let mut unpacked = Vec::with_capacity(changes.len());
    unpacked.extend(changes.iter().filter_map(PackedChange::unpack));
    unpacked
}

/// A CRM is checked against its template, which can be anywhere in the file.
fn is_of_crm(change: &ConfigChange) -> bool {
    matches!(change, ConfigChange::Put { resource: AnyResource::Crm(_) | AnyResource::CrmTemplate(_), .. })
}

/// Plans and validates the changes. This may compute thousands of digests, so run it on the blocking pool.
fn plan_changes(file: &ApplyFile, view: &State, prune: bool) -> Result<ApplyPlan, Problem> {
    let plan = plan_packed(file, view, prune, &HostEnv)?;
    let mut parts: Vec<Vec<PackedChange>> = Vec::new();
    let mut bytes = PART_BYTES;
    for change in plan.changes {
        let more = change.size();
        match parts.last_mut() {
            Some(part) if bytes + more <= PART_BYTES && part.len() < CHANGES_MAX => part.push(change),
            _ => {
                parts.push(vec![change]);
                bytes = 0;
            }
        }
        bytes += more;
    }
    if parts.len() > 1 {
        parts = parts.iter().flat_map(|part| part.chunks(WRITTEN_AT_ONCE)).map(<[_]>::to_vec).collect();
    }
    let changes = || parts.iter().flatten().filter_map(PackedChange::unpack);
    let preview = ReferenceReport { state: view, is_for_operator: true }.preview(changes());
    let (warnings, draft) = match preview {
        Ok(after) => {
            let mut warnings =
                ReferenceReport { state: &after, is_for_operator: true }.warnings(view, changes());
            let of_tenants = emergency_warnings(file, view, &after).filter(|one| !warnings.contains(one));
            warnings.extend(of_tenants.take(EMERGENCY_WARNINGS_MAX).collect::<Vec<_>>());
            let warnings = Message::texts(&warnings).into_iter().chain(staging_warnings(file, view));
            (warnings.collect(), Some(Draft::new(view, after, changes())))
        }
        Err(refusal) if plan.busy.is_empty() => return Err(refusal.into()),
        Err(_) => (Vec::new(), None),
    };
    let fields =
        changes().filter_map(|change| changed_fields(view, &change)).flatten().take(FIELDS_MAX).collect();
    Ok(ApplyPlan { lines: plan.lines, fields, warnings, busy: plan.busy, parts, draft })
}

/// `None` unless the change updates a resource.
fn changed_fields(view: &State, change: &ConfigChange) -> Option<Vec<FieldChange>> {
    let (ConfigChange::Put { resource, .. }, (tenant, kind, key)) = (change, change.subject()) else {
        return None;
    };
    let owner = if tenant.is_empty() { TenantId::PROVIDER } else { view.tenant_by_name(tenant)?.0 };
    let (before, mut after) = (view.config().get(kind, owner, key)?, resource.erased().boxed());
    after.keep_runtime_fields(before);
    Some(super::changes::fields::of(
        view,
        &RecordedChange::between(owner, Some(before), Some(&*after))?,
        false,
    ))
}

/// The active tenants that the file calls staged, as a repeated import does.
fn staging_warnings<'a>(file: &'a ApplyFile, view: &'a State) -> impl Iterator<Item = String> + 'a {
    let given = file.tenants.iter().flatten().map(|tenant| &tenant.own).filter(|own| own.has("staged"));
    let staged = given
        .filter_map(|own| Some(own.merge_over(None).ok()?.typed::<Tenant>().clone()))
        .filter(|wanted| wanted.is_staged());
    let active =
        staged.filter(|wanted| view.tenant_by_name(&wanted.name).is_some_and(|(_, one)| !one.is_staged()));
    active.map(|one| {
        format!("tenant {} is active, and stays so; `tandem tenant stage` rolls it back", one.name)
    })
}

const EMERGENCY_WARNINGS_MAX: usize = 100;

/// The warnings about the emergency calls of the file's tenants, also of those that it does not change, and of other
/// tenants whose last trunk it takes away.
fn emergency_warnings<'a>(
    file: &'a ApplyFile,
    before: &'a State,
    after: &'a State,
) -> impl Iterator<Item = Message> + 'a {
    let named = file.tenant_names().filter_map(|name| Some(after.tenant_by_name(&name)?.0));
    let named: std::collections::BTreeSet<_> = named.collect();
    let others = after.index().by_name.values().copied().filter(|tenant| !named.contains(tenant));
    let cut_off = |tenant| {
        setup::missing_route(after, tenant).filter(|_| setup::missing_route(before, tenant).is_none())
    };
    let cut_off: Vec<Message> = others.filter_map(cut_off).collect();
    named.into_iter().flat_map(|tenant| setup::warnings(after, tenant)).chain(cut_off)
}

/// Commits the parts in order, and returns the log position of the last.
async fn write(api: &Api, session: &Session, parts: Vec<Vec<PackedChange>>) -> Result<u64, Problem> {
    let (mut position, all) = (0, parts.len());
    for (written, part) in parts.into_iter().enumerate() {
        match execute(api, session, None, Command::Configure { changes: unpack(&part) }).await {
            Ok(done) => position = done.position,
            Err(problem) if written == 0 => return Err(problem),
            Err(problem) => {
                return Err(problem
                    .append_detail(&format!("{written} of {all} parts were written; apply the file again")));
            }
        }
    }
    Ok(position)
}
