//! The commands of commerce, and their dispatch. Each is atomic: a refusal changes nothing.

use tandem_encoding::Record;

use super::*;
use crate::apply::Publication;
use crate::billing::{InvoiceFiles, MonthBill};
use crate::bounds::CHANGES_MAX;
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
    /// Records a task's last failure, or clears it with an empty text.
    #[n(5)]
    NoteError(#[n(1)] Work, #[n(2)] String),
    /// Removes a task, given the version that the job saw before it began.
    #[n(6)]
    Finish(#[n(1)] Work, #[n(2)] u64),
    /// Ends a number's ageing period now.
    #[n(7)]
    EndAging(#[n(1)] String),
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
        files: InvoiceFiles,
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
}

impl TenantAction {
    /// The action for the audit log; `None` for the reports of jobs.
    fn audit_text(&self, new_id: u64) -> Option<String> {
        Some(match self {
            TenantAction::PlaceOrder(_) => format!("place order {new_id}"),
            TenantAction::CancelOrder { order, .. } => format!("cancel order {order}"),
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
            TenantAction::LiftProbation => "lift the probation".to_owned(),
            TenantAction::PostponeDunning(_) => "postpone the dunning".to_owned(),
            TenantAction::SetFrozen { frozen: true, .. } => "freeze the account".to_owned(),
            TenantAction::SetFrozen { frozen: false, .. } => "unfreeze the account".to_owned(),
            TenantAction::ReportDelivery { .. }
            | TenantAction::Take(_)
            | TenantAction::CommentOnPort(..)
            | TenantAction::UpdatePort { .. }
            | TenantAction::ReportPayment(..)
            | TenantAction::IssueCreditNote { .. } => return None,
        })
    }
}

impl State {
    pub(crate) fn commerce_action(&mut self, step: &mut ApplyStep<'_>, action: &Action) -> Outcome {
        let id = self.atomically(step, |state, step| state.act(step, action))?;
        Ok(id.map_or(Reply::Done, Reply::Placed))
    }

    fn act(&mut self, step: &mut ApplyStep<'_>, action: &Action) -> Result<Option<u64>, Refusal> {
        match action {
            Action::Tenant(tenant, action) => {
                let name = self.known_tenant(*tenant)?.name.clone();
                let id = self.act_for(step, *tenant, action)?;
                let text = action.audit_text(id.unwrap_or_default());
                step.effects.extend(text.map(|text| Publication::Audit(format!("{text} for tenant {name}"))));
                return Ok(id);
            }
            Action::SignUp(signup) => return self.sign_up(step, signup).map(Some),
            Action::BillMonths(bills) => bills.iter().try_for_each(|bill| self.bill_month(step, bill))?,
            Action::Review(tenants) => {
                tenants.iter().take(CHANGES_MAX).for_each(|tenant| self.review(step, *tenant))
            }
            Action::NoteError(work, error) => self.commerce.note_work_error(work, error),
            Action::Finish(work, version) => {
                self.commerce.finish_work(&mut self.common, &mut self.numbers, work, *version)
            }
            Action::EndAging(number) => {
                if self.numbers.held_state(number) != Some(NumberState::Aging) {
                    return Err(Refusal::Conflict("the number is not ageing".to_owned()));
                }
                self.numbers.give_up_number(&self.common, &mut self.commerce, number);
                step.effects.push(Publication::Audit(format!("end the ageing of {number}")));
            }
        }
        Ok(None)
    }

    fn act_for(
        &mut self,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        action: &TenantAction,
    ) -> Result<Option<u64>, Refusal> {
        match action {
            TenantAction::PlaceOrder(lines) => return self.place_order(step, tenant, lines, false).map(Some),
            TenantAction::CancelOrder { order, undo } => self.cancel_order(step, tenant, *order, *undo)?,
            TenantAction::ReportDelivery { order, item, report } => {
                self.report_delivery(step, (tenant, *order, *item), report)?;
            }
            TenantAction::CreatePort(form) => {
                return self.commerce.create_port(&self.common, &self.numbers, tenant, form).map(Some);
            }
            TenantAction::EditPort(id, form) => {
                self.commerce.edit_port(&self.common, &self.numbers, tenant, *id, form)?
            }
            TenantAction::AddPortDocument(id, document) => {
                self.commerce.add_port_document(&self.common, tenant, *id, document)?
            }
            TenantAction::CommentOnPort(id, comment) => {
                self.commerce.comment_on_port(&self.common, step, (tenant, *id), comment)?
            }
            TenantAction::SubmitPort(id) => self.submit_port(step, tenant, *id)?,
            TenantAction::CancelPort(id) => self.cancel_port(step, tenant, *id)?,
            TenantAction::UpdatePort { port, revision, updates } => {
                self.update_port(step, (tenant, *port, *revision), updates)?;
            }
            TenantAction::StartPayment(request) => {
                return self.start_payment(step, tenant, request).map(Some);
            }
            TenantAction::ReportPayment(id, report) => self.report_payment(step, (tenant, *id), report)?,
            TenantAction::CancelPayment(id) => self.cancel_payment(step, tenant, *id)?,
            TenantAction::RefundPayment { payment, amount, reason } => {
                return self.refund_payment(step, (tenant, *payment), *amount, reason).map(Some);
            }
            TenantAction::SetPaymentSettings { auto_top_up, pays_manually, default_card } => {
                self.commerce.set_payment_settings(
                    &self.common,
                    step,
                    tenant,
                    (*auto_top_up, *pays_manually, default_card),
                )?;
            }
            TenantAction::RemoveCard(id) => self.commerce.remove_card(&self.common, step, tenant, id)?,
            TenantAction::SetStanding { standing, reason, by_operator } => {
                self.set_standing(step, tenant, (*standing, reason, *by_operator))?;
            }
            TenantAction::SetFrozen { frozen, reason, by_operator } => {
                freeze::set(self, step, tenant, (*frozen, reason, *by_operator))?;
            }
            TenantAction::Take(allowance) => allowance.take(&self.common, &mut self.commerce, tenant)?,
            TenantAction::LiftProbation => {
                self.commerce.update_customer(step, tenant, |customer| customer.probation = None)
            }
            TenantAction::PostponeDunning(until) => {
                self.commerce.update_customer(step, tenant, |customer| customer.postponed_until = *until);
                self.commerce.update_dunning(&self.common, &self.billing, step, tenant);
            }
            TenantAction::IssueCreditNote { invoice, amount, reason, files } => {
                self.issue_credit_note(step, invoice, (*amount, reason), files)?;
                return Ok(files.number.parse().ok());
            }
        }
        Ok(None)
    }
}
