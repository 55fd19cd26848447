//! The texts about direct debits.

use tandem_state::commerce::{Payment, PaymentState};

use super::payments::BILLING_PAGE;
use super::reader::{Notice, Reader, labelled, list};

/// The advance notice. `None` if the debit was withdrawn meanwhile.
pub(super) fn announced(reader: &Reader<'_>, payment: &Payment) -> Option<Notice> {
    let debit = payment.debit.as_ref().filter(|_| payment.state != PaymentState::Cancelled)?;
    let (t, mandate) = (reader.t, &debit.mandate);
    let amount = reader.amount_in(payment.request.amount, &payment.currency);
    let day = t.day(&debit.collect_on.to_string());
    let opening = t.tr_with(
        "We will collect {amount} for invoice {number} from your bank account ending in {digits}, on {day} or shortly \
         after.",
        &[("amount", &amount), ("number", &payment.request.invoice), ("digits", &mandate.last4), ("day", &day)],
    );
    let facts = [
        labelled(t.tr("Mandate reference"), &mandate.reference),
        labelled(t.tr("Creditor"), payment.collection().map_or("", |file| &file.creditor)),
        labelled(t.tr("Creditor identifier"), mandate.on_file().map_or("", |(creditor, _)| creditor)),
    ];
    let paragraphs = [
        opening,
        list(facts.into_iter().filter(|fact| !fact.is_empty())),
        t.tr("Please make sure that the account has enough funds. You do not need to transfer the amount.")
            .to_owned(),
        reader.link(t.tr("See your invoices and your mandate"), BILLING_PAGE),
    ];
    let subject = t.tr_with("Direct debit of {amount} on {day}", &[("amount", &amount), ("day", &day)]);
    Some(Notice::new(subject, paragraphs))
}

/// An announced debit does not come, or a debit was booked by mistake. `None` if it has a result by now.
pub(super) fn cancelled(reader: &Reader<'_>, payment: &Payment) -> Option<Notice> {
    let (t, amount) = (reader.t, reader.amount_in(payment.request.amount, &payment.currency));
    let (opening, subject) = match payment.state {
        PaymentState::Cancelled => (
            t.tr_with(
                "We will not collect the {amount} that we had announced for invoice {number}. If the invoice is \
                 unpaid and you get no new notice, please pay it yourself.",
                &[("amount", &amount), ("number", &payment.request.invoice)],
            ),
            t.tr_with("Direct debit of {amount} cancelled", &[("amount", &amount)]),
        ),
        PaymentState::Pending => (
            t.tr_with(
                "We had booked the direct debit of {amount} for invoice {number} too early. It is still pending, and \
                 you do not need to do anything.",
                &[("amount", &amount), ("number", &payment.request.invoice)],
            ),
            t.tr_with("Direct debit of {amount} is still pending", &[("amount", &amount)]),
        ),
        _ => return None,
    };
    Some(Notice::new(
        subject,
        [opening, reader.link(t.tr("See your invoices and your mandate"), BILLING_PAGE)],
    ))
}

/// `None` if the return was undone meanwhile.
pub(super) fn returned(reader: &Reader<'_>, payment: &Payment) -> Option<Notice> {
    let (t, amount) = (reader.t, reader.amount_in(payment.request.amount, &payment.currency));
    let opening = t.tr_with(
        "The direct debit of {amount} for invoice {number} has failed or was returned, so the invoice is unpaid.",
        &[("amount", &amount), ("number", &payment.request.invoice)],
    );
    let has_ended = reader.view.commerce.customer(reader.id).mandate.is_none();
    let ended =
        has_ended.then(|| t.tr("Your mandate has ended. To pay by direct debit again, give a new one."));
    let paragraphs = [
        opening,
        labelled(t.tr("Reason"), &payment.failure),
        ended.unwrap_or_default().to_owned(),
        reader.link(t.tr("Pay now"), BILLING_PAGE),
    ];
    let subject = t.tr_with("Direct debit of {amount} returned", &[("amount", &amount)]);
    payment.is_returned().then(|| Notice::new(subject, paragraphs))
}
