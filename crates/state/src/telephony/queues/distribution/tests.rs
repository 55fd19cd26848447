mod log;

use tandem_callflow::{QueueStepState, StepState};

use crate::config::{ConfigChange, Queue, QueueAgent, ScheduledCall};
use crate::event::QueueEventKind;
use crate::fixture::*;
use crate::*;

fn agent(number: &str) -> QueueAgent {
    QueueAgent { extension: number.into(), ..QueueAgent::default() }
}

fn queue(agents: &[&str]) -> Queue {
    Queue {
        name: "support".into(),
        agents: agents.iter().map(|one| agent(one)).collect(),
        ..Queue::default()
    }
}

/// A state in which tenant acme has this queue, with all its agents registered.
fn with_queue(queue: Queue) -> State {
    let mut state = started();
    state.common.apply_version = 2;
    for (seq, agent) in (20..).zip(&queue.agents) {
        let command = bind(&agent.extension, 1);
        run(&mut state, propose(1, seq, command)).outcomes[0].clone().unwrap();
    }
    let changes = vec![ConfigChange::put("acme", queue)];
    run(&mut state, propose(1, 50, configure(changes))).outcomes[0].clone().unwrap();
    state
}

fn queue_program(unanswered: u32) -> Program {
    let kind = StepKind::Named(StepState::QueueStep(QueueStepState::after_offers("support", unanswered)));
    Program {
        flow: "(queue)".into(),
        path: vec![ProgramStep { id: "support".into(), kind }],
        recordings_done: 0,
        payer: None,
    }
}

fn dial_program() -> Program {
    let kind = StepKind::Dial { number: "102".into(), ring_until: ClusterTime(0) };
    Program {
        flow: String::new(),
        path: vec![ProgramStep { id: "dial".into(), kind }],
        recordings_done: 0,
        payer: None,
    }
}

/// Creates an inbound call that joins the queue.
fn caller(id: u64) -> Command {
    let Command::CreateCall { node_epoch, call, invite } = create_call_with(id, CallChange::default()) else {
        unreachable!()
    };
    let call =
        NewCall { direction: CallDirection::Inbound, from: party("+441"), program: queue_program(0), ..call };
    Command::CreateCall { node_epoch, call, invite }
}

/// Connects the call to this agent.
fn answered(id: u128, by: &str, now: u64) -> Command {
    let leg = LegRecord { party: party(by), ..leg(2_000 + id, id) };
    let attempt = Attempt { to: party(by), answer: Some(ClusterTime(now)), ..attempt(2) };
    let (legs, attempts) = (vec![leg], vec![attempt]);
    checkpoint(id, CallChange { program: Some(dial_program()), legs, attempts, ..CallChange::default() })
}

fn unanswered(id: u128, count: u32) -> Command {
    checkpoint(id, CallChange { program: Some(queue_program(count)), ..CallChange::default() })
}

/// The queue events as text, such as `3 offered to 101`.
fn reported(applied: &Applied) -> Vec<String> {
    assert!(applied.outcomes.iter().all(Result::is_ok), "{applied:?}");
    let reported = applied.events.iter().filter_map(|event| match &event.kind {
        EventKind::Queue(news) => Some((news.call.id.0, &news.kind)),
        _ => None,
    });
    let shown = reported.map(|(call, what)| match what {
        QueueEventKind::Offered { to, .. } => format!("{call} offered to {}", to.join(", ")),
        QueueEventKind::Missed(by) => format!("{call} missed by {}", by.join(", ")),
        QueueEventKind::Answered { by, .. } => format!("{call} answered by {by}"),
        QueueEventKind::Served { by, .. } => format!("{call} served by {by}"),
        QueueEventKind::TurnedAway(why) => format!("{call} turned away: {why}"),
        QueueEventKind::Joined
        | QueueEventKind::Left
        | QueueEventKind::Abandoned
        | QueueEventKind::CallbackRequested
        | QueueEventKind::Transferred(_)
        | QueueEventKind::CallbackAnswered => {
            format!("{call} {}", what.name().trim_start_matches("queue."))
        }
    });
    shown.collect()
}

struct Run(State, u64);

impl Run {
    fn of(queue: Queue) -> Run {
        Run(with_queue(queue), 100)
    }

