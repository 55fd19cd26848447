use super::*;

/// The ping interval of a phone that is not behind NAT.
const PING_INTERVAL_MS: u64 = 24_000;
const PING_JITTER_MS: u64 = 12_000;
const FIRST_PING_WINDOW_MS: u64 = 30_000;
const PING_TIMEOUT_MS: u64 = 2_000;

fn registration() -> Registration {
    let id = BindingId {
        tenant: TenantId(1),
        number: "101".into(),
        key: BindingKey::Contact("sip:101@127.0.0.1".into()),
    };
    Registration::new(Arc::new(id), NodeEpoch(1), Revision(7), 60_000, 1)
}

/// The command that the machine proposes, if any.
fn proposed(binding: &mut Registration) -> Option<Command> {
    match binding.poll_output() {
        Some(Output::Propose(command)) => Some(*command),
        Some(Output::Ping | Output::PingTimeout) | None => None,
    }
}

fn at(steady_ms: u64) -> Now {
    Now { steady_ms, ..Now::default() }
}

#[test]
fn a_phone_that_does_not_refresh_is_unbound_at_its_granted_expiry() {
    let mut binding = registration();
    binding.handle_timeout(at(59_999));
    assert_eq!(binding.poll_output(), None);
    binding.handle_timeout(at(60_000));
    assert!(matches!(
        proposed(&mut binding),
        Some(Command::Unbind { revision: Revision(7), reason: UnbindReason::Expired, .. })
    ));
    binding.handle_input(at(60_010), Input::Proposed(Some(Ok(Reply::Done))));
    assert!(binding.is_finished());
}

#[test]
fn a_refresh_moves_the_expiry_without_a_log_entry() {
    let mut binding = registration();
    binding.handle_input(at(50_000), Input::Refreshed { expires_s: 60 });
    binding.handle_timeout(at(60_000));
    assert_eq!((binding.poll_output(), binding.poll_timeout()), (None, Some(110_000)));
}

#[test]
fn an_unbind_with_an_unknown_outcome_is_proposed_again() {
    let mut binding = registration();
    binding.handle_timeout(at(60_000));
    assert!(binding.poll_output().is_some());
    binding.handle_input(at(61_000), Input::Proposed(None));
    assert_eq!(binding.poll_timeout(), Some(62_000));
    binding.handle_timeout(at(62_000));
    assert!(binding.poll_output().is_some());
}

#[test]
fn a_refusal_because_the_binding_has_changed_ends_only_this_actor() {
    let mut binding = registration();
    binding.handle_timeout(at(60_000));
    let moved = Refusal::StaleRevision { current: Revision(9) };
    binding.handle_input(at(60_010), Input::Proposed(Some(Err(moved))));
    assert!(binding.is_finished());
}

#[test]
fn a_binding_that_outlived_a_lease_of_its_node_is_unbound_under_the_next_one() {
    let mut binding = registration();
    binding.handle_timeout(at(60_000));
    assert!(binding.poll_output().is_some());
    let stale = Refusal::StaleNodeEpoch { current: NodeEpoch(2) };
    binding.handle_input(at(60_010), Input::Proposed(Some(Err(stale))));
    assert_eq!((binding.is_finished(), binding.poll_timeout()), (false, Some(61_010)));
    binding.handle_timeout(at(61_010));
    assert!(matches!(proposed(&mut binding), Some(Command::Unbind { node_epoch: NodeEpoch(2), .. })));
}

#[test]
fn a_closed_connection_unbinds_at_once_under_the_newest_revision() {
    let mut binding = registration();
    let bound = Input::Bound {
        revision: Revision(9),
        expires_s: Some(60),
        coarse_ms: 480_000,
        connectivity: Connectivity::Connection,
    };
    binding.handle_input(at(1_000), bound);
    binding.handle_input(at(2_000), Input::ConnectionClosed);
    let Some(Command::Unbind { revision, reason, .. }) = proposed(&mut binding) else {
        panic!("nothing was proposed")
    };
    assert_eq!((revision, reason), (Revision(9), UnbindReason::ConnectionLost));
    assert_eq!(binding.poll_timeout(), None, "it waits for the outcome");
}

