//! Tests the checker on histories that are known to be linearizable or not.

use tandem_state::{CallEpoch, NodeId};

use super::*;

type Numbers = Vec<Operation<NumberOp, NumberResponse>>;

fn completed(
    invoked_at: u64,
    answered: u64,
    op: NumberOp,
    answer: NumberResponse,
) -> Operation<NumberOp, NumberResponse> {
    Operation { invoked_at, response: Some((answered, answer)), op }
}

fn unanswered(invoked_at: u64, op: NumberOp) -> Operation<NumberOp, NumberResponse> {
    Operation { invoked_at, response: None, op }
}

fn take(tenant: &str, to: &str) -> NumberOp {
    NumberOp::Take((tenant.into(), to.into()))
}

fn read(tenant: &str) -> NumberOp {
    NumberOp::Read(tenant.into())
}

fn destination(to: &str) -> NumberResponse {
    NumberResponse::Destination((!to.is_empty()).then(|| to.into()))
}

fn verdict(history: &Numbers) -> Linearizability {
    check::<Number>(history)
}

#[test]
fn sequential_operations_must_follow_the_model() {
    let right = vec![
        completed(0, 1, take("acme", "101"), NumberResponse::Done),
        completed(2, 3, take("globex", "201"), NumberResponse::Refused),
        completed(4, 5, read("acme"), destination("101")),
        completed(6, 7, NumberOp::Free("acme".into()), NumberResponse::Done),
        completed(8, 9, read("acme"), destination("")),
    ];
    assert_eq!(verdict(&right), Linearizability::Linearizable);
    let mut two_owners = right.clone();
    two_owners[1] = completed(2, 3, take("globex", "201"), NumberResponse::Done);
    assert_eq!(verdict(&two_owners), Linearizability::NotLinearizable);
}

#[test]
fn a_stale_read_is_not_linearizable() {
    let stale = vec![
        completed(0, 1, take("acme", "101"), NumberResponse::Done),
        completed(2, 3, take("acme", "102"), NumberResponse::Done),
        completed(4, 5, read("acme"), destination("101")),
    ];
    assert_eq!(verdict(&stale), Linearizability::NotLinearizable);
}

#[test]
fn reads_concurrent_with_a_write_see_either_value_but_never_go_back() {
    let write = completed(2, 9, take("acme", "102"), NumberResponse::Done);
    let history = |first: &str, second: &str| {
        vec![
            completed(0, 1, take("acme", "101"), NumberResponse::Done),
            write.clone(),
            completed(3, 4, read("acme"), destination(first)),
            completed(5, 6, read("acme"), destination(second)),
        ]
    };
    assert_eq!(verdict(&history("101", "101")), Linearizability::Linearizable);
    assert_eq!(verdict(&history("101", "102")), Linearizability::Linearizable);
    assert_eq!(verdict(&history("102", "102")), Linearizability::Linearizable);
    assert_eq!(verdict(&history("102", "101")), Linearizability::NotLinearizable);
}

#[test]
fn a_write_without_an_answer_may_have_been_done_late_or_never_but_not_undone() {
    let history = |reads: [&str; 3]| {
        let mut history = vec![
            completed(0, 1, take("acme", "101"), NumberResponse::Done),
            unanswered(2, take("acme", "102")),
        ];
        history.extend(
            (3..).step_by(2).zip(reads).map(|(at, to)| completed(at, at + 1, read("acme"), destination(to))),
        );
        history
    };
    assert_eq!(verdict(&history(["101", "101", "101"])), Linearizability::Linearizable);
    assert_eq!(verdict(&history(["101", "101", "102"])), Linearizability::Linearizable);
    assert_eq!(verdict(&history(["102", "101", "101"])), Linearizability::NotLinearizable);
}

#[test]
fn a_lost_write_is_found_also_between_many_others() {
    // Every read sees the latest write. Then one read is changed to miss an acknowledged write.
    let mut history: Numbers = Vec::new();
    for at in 0..60_u64 {
        let to = format!("{}", 100 + at);
        history.push(completed(at * 10, at * 10 + 6, take("acme", &to), NumberResponse::Done));
        history.push(completed(at * 10 + 7, at * 10 + 9, read("acme"), destination(&to)));
    }
    assert_eq!(verdict(&history), Linearizability::Linearizable);
    history[61] = completed(307, 309, read("acme"), destination("129"));
    assert_eq!(verdict(&history), Linearizability::NotLinearizable);
}

