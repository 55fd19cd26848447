//! The confirmation of a notice to end the service.

use super::payments::BILLING_PAGE;
use super::reader::{Notice, Reader};

/// `None` if the notice was withdrawn meanwhile.
pub(super) fn confirmed(reader: &Reader<'_>) -> Option<Notice> {
    let (t, given) = (reader.t, reader.view.billing.notice(reader.id)?);
    let day = t.day(&given.last_day.to_string());
    let charge = (!given.charge.is_zero()).then(|| {
        t.tr_with(
            "Your last invoice will have {amount} for ending the contract early, with the usual tax.",
            &[("amount", &reader.amount(given.charge))],
        )
    });
    let numbers = t.tr(
        "After that day, calls stop and your phone numbers are released. To keep a number, port it before.",
    );
    let link = reader.link(t.tr("See your balance and invoices"), BILLING_PAGE);
    let paragraphs = [numbers.to_owned()].into_iter().chain(charge).chain([link]);
    Some(Notice::new(t.tr_with("Your service ends on {day}", &[("day", &day)]), paragraphs))
}
