//! The call workloads. They run the load-test phones as a library and record what each group observes.

use super::{FLOOD_HOST, PREPAID_HOST, RunningPhones, SHORT_HOST};
use crate::history::PhoneGroup;
use crate::script::{Group, RouteBy, Script, ShortCalls};
use crate::world::World;
use crate::world::content::{
    self, CALLEES, CALLERS, CROWD, FIRST_PSTN_NUMBER, PASSWORD, SHOP, SHORT_CALLEES, SHORT_CALLERS,
    SHORT_PAIRS, TOWN, Tenant,
};
use std::net::{Ipv4Addr, SocketAddrV4};
use std::thread::Scope;
use std::time::{Duration, Instant};
use tandem_test_phones::calls::{self, HangupSide, Options};
use tandem_test_phones::digest::Algorithm;
use tandem_test_phones::monitor::Monitor;
use tandem_test_phones::register::Phones;

/// How long a phone waits for a response. A phone that gave up on a BYE sooner would leave its call up.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(15);

/// Prepaid calls per second.
const PREPAID_PER_SECOND: f64 = 1.0;

struct Parties {
    tenant: Tenant,
    callers: u64,
    callees: u64,
    count: usize,
    host: Ipv4Addr,
    nodes: (usize, usize),
}

fn options(world: &World, parties: &Parties) -> Options {
    let phones = |first, node: usize, port| Phones {
        local: SocketAddrV4::new(parties.host, port),
        targets: vec![world.sip_from(parties.host, node)],
        domain: parties.tenant.domain.to_owned(),
        first,
        count: parties.count,
        password: PASSWORD.to_owned(),
        algorithm: Algorithm::First,
    };
    Options {
        callers: phones(parties.callers, parties.nodes.0, 0),
        callees: phones(parties.callees, parties.nodes.1, 5060),
        prefix: String::new(),
        calls: parties.count,
        rate: 20.0,
        hold: Duration::ZERO,
        plateau: false,
        rtp: true,
        browsers: false,
        rtp_port: 30_000,
        ring: Duration::ZERO,
        hangup_side: HangupSide::Both,
        register: true,
        pids: Vec::new(),
        timeout: RESPONSE_TIMEOUT,
        monitor: None,
    }
}

fn run<'scope>(
    scope: &'scope Scope<'scope, '_>,
    (label, tenant, has_long_calls): (String, Tenant, bool),
    options: Options,
    clock: Instant,
) -> RunningPhones<'scope> {
    let watch = Monitor::since(clock);
    let options = Options { monitor: Some(watch.clone()), ..options };
    let group = PhoneGroup { label, tenant: tenant.name.to_owned(), has_long_calls, ..PhoneGroup::default() };
    RunningPhones { group, watch, thread: scope.spawn(move || calls::run(&options)) }
}

/// Starts a group of long calls. Every second group belongs to another tenant with the same extension numbers.
pub(super) fn long_calls<'scope>(
    scope: &'scope Scope<'scope, '_>,
    world: &World,
    script: &Script,
    (number, group): (usize, Group),
    clock: Instant,
) -> RunningPhones<'scope> {
    let (tenant, first) = (content::tenant_of(number), |of: [u64; 2]| content::first_of(of, number));
    let parties = Parties {
        tenant,
        callers: first(CALLERS),
        callees: first(CALLEES),
        count: group.count,
        host: world
            .phones_behind_nat(number)
            .filter(|_| group.nat)
            .unwrap_or(world.network_mode().phones(number)),
        nodes: (group.from.index(), group.to.index()),
    };
    let prefix = group.by.prefix().to_owned();
    let hangup_side = if group.by == RouteBy::Room { HangupSide::Each } else { HangupSide::Both };
    let options =
        Options { plateau: true, hold: script.duration(), prefix, hangup_side, ..options(world, &parties) };
    let Group { count, from, to, by, recorded, .. } = group;
    let label = format!("{count} calls of {} from {from:?} to {to:?} by {by:?}", tenant.name);
    let mut running = run(scope, (label.to_lowercase(), tenant, true), options, clock);
    (running.group.by, running.group.are_recorded) = (by, recorded);
    running
}

/// The phones for a tenant's short calls. `nodes` are the callers' node and the callees' node.
fn short_parties(world: &World, tenant: Tenant, host: usize, nodes: (usize, usize)) -> Parties {
    Parties {
        tenant,
        callers: SHORT_CALLERS,
        callees: SHORT_CALLEES,
        count: usize::try_from(SHORT_PAIRS).unwrap_or_default(),
        host: world.network_mode().phones(host),
        nodes,
    }
}

/// Starts the short calls.
pub(super) fn short_calls<'scope>(
    scope: &'scope Scope<'scope, '_>,
    world: &World,
    script: &Script,
    short_calls: ShortCalls,
    clock: Instant,
) -> RunningPhones<'scope> {
    let parties = short_parties(world, TOWN, SHORT_HOST, (short_calls.from.index(), short_calls.to.index()));
    let options = Options {
        calls: call_count(short_calls.per_second * script.workload.for_s),
        rate: short_calls.per_second,
        hold: Duration::from_secs_f64(short_calls.talk_s),
        ..options(world, &parties)
    };
    run(scope, ("short calls".to_owned(), TOWN, false), options, clock)
}

/// Starts the shop's prepaid outbound calls, through all nodes in turn. The callees act as the carrier. Some calls find
/// no credit.
pub(super) fn prepaid_calls<'scope>(
    scope: &'scope Scope<'scope, '_>,
    world: &World,
    script: &Script,
    clock: Instant,
) -> RunningPhones<'scope> {
    let parties = short_parties(world, SHOP, PREPAID_HOST, (0, 0));
    let mut options = Options {
        calls: call_count(PREPAID_PER_SECOND * script.workload.for_s),
        rate: PREPAID_PER_SECOND,
        hold: Duration::from_secs(3),
        register: false,
        ..options(world, &parties)
    };
    options.callers.targets = (0..world.layout().full_nodes()).map(|node| world.sip(node)).collect();
    options.callees.first = FIRST_PSTN_NUMBER;
    run(scope, ("prepaid calls".to_owned(), SHOP, false), options, clock)
}

/// Starts calls without audio at a rate above the tenant's limit.
pub(crate) fn flood<'scope>(
    scope: &'scope Scope<'scope, '_>,
    world: &World,
    (node, per_second, duration): (usize, f64, Duration),
    clock: Instant,
) -> RunningPhones<'scope> {
    let parties = short_parties(world, CROWD, FLOOD_HOST, (node, node));
    let options = Options {
        calls: call_count(per_second * duration.as_secs_f64()),
        rate: per_second,
        hold: Duration::from_millis(200),
        rtp: false,
        ..options(world, &parties)
    };
    run(scope, (format!("{per_second} calls per second of tenant crowd"), CROWD, false), options, clock)
}

#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "a few thousand calls at most")]
fn call_count(count: f64) -> usize {
    count.max(1.0) as usize
}
