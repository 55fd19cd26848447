//! A tenant's feature codes and the caller IDs that they select, which its administrators can change.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tandem_api_core::api::Shared;
use tandem_api_core::change::JsonRequest;
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::resources::edit;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::warnings::Warned;
use tandem_billing::cdr::variant_name;
use tandem_state::config::{AccountCodes, CodePreset, CodeTable, DialRules, FeatureCodes, Resource, Tenant};
use tandem_state::{Record, State, emergency};
use utoipa::ToSchema;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(get), Access::USER, BodyLimit::None, ListKind::No);
    table.route(handler!(put), Access::TENANT_ADMIN, BodyLimit::JSON, ListKind::No);
}

/// A tenant's feature codes and caller IDs, in place of the former ones. An omitted field keeps its value.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct FeatureCodeSettings {
    /// Preset. The product whose codes the tenant uses. Example: `"freepbx"`.
    preset: Option<CodePreset>,
    /// Changed codes. Codes by the name of their feature, in place of the preset's. An empty code is switched off.
    /// Example: `{"voicemail":"*86"}`.
    codes: Option<BTreeMap<String, String>>,
    /// Caller IDs. The DIDs that users can present for one call, by a key of one or two digits.
    /// Example: `{"1":"+442079460100"}`.
    caller_ids: Option<BTreeMap<String, String>>,
    /// Account codes. Whether outbound calls need an account code, and which are allowed.
    account_codes: Option<AccountCodes>,
}

/// A tenant's feature codes and caller IDs.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct FeatureCodesView {
    /// Preset. The product whose codes the tenant uses. Example: `"freepbx"`.
    preset: CodePreset,
    /// Changed codes. Codes by the name of their feature, in place of the preset's. An empty code is switched off.
    /// Example: `{"voicemail":"*86"}`.
    codes: BTreeMap<String, String>,
    /// Active codes. The codes that users dial, by the name of the feature. Example: `{"voicemail":"*86","dnd":"*76"}`.
    active: BTreeMap<String, String>,
    /// Presets. The codes of each preset. Example: `{"freepbx":{"dnd":"*76"}}`.
    presets: BTreeMap<String, BTreeMap<String, String>>,
    /// Caller IDs. The DIDs that users can present for one call, by their key. Example: `{"1":"+442079460100"}`.
    caller_ids: BTreeMap<String, String>,
    /// Account codes. Whether outbound calls need an account code, and which are allowed.
    account_codes: AccountCodes,
    /// Dial rules. How the tenant's users write numbers. Its `emergency` has all numbers that apply.
    dial_rules: Option<DialRules>,
}

impl FeatureCodesView {
    fn of(view: &State, tenant: &Tenant) -> FeatureCodesView {
        let emergency = emergency::numbers::of_tenant(view, tenant).map(str::to_owned).collect();
        let config = tenant.feature_codes.as_deref().cloned().unwrap_or_default();
        let own =
            view.tenant_by_name(&tenant.name).filter(|(_, own)| own.feature_codes == tenant.feature_codes);
        let of_preset =
            |preset| (variant_name(preset), FeatureCodes { preset, codes: BTreeMap::new() }.by_name());
        FeatureCodesView {
            dial_rules: tenant.dial_rules.clone().map(|rules| DialRules { emergency, ..rules }),
            preset: config.preset,
            active: own.map_or_else(|| config.by_name(), |(id, _)| CodeTable::of(view, id).by_name()),
            codes: config.codes,
            presets: CodePreset::ALL.into_iter().map(of_preset).collect(),
            caller_ids: tenant.caller_ids.clone().unwrap_or_default(),
            account_codes: tenant.account_codes.as_deref().cloned().unwrap_or_default(),
        }
    }
}

/// Get the feature codes
///
/// Returns what the tenant's users dial for each feature. Every user of the tenant may read this.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/feature-codes", tag = "config",
    params(("tenant" = String, Path), ReadConsistency), responses((status = 200, body = FeatureCodesView)))]
async fn get(
    session: Session,
    Path(tenant): Path<String>,
) -> Result<JsonResponse<FeatureCodesView>, Problem> {
    let (_, config) = session.tenant(&tenant)?;
    let mut shown = config.clone();
    shown.conceal(tandem_api_core::staff::audience(&session));
    Ok(session.respond(FeatureCodesView::of(&session.view, &shown)))
}

/// Set the feature codes
///
/// Replaces the fields that the request has, and keeps the others. The tenant's administrators may do so. The request
/// is refused if a code collides with another code, an emergency number or an internal number.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/feature-codes", tag = "config", params(("tenant" = String, Path)),
    request_body = FeatureCodeSettings, responses((status = 200, body = FeatureCodesView)))]
async fn put(
    api: Shared,
    Path(tenant): Path<String>,
    JsonRequest { session, key, body }: JsonRequest<FeatureCodeSettings>,
) -> Result<Warned<JsonResponse<FeatureCodesView>>, Problem> {
    let change = |session: &Session| -> Result<Tenant, Problem> {
        let (id, former) = session.tenant(&tenant)?;
        let kept = former.feature_codes.as_deref().cloned().unwrap_or_default();
        let codes = FeatureCodes {
            preset: body.preset.unwrap_or(kept.preset),
            codes: body.codes.clone().unwrap_or(kept.codes),
        };
        let feature_codes = (codes != FeatureCodes::default()).then(|| Box::new(codes));
        let caller_ids =
            body.caller_ids.clone().or_else(|| former.caller_ids.clone()).filter(|dids| !dids.is_empty());
        let account_codes =
            body.account_codes.clone().map_or_else(|| former.account_codes.clone(), AccountCodes::normalized);
        let config = Tenant { feature_codes, caller_ids, account_codes, ..former.clone() };
        config.check()?;
        config.check_against_state(&session.view, id)?;
        Ok(config)
    };
    let done = edit(&api, session, key, &tenant, change).await?;
    Ok(done.map(|(position, config)| {
        JsonResponse::ok(position, FeatureCodesView::of(&api.cluster.view(), &config))
    }))
}
