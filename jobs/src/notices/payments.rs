//! The texts about payments and dunning.

use tandem_state::commerce::{DunningAction, Payment, PaymentMethod, Standing};

use super::reader::{Notice, Reader, amount_in, labelled, list};

const BILLING_PAGE: &str = "billing";

pub(super) fn received(reader: &Reader<'_>, payment: &Payment) -> Notice {
    let amount = amount_in(payment.request.amount, &payment.currency);
    let is_transfer = payment.request.method == PaymentMethod::BankTransfer;
    let kind = if is_transfer { "bank transfer" } else { "card payment" };
    let opening = format!("Thank you. We have received your {kind} of {amount}{}.", purpose(payment));
    let link = reader.link("See your balance and invoices", BILLING_PAGE);
    Notice::new(format!("Payment of {amount} received"), [opening, link])
}

pub(super) fn failed(reader: &Reader<'_>, payment: &Payment) -> Notice {
    let amount = amount_in(payment.request.amount, &payment.currency);
    let opening = format!("We could not charge {amount} to your saved card{}.", purpose(payment));
    let link =
        reader.link("To avoid an interruption of your service, pay now or save another card", BILLING_PAGE);
    Notice::new(format!("Payment of {amount} failed"), [opening, labelled("Reason", &payment.failure), link])
}

fn purpose(payment: &Payment) -> String {
    match payment.request.invoice.as_str() {
        "" => String::new(),
        invoice => format!(" for invoice {invoice}"),
    }
}

/// `None` if nothing is overdue any more.
pub(super) fn dunning(reader: &Reader<'_>, action: DunningAction) -> Option<Notice> {
    reader.view.commerce.customer(reader.id).dunning.action?;
    let overdue =
        reader.view.billing.receivables_of(reader.id).filter(|(_, one)| one.due <= reader.view.time);
    let invoices = overdue.map(|(number, one)| {
        format!("Invoice {number}: {}, due on {}", reader.amount(one.open), reader.date(one.due))
    });
    let overdraft = reader.view.billing.dunned_overdraft(&reader.view.common, reader.id);
    let overdraft = overdraft.map(|amount| {
        let currency = reader.view.tenant(reader.id).map_or("", |tenant| tenant.currency.as_str());
        format!(
            "Your account's balance: {} beyond its credit limit",
            reader.amount(amount.rounded_up(currency))
        )
    });
    let invoices = list(invoices.chain(overdraft));
    let (subject, consequence) = dunning_step(action);
    let opening = "We have not received your payment for:".to_owned();
    let link = reader.link("Pay now", BILLING_PAGE);
    Some(Notice::new(subject, [opening, invoices, consequence.to_owned(), link]))
}

fn dunning_step(action: DunningAction) -> (&'static str, &'static str) {
    match action {
        DunningAction::Remind => (
            "Payment reminder",
            "Please pay the open amount. If you have just sent a bank transfer, you can ignore this reminder.",
        ),
        DunningAction::Restrict => (
            "Your outbound calls are blocked",
            "Your outbound calls are blocked until you pay. Inbound calls and emergency calls still work.",
        ),
        DunningAction::Suspend => (
            "Your phone service is suspended",
            "Your phone service is suspended until you pay. Only emergency calls still work.",
        ),
    }
}

/// `None` while calls are still blocked, for example by staff or for another invoice.
pub(super) fn restored(reader: &Reader<'_>) -> Option<Notice> {
    let opening =
        "The block for overdue invoices is lifted. You can make and receive calls again.".to_owned();
    let link = reader.link("See your balance and invoices", BILLING_PAGE);
    let is_active = reader.view.commerce.standing(&reader.view.common, reader.id) == Standing::Active;
    is_active.then(|| Notice::new("Your phone service is restored", [opening, link]))
}
