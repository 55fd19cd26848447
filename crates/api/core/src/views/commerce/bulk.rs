//! JSON types for a change of many customers.

use serde::{Deserialize, Serialize};
use tandem_state::billing::Day;
use tandem_state::commerce::bulk::{ChangeRequest, ChangeStage, CustomerChange, CustomerTerms};
use tandem_state::commerce::recipients;
use tandem_state::{State, TenantId};
use utoipa::ToSchema;

use crate::problem::Problem;
use crate::session::Session;
use crate::time::rfc3339;
use crate::views::{ImpactView, non_empty};

/// A change of the plans, rate deck or limits of many customers.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CustomerChangeBody {
    /// Customers. The names of 1 to 1,000 tenants. Example: `["acme"]`.
    pub tenants: Vec<String>,
    /// New settings. Those that it omits stay as each customer has them.
    pub set: CustomerTerms,
    /// Replaced plans. Only these plans give way to `set.plans`, and a customer with none of them keeps its plans. With
    /// `[]`, the new plans are added. If omitted, they replace all. Example: `["basic"]`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replaces: Option<Vec<String>>,
    /// Start day. The change applies from the midnight before this day, in each customer's time zone. If omitted, it
    /// applies at once. Example: `"2028-04-01"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = Date)]
    pub start: Option<Day>,
    /// Send a notice. Each changed customer gets an e-mail now, and another after an undo. If omitted, it is `true`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub notify: Option<bool>,
    /// Message. Up to 2,000 bytes of text for the notice. Example: `"Our plans are getting simpler."`.
    #[serde(default)]
    pub message: String,
    /// Dry run. Report the effect, and change nothing.
    #[serde(default)]
    pub dry_run: bool,
}

impl CustomerChangeBody {
    pub fn into_request(self) -> ChangeRequest {
        let CustomerChangeBody { set, replaces, start, notify, message, .. } = self;
        ChangeRequest { set, replaces, start, notify: notify.unwrap_or(true), message }
    }
}

/// The state of a change of many customers: `waiting` while any customer waits for its start day, and then `started`,
/// or `undone`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum CustomerChangeState {
    Waiting,
    Started,
    Undone,
}

/// A change of many customers, or its dry run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CustomerChangeView {
    /// ID. Null in a dry run. Example: `"1768469400000"`.
    pub id: Option<String>,
    /// Created. When the change was made.
    #[schema(format = DateTime)]
    pub created: String,
    /// Reseller. The reseller that has made it. Null for the provider. Example: `"partner"`.
    pub reseller: Option<String>,
    /// State. Whether the change waits, has started or is undone.
    pub state: CustomerChangeState,
    /// Start day. Null for a change at once. Example: `"2028-04-01"`.
    #[schema(format = Date)]
    pub start: Option<String>,
    /// New settings. As the request has given them.
    pub set: CustomerTerms,
    /// Replaced plans. Null if the new plans replace all. Example: `["basic"]`.
    pub replaces: Option<Vec<String>>,
    /// Sends a notice. The changed customers get an e-mail.
    pub notify: bool,
    /// Message. The text for the notice. Example: `"Our plans are getting simpler."`.
    pub message: Option<String>,
    /// Undone. When the change was undone.
    #[schema(format = DateTime)]
    pub undone: Option<String>,
    /// Changed customers. Those that did not have the settings already. Example: `20`.
    pub customer_count: usize,
    /// Failed customers. Those in the state `failed` or `kept`. Example: `0`.
    pub failed_count: usize,
    /// Customers. Each selected customer that still exists. It is empty in a list.
    pub customers: Vec<ChangedCustomerView>,
    /// Impact. In a dry run: the effect on calls, as of the start day.
    pub impact: Option<ImpactView>,
}

/// One customer of a change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ChangedCustomerView {
    /// Tenant. The customer's name. Example: `"acme"`.
    pub tenant: String,
    /// State. In a dry run, a customer that would change is `waiting`.
    pub state: ChangeStage,
    /// Former settings. Only those that change. Until the change is applied, they are the present ones.
    pub before: CustomerTerms,
    /// New settings. Only those that change.
    pub after: CustomerTerms,
    /// Notice to. The address for the notice. Null if the customer gets none, as without a mail relay. Example:
    /// `"accounts@example.com"`.
    pub notice_to: Option<String>,
    /// Problem. For `failed`: why the change would be refused now. Example: `"tenant acme: is terminated"`.
    pub problem: Option<String>,
    /// Monthly fees now. In a dry run: the fees of a whole month at today's prices, with tax. Example: `"25.50"`.
    pub monthly_before: Option<String>,
    /// Monthly fees afterwards. In a dry run: the same after the change. Example: `"31.50"`.
    pub monthly_after: Option<String>,
    /// Currency. The ISO 4217 code of the amounts. Example: `"GBP"`.
    pub currency: String,
}