#[test]
fn a_phone_that_registers_during_an_unbind_stays_bound() {
    let mut binding = registration();
    binding.handle_timeout(at(60_000));
    assert!(binding.poll_output().is_some());
    let bound = Input::Bound {
        revision: Revision(9),
        expires_s: Some(60),
        coarse_ms: 540_000,
        connectivity: Connectivity::Connection,
    };
    binding.handle_input(at(60_005), bound);
    let moved = Refusal::StaleRevision { current: Revision(9) };
    binding.handle_input(at(60_010), Input::Proposed(Some(Err(moved))));
    assert_eq!((binding.is_finished(), binding.poll_timeout()), (false, Some(120_005)));
}

#[test]
fn a_removed_binding_ends_without_output() {
    let mut binding = registration();
    binding.handle_input(at(1_000), Input::Gone);
    assert_eq!((binding.is_finished(), binding.poll_output(), binding.poll_timeout()), (true, None, None));
}

#[test]
fn a_loaded_binding_lasts_until_its_replicated_expiry() {
    let mut binding = registration();
    binding.handle_timeout(at(60_000));
    assert!(binding.poll_output().is_some());
    let again = Input::Bound {
        revision: Revision(9),
        expires_s: None,
        coarse_ms: 480_000,
        connectivity: Connectivity::Connection,
    };
    binding.handle_input(at(60_005), again);
    assert_eq!(binding.poll_timeout(), Some(480_000));
}

/// A UDP phone that registered at 1 s for an hour.
fn udp_registration() -> Registration {
    let mut binding = registration();
    let bound = Input::Bound {
        revision: Revision(9),
        expires_s: Some(3_600),
        coarse_ms: 9_000_000,
        connectivity: Connectivity::Direct,
    };
    binding.handle_input(at(1_000), bound);
    binding
}

/// Fires the next timer. Returns its time and the output.
fn next(binding: &mut Registration) -> (u64, Option<Output>) {
    let due = binding.poll_timeout().expect("a timer is set");
    binding.handle_timeout(at(due));
    (due, binding.poll_output())
}

#[test]
fn a_udp_phone_is_pinged_half_a_minute_after_its_last_message() {
    let mut binding = udp_registration();
    for seen_ms in [1_000, 40_000, 90_000] {
        binding.handle_input(at(seen_ms), Input::Refreshed { expires_s: 3_600 });
        let due = binding.poll_timeout().unwrap();
        assert!(
            (seen_ms + PING_INTERVAL_MS..seen_ms + PING_INTERVAL_MS + PING_JITTER_MS).contains(&due),
            "{due}"
        );
    }
    let (due, output) = next(&mut binding);
    assert_eq!((output, binding.poll_timeout()), (Some(Output::Ping), Some(due + PING_TIMEOUT_MS)));
    binding.handle_input(at(due + 10), Input::PingAnswered);
    assert!(binding.poll_timeout().unwrap() >= due + 10 + PING_INTERVAL_MS);
    assert!(!binding.is_unreachable());
}

#[test]
fn pings_are_due_at_a_shared_grain_and_spread_over_the_whole_window() {
    let mut binding = registration();
    let times: std::collections::BTreeSet<u64> =
        (0..1_000).map(|_| binding.ping_time(1_001, 1_000)).collect();
    assert!(times.into_iter().eq((1_050..=2_000).step_by(50)));
}

#[test]
fn a_phone_on_a_connection_is_never_pinged() {
    let mut binding = udp_registration();
    let moved = Input::Bound {
        revision: Revision(10),
        expires_s: Some(60),
        coarse_ms: 480_000,
        connectivity: Connectivity::Connection,
    };
    binding.handle_input(at(2_000), moved);
    assert_eq!(binding.poll_timeout(), Some(62_000));
}

#[test]
fn a_phone_that_misses_three_pings_stays_bound_but_is_unreachable_until_it_responds() {
    let mut binding = udp_registration();
    let (pinged_ms, first) = next(&mut binding);
    let answers = [first, next(&mut binding).1, next(&mut binding).1];
    assert_eq!(answers, [Some(Output::Ping), Some(Output::Ping), Some(Output::Ping)]);
    assert!(!binding.is_unreachable());
    assert_eq!(next(&mut binding), (pinged_ms + 3 * PING_TIMEOUT_MS, Some(Output::PingTimeout)));
    assert!(binding.is_unreachable());
    // An unreachable phone gets one ping per round.
    let again: Vec<Option<Output>> = (0..4).map(|_| next(&mut binding).1).collect();
    let (ask, none) = (Some(Output::Ping), Some(Output::PingTimeout));
    assert_eq!(again, [ask.clone(), none.clone(), ask, none]);
    binding.handle_input(at(300_000), Input::PingAnswered);
    assert!(!binding.is_unreachable());
    binding.handle_timeout(at(3_600_999));
    assert_eq!(proposed(&mut binding), None, "a millisecond before its expiry");
    binding.handle_timeout(at(3_601_000));
    assert!(matches!(proposed(&mut binding), Some(Command::Unbind { .. })));
}