    fn at(&mut self, now: u64, command: Command) -> Vec<String> {
        self.1 += 1;
        let node = if command.call() == Some(CallId(2)) { 2 } else { 1 };
        reported(&run_at(&mut self.0, now, propose(node, self.1, command)))
    }
}

#[test]
fn callers_are_offered_in_order_to_the_longest_idle_agent() {
    let mut run = Run::of(queue(&["101", "102"]));
    assert_eq!(run.at(2_000, caller(11)), ["11 joined", "11 offered to 101"]);
    assert_eq!(run.at(2_100, caller(12)), ["12 joined", "12 offered to 102"]);
    assert_eq!(run.at(2_200, caller(13)), ["13 joined"]);
    assert_eq!(run.at(2_300, caller(14)), ["14 joined"]);
    assert_eq!(run.at(3_000, answered(12, "102", 3_000)), ["12 answered by 102"]);
    assert_eq!(run.at(3_100, answered(11, "101", 3_100)), ["11 answered by 101"]);
    let state = |run: &Run, number| run.0.agent(TenantId(1), number).0;
    assert_eq!(run.0.agent(TenantId(1), "101"), (AgentState::Talking, ClusterTime(2_000)));
    assert_eq!(run.at(9_000, end_call(12, CallChange::default())), ["12 served by 102"]);
    assert_eq!(state(&run, "102"), AgentState::WrapUp);
    assert_eq!(run.at(18_900, Command::Tick), [] as [&str; 0], "wrap-up lasts 10 s");
    assert_eq!(run.at(19_000, Command::Tick), ["13 offered to 102"]);
    assert_eq!(run.at(19_100, end_call(13, CallChange::default())), ["13 abandoned", "14 offered to 102"]);
    assert_eq!(run.0.queues.waiting_in(&run.0.calls, TenantId(1), "support").len(), 1);
}

#[test]
fn an_agent_on_the_old_system_gets_one_caller_at_a_time_and_none_who_has_come_from_there() {
    let mut run = Run::of(queue(&["101"]));
    run.0.common.apply_version = 5;
    let old = crate::config::Trunk { name: "old".into(), tenant: Some("acme".into()), ..Default::default() };
    let acme = crate::config::Tenant { fallback_trunk: Some("old".into()), ..tenant("acme") };
    run.0.common.put_resource(TenantId::PROVIDER, old);
    run.0.common.put_resource(TenantId(1), acme);
    run.0.common.put_resource(TenantId(1), queue(&["102"]));
    let mut from_there = caller(11);
    if let Command::CreateCall { call, .. } = &mut from_there {
        call.change.legs = vec![LegRecord { trunk: "old".into(), party: party("+441"), ..leg(1_011, 11) }];
    }
    assert_eq!(run.at(2_000, from_there), ["11 joined"]);
    assert_eq!(run.at(2_100, caller(12)), ["12 joined", "12 offered to 102"]);
    let mut answer = answered(12, "102", 3_000);
    if let Command::Checkpoint { change, .. } = &mut answer {
        (change.legs[0].trunk, change.legs[0].direction) = ("old".into(), LegDirection::Out);
    }
    assert_eq!(run.at(3_000, answer), ["12 answered by 102"]);
    assert_eq!(run.at(3_100, caller(13)), ["13 joined"]);
    assert_eq!(run.0.agent(TenantId(1), "102").0, AgentState::Talking);
}

#[test]
fn an_agent_who_misses_an_offer_is_skipped_and_the_caller_keeps_the_position() {
    let mut run = Run::of(queue(&["101", "102"]));
    run.at(2_000, caller(11));
    run.at(2_000, caller(12));
    run.at(2_000, caller(13));
    assert_eq!(run.at(5_000, unanswered(11, 1)), ["11 missed by 101"]);
    assert_eq!(run.at(6_000, unanswered(12, 1)), ["12 missed by 102"]);
    assert_eq!(
        run.at(15_000, Command::Tick),
        ["11 offered to 101"],
        "after 10 s, the first caller is offered again"
    );
    assert_eq!(run.at(15_500, unanswered(11, 2)), ["11 missed by 101"]);
    assert_eq!(run.at(16_000, Command::Tick), ["11 offered to 102"]);
    assert_eq!(run.at(35_000, Command::Tick), [] as [&str; 0], "the backoff doubles");
    assert_eq!(run.at(35_500, Command::Tick), ["12 offered to 101"]);
}