/// The customers that are still the session's.
fn visible_stages(session: &Session, change: &CustomerChange) -> Vec<(TenantId, ChangeStage)> {
    change.stages(&session.view).filter(|(tenant, _)| session.sells_to(*tenant)).collect()
}

impl CustomerChangeView {
    /// Without its customers.
    pub fn summary(session: &Session, change: &CustomerChange) -> CustomerChangeView {
        let (view, request, stages) = (&*session.view, &change.request, visible_stages(session, change));
        let count =
            |wanted: &[ChangeStage]| stages.iter().filter(|(_, stage)| wanted.contains(stage)).count();
        CustomerChangeView {
            id: (change.id > 0).then(|| change.id.to_string()),
            created: rfc3339(change.created),
            reseller: (change.seller != TenantId::PROVIDER).then(|| view.tenant_name(change.seller)),
            state: match change.undone {
                Some(_) => CustomerChangeState::Undone,
                None if count(&[ChangeStage::Waiting]) > 0 => CustomerChangeState::Waiting,
                None => CustomerChangeState::Started,
            },
            start: request.start.map(|day| day.to_string()),
            set: request.set.clone(),
            replaces: request.replaces.clone(),
            notify: request.notify,
            message: non_empty(&request.message),
            undone: change.undone.map(rfc3339),
            customer_count: stages.len() - count(&[ChangeStage::Unchanged]),
            failed_count: count(&[ChangeStage::Failed, ChangeStage::Kept]),
            customers: Vec::new(),
            impact: None,
        }
    }

    pub fn of(session: &Session, change: &CustomerChange) -> CustomerChangeView {
        let customers = visible_stages(session, change).into_iter();
        let customers =
            customers.map(|(id, stage)| ChangedCustomerView::of(&session.view, change, id, stage));
        CustomerChangeView { customers: customers.collect(), ..CustomerChangeView::summary(session, change) }
    }
}

impl ChangedCustomerView {
    fn of(view: &State, change: &CustomerChange, id: TenantId, stage: ChangeStage) -> ChangedCustomerView {
        let is_changed = stage != ChangeStage::Unchanged;
        let [before, after] = change.difference(view, id).filter(|_| is_changed).unwrap_or_default();
        let notice_to = recipients::mailed_at(view, id).filter(|_| is_changed && change.request.notify);
        let obstacle = if stage == ChangeStage::Failed { change.obstacle(view, id) } else { None };
        ChangedCustomerView {
            tenant: view.tenant_name(id),
            state: stage,
            before,
            after,
            notice_to: notice_to.map(str::to_owned),
            problem: obstacle.map(|refusal| Problem::from(refusal).message().text),
            monthly_before: None,
            monthly_after: None,
            currency: view.billing.account_currency(view, id).to_owned(),
        }
    }
}

/// A change of a tenant's plans, rate deck or limits that staff have announced for a day.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ComingChangeView {
    /// First day. The settings apply from this day on. Example: `"2028-04-01"`.
    #[schema(format = Date)]
    pub from: String,
    /// New settings. Only those that change.
    pub set: CustomerTerms,
    /// Message. The text of the notice. Example: `"Our plans are getting simpler."`.
    pub message: Option<String>,
}

impl ComingChangeView {
    /// A change without a notice is not shown to the tenant either.
    pub fn all_of(state: &State, tenant: TenantId) -> Vec<ComingChangeView> {
        let view = |change: &CustomerChange| {
            let is_coming =
                change.request.notify && change.stage_of(state, tenant) == Some(ChangeStage::Waiting);
            let [_, set] = change.difference(state, tenant).filter(|_| is_coming)?;
            let from = change.request.start?.to_string();
            Some(ComingChangeView { from, set, message: non_empty(&change.request.message) })
        };
        CustomerChange::all_for(state, tenant).filter_map(view).collect()
    }
}