#[test]
fn a_loaded_binding_is_pinged_within_half_a_minute_and_a_repeated_event_is_ignored() {
    let mut binding = registration();
    let bound = Input::Bound {
        revision: Revision(7),
        expires_s: None,
        coarse_ms: 480_000,
        connectivity: Connectivity::Direct,
    };
    binding.handle_input(at(1_000), bound.clone());
    let due = binding.poll_timeout().unwrap();
    assert!((1_000..1_000 + FIRST_PING_WINDOW_MS).contains(&due), "{due}");
    binding.handle_input(at(1_100), bound);
    assert_eq!(binding.poll_timeout(), Some(due));
}

#[test]
fn a_skipped_ping_does_not_count_as_a_timeout() {
    let mut binding = udp_registration();
    let (due, _) = next(&mut binding);
    binding.handle_input(at(due), Input::PingSkipped);
    assert!(binding.poll_timeout().unwrap() >= due + PING_INTERVAL_MS);
    assert!(!binding.is_unreachable());
}

#[test]
fn a_phone_behind_nat_is_pinged_before_its_mapping_expires() {
    let mut binding = registration();
    let (revision, connectivity) = (Revision(7), Connectivity::BehindNat);
    let loaded = Input::Bound { revision, expires_s: None, coarse_ms: 480_000, connectivity };
    binding.handle_input(at(0), loaded);
    let mut now_ms = 0;
    for heard in 0..100 {
        let pinged_ms = binding.poll_timeout().expect("a ping is scheduled");
        assert!(pinged_ms - now_ms <= 25_000, "{heard}: after {} ms", pinged_ms - now_ms);
        binding.handle_timeout(at(pinged_ms));
        assert_eq!(binding.poll_output(), Some(Output::Ping));
        binding.handle_input(at(pinged_ms), Input::Refreshed { expires_s: 3_600 });
        now_ms = pinged_ms;
    }
}

#[test]
fn a_frozen_web_page_is_unreachable_within_five_seconds_and_recovers_on_a_response() {
    let mut binding = registration();
    let (revision, connectivity) = (Revision(7), Connectivity::WebSocket);
    binding.handle_input(at(0), Input::Bound { revision, expires_s: None, coarse_ms: 480_000, connectivity });
    for _ in 0..100 {
        let (pinged_ms, output) = next(&mut binding);
        assert_eq!(output, Some(Output::Ping));
        binding.handle_input(at(pinged_ms), Input::Refreshed { expires_s: 3_600 });
        assert_eq!(next(&mut binding).1, Some(Output::Ping));
        let (noticed_ms, output) = next(&mut binding);
        assert_eq!((output, binding.is_unreachable()), (Some(Output::PingTimeout), true));
        assert!(noticed_ms - pinged_ms < 5_000, "{} ms", noticed_ms - pinged_ms);
    }
}

#[test]
fn nat_is_detected_by_a_contact_that_differs_from_the_source_address() {
    use crate::fixture::flow;
    let connectivity = |contact: &str, connection: u64| {
        let spec = tandem_state::NewBinding {
            tenant: TenantId(1),
            number: "101".into(),
            key: BindingKey::Contact(contact.into()),
            contact: contact.into(),
            flow: flow(connection),
            path: Vec::new(),
            call_id: String::new(),
            cseq: 1,
            q_milli: 0,
            user_agent: String::new(),
            device: String::new(),
            uses_sha256: false,
            granted_s: 0,
            session: String::new(),
            login: String::new(),
            expires: tandem_state::ClusterTime(0),
            behind: None,
        };
        Connectivity::of(&Binding { spec, revision: Revision(1), since: tandem_state::ClusterTime(0) })
    };
    assert_eq!(connectivity("sip:101@192.0.2.1", 0), Connectivity::Direct);
    assert_eq!(connectivity("sip:101@192.168.1.7:5060", 0), Connectivity::BehindNat);
    assert_eq!(connectivity("sip:101@192.0.2.1:5062", 0), Connectivity::BehindNat);
    assert_eq!(connectivity("sip:101@phone.local", 0), Connectivity::BehindNat);
    assert_eq!(connectivity("sip:101@192.168.1.7", 1), Connectivity::Connection);
}
