//! The texts about port orders, for the customer and for a supplier without an API.

use tandem_billing::texts::Locale;
use tandem_state::commerce::{
    PortComment, PortDirection, PortDocumentKind, PortHolder, PortNumber, PortOrder, PortState,
    RemainingNumbers, order_reference,
};
use tandem_state::config::PostalAddress;

use super::reader::{Notice, Reader, labelled, list};

pub(super) fn changed(reader: &Reader<'_>, port: &PortOrder, state: PortState) -> Notice {
    let t = reader.t;
    let numbers = list(port.numbers.iter().map(|number| progress(reader, number)));
    let opening = t.tr_with(
        "Your port order {id} has changed. Its numbers are now in these states:",
        &[("id", &order_reference(port.id))],
    );
    let is_current = port.numbers.iter().any(|number| number.state == state);
    let advice = if is_current { advice(t, port.direction, state) } else { "" };
    let subject = subject(t, port, &summary(t, state, port.numbers.iter().map(|one| one.state)));
    Notice::new(subject, [opening, numbers, advice.to_owned(), link(reader, port)])
}

pub(super) fn commented(reader: &Reader<'_>, port: &PortOrder, comment: &PortComment) -> Notice {
    let opening =
        reader.t.tr_with("Your port order {id} has a new comment:", &[("id", &order_reference(port.id))]);
    let subject = subject(reader.t, port, reader.t.tr("new comment"));
    Notice::new(subject, [opening, comment.text.clone(), link(reader, port)])
}

fn subject(t: Locale, port: &PortOrder, news: &str) -> String {
    t.tr_with("Port order {id}: {news}", &[("id", &order_reference(port.id)), ("news", &news)])
}

fn link(reader: &Reader<'_>, port: &PortOrder) -> String {
    reader.link(reader.t.tr("See the port order, or write to us"), &format!("port-orders/{}", port.id))
}

/// The change for a subject. An outcome that only some of the numbers have is marked as partial.
fn summary(t: Locale, state: PortState, numbers: impl Iterator<Item = PortState>) -> String {
    let is_outcome = matches!(state, PortState::Rejected | PortState::Completed);
    let mut wanted = numbers.filter(|one| *one != PortState::Cancelled);
    match is_outcome && wanted.any(|one| one != state) {
        true => t.tr_with("partly {state}", &[("state", &label(t, state))]),
        false => label(t, state).to_owned(),
    }
}

fn label(t: Locale, state: PortState) -> &'static str {
    match state {
        PortState::Draft => t.tr("draft"),
        PortState::ActionRequired => t.tr("action required"),
        PortState::Submitted => t.tr("submitted"),
        PortState::Scheduled => t.tr("scheduled"),
        PortState::Completed => t.tr("completed"),
        PortState::Rejected => t.tr("rejected"),
        PortState::Cancelled => t.tr("cancelled"),
    }
}

fn advice(t: Locale, direction: PortDirection, state: PortState) -> &'static str {
    match (direction, state) {
        (PortDirection::In, PortState::ActionRequired) => {
            t.tr("Please correct the order and submit it again.")
        }
        (PortDirection::In, PortState::Submitted | PortState::Scheduled) => {
            t.tr("Keep your contract with your current carrier until the port is complete.")
        }
        (PortDirection::In, PortState::Completed) => {
            t.tr("Calls to the ported numbers now reach you through us.")
        }
        (PortDirection::In, PortState::Rejected) => {
            t.tr("The rejected numbers stay with your current carrier.")
        }
        (PortDirection::Out, PortState::Submitted | PortState::Scheduled) => {
            t.tr("These numbers are moving to another carrier. If you did not ask for that, tell us at once.")
        }
        (PortDirection::Out, PortState::Completed) => t.tr("The ported numbers have left your account."),
        _ => "",
    }
}

fn progress(reader: &Reader<'_>, number: &PortNumber) -> String {
    let state = match number.foc.filter(|_| number.state == PortState::Scheduled) {
        Some(foc) => reader.t.tr_with("scheduled for {time}", &[("time", &reader.date_and_time(foc))]),
        None => label(reader.t, number.state).to_owned(),
    };
    let reason = if number.reason.is_empty() { String::new() } else { format!(" ({})", number.reason) };
    format!("{}: {state}{reason}", number.number)
}

/// The order for a supplier, who gets the whole ID because it must be unique. `None` if the port has ended meanwhile.
pub(super) fn request(reader: &Reader<'_>, port: &PortOrder) -> Option<Notice> {
    let kind = if port.revision > 1 { "Corrected port order" } else { "Port order" };
    let date = port.requested.map_or_else(|| "as soon as possible".to_owned(), |at| reader.date_and_time(at));
    let paragraphs = [
        format!("Please port these numbers to us, and quote our reference {} in your reply:", port.id),
        numbers(port, PortState::is_in_progress),
        labelled("Requested date", &date),
        holder(&port.holder),
        documents(port),
    ];
    port.is_in_progress().then(|| Notice::new(format!("{kind} {}", port.id), paragraphs))
}

/// The cancellation for a supplier.
pub(super) fn cancellation(port: &PortOrder) -> Notice {
    let opening = format!("Please cancel our port order {} for these numbers, and confirm it:", port.id);
    let numbers = numbers(port, |state| state == PortState::Cancelled);
    Notice::new(format!("Cancellation of port order {}", port.id), [opening, numbers])
}

fn numbers(port: &PortOrder, is_wanted: impl Fn(PortState) -> bool) -> String {
    list(port.numbers.iter().filter(|one| is_wanted(one.state)).map(|one| one.number.clone()))
}

fn holder(holder: &PortHolder) -> String {
    let address = holder.address.as_ref().map(PostalAddress::lines).unwrap_or_default().join(", ");
    let remaining = holder.remaining_numbers.map_or("", |remaining| match remaining {
        RemainingNumbers::Nothing => "none (full port)",
        RemainingNumbers::Keep => "keep (partial port)",
        RemainingNumbers::Disconnect => "disconnect (partial port)",
    });
    let lines = [
        labelled("Holder", &address),
        labelled("Authorised person", &holder.contact),
        labelled("E-mail address", &holder.email),
        labelled("Losing carrier", &holder.carrier),
        labelled("Account number", &holder.account_number),
        labelled("Port-out PIN", &holder.pin.0),
        labelled("Billing number", &holder.billing_number),
        labelled("Remaining numbers", remaining),
        labelled("New billing number", &holder.new_billing_number),
    ];
    lines.into_iter().filter(|line| !line.is_empty()).collect::<Vec<_>>().join("\n")
}

fn documents(port: &PortOrder) -> String {
    let kind = |kind| match kind {
        PortDocumentKind::Loa => "LOA",
        PortDocumentKind::Bill => "bill",
        PortDocumentKind::Other => "other document",
    };
    let names: Vec<_> =
        port.documents.iter().map(|one| format!("{} ({})", one.name, kind(one.kind))).collect();
    labelled("Attached", &names.join(", "))
}

#[cfg(test)]
mod tests {
    use super::PortState::{Rejected, Submitted};
    use super::{Locale, summary};

    #[test]
    fn the_subject_says_if_only_some_numbers_are_rejected() {
        assert_eq!(
            summary(Locale::default(), Rejected, [Submitted, Rejected].into_iter()),
            "partly rejected"
        );
        assert_eq!(summary(Locale::default(), Rejected, [Rejected, Rejected].into_iter()), "rejected");
    }
}
