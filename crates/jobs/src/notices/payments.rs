//! The texts about payments and dunning.

use tandem_billing::texts::Locale;
use tandem_state::commerce::{DunningAction, Payment, PaymentMethod, Standing};

use super::reader::{Notice, Reader, labelled, list};

pub(super) const BILLING_PAGE: &str = "billing";

pub(super) fn received(reader: &Reader<'_>, payment: &Payment) -> Notice {
    let (t, amount) = (reader.t, reader.amount_in(payment.request.amount, &payment.currency));
    let purpose = purpose(t, payment);
    let opening = match payment.request.method {
        PaymentMethod::DirectDebit => t.tr_with(
            "Thank you. We have collected {amount}{purpose} by direct debit.",
            &[("amount", &amount), ("purpose", &purpose)],
        ),
        PaymentMethod::BankTransfer => t.tr_with(
            "Thank you. We have received your bank transfer of {amount}{purpose}.",
            &[("amount", &amount), ("purpose", &purpose)],
        ),
        _ => t.tr_with(
            "Thank you. We have received your card payment of {amount}{purpose}.",
            &[("amount", &amount), ("purpose", &purpose)],
        ),
    };
    let link = reader.link(t.tr("See your balance and invoices"), BILLING_PAGE);
    Notice::new(t.tr_with("Payment of {amount} received", &[("amount", &amount)]), [opening, link])
}

pub(super) fn cancelled(reader: &Reader<'_>, payment: &Payment) -> Notice {
    let (t, amount) = (reader.t, reader.amount_in(payment.request.amount, &payment.currency));
    let opening = t.tr_with(
        "We had booked a bank transfer of {amount}{purpose} to your account by mistake, and have taken it out again.",
        &[("amount", &amount), ("purpose", &purpose(t, payment))],
    );
    let link = reader.link(t.tr("See your balance and invoices"), BILLING_PAGE);
    Notice::new(t.tr_with("Payment of {amount} cancelled", &[("amount", &amount)]), [opening, link])
}

pub(super) fn failed(reader: &Reader<'_>, payment: &Payment) -> Notice {
    let (t, amount) = (reader.t, reader.amount_in(payment.request.amount, &payment.currency));
    let opening = t.tr_with(
        "We could not charge {amount} to your saved card{purpose}.",
        &[("amount", &amount), ("purpose", &purpose(t, payment))],
    );
    let advice = t.tr("To avoid an interruption of your service, pay now or save another card");
    let paragraphs = [opening, labelled(t.tr("Reason"), &payment.failure), reader.link(advice, BILLING_PAGE)];
    Notice::new(t.tr_with("Payment of {amount} failed", &[("amount", &amount)]), paragraphs)
}

fn purpose(t: Locale, payment: &Payment) -> String {
    match payment.request.invoice.as_str() {
        "" => String::new(),
        invoice => t.tr_with(" for invoice {number}", &[("number", &invoice)]),
    }
}

/// `None` if nothing is overdue any more.
pub(super) fn dunning(reader: &Reader<'_>, action: DunningAction) -> Option<Notice> {
    reader.view.commerce.customer(reader.id).dunning.action?;
    let overdue =
        reader.view.billing.receivables_of(reader.id).filter(|(_, one)| one.due <= reader.view.time);
    let overdue =
        overdue.filter(|(number, _)| reader.view.commerce.pending_debit(reader.id, number).is_none());
    let invoices = overdue.map(|(number, one)| {
        reader.t.tr_with(
            "Invoice {number}: {amount}, due on {day}",
            &[("number", &number), ("amount", &reader.amount(one.open)), ("day", &reader.date(one.due))],
        )
    });
    let overdraft = reader.view.billing.dunned_overdraft(&reader.view.common, reader.id);
    let overdraft = overdraft.map(|amount| {
        let currency = reader.view.tenant(reader.id).map_or("", |tenant| tenant.currency.as_str());
        reader.t.tr_with(
            "Your account's balance: {amount} beyond its credit limit",
            &[("amount", &reader.amount(amount.rounded_up(currency)))],
        )
    });
    let invoices = list(invoices.chain(overdraft));
    // A former customer has no service that a payment could restore.
    let has_left = reader.view.commerce.standing(&reader.view.common, reader.id) == Standing::Terminated;
    let (subject, consequence) =
        dunning_step(reader.t, if has_left { DunningAction::Remind } else { action });
    let opening = reader.t.tr("We have not received your payment for:").to_owned();
    let link = reader.link(reader.t.tr("Pay now"), BILLING_PAGE);
    Some(Notice::new(subject, [opening, invoices, consequence.to_owned(), link]))
}

fn dunning_step(t: Locale, action: DunningAction) -> (&'static str, &'static str) {
    match action {
        DunningAction::Remind => (
            t.tr("Payment reminder"),
            t.tr("Please pay the open amount. If you have just sent a bank transfer, you can ignore this reminder."),
        ),
        DunningAction::Restrict => (
            t.tr("Your outbound calls are blocked"),
            t.tr("Your outbound calls are blocked until you pay. Inbound calls and emergency calls still work."),
        ),
        DunningAction::Suspend => (
            t.tr("Your phone service is suspended"),
            t.tr("Your phone service is suspended until you pay. Only emergency calls still work."),
        ),
    }
}

/// `None` while calls are still blocked, for example by staff or for another invoice.
pub(super) fn restored(reader: &Reader<'_>) -> Option<Notice> {
    let opening = reader
        .t
        .tr("The block for overdue invoices is lifted. You can make and receive calls again.")
        .to_owned();
    let link = reader.link(reader.t.tr("See your balance and invoices"), BILLING_PAGE);
    let is_active = reader.view.commerce.standing(&reader.view.common, reader.id) == Standing::Active;
    is_active.then(|| Notice::new(reader.t.tr("Your phone service is restored"), [opening, link]))
}
