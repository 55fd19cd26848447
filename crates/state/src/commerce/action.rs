//! The commands of commerce, and their dispatch. Each is atomic: a refusal changes nothing.

use tandem_callflow::reason;
use tandem_encoding::Record;

use super::customer::set_standing;
use super::debit::{CollectionAction, DebitAction, DebitBook};
use super::signup::sign_up;
use super::*;
use crate::apply::Publication;
use crate::billing::backfill::{acknowledge_fault, complete_invoices};
use crate::billing::bill::{bill_month, issue_credit_note};
use crate::billing::dating::close_books;
use crate::billing::{
    Day, InvoiceBackfill, InvoiceFiles, LedgerAction, MonthBill, Notice, NoticeGiver, NumberSeries, Reissue,
};
use crate::bounds::CHANGES_MAX;
use crate::commerce::order::fulfil::{cancel_order, report_delivery};
use crate::commerce::payment::book::report_payment;
use crate::commerce::payment::start::{cancel_payment, refund_payment, start_payment};
use crate::commerce::port::progress::update_port;
use crate::outbox::Task;
use crate::outcome::{Outcome, Reply};

/// A command about the provider's business.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum Action {
    /// Acts for one tenant.
    #[n(1)]
    Tenant(#[n(1)] TenantId, #[n(2)] TenantAction),
    /// Creates a customer. Replies with the ID of its first payment, or 0.
    #[n(2)]
    SignUp(#[n(1)] Box<Signup>),
    /// Invoices closed months, in order.
    #[n(3)]
    BillMonths(#[n(1)] Vec<MonthBill>),
    /// Does what is due for the tenants of [`State::due_reviews`].
    #[n(4)]
    Review(#[n(1)] Vec<TenantId>),
    /// Records a task's last failure, or clears it with an empty text. `TaskReport` takes its place from version 5 on.
    #[n(5)]
    NoteError(#[n(1)] Work, #[n(2)] String),
    /// Removes a task, given the version that the job saw before it began. `TaskReport` takes its place from version 5
    /// on.
    #[n(6)]
    Finish(#[n(1)] Work, #[n(2)] u64),
    /// Ends a number's ageing period now.
    #[n(7)]
    EndAging(#[n(1)] String),
    /// Posts an entry to a tenant's ledger. Replies with its number and the balance.
    #[n(80, since = 5)]
    Ledger(#[n(1)] TenantId, #[n(2)] LedgerAction),
    /// Stores the files and facts that invoices from before version 5 lack.
    #[n(85, since = 5)]
    BackfillInvoices(#[n(1)] Vec<InvoiceBackfill>),
    /// Ends `doctor`'s warning about the invoice with this number.
    #[n(86, since = 5)]
    AcknowledgeInvoiceFault(#[n(1)] String),
    /// Imports or assigns the bank transfers of a reseller, or those of `TenantId::PROVIDER`.
    #[n(87, since = 5)]
    Bank(#[n(1)] TenantId, #[n(2)] bank::BankAction),
    /// Saves the mapping of such an owner for a source of files. An empty one removes it.
    #[n(88, since = 6)]
    SaveImportMap(#[n(1)] TenantId, #[n(2)] String, #[n(3)] Vec<String>),
    /// Closes the books of such an owner before a day: those of one issuer, or with an empty name all of them.
    #[n(89, since = 6)]
    CloseBooks(#[n(1)] TenantId, #[n(2)] String, #[n(3)] Day),
    /// Makes, confirms or cancels a collection file of such an owner.
    #[n(95, since = 7)]
    Collection(#[n(1)] TenantId, #[n(2)] CollectionAction),
    /// Changes these customers of such an owner. Replies with the change's ID.
    #[n(400, since = 7)]
    ChangeCustomers(#[n(1)] TenantId, #[n(2)] Vec<TenantId>, #[n(3)] Box<bulk::ChangeRequest>),
    #[n(401, since = 7)]
    UndoCustomerChange(#[n(1)] TenantId, #[n(2)] u64),
}

/// A command for one tenant. Numbers are IDs of its records. A command that creates a record replies with its ID.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum TenantAction {
    #[n(1)]
    PlaceOrder(#[n(1)] Vec<OrderLine>),
    #[n(2)]
    CancelOrder {
        #[n(1)]
        order: u64,
        /// Also takes back a completed order, and refunds its set-up fees.
        #[n(2)]
        undo: bool,
    },
    #[n(3)]
    ReportDelivery {
        #[n(1)]
        order: u64,
        /// The item's index.
        #[n(2)]
        item: u32,
        #[n(3)]
        report: DeliveryReport,
    },
    #[n(4)]
    CreatePort(#[n(1)] Box<PortForm>),
    #[n(5)]
    EditPort(#[n(1)] u64, #[n(2)] Box<PortForm>),
    #[n(6)]
    AddPortDocument(#[n(1)] u64, #[n(2)] PortDocument),
    #[n(7)]
    CommentOnPort(#[n(1)] u64, #[n(2)] PortComment),
    #[n(8)]
    SubmitPort(#[n(1)] u64),
    #[n(9)]
    CancelPort(#[n(1)] u64),
    #[n(10)]
    UpdatePort {
        #[n(1)]
        port: u64,
        /// From a job: the submission that the supplier has. `None` from staff.
        #[n(2)]
        revision: Option<u32>,
        #[n(3)]
        updates: Vec<PortUpdate>,
    },
    #[n(11)]
    StartPayment(#[n(1)] NewPayment),
    #[n(12)]
    ReportPayment(#[n(1)] u64, #[n(2)] Box<GatewayReport>),
    #[n(13)]
    CancelPayment(#[n(1)] u64),
    #[n(14)]
    RefundPayment {
        #[n(1)]
        payment: u64,
        #[n(2)]
        amount: Money,
        #[n(3)]
        reason: String,
    },
    #[n(15)]
    SetPaymentSettings {
        #[n(1)]
        auto_top_up: Option<AutoTopUp>,
        #[n(2)]
        pays_manually: bool,
        /// The card that becomes the first, or empty.
        #[n(3)]
        default_card: String,
    },
    #[n(16)]
    RemoveCard(#[n(1)] String),
    /// Restricts, suspends or terminates the tenant, or with `Active` resumes it.
    #[n(17)]
    SetStanding {
        #[n(1)]
        standing: Standing,
        #[n(2)]
        reason: String,
        #[n(3)]
        by_operator: bool,
    },
    #[n(18)]
    LiftProbation,
    /// Undoes and pauses dunning until this time, or resumes it.
    #[n(19)]
    PostponeDunning(#[n(1)] Option<ClusterTime>),
    #[n(20)]
    IssueCreditNote {
        /// The number of the invoice that it corrects.
        #[n(1)]
        invoice: String,
        /// The credited amount, including tax.
        #[n(2)]
        amount: Money,
        #[n(3)]
        reason: String,
        #[n(4)]
        files: Box<InvoiceFiles>,
    },
    #[n(21, since = 5)]
    SetFrozen {
        #[n(1)]
        frozen: bool,
        #[n(2)]
        reason: String,
        #[n(3)]
        by_operator: bool,
    },
    /// Counts one use towards a daily limit, and is refused at the limit.
    #[n(22, since = 5)]
    Take(#[n(1)] Allowance),
    /// Withdraws the downgrade that waits for the next month.
    #[n(89, since = 5)]
    CancelNextPlan,
    #[n(90, since = 5)]
    ShipOrder(#[n(1)] u64, #[n(2)] Tracking),
    #[n(91, since = 5)]
    SetDeliveryAddress(#[n(1)] u64, #[n(2)] Box<crate::config::PostalAddress>),
    #[n(96, since = 5)]
    AddPortRequirements(#[n(1)] u64, #[n(2)] Vec<PortRequirement>),
    #[n(230, since = 5)]
    Cutover(#[n(1)] CutoverAction),
    #[n(236, since = 7)]
    Debit(#[n(1)] Box<DebitAction>),
    #[n(250, since = 7)]
    GiveNotice(#[n(1)] Box<Notice>),
    #[n(251, since = 7)]
    WithdrawNotice(#[n(1)] NoticeGiver),
    /// Replies like `IssueCreditNote`, with the digits of the new invoice's number.
    #[n(252, since = 7)]
    Reissue(#[n(1)] Box<Reissue>),
}

impl TenantAction {
    /// The action for the audit log; `None` for the reports of jobs.
    fn audit_text(&self, new_id: u64) -> Option<String> {
        Some(match self {
            TenantAction::PlaceOrder(_) => format!("place order {new_id}"),
            TenantAction::CancelOrder { order, .. } => format!("cancel order {order}"),
            TenantAction::CancelNextPlan => "cancel the change of plan".to_owned(),
            TenantAction::ShipOrder(id, _) => format!("ship order {id}"),
            TenantAction::SetDeliveryAddress(id, _) => format!("set the delivery address of order {id}"),
            TenantAction::CreatePort(_) => format!("create port order {new_id}"),
            TenantAction::EditPort(id, _) | TenantAction::AddPortDocument(id, _) => {
                format!("edit port order {id}")
            }
            TenantAction::SubmitPort(id) => format!("submit port order {id}"),
            TenantAction::CancelPort(id) => format!("cancel port order {id}"),
            TenantAction::UpdatePort { port, revision: None, .. } => format!("update port order {port}"),
            TenantAction::StartPayment(request) => format!("start payment {new_id} of {}", request.amount),
            TenantAction::CancelPayment(id) => format!("cancel payment {id}"),
            TenantAction::RefundPayment { payment, amount, .. } => {
                format!("refund {amount} of payment {payment}")
            }
            TenantAction::SetPaymentSettings { .. } => "change the payment settings".to_owned(),
            TenantAction::RemoveCard(_) => "remove a card".to_owned(),
            TenantAction::Debit(action) => action.audit_text(),
            TenantAction::SetStanding { standing: Standing::Active, .. } => "resume the service".to_owned(),
            TenantAction::SetStanding { standing: Standing::Restricted, .. } => {
                "restrict the service".to_owned()
            }
            TenantAction::SetStanding { standing: Standing::Suspended, .. } => {
                "suspend the service".to_owned()
            }
            TenantAction::SetStanding { standing: Standing::Terminated, .. } => {
                "terminate the service".to_owned()
            }
            TenantAction::Cutover(action) => action.audit_text(),
            TenantAction::GiveNotice(notice) => {
                format!("give notice to end on {}, with a charge of {}", notice.last_day, notice.charge)
            }
            TenantAction::WithdrawNotice(_) => "withdraw the notice".to_owned(),
            TenantAction::Reissue(one) => format!("issue invoice {} again", one.replaces.invoice),
            TenantAction::LiftProbation => "lift the probation".to_owned(),
            TenantAction::PostponeDunning(_) => "postpone the dunning".to_owned(),
            TenantAction::SetFrozen { frozen: true, .. } => "freeze the account".to_owned(),
            TenantAction::SetFrozen { frozen: false, .. } => "unfreeze the account".to_owned(),
            TenantAction::ReportDelivery { .. }
            | TenantAction::Take(_)
            | TenantAction::AddPortRequirements(..)
            | TenantAction::CommentOnPort(..)
            | TenantAction::UpdatePort { .. }
            | TenantAction::ReportPayment(..)
            | TenantAction::IssueCreditNote { .. } => return None,
        })
    }
}

impl State {
    pub(crate) fn commerce_action(&mut self, step: &mut ApplyStep<'_>, action: &Action) -> Outcome {
        self.atomically(step, |state, step| act(state, step, action))
    }
}

fn act(state: &mut State, step: &mut ApplyStep<'_>, action: &Action) -> Outcome {
    match action {
        Action::Tenant(tenant, action) => {
            let name = state.known_tenant(*tenant)?.name.clone();
            let id = act_for(state, step, *tenant, action)?;
            let text = action.audit_text(id.unwrap_or_default());
            step.effects.extend(text.map(|text| Publication::Audit(format!("{text} for tenant {name}"))));
            return Ok(id.map_or(Reply::Done, Reply::Placed));
        }
        Action::SignUp(signup) => return sign_up(state, step, signup).map(Reply::Placed),
        Action::Ledger(tenant, action) => return action.apply(state, step, *tenant),
        Action::Collection(owner, action) => return DebitBook::new(state, step).act(*owner, action),
        Action::ChangeCustomers(seller, tenants, request) => {
            return request.make(state, step, *seller, tenants).map(Reply::Placed);
        }
        Action::UndoCustomerChange(seller, id) => bulk::actions::undo(state, step, *seller, *id)?,
        Action::Bank(owner, action) => action.apply(state, step, *owner)?,
        Action::SaveImportMap(owner, source, pairs) => {
            super::import_map::save(state, step, (*owner, source), pairs)?
        }
        Action::CloseBooks(seller, issuer, until) => close_books(state, step, (*seller, issuer), *until)?,
        Action::BackfillInvoices(all) => complete_invoices(state, all)?,
        Action::AcknowledgeInvoiceFault(number) => acknowledge_fault(state, step, number)?,
        Action::BillMonths(bills) => bills.iter().try_for_each(|bill| bill_month(state, step, bill))?,
        Action::Review(tenants) => {
            tenants.iter().take(CHANGES_MAX).for_each(|tenant| state.review(step, *tenant))
        }
        Action::NoteError(work, error) => state.outbox.note_error(&Task::Commerce(work.clone()), error),
        Action::Finish(work, version) => finish_work(state, work, *version),
        Action::EndAging(number) => {
            if state.numbers.held_state(number) != Some(NumberState::Aging) {
                return Err(Refusal::Conflict(reason!(WrongState, "the number is not ageing")));
            }
            state.numbers.give_up_number(&state.common, &mut state.outbox, &mut state.commerce, number);
            step.effects.push(Publication::Audit(format!("end the ageing of {number}")));
        }
    }
    Ok(Reply::Done)
}

fn act_for(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    action: &TenantAction,
) -> Result<Option<u64>, Refusal> {
    match action {
        TenantAction::PlaceOrder(lines) => return state.place_order(step, tenant, lines, false).map(Some),
        TenantAction::CancelOrder { order, undo } => cancel_order(state, step, tenant, *order, *undo)?,
        TenantAction::ReportDelivery { order, item, report } => {
            report_delivery(state, step, (tenant, *order, *item), report)?;
        }
        TenantAction::CancelNextPlan => plan_change::cancel(state, step, tenant)?,
        TenantAction::ShipOrder(id, tracking) => order::shipment::ship(state, step, (tenant, *id), tracking)?,
        TenantAction::SetDeliveryAddress(id, address) => {
            state.commerce.set_delivery_address(tenant, *id, address)?
        }
        TenantAction::CreatePort(form) => {
            return state.commerce.create_port(&state.common, &state.numbers, tenant, form).map(Some);
        }
        TenantAction::EditPort(id, form) => {
            state.commerce.edit_port(&state.common, &state.numbers, tenant, *id, form)?
        }
        TenantAction::AddPortDocument(id, document) => {
            state.commerce.add_port_document(&state.common, tenant, *id, document)?
        }
        TenantAction::CommentOnPort(id, comment) => {
            state.commerce.comment_on_port(&state.common, &mut state.outbox, step, (tenant, *id), comment)?
        }
        TenantAction::AddPortRequirements(id, asked) => {
            state.commerce.add_port_requirements(&state.common, (tenant, *id), asked)?
        }
        TenantAction::SubmitPort(id) => state.submit_port(step, tenant, *id)?,
        TenantAction::CancelPort(id) => state.cancel_port(step, tenant, *id)?,
        TenantAction::UpdatePort { port, revision, updates } => {
            update_port(state, step, (tenant, *port, *revision), updates)?;
        }
        TenantAction::StartPayment(request) => {
            return start_payment(state, step, tenant, request).map(Some);
        }
        TenantAction::ReportPayment(id, report) => report_payment(state, step, (tenant, *id), report)?,
        TenantAction::CancelPayment(id) => cancel_payment(state, step, tenant, *id)?,
        TenantAction::RefundPayment { payment, amount, reason } => {
            return refund_payment(state, step, (tenant, *payment), *amount, reason).map(Some);
        }
        TenantAction::SetPaymentSettings { auto_top_up, pays_manually, default_card } => {
            state.commerce.set_payment_settings(
                &state.common,
                step,
                tenant,
                (*auto_top_up, *pays_manually, default_card),
            )?;
        }
        TenantAction::Debit(action) => DebitBook::new(state, step).act_for(tenant, action)?,
        TenantAction::RemoveCard(id) => {
            state.commerce.remove_card(&state.common, &mut state.outbox, step, tenant, id)?
        }
        TenantAction::SetStanding { standing, reason, by_operator } => {
            set_standing(state, step, tenant, (*standing, reason, *by_operator))?;
        }
        TenantAction::SetFrozen { frozen, reason, by_operator } => {
            freeze::set(state, step, tenant, (*frozen, reason, *by_operator))?;
        }
        TenantAction::Cutover(action) => action.apply(state, step, tenant)?,
        TenantAction::GiveNotice(notice) => notice.give(state, step, tenant)?,
        TenantAction::WithdrawNotice(by) => Notice::withdraw(state, step, tenant, *by)?,
        TenantAction::Reissue(reissue) => {
            reissue.apply(state, step, tenant)?;
            return Ok(NumberSeries::nth_of(&reissue.files.number));
        }
        TenantAction::Take(allowance) => allowance.take(&state.common, &mut state.commerce, tenant)?,
        TenantAction::LiftProbation => state.commerce.update_customer(step, tenant, |customer| {
            (customer.probation, customer.is_unvetted) = (None, false)
        }),
        TenantAction::PostponeDunning(until) => {
            state.commerce.update_customer(step, tenant, |customer| customer.postponed_until = *until);
            state.commerce.update_dunning(&state.common, &mut state.outbox, &state.billing, step, tenant);
        }
        TenantAction::IssueCreditNote { invoice, amount, reason, files } => {
            issue_credit_note(state, step, invoice, (*amount, reason), files)?;
            return Ok(NumberSeries::nth_of(&files.number));
        }
    }
    Ok(None)
}
