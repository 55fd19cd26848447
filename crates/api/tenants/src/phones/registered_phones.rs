//! The registered phones by model and firmware, which shows the effect of a deny rule before it is saved.

use std::ops::Bound;

use serde::Deserialize;
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::List;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Query;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::{RegisteredPhoneView, bound_or_asleep};
use tandem_api_core::workers::blocking;
use tandem_state::State;
use tandem_state::phones::{DeniedPhone, PhoneModel};
use utoipa::IntoParams;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list), Access::OPERATOR, BodyLimit::None, ListKind::Whole);
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct RuleConditions {
    /// Only phones of this model, written as in a deny rule. The firmware conditions need it.
    #[param(example = "Yealink T46S")]
    model: Option<String>,
    /// Only phones with this firmware version or pattern.
    #[param(example = "66.84.*")]
    firmware: Option<String>,
    /// Only phones with at least this firmware.
    #[param(example = "66.81")]
    firmware_min: Option<String>,
    /// Only phones with at most this firmware.
    #[param(example = "66.85")]
    firmware_max: Option<String>,
}

/// List registered phones by model
///
/// Returns the phones that a deny rule with these conditions would refuse, including those that are asleep. Without
/// conditions, it returns all registered phones.
#[utoipa::path(get, path = "/v1/registered-phones", tag = "registrations", params(RuleConditions, ReadConsistency),
    responses((status = 200, body = List<RegisteredPhoneView>)))]
pub(crate) async fn list(session: Session, list: Listing, Query(given): Query<RuleConditions>) -> Listed {
    let conditions = [given.model, given.firmware, given.firmware_min, given.firmware_max];
    let [model, firmware, firmware_min, firmware_max] = conditions.map(Option::unwrap_or_default);
    let rule = DeniedPhone { model, firmware, firmware_min, firmware_max, ..DeniedPhone::default() };
    let rule = Some(rule).filter(|rule| *rule != DeniedPhone::default());
    if let Some(Err(error)) = rule.as_ref().map(DeniedPhone::check_conditions) {
        return Err(Problem::bad_parameter(error.field, format!("{} {}", error.field, error.why)));
    }
    let view = session.view.clone();
    let items = blocking(move || matching(&view, rule.as_ref())).await?;
    list.whole(items).await
}

fn matching(view: &State, rule: Option<&DeniedPhone>) -> Vec<RegisteredPhoneView> {
    let mut specs: Vec<_> =
        bound_or_asleep(view, Bound::Unbounded).map(|(_, binding)| &binding.spec).collect();
    // A phone with two flows has two bindings.
    specs.dedup_by(|a, b| (a.tenant, &a.number) == (b.tenant, &b.number) && a.key.is_same_phone(&b.key));
    let phones = specs.into_iter().map(|spec| (spec, PhoneModel::of(&spec.user_agent)));
    let phones = phones.filter(|(_, phone)| rule.is_none_or(|rule| rule.matches(phone)));
    let views = phones.map(|(spec, phone)| RegisteredPhoneView {
        tenant: view.tenant_name(spec.tenant),
        extension: spec.number.clone(),
        model: phone.name,
        firmware: phone.firmware,
        received: spec.flow.remote.to_string(),
    });
    views.collect()
}