#[test]
fn a_caller_lost_with_its_node_does_not_block_the_queue() {
    let mut run = Run::of(queue(&["101"]));
    run.at(2_000, caller(2));
    assert_eq!(run.at(2_000, caller(13)), ["13 joined"]);
    // The owner fails before the call is answered, so no node can take it over, and the next caller is offered.
    let end = Command::EndLease { node: NodeId(2), epoch: NodeEpoch(1), incarnation: Incarnation(1) };
    assert_eq!(run.at(3_000, end), ["2 abandoned", "13 offered to 101"]);
    let calls = run.0.queues.waiting_in(&run.0.calls, TenantId(1), "support");
    assert_eq!(calls.iter().map(|(call, _)| call.id.0).collect::<Vec<_>>(), [13]);
}

#[test]
fn a_caller_is_turned_away_on_timeout_or_when_the_queue_is_full() {
    let mut run = Run::of(Queue { places: Some(1), longest_wait: "20s".parse().unwrap(), ..queue(&[]) });
    assert_eq!(run.at(2_000, caller(11)), ["11 joined"]);
    assert_eq!(run.at(2_000, caller(12)), ["12 joined", "12 turned away: full"]);
    let continues = checkpoint(12, CallChange { program: Some(dial_program()), ..CallChange::default() });
    assert_eq!(run.at(2_100, continues), ["12 left"]);
    assert_eq!(run.at(21_900, Command::Tick), [] as [&str; 0]);
    assert_eq!(run.at(22_000, Command::Tick), ["11 turned away: timeout"]);
}

#[test]
fn the_queue_skips_a_paused_or_busy_agent() {
    let mut run = Run::of(queue(&["101", "102"]));
    let attend = |number: &str, absence| Command::SetAgentStatus {
        tenant: TenantId(1),
        number: number.into(),
        absence,
    };
    assert_eq!(run.at(2_000, attend("101", Some(Absence::Paused("lunch".into())))), [] as [&str; 0]);
    // The other agent calls a colleague.
    let Command::CreateCall { node_epoch, mut call, invite } = create_call(5) else { unreachable!() };
    call.change.legs[0].party = party("102");
    run.at(2_000, Command::CreateCall { node_epoch, call, invite });
    assert_eq!(run.at(2_100, caller(11)), ["11 joined"]);
    assert_eq!(run.0.agent(TenantId(1), "101"), (AgentState::Paused, ClusterTime(2_000)));
    assert_eq!(run.at(2_200, end_call(5, CallChange::default())), ["11 offered to 102"]);
    assert_eq!(run.at(2_300, caller(12)), ["12 joined"]);
    assert_eq!(run.at(2_400, attend("101", None)), ["12 offered to 101"]);
}

#[test]
fn ring_all_rings_the_idle_agents_of_the_lowest_tier() {
    use crate::config::QueueStrategy::RingAll;
    let mut run = Run::of(Queue { strategy: RingAll, ..queue(&["101", "102"]) });
    assert_eq!(run.at(2_000, caller(11)), ["11 joined", "11 offered to 101, 102"]);
    assert_eq!(run.at(2_000, caller(12)), ["12 joined"]);
    assert_eq!(run.at(3_000, answered(11, "102", 3_000)), ["11 answered by 102", "12 offered to 101"]);
    let second = QueueAgent { tier: 1, ..agent("101") };
    let mut run = Run::of(Queue { agents: vec![second, agent("102")], ..queue(&[]) });
    assert_eq!(run.at(2_000, caller(11)), ["11 joined", "11 offered to 102"]);
    assert_eq!(run.at(2_000, caller(12)), ["12 joined", "12 offered to 101"]);
}

