use super::*;
use crate::transaction::samples::{ack, request, response};

fn invite() -> Message {
    request("INVITE", "z9hG4bK1")
}

fn started(reliable: bool) -> ServerInvite {
    let mut machine = ServerInvite::new(0, invite(), reliable, Timers::default());
    assert_eq!(outputs(&mut machine), [Output::Deliver(invite())]);
    machine
}

fn outputs(machine: &mut ServerInvite) -> Vec<Output> {
    std::iter::from_fn(|| machine.poll_output()).collect()
}

fn after(machine: &mut ServerInvite, now: u64, input: ServerInput) -> Vec<Output> {
    machine.handle_input(now, input);
    outputs(machine)
}

fn respond(machine: &mut ServerInvite, now: u64, status: u16) -> Vec<Output> {
    after(machine, now, ServerInput::Respond(response(&invite(), status)))
}

fn retransmit_invite(machine: &mut ServerInvite, now: u64) -> Vec<Output> {
    after(machine, now, ServerInput::Request(invite()))
}

fn send(status: u16) -> Vec<Output> {
    vec![Output::Send(response(&invite(), status))]
}

#[test]
fn the_transaction_sends_100_trying_after_200_ms() {
    let mut machine = started(false);
    assert_eq!(retransmit_invite(&mut machine, 100), []);
    assert_eq!(machine.poll_timeout(), Some(200));
    let trying = ResponseBuilder::to(&invite(), 100, "").build().unwrap();
    assert_eq!(after(&mut machine, 200, ServerInput::Time), [Output::Send(trying.clone())]);
    assert_eq!(retransmit_invite(&mut machine, 500), [Output::Send(trying)]);
    assert_eq!(machine.poll_timeout(), None);
}

#[test]
fn a_retransmitted_invite_gets_the_last_provisional_response() {
    let mut machine = started(false);
    assert_eq!(respond(&mut machine, 10, 180), send(180));
    assert_eq!(machine.poll_timeout(), None);
    assert_eq!(respond(&mut machine, 20, 183), send(183));
    assert_eq!(retransmit_invite(&mut machine, 500), send(183));
}

#[test]
fn a_non_2xx_is_retransmitted_until_its_ack() {
    let mut machine = started(false);
    assert_eq!(respond(&mut machine, 0, 486), send(486));
    let mut sent_at = Vec::new();
    while machine.poll_timeout().is_some_and(|at| at < 16_000) {
        let now = machine.poll_timeout().unwrap();
        assert_eq!(after(&mut machine, now, ServerInput::Time), send(486));
        sent_at.push(now);
    }
    assert_eq!(sent_at, [500, 1_500, 3_500, 7_500, 11_500, 15_500]);
    assert_eq!(retransmit_invite(&mut machine, 16_000), send(486));
    assert_eq!(after(&mut machine, 16_100, ServerInput::Request(ack("z9hG4bK1"))), []);
    assert_eq!(retransmit_invite(&mut machine, 16_200), []);
    assert_eq!(machine.poll_timeout(), Some(21_100));
    assert_eq!(after(&mut machine, 21_100, ServerInput::Time), [Output::Terminated]);
}

#[test]
fn a_non_2xx_without_ack_times_out_at_timer_h() {
    let mut machine = started(true);
    assert_eq!(respond(&mut machine, 0, 486), send(486));
    assert_eq!(machine.poll_timeout(), Some(32_000));
    assert_eq!(after(&mut machine, 32_000, ServerInput::Time), [Output::Timeout, Output::Terminated]);
}

#[test]
fn over_a_reliable_transport_the_ack_terminates_the_transaction() {
    let mut machine = started(true);
    respond(&mut machine, 0, 486);
    assert_eq!(after(&mut machine, 10, ServerInput::Request(ack("z9hG4bK1"))), [Output::Terminated]);
}

#[test]
fn only_the_call_retransmits_a_2xx_and_retransmitted_invites_are_absorbed() {
    let mut machine = started(false);
    assert_eq!(respond(&mut machine, 100, 200), send(200));
    assert_eq!(retransmit_invite(&mut machine, 500), []);
    assert_eq!(respond(&mut machine, 600, 200), send(200));
    assert_eq!(respond(&mut machine, 700, 486), []);
    let ack = ack("z9hG4bK1");
    assert_eq!(after(&mut machine, 800, ServerInput::Request(ack.clone())), [Output::Deliver(ack)]);
    assert_eq!(machine.poll_timeout(), Some(32_100));
    assert_eq!(after(&mut machine, 32_100, ServerInput::Time), [Output::Terminated]);
}

#[test]
fn a_second_final_response_is_ignored() {
    let mut machine = started(false);
    respond(&mut machine, 0, 486);
    assert_eq!(respond(&mut machine, 1, 200), []);
    assert_eq!(respond(&mut machine, 1, 180), []);
}

#[test]
fn a_transport_error_is_reported_and_terminates_only_after_a_non_2xx() {
    let mut machine = started(false);
    assert_eq!(after(&mut machine, 1, ServerInput::TransportError), [Output::TransportError]);
    respond(&mut machine, 2, 486);
    assert_eq!(
        after(&mut machine, 3, ServerInput::TransportError),
        [Output::TransportError, Output::Terminated]
    );
}

#[test]
fn only_the_tag_of_a_2xx_is_kept() {
    let mut machine = started(false);
    respond(&mut machine, 0, 180);
    respond(&mut machine, 1, 200);
    assert_eq!((machine.response_tag(), machine.response.as_ref()), (Some("b"), None));
}
