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

use tandem_encoding::Record;

use crate::bounds::{DISPLAY_NAME_MAX, truncate};
use crate::command::Command;
use crate::config::{Common, Kind};
use crate::ids::{CallId, TenantId};
use crate::outcome::{Outcome, Refusal, Reply};
use crate::privacy::Person;
use crate::tables::{OrdMap, Owner, ResourceChange, State, Subject, subject_tables};
use crate::{Counterpart, IntegrationAction};

pub use connection::Crm;
pub use contact::{CONTACTS_PER_TENANT_MAX, Contact, ContactNumber, NUMBERS_PER_CONTACT_MAX, PhoneLabel};
pub use logging::CallStage;
pub(crate) use logging::queue_for_crms;
pub use request::{CrmMethod, CrmRequest, JsonText};
pub use template::{BUILT_IN_TEMPLATES, CrmAuth, CrmAuthKind, CrmParameter, CrmTemplate};

subject_tables! {
    /// The tables of CRMs and phone books.
    pub struct Crms {
        stored {
            /// The last live event that a CRM has received for a call that is not logged yet.
            39 announced: OrdMap<(TenantId, String, CallId), CallStage> =>
                Owner::Key(|tenant| (tenant, String::new(), CallId(0))),
                Bound::Follows(Share::Calls),
                Travel::Stays("pending work finishes where it is");
        }
        derived {
            /// Each tenant's contacts by number.
            books: OrdMap<TenantId, contact::NumberIndex>,
        }
    }
}

impl Subject for Crms {
    fn follow_resource(&mut self, common: &Common, change: ResourceChange<'_>) {
        let ResourceChange { owner, kind, key, .. } = change;
        match kind {
            Kind::Contact => self.index_contact(common, owner, key),
            Kind::Crm if !common.logs_calls_to(owner, key) => self.forget_announced(owner, key, |_| true),
            Kind::Tenant if change.removes(kind) => drop(self.books.remove(&owner)),
            _ => {}
        }
    }

    fn removal_blocker(&self, _: &State, _: TenantId, _: Kind, _: &str) -> Option<String> {
        None
    }

    fn erase(&mut self, _: &Common, _: &Person) {}

    fn shift_times(&mut self, _: &Common, _: i64) {}
}

/// A command about a CRM.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum CrmAction {
    /// The CRM has all CDRs before `next`, the last of which belongs to `call`. `Command::Advance` takes its
    /// place from version 5 on.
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
                let of = Counterpart::of::<Crm>(*tenant, crm);
                self.crms.advance_crm_log(&self.calls, &mut self.cursors, &of, *next, *call);
                Ok(Reply::Done)
            }
            CrmAction::Announced { tenant, crm, call, stage } => {
                let key = (*tenant, crm.clone(), *call);
                self.crms.note_announced(&self.common, &self.calls, &self.cursors, key, *stage)
            }
            CrmAction::NameCaller(call, name) => name_caller(self, *call, truncate(name, DISPLAY_NAME_MAX)),
        }
    }
}

fn name_caller(state: &mut State, id: CallId, name: &str) -> Outcome {
    let mut call = state.calls.active().get(&id).cloned().ok_or(Refusal::NoCall)?;
    state.calls.name_callers_legs(&call, name);
    name.clone_into(&mut call.from.name);
    state.put_call(call);
    Ok(Reply::Done)
}