#[test]
fn a_caller_waiting_for_a_skill_does_not_block_other_callers() {
    let german = QueueAgent { skills: [("german".to_owned(), 3)].into(), ..agent("102") };
    let mut run = Run::of(Queue { agents: vec![agent("101"), german], ..queue(&[]) });
    let needs = |id: u64, level| {
        let Command::CreateCall { node_epoch, mut call, invite } = caller(id) else { unreachable!() };
        let mut step_state = QueueStepState::after_offers("support", 0);
        (step_state.skill, step_state.level) = ("german".into(), level);
        call.program.path[0].kind = StepKind::Named(StepState::QueueStep(step_state));
        Command::CreateCall { node_epoch, call, invite }
    };
    assert_eq!(run.at(2_000, needs(11, 4)), ["11 joined"], "no agent has that level");
    assert_eq!(run.at(2_000, needs(12, 3)), ["12 joined", "12 offered to 102"]);
    assert_eq!(run.at(2_000, needs(13, 1)), ["13 joined"]);
    assert_eq!(run.at(2_000, caller(14)), ["14 joined", "14 offered to 101"], "this caller needs no skill");
    assert_eq!(run.at(2_100, end_call(12, CallChange::default())), ["12 abandoned", "13 offered to 102"]);
}

/// Originates the callback, and has the customer answer it.
fn called_back(id: u64, scheduled_call: &str, program: Program) -> Vec<Command> {
    let Command::CreateCall { node_epoch, call, invite } = create_call_with(id, CallChange::default()) else {
        unreachable!()
    };
    let kind = StepKind::Named(StepState::Dial(Default::default()));
    let originate = Program {
        flow: ORIGINATE_FLOW.into(),
        path: vec![ProgramStep { id: scheduled_call.into(), kind }],
        recordings_done: 0,
        payer: None,
    };
    let call = NewCall { direction: CallDirection::Outbound, program: originate, ..call };
    let change =
        CallChange { program: Some(program), phase: Some(CallPhase::Answered), ..CallChange::default() };
    vec![Command::CreateCall { node_epoch, call, invite }, checkpoint(id.into(), change)]
}

#[test]
fn a_caller_who_requests_a_callback_keeps_the_position() {
    let mut run = Run::of(Queue { calls_back: true, ..queue(&["101"]) });
    assert_eq!(run.at(2_000, caller(11)), ["11 joined", "11 offered to 101"]);
    run.at(2_100, answered(11, "101", 2_100));
    assert_eq!(run.at(2_200, caller(12)), ["12 joined"]);
    assert_eq!(run.at(2_300, caller(13)), ["13 joined"]);
    let leaves = |id| {
        let step_state = QueueStepState::awaiting_callback("support");
        let path = vec![ProgramStep {
            id: "support".into(),
            kind: StepKind::Named(StepState::QueueStep(step_state)),
        }];
        let program = Some(Program { flow: "(queue)".into(), path, recordings_done: 0, payer: None });
        checkpoint(id, CallChange { program, ..CallChange::default() })
    };
    assert_eq!(run.at(3_000, leaves(12)), ["12 callback"]);
    assert_eq!(run.at(3_100, end_call(12, CallChange::default())), [""; 0]);
    let id = ScheduledCall::callback_id("support", 2);
    let callback_state = |run: &Run| {
        run.0.find::<ScheduledCall>(TenantId(1), &id).map(|one| (one.dispatched_at.is_some(), one.tries))
    };
    assert_eq!(callback_state(&run), Some((false, 0)), "no agent is available");

    // The agent is free again: the callback starts, and the next caller is served meanwhile.
    assert_eq!(run.at(4_000, end_call(11, CallChange::default())), ["11 served by 101"]);
    assert_eq!(run.at(15_000, Command::Tick), ["13 offered to 101"]);
    assert_eq!(callback_state(&run), Some((true, 0)));
    for command in called_back(14, &id, queue_program(0)) {
        run.at(16_000, command);
    }
    assert_eq!(callback_state(&run), None);
    let queued = run.0.calls.active()[&CallId(14)].queued.clone().unwrap();
    assert_eq!(
        (queued.position, queued.since),
        (2, ClusterTime(16_000)),
        "the position is kept, and the wait time restarts"
    );
    run.at(16_100, answered(13, "101", 16_100));
    assert_eq!(run.at(17_000, end_call(13, CallChange::default())), ["13 served by 101"]);
    assert_eq!(run.at(30_000, Command::Tick), ["14 offered to 101"]);
}

