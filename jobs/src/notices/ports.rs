//! The texts about port orders, for the customer and for a supplier without an API.

use tandem_state::commerce::{
    PortComment, PortDirection, PortDocumentKind, PortHolder, PortNumber, PortOrder, PortState,
    RemainingNumbers,
};
use tandem_state::config::PostalAddress;

use super::reader::{Notice, Reader, labelled, list};

pub(super) fn changed(reader: &Reader<'_>, port: &PortOrder, state: PortState) -> Notice {
    let numbers = list(port.numbers.iter().map(|number| progress(reader, number)));
    let opening = format!("Your port order {} has changed. Its numbers are now in these states:", port.id);
    let is_current = port.numbers.iter().any(|number| number.state == state);
    let advice = if is_current { advice(port.direction, state) } else { "" };
    let subject =
        format!("Port order {}: {}", port.id, summary(state, port.numbers.iter().map(|one| one.state)));
    Notice::new(subject, [opening, numbers, advice.to_owned(), link(reader, port)])
}

pub(super) fn commented(reader: &Reader<'_>, port: &PortOrder, comment: &PortComment) -> Notice {
    let opening = format!("Your port order {} has a new comment:", port.id);
    let subject = format!("Port order {}: new comment", port.id);
    Notice::new(subject, [opening, comment.text.clone(), link(reader, port)])
}

fn link(reader: &Reader<'_>, port: &PortOrder) -> String {
    reader.link("See the port order, or write to us", &format!("port-orders/{}", port.id))
}

/// The change for a subject. An outcome that only some of the numbers have is marked as partial.
fn summary(state: PortState, numbers: impl Iterator<Item = PortState>) -> String {
    let is_outcome = matches!(state, PortState::Rejected | PortState::Completed);
    let mut wanted = numbers.filter(|one| *one != PortState::Cancelled);
    let prefix = if is_outcome && wanted.any(|one| one != state) { "partly " } else { "" };
    format!("{prefix}{}", label(state))
}

fn label(state: PortState) -> &'static str {
    match state {
        PortState::Draft => "draft",
        PortState::ActionRequired => "action required",
        PortState::Submitted => "submitted",
        PortState::Scheduled => "scheduled",
        PortState::Completed => "completed",
        PortState::Rejected => "rejected",
        PortState::Cancelled => "cancelled",
    }
}

fn advice(direction: PortDirection, state: PortState) -> &'static str {
    match (direction, state) {
        (PortDirection::In, PortState::ActionRequired) => "Please correct the order and submit it again.",
        (PortDirection::In, PortState::Submitted | PortState::Scheduled) => {
            "Keep your contract with your current carrier until the port is complete."
        }
        (PortDirection::In, PortState::Completed) => "Calls to the ported numbers now reach you through us.",
        (PortDirection::In, PortState::Rejected) => "The rejected numbers stay with your current carrier.",
        (PortDirection::Out, PortState::Submitted | PortState::Scheduled) => {
            "These numbers are moving to another carrier. If you did not ask for that, tell us at once."
        }
        (PortDirection::Out, PortState::Completed) => "The ported numbers have left your account.",
        _ => "",
    }
}

fn progress(reader: &Reader<'_>, number: &PortNumber) -> String {
    let foc = number.foc.filter(|_| number.state == PortState::Scheduled);
    let date = foc.map(|foc| format!(" for {}", reader.date_and_time(foc))).unwrap_or_default();
    let reason = if number.reason.is_empty() { String::new() } else { format!(" ({})", number.reason) };
    format!("{}: {}{date}{reason}", number.number, label(number.state))
}

/// The order for a supplier. `None` if the port has ended meanwhile.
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
    use super::summary;

    #[test]
    fn the_subject_says_if_only_some_numbers_are_rejected() {
        assert_eq!(summary(Rejected, [Submitted, Rejected].into_iter()), "partly rejected");
        assert_eq!(summary(Rejected, [Rejected, Rejected].into_iter()), "rejected");
    }
}
