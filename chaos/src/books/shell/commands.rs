//! Sorts every command by whether a year must have it. A new command does not compile until it is listed here, and
//! one that is listed as generated fails a test until Tandem has accepted it in a year.

use tandem_state::billing::LedgerAction;
use tandem_state::commerce::{Action, TenantAction};
use tandem_state::sms::SmsAction;
use tandem_state::{Command, IntegrationAction};

macro_rules! commands {
    ($($kind:ident { generated: $($money:ident)*; others: $($other:ident)*; })*) => {
        trait Sorted {
            /// `None` if no year needs it.
            fn name(&self) -> Option<&'static str>;
        }

        $(impl Sorted for $kind {
            fn name(&self) -> Option<&'static str> {
                match self {
                    $($kind::$money { .. } => Some(concat!(stringify!($kind), "::", stringify!($money))),)*
                    $($kind::$other { .. } => None,)*
                }
            }
        })*

        /// The commands that change a balance, a price or an invoice.
        pub(in crate::books) const GENERATED: &[&str] =
            &[$($(concat!(stringify!($kind), "::", stringify!($money)),)*)*];
    };
}

// Among the others, `Invoice` belongs to version 2, and `Time` is tested with the account's calendar. `MoveCall`
// reserves credit as `Checkpoint` does, and `ConfigureIf` and `Trash` make the changes of `Configure`. An SMS `Receipt`
// and `Expire` refund a message as `Report` does, and `Stream` is rated as a call. `Survival` has its own simulation,
// and `InvoiceNow`, `GiveNotice` and `Reissue` are in the random years of contracts, in `tandem-billing`.
// `Debit` and `Collection` book through the code of `ReportPayment`, and have tests of their own.
// `ChangeCustomers` and its undo make the changes of `Configure`, and `TextCaller` sends as `Send` does.
commands! {
    Command {
        generated: RaiseApplyVersion Configure CreateCall Checkpoint EndCall Salvage PostEntry OpenPeriods Rerate;
        others: Commerce Integration Invoice Time MoveCall ConfigureIf Trash Tick StepTime NodeStarted NodeRemoved
            Bind Unbind RefuseCall Renew ExpireLease EndLease Audit UseClusterKey Drain ServeSip ReportAuthFailures
            LiftBan LiftBlock AdvanceFeed SetAgentStatus Queue Moderate SetRecording SetTrunkRegistration JoinInteraction
            Privacy Emergency RegisterAddress StoreResponse LockKey Advance OfferCalls RingGroup Move
            Import Alerts Survival;
    }
    Action {
        generated: SignUp BillMonths Review BackfillInvoices Bank CloseBooks;
        others: Tenant Ledger NoteError Finish EndAging AcknowledgeInvoiceFault SaveImportMap Collection
            ChangeCustomers UndoCustomerChange;
    }
    TenantAction {
        generated: PlaceOrder CancelOrder ReportDelivery SubmitPort UpdatePort StartPayment ReportPayment
            RefundPayment SetPaymentSettings SetStanding IssueCreditNote CancelNextPlan;
        others: CreatePort EditPort AddPortDocument CommentOnPort CancelPort CancelPayment RemoveCard LiftProbation
            PostponeDunning SetFrozen Take ShipOrder SetDeliveryAddress AddPortRequirements Cutover GiveNotice
            WithdrawNotice Reissue Debit;
    }
    LedgerAction {
        generated: Charge WriteOff RefundCall Reverse;
        others: InvoiceNow;
    }
    IntegrationAction {
        generated: ;
        others: TrunkTest Warrant Certificate Sms Stream NoteError Webhook Identity Speech Crm Chat Push QualityReport LineTest ObjectStore Task
            Skipped NoteRecovery NoteFullMailbox TryMailboxPin Bundle Repeat;
    }
    SmsAction {
        generated: Send Report;
        others: Receipt Expire Receive TextCaller;
    }
}

/// The command's name in [`GENERATED`].
pub(super) fn name_of(command: &Command) -> Option<&'static str> {
    match command {
        Command::Commerce(action) => match &**action {
            Action::Tenant(_, action) => action.name(),
            Action::Ledger(_, action) => action.name(),
            other => other.name(),
        },
        Command::Integration(action) => match &**action {
            IntegrationAction::Sms(action) => action.name(),
            other => other.name(),
        },
        other => other.name(),
    }
}