#[test]
fn an_unanswered_callback_is_retried_and_then_dropped() {
    let mut run = Run::of(Queue { calls_back: true, ..queue(&["101"]) });
    run.at(2_000, set_status(Some(Absence::LoggedOut)));
    run.at(2_000, caller(11));
    let step_state = QueueStepState::awaiting_callback("support");
    let path =
        vec![ProgramStep { id: "support".into(), kind: StepKind::Named(StepState::QueueStep(step_state)) }];
    let program = Some(Program { flow: "(queue)".into(), path, recordings_done: 0, payer: None });
    run.at(2_100, checkpoint(11, CallChange { program, ..CallChange::default() }));
    run.at(2_200, end_call(11, CallChange::default()));
    let id = ScheduledCall::callback_id("support", 1);
    let callback_state =
        |run: &Run| run.0.find::<ScheduledCall>(TenantId(1), &id).map(|one| (one.dispatched_at, one.tries));
    run.at(10_000, set_status(None));
    assert_eq!(callback_state(&run), Some((Some(ClusterTime(10_000)), 0)));
    // The node that should place the call has died, so the callback is dispatched again.
    run.at(15_000, Command::Tick);
    assert_eq!(callback_state(&run), Some((Some(ClusterTime(10_000)), 0)));
    run.at(21_000, Command::Tick);
    assert_eq!(callback_state(&run), Some((Some(ClusterTime(21_000)), 0)));
    for nth in 0..3_u64 {
        let now = 22_000 + nth * 400_000;
        run.at(now, Command::Tick);
        let [create, _] = &called_back(20 + nth, &id, queue_program(0))[..] else { unreachable!() };
        assert_eq!(run.at(now, create.clone()), [""; 0]);
        assert!(
            run_at(&mut run.0, now, propose(1, 900 + nth, called_back(30, &id, queue_program(0))[0].clone()))
                .outcomes[0]
                .is_err(),
            "a callback has one call at a time"
        );
        let ended = run.at(now + 30_000, end_call((20 + nth).into(), CallChange::default()));
        assert_eq!(ended.is_empty(), nth < 2, "{ended:?}");
        assert_eq!(callback_state(&run), (nth < 2).then(|| (None, u32::try_from(nth).unwrap() + 1)));
    }
}

fn set_status(absence: Option<Absence>) -> Command {
    Command::SetAgentStatus { tenant: TenantId(1), number: "101".into(), absence }
}

const ACME: TenantId = TenantId(1);

impl Run {
    fn at_version_5(queue: Queue) -> Run {
        Run(with_queue(queue).at_version(5), 100)
    }

    fn stats(&self, of: &StatsSubject) -> QueueStats {
        let all = (ClusterTime(0), ClusterTime(u64::MAX));
        let rows = self.0.queues.stats_of(&self.0.common, &self.0.calls, ACME, all);
        rows.iter()
            .filter(|(_, subject, _)| subject == of)
            .fold(QueueStats::default(), |sum, row| sum.plus(row.2))
    }

    fn agent_stats(&self, number: &str) -> QueueStats {
        self.stats(&StatsSubject::Agent(number.into()))
    }

    fn block(&mut self, agent: &str, caller: &str) {
        let own = crate::config::Extension { refuses: vec![caller.into()], ..extension(agent) };
        self.at(1_500, configure(vec![ConfigChange::put("acme", own)]));
    }
}

/// The attempt to agent 101, which failed at `end`.
fn failed(start: u64, end: u64, cause: Cause) -> Attempt {
    let end = Some(AttemptEnd { at: ClusterTime(end), cause });
    Attempt { to: party("101"), start: ClusterTime(start), end, ..attempt(3) }
}

fn with_attempt(mut command: Command, attempt: Attempt) -> Command {
    command.call_change_mut().unwrap().attempts.push(attempt);
    command
}

/// Returns the caller to the queue, because the agent who answered has hung up.
fn dropped(id: u128, count: u32) -> Command {
    let mut command = unanswered(id, count);
    command.call_change_mut().unwrap().legs_removed.push(LegId(2_000 + id));
    command
}

