//! CRMs and the shared phone book: a tenant's connections, the templates that describe a CRM's API, the position of
//! call logging, and contacts.
//!
//! The built-in templates are in the `integrations` crate, which also validates placeholders and parameters before a
//! change is proposed. A release can therefore correct a template without changing the result of `apply`.

mod connection;
mod contact;
mod logging;
mod request;
mod template;

use imbl::OrdMap;
use tandem_encoding::Record;

use crate::IntegrationAction;
use crate::bounds::{DISPLAY_NAME_MAX, truncate};
use crate::command::Command;
use crate::config::{Common, Kind};
use crate::ids::{CallId, TenantId};
use crate::outcome::{Outcome, Refusal, Reply};
use crate::tables::{State, subject_tables};

pub use connection::Crm;
pub use contact::{CONTACTS_PER_TENANT_MAX, Contact, ContactNumber, NUMBERS_PER_CONTACT_MAX, PhoneLabel};
pub use logging::{CallStage, LogCursor};
pub use request::{CrmMethod, CrmRequest, JsonText};
pub use template::{BUILT_IN_TEMPLATES, CrmAuth, CrmAuthKind, CrmParameter, CrmTemplate};

subject_tables! {
    /// The tables of CRMs and phone books.
    pub struct Crms {
        stored {
            /// The CDRs that wait to be logged, by tenant and CRM. A CRM that is up to date has no row.
            38 cursors: OrdMap<(TenantId, String), LogCursor>,
            /// The last live event that a CRM has received for a call that is not logged yet.
            39 announced: OrdMap<(TenantId, String, CallId), CallStage>,
        }
        derived {
            /// Each tenant's contacts by number.
            books: OrdMap<TenantId, contact::NumberIndex>,
        }
    }
}

/// A command about a CRM.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum CrmAction {
    /// The CRM has all CDRs before `next`, the last of which belongs to `call`.
    #[n(1)]
    Logged {
        #[n(1)]
        tenant: TenantId,
        #[n(2)]
        crm: String,
        #[n(3)]
        next: u64,
        #[n(4)]
        call: Option<CallId>,
    },
    /// The CRM has received a call's live events up to `stage`.
    #[n(2)]
    Announced {
        #[n(1)]
        tenant: TenantId,
        #[n(2)]
        crm: String,
        #[n(3)]
        call: CallId,
        #[n(4)]
        stage: CallStage,
    },
    /// A lookup found the caller's name after the call had begun.
    #[n(3)]
    NameCaller(#[n(1)] CallId, #[n(2)] String),
}

impl From<CrmAction> for Command {
    fn from(action: CrmAction) -> Command {
        IntegrationAction::Crm(action).into()
    }
}

impl State {
    pub(crate) fn crm_action(&mut self, action: &CrmAction) -> Outcome {
        match action {
            CrmAction::Logged { tenant, crm, next, call } => {
                self.crms.advance_crm_log(&self.calls, *tenant, crm, *next, *call)
            }
            CrmAction::Announced { tenant, crm, call, stage } => {
                self.crms.note_announced(&self.common, &self.calls, (*tenant, crm.clone(), *call), *stage)
            }
            CrmAction::NameCaller(call, name) => name_caller(self, *call, truncate(name, DISPLAY_NAME_MAX)),
        }
    }
}

impl Crms {
    pub(crate) fn follow_crm(&mut self, common: &Common, tenant: TenantId, kind: Kind, key: &str) {
        match kind {
            Kind::Contact => self.index_contact(common, tenant, key),
            Kind::Crm if !common.logs_calls_to(tenant, key) => self.end_crm_log(tenant, key),
            _ => {}
        }
    }

    pub(crate) fn remove_crm_rows(&mut self, tenant: TenantId) {
        let Crms { cursors, announced, books } = self;
        books.remove(&tenant);
        let waiting: Vec<_> = cursors.keys().filter(|(of, _)| *of == tenant).cloned().collect();
        for row in waiting {
            cursors.remove(&row);
        }
        let calls: Vec<_> = announced.keys().filter(|(of, ..)| *of == tenant).cloned().collect();
        for row in calls {
            announced.remove(&row);
        }
    }
}

fn name_caller(state: &mut State, id: CallId, name: &str) -> Outcome {
    let mut call = state.calls.active().get(&id).cloned().ok_or(Refusal::NoCall)?;
    for leg in &call.legs {
        if let Some(leg) = state.calls.legs.get_mut(leg).filter(|leg| leg.party == call.from) {
            name.clone_into(&mut leg.party.name);
        }
    }
    name.clone_into(&mut call.from.name);
    state.put_call(call);
    Ok(Reply::Done)
}
