//! Direct debit (decision 0193). A debit is a [`Payment`] of one invoice under the customer's [`Mandate`].
//!
//! It is announced, submitted to a gateway or in a collection file, and then pending for days. Its submission marks the
//! invoice, so nothing collects that again by itself. [`Debits`] reads what is due, and `DebitBook` changes it.

mod collection;
mod mandate;
mod outcome;
mod schedule;
mod settings;

use std::sync::Arc;

use tandem_encoding::Record;

pub use self::collection::{Collection, CollectionPlan, CollectionRequest, DEBITS_PER_FILE_MAX, DueDebit};
pub use self::mandate::{BankDetails, GatewayMandate, Mandate, MandateSource, SignedMandate};
pub use self::settings::{DebitScheme, GatewayDebits, SepaCreditor};
use super::{Commerce, Payment, PaymentState};
use crate::apply::{ApplyStep, Publication};
use crate::billing::{Billing, Day};
use crate::config::Common;
use crate::ids::TenantId;
use crate::outcome::{Outcome, Reply};
use crate::tables::State;

/// The facts of a payment by direct debit.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Debit {
    /// The mandate as it was at the announcement.
    #[n(1)]
    pub mandate: Mandate,
    /// The customer's account is not debited before this day.
    #[n(2)]
    pub collect_on: Day,
    /// It is with the gateway's job or in a file, and so cannot be withdrawn.
    #[n(3)]
    pub is_submitted: bool,
    /// `None` for a debit through a gateway.
    #[n(4)]
    pub collection: Option<Arc<Collection>>,
    /// Staff have said that the money has arrived, so that does not depend on a statement's line.
    #[n(5)]
    pub is_confirmed: bool,
    /// Staff have entered its return.
    #[n(6)]
    pub is_return_entered: bool,
    /// The ID of the statement's line that has returned it.
    #[n(7)]
    pub return_line: String,
}

/// A command about the collection files of one seller.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum CollectionAction {
    /// Replies with the collection's ID.
    #[n(1)]
    Create(#[n(1)] CollectionRequest),
    /// The bank has credited the collection.
    #[n(2)]
    Confirm(#[n(1)] u64),
    /// The bank has not got the file, or has rejected all of it.
    #[n(3)]
    Cancel(#[n(1)] u64),
}

/// A command about one tenant's direct debits.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum DebitAction {
    #[n(1)]
    EnterMandate(#[n(1)] SignedMandate),
    #[n(2)]
    EndMandate,
    /// The bank has returned this payment of a collection file, for this reason.
    #[n(3)]
    Return(#[n(1)] u64, #[n(2)] String),
    #[n(4)]
    UndoReturn(#[n(1)] u64),
}

/// Reads the mandates, and the debits that are pending or due.
#[derive(Clone, Copy)]
pub struct Debits<'a> {
    common: &'a Common,
    billing: &'a Billing,
    commerce: &'a Commerce,
}

/// Changes mandates and debits within one command.
pub(crate) struct DebitBook<'a, 'b> {
    state: &'a mut State,
    step: &'a mut ApplyStep<'b>,
}

impl<'a> Debits<'a> {
    pub fn of(state: &'a State) -> Debits<'a> {
        Debits::new(&state.common, &state.billing, &state.commerce)
    }

    pub(crate) fn new(common: &'a Common, billing: &'a Billing, commerce: &'a Commerce) -> Debits<'a> {
        Debits { common, billing, commerce }
    }
}

impl<'a, 'b> DebitBook<'a, 'b> {
    pub(crate) fn new(state: &'a mut State, step: &'a mut ApplyStep<'b>) -> DebitBook<'a, 'b> {
        DebitBook { state, step }
    }

    pub(super) fn act_for(&mut self, tenant: TenantId, action: &DebitAction) -> Result<(), crate::Refusal> {
        match action {
            DebitAction::EnterMandate(signed) => self.enter_mandate(tenant, signed),
            DebitAction::EndMandate => self.revoke_mandate(tenant),
            DebitAction::Return(id, reason) => self.enter_return((tenant, *id), reason),
            DebitAction::UndoReturn(id) => self.undo_entered_return((tenant, *id)),
        }
    }

    pub(super) fn act(&mut self, seller: TenantId, action: &CollectionAction) -> Outcome {
        let (verb, id) = match action {
            CollectionAction::Create(request) => ("create", self.collect(seller, request)?),
            CollectionAction::Confirm(id) => ("confirm", self.confirm_collection(seller, *id).map(|()| *id)?),
            CollectionAction::Cancel(id) => ("cancel", self.cancel_collection(seller, *id).map(|()| *id)?),
        };
        self.step.effects.push(Publication::Audit(format!("{verb} collection {id}")));
        Ok(Reply::Placed(id))
    }
}

impl DebitAction {
    pub(super) fn audit_text(&self) -> String {
        match self {
            DebitAction::EnterMandate(_) => "enter a mandate".to_owned(),
            DebitAction::EndMandate => "end the mandate".to_owned(),
            DebitAction::Return(id, _) => format!("enter the return of payment {id}"),
            DebitAction::UndoReturn(id) => format!("undo the return of payment {id}"),
        }
    }
}

impl Payment {
    /// The file that has this debit.
    pub fn collection(&self) -> Option<&Collection> {
        self.debit.as_ref()?.collection.as_deref()
    }

    /// Whether it is a debit that is announced, and not submitted yet.
    pub fn is_scheduled(&self) -> bool {
        self.state == PaymentState::Pending && self.debit.as_ref().is_some_and(|debit| !debit.is_submitted)
    }

    /// Whether it is a debit that the customer's bank has refused or taken back.
    pub fn is_returned(&self) -> bool {
        self.debit.is_some() && (self.state == PaymentState::Failed || !self.disputed().is_zero())
    }
}

impl Commerce {
    /// The direct debit that is collecting an invoice.
    pub fn pending_debit(&self, tenant: TenantId, invoice: &str) -> Option<&Payment> {
        let mut newest_first = self.payments_of(tenant).rev();
        newest_first.find(|one| {
            one.state == PaymentState::Pending && one.debit.is_some() && one.request.invoice == invoice
        })
    }
}