#[test]
fn a_call_that_the_agent_drops_at_once_is_not_counted_as_answered() {
    let mut run = Run::at_version_5(queue(&["101"]));
    let totals = |run: &Run| {
        let all = run.stats(&StatsSubject::Queue("support".into()));
        (all.answered, all.in_time, all.waited_ms, all.longest_ms, run.agent_stats("101").answered)
    };
    run.at(2_000, caller(11));
    run.at(5_000, answered(11, "101", 5_000));
    assert_eq!(totals(&run), (1, 1, 3_000, 3_000, 1));
    assert_eq!(run.at(5_500, dropped(11, 1)), ["11 missed by 101"]);
    assert_eq!((totals(&run), run.agent_stats("101").missed), ((0, 0, 0, 0, 0), 1));

    assert_eq!(run.at(15_500, Command::Tick), ["11 offered to 101"]);
    run.at(16_000, answered(11, "101", 16_000));
    run.at(16_500, dropped(11, 2));
    assert_eq!(run.at(36_000, Command::Tick), [""; 0], "the backoff doubles");
    assert_eq!(run.at(36_500, Command::Tick), ["11 offered to 101"]);
    run.at(37_000, answered(11, "101", 37_000));
    run.at(50_000, end_call(11, CallChange::default()));
    assert_eq!(totals(&run), (1, 0, 35_000, 35_000, 1));
    assert_eq!(run.0.agent(ACME, "101").0, AgentState::WrapUp);
}

#[test]
fn the_place_in_line_counts_the_callbacks_ahead() {
    let mut run = Run::of(Queue { calls_back: true, ..queue(&[]) });
    for id in 11..=13 {
        run.at(2_000, caller(id));
    }
    let mut program = queue_program(0);
    program.path[0].kind =
        StepKind::Named(StepState::QueueStep(QueueStepState::awaiting_callback("support")));
    let leaves = checkpoint(12, CallChange { program: Some(program), ..CallChange::default() });
    assert_eq!(run.at(3_000, leaves), ["12 callback"]);
    let place = |position| run.0.queues.place_in_line(&run.0.common, ACME, "support", position);
    assert_eq!([Some(1), Some(2), Some(3), None].map(place), [1, 2, 3, 4]);
}

#[test]
fn a_waiting_caller_is_offered_when_wrap_up_ends_without_a_tick() {
    let mut run = Run::at_version_5(queue(&["101"]));
    let ends = |run: &Run, after, until| {
        Vec::from_iter(run.0.queues.awaiting_wrap_up(&run.0.common, ClusterTime(after), ClusterTime(until)))
    };
    run.at(2_000, caller(11));
    run.at(3_000, answered(11, "101", 3_000));
    run.at(4_250, end_call(11, CallChange::default()));
    assert!(ends(&run, 0, 20_000).is_empty(), "no caller waits");
    run.at(5_000, caller(12));
    assert_eq!(ends(&run, 14_200, 14_250), [(ACME, ClusterTime(14_250))]);
    assert!(ends(&run, 14_200, 14_249).is_empty() && ends(&run, 14_250, 14_300).is_empty());
    assert_eq!(run.at(14_250, Command::OfferCalls { tenant: ACME }), ["12 offered to 101"]);
}

#[test]
fn an_agent_who_declines_a_ring_all_offer_is_not_offered_the_next_caller_at_once() {
    let ringing = || {
        let strategy = crate::config::QueueStrategy::RingAll;
        let mut run = Run::at_version_5(Queue { strategy, ..queue(&["101", "102"]) });
        run.at(2_000, caller(11));
        run.at(2_000, caller(12));
        run
    };
    let answer = |cause| with_attempt(answered(11, "102", 3_000), failed(2_000, 2_500, cause));
    let mut run = ringing();
    assert_eq!(run.at(3_000, answer(Cause::Declined)), ["11 missed by 101", "11 answered by 102"]);
    assert_eq!(run.at(13_000, Command::Tick), ["12 offered to 101"]);
    assert_eq!(
        ringing().at(3_000, answer(Cause::AnsweredElsewhere)),
        ["11 answered by 102", "12 offered to 101"]
    );
    let hangs_up = with_attempt(end_call(11, CallChange::default()), failed(2_000, 2_500, Cause::Busy));
    assert_eq!(ringing().at(3_000, hangs_up), ["11 missed by 101", "11 abandoned", "12 offered to 102"]);
}