#[test]
fn the_checker_handles_twenty_concurrent_operations() {
    let history: Numbers = (0..20)
        .map(|at| completed(at, 1000 + at, take("acme", &at.to_string()), NumberResponse::Done))
        .chain([completed(2000, 2001, read("acme"), destination("7"))])
        .collect();
    assert_eq!(verdict(&history), Linearizability::Linearizable);
    let mut wrong = history;
    wrong[20] = completed(2000, 2001, read("acme"), destination("99"));
    assert_ne!(verdict(&wrong), Linearizability::Linearizable);
}

#[test]
fn an_acknowledged_binding_exists_until_it_is_removed() {
    let done = |invoked_at, answered, op, response| Operation {
        invoked_at,
        response: Some((answered, response)),
        op,
    };
    let right = [
        done(0, 1, BindingOp::Read, BindingResponse::Exists(false)),
        done(2, 3, BindingOp::Bind, BindingResponse::Done),
        done(4, 5, BindingOp::Read, BindingResponse::Exists(true)),
        done(6, 9, BindingOp::Unbind, BindingResponse::Done),
        done(7, 8, BindingOp::Read, BindingResponse::Exists(true)),
        done(10, 11, BindingOp::Read, BindingResponse::Exists(false)),
    ];
    assert_eq!(check::<Binding>(&right), Linearizability::Linearizable);
    let lost = [right[1].clone(), done(4, 5, BindingOp::Read, BindingResponse::Exists(false))];
    assert_eq!(check::<Binding>(&lost), Linearizability::NotLinearizable);
}

type Owned = Operation<OwnershipOp, OwnershipResponse>;

fn took(invoked_at: u64, answered: Option<u64>, node: u64, epoch: u64) -> Owned {
    let op = OwnershipOp::Take(NodeId(node), CallEpoch(epoch));
    Operation { invoked_at, response: answered.map(|at| (at, OwnershipResponse::Done)), op }
}

fn acted(invoked_at: u64, answered: u64, node: u64, epoch: u64) -> Owned {
    let op = OwnershipOp::Act(NodeId(node), CallEpoch(epoch));
    Operation { invoked_at, response: Some((answered, OwnershipResponse::Done)), op }
}

#[test]
fn a_node_acts_for_a_call_only_while_it_is_the_owner() {
    let right = [
        took(0, Some(4), 1, 1),
        acted(1, 2, 1, 1),
        took(5, Some(9), 2, 2),
        acted(6, 8, 1, 1),
        acted(7, 9, 2, 2),
    ];
    assert_eq!(check::<Ownership>(&right), Linearizability::Linearizable);
    let after_another = [right[0].clone(), right[2].clone(), acted(6, 7, 2, 2), acted(8, 10, 1, 1)];
    assert_eq!(check::<Ownership>(&after_another), Linearizability::NotLinearizable);
    let after_it_was_acknowledged = [right[0].clone(), right[2].clone(), acted(10, 11, 1, 1)];
    assert_eq!(check::<Ownership>(&after_it_was_acknowledged), Linearizability::NotLinearizable);
    let before_it_had_it = [right[0].clone(), right[2].clone(), acted(3, 4, 2, 2)];
    assert_eq!(check::<Ownership>(&before_it_had_it), Linearizability::NotLinearizable);
}

#[test]
fn an_epoch_has_one_owner_and_is_never_reused() {
    let two = [took(0, Some(1), 1, 1), acted(2, 3, 1, 1), acted(2, 3, 2, 1)];
    assert_eq!(check::<Ownership>(&two), Linearizability::NotLinearizable);
    let twice = [took(0, Some(1), 1, 1), took(2, Some(3), 2, 2), took(4, Some(5), 3, 2)];
    assert_eq!(check::<Ownership>(&twice), Linearizability::NotLinearizable);
    let back = [took(0, Some(1), 1, 1), took(2, Some(3), 2, 2), took(4, Some(5), 1, 3), acted(6, 7, 1, 1)];
    assert_eq!(
        check::<Ownership>(&back),
        Linearizability::NotLinearizable,
        "the node owns the call again, but in a later epoch"
    );
}

#[test]
fn a_move_with_an_unknown_outcome_counts_once_the_new_owner_acts() {
    let history = |acts: [Owned; 2]| {
        [took(0, Some(1), 1, 1), took(2, None, 2, 2)].into_iter().chain(acts).collect::<Vec<_>>()
    };
    assert_eq!(
        check::<Ownership>(&history([acted(3, 4, 1, 1), acted(5, 6, 1, 1)])),
        Linearizability::Linearizable
    );
    assert_eq!(
        check::<Ownership>(&history([acted(3, 4, 1, 1), acted(5, 6, 2, 2)])),
        Linearizability::Linearizable
    );
    assert_eq!(
        check::<Ownership>(&history([acted(3, 4, 2, 2), acted(5, 6, 1, 1)])),
        Linearizability::NotLinearizable
    );
}
