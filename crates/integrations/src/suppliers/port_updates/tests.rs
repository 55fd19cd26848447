use super::*;
use crate::suppliers::api::{RemoteNumber, Stage};
use crate::suppliers::samples::{FIRST, FOC, SECOND, port};

fn remote(
    id: &str,
    stage: Stage,
    number: &str,
    state: Option<PortState>,
    foc: Option<ClusterTime>,
) -> RemotePort {
    let numbers = vec![RemoteNumber { number: number.into(), state, foc, ..RemoteNumber::default() }];
    RemotePort { id: id.into(), stage, numbers }
}

fn summary(updates: &[PortUpdate]) -> Vec<(&str, PortState, &str)> {
    updates.iter().map(|one| (one.number.as_str(), one.state, one.supplier_ref.as_str())).collect()
}

#[test]
fn each_number_follows_its_own_order_and_not_a_duplicate_draft() {
    let found = [
        remote("a", Stage::Open, FIRST, Some(PortState::Scheduled), Some(FOC)),
        remote("b", Stage::Open, SECOND, Some(PortState::ActionRequired), None),
        remote("duplicate", Stage::Draft, FIRST, None, None),
    ];
    let expected = [(FIRST, PortState::Scheduled, "a"), (SECOND, PortState::ActionRequired, "b")];
    assert_eq!(summary(&updates(&port(), &found)), expected);
}

#[test]
fn an_unknown_state_and_a_schedule_without_a_date_change_nothing() {
    let port = port();
    let found = [
        remote("a", Stage::Open, FIRST, None, None),
        remote("a", Stage::Open, SECOND, Some(PortState::Scheduled), None),
    ];
    let news = updates(&port, &found);
    assert_eq!(news.len(), 2);
    assert!(port.numbers.iter().zip(&news).all(|(one, update)| !changes(one, update)));
    assert!(changes(&port.numbers[0], &PortUpdate { foc: Some(FOC), ..news[0].clone() }));
}

#[test]
fn a_cancellation_waits_only_for_the_numbers_that_the_supplier_has() {
    let found = [remote("a", Stage::Cancelled, FIRST, None, None)];
    let news = updates(&PortOrder { is_cancelling: true, ..port() }, &found);
    assert_eq!(summary(&news), [(FIRST, PortState::Submitted, "a"), (SECOND, PortState::Cancelled, "")]);
}

#[test]
fn each_comment_is_passed_on_once() {
    let local = |party, author: &str, text: &str| PortComment {
        party,
        author: author.into(),
        text: text.into(),
        at: FOC,
    };
    let remote = |id: &str, text: &str, is_own| RemoteComment { id: id.into(), text: text.into(), is_own };
    let question = local(PortParty::Customer, "Ann", "Any news?");
    let port = PortOrder {
        comments: vec![question.clone(), local(PortParty::Supplier, "2", "Soon"), question],
        ..port()
    };
    let comments =
        [remote("1", "Any news?", true), remote("2", "Soon", false), remote("3", "Telnyx has a date", false)];

    assert_eq!(outgoing(&port, &comments), ["Any news?"]);
    let new: Vec<_> = incoming(&port, &comments, 10).into_iter().map(|one| (one.author, one.text)).collect();
    assert_eq!(new, [("3".to_owned(), "[carrier] has a date".to_owned())]);
}