#[test]
fn a_caller_is_not_offered_to_an_agent_who_blocks_that_caller() {
    let mut run = Run::at_version_5(queue(&["101", "102"]));
    run.block("101", "+441");
    assert_eq!(run.at(2_000, caller(11)), ["11 joined", "11 offered to 102"]);
    assert_eq!(run.at(2_000, caller(12)), ["12 joined"]);
    let Command::CreateCall { node_epoch, call, invite } = caller(13) else { unreachable!() };
    let other = Command::CreateCall { node_epoch, call: NewCall { from: party("+442"), ..call }, invite };
    assert_eq!(run.at(2_000, other), ["13 joined", "13 offered to 101"]);
}

#[test]
fn a_withheld_number_that_an_agent_blocks_is_not_a_missed_offer() {
    let mut run = Run::at_version_5(queue(&["101"]));
    run.block("101", "anonymous");
    assert_eq!(run.at(2_000, caller(11)), ["11 joined", "11 offered to 101"]);
    let blocked = with_attempt(unanswered(11, 1), failed(2_050, 2_050, Cause::Declined));
    assert_eq!(run.at(2_100, blocked), ["11 missed by "]);
    assert_eq!(run.agent_stats("101").missed, 0);
    assert_eq!(run.at(2_200, caller(12)), ["12 joined", "12 offered to 101"]);
}

#[test]
fn quiet_hours_are_no_missed_offer_and_the_caller_tries_again_after_a_minute() {
    let mut run = Run::at_version_5(queue(&["101"]));
    run.0.common.apply_version = 7;
    let quiet_hours = serde_json::from_str(r#"{"hours": {"open": ["Mon-Fri 09:00-12:00"]}}"#).unwrap();
    let own = crate::config::Extension { quiet_hours, ..extension("101") };
    let queue = Queue { pause_after_misses: Some(1), ..queue(&["101"]) };
    run.at(1_500, configure(vec![ConfigChange::put("acme", own), ConfigChange::put("acme", queue)]));
    assert_eq!(run.at(2_000, caller(11)), ["11 joined", "11 offered to 101"]);
    let quiet = with_attempt(unanswered(11, 1), failed(2_050, 2_050, Cause::Busy));
    assert_eq!(run.at(2_100, quiet), ["11 missed by "]);
    assert_eq!(run.at(30_000, Command::Tick), [""; 0]);
    assert_eq!(run.at(62_100, Command::Tick), ["11 offered to 101"]);
}

#[test]
fn an_agents_time_counts_from_joining_the_first_queue_to_leaving_the_last() {
    let mut run = Run::at_version_5(queue(&[]));
    let put = |agents: &[&str]| configure(vec![ConfigChange::put("acme", queue(agents))]);
    run.at(10_000, put(&["101", "102"]));
    run.at(30_000, put(&["102"]));
    run.at(70_000, Command::Tick);
    assert_eq!(["101", "102"].map(|number| run.agent_stats(number).available_ms), [20_000, 60_000]);
}

#[test]
fn the_time_of_an_agent_without_any_offer_counts_from_the_upgrade() {
    let mut run = Run::of(queue(&["101"]));
    run.at(10_000, Command::Tick);
    run.0.common.apply_version = 5;
    run.0.queues.start_available_time(&run.0.common);
    run.at(25_000, Command::Tick);
    assert_eq!(run.agent_stats("101").available_ms, 15_000);
}

#[test]
fn the_queues_priority_comes_first_and_then_the_callers() {
    let mut run = Run::of(queue(&["101"]));
    run.0.common.apply_version = 5;
    let urgent = Queue { name: "urgent".into(), priority: Some(1), ..queue(&["101"]) };
    run.at(2_000, configure(vec![ConfigChange::put("acme", urgent)]));
    let status = |absence| Command::SetAgentStatus { tenant: ACME, number: "101".into(), absence };
    run.at(2_000, status(Some(Absence::LoggedOut)));
    for (id, name, priority) in [(11, "support", 0), (12, "support", 9), (13, "urgent", 0)] {
        let (mut command, mut step_state) = (caller(id), QueueStepState::after_offers(name, 0));
        step_state.priority = priority;
        if let Command::CreateCall { call, .. } = &mut command {
            call.program.path[0].kind = StepKind::Named(StepState::QueueStep(step_state));
        }
        run.at(2_000, command);
    }
    assert_eq!(run.at(2_000, status(None)), ["13 offered to 101"]);
    assert_eq!(run.at(2_000, end_call(13, CallChange::default())), ["13 abandoned", "12 offered to 101"]);
}
