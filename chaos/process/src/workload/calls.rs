//! The call workloads. They run the load-test phones as a library and record what each group observes.

use super::{FLOOD_HOST, PAYING_HOST, Running, SHORT_HOST};
use crate::history::PhonesSeen;
use crate::script::{By, Group, Script, ShortCalls};
use crate::world::World;
use crate::world::content::{
    self, CALLEES, CALLERS, CROWD, OUTSIDE, PASSWORD, SHOP, SHORT_CALLEES, SHORT_CALLERS, SHORT_PAIRS, TOWN,
    Tenant,
};
use std::net::{Ipv4Addr, SocketAddrV4};
use std::thread::Scope;
use std::time::{Duration, Instant};
use tandem_phones::calls::{self, Ends, Options};
use tandem_phones::digest::Algorithm;
use tandem_phones::monitor::Watch;
use tandem_phones::register::Phones;

/// How long a phone waits for a response. A phone that gave up on a BYE sooner would leave its call up.
const PATIENCE: Duration = Duration::from_secs(15);

/// Prepaid calls per second.
const PAID_PER_SECOND: f64 = 1.0;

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
        targets: vec![world.sip(node)],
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
        ends: Ends::Both,
        register: true,
        pids: Vec::new(),
        patience: PATIENCE,
        watch: None,
    }
}

fn run<'scope>(
    scope: &'scope Scope<'scope, '_>,
    (what, tenant, are_standing): (String, Tenant, bool),
    options: Options,
    clock: Instant,
) -> Running<'scope> {
    let watch = Watch::since(clock);
    let options = Options { watch: Some(watch.clone()), ..options };
    let seen = PhonesSeen { what, tenant: tenant.name.to_owned(), are_standing, ..PhonesSeen::default() };
    Running { seen, watch, thread: scope.spawn(move || calls::run(&options)) }
}

/// Starts a group of long calls. Every second group belongs to another tenant with the same extension numbers.
pub(super) fn standing<'scope>(
    scope: &'scope Scope<'scope, '_>,
    world: &World,
    script: &Script,
    (number, group): (usize, Group),
    clock: Instant,
) -> Running<'scope> {
    let (tenant, first) = (content::tenant_of(number), |of: [u64; 2]| content::first_of(of, number));
    let parties = Parties {
        tenant,
        callers: first(CALLERS),
        callees: first(CALLEES),
        count: group.count,
        host: world
            .place()
            .phones_at_home(number)
            .filter(|_| group.nat)
            .unwrap_or(world.place().phones(number)),
        nodes: (group.from.index(), group.to.index()),
    };
    let prefix = group.by.prefix().to_owned();
    let ends = if group.by == By::Room { Ends::Each } else { Ends::Both };
    let options = Options { plateau: true, hold: script.hold(), prefix, ends, ..options(world, &parties) };
    let Group { count, from, to, by, recorded, .. } = group;
    let what = format!("{count} calls of {} from {from:?} to {to:?} by {by:?}", tenant.name);
    let mut running = run(scope, (what.to_lowercase(), tenant, true), options, clock);
    (running.seen.by, running.seen.are_recorded) = (by, recorded);
    running
}

/// The phones for a tenant's short calls. `nodes` are the callers' node and the callees' node.
fn short_parties(world: &World, tenant: Tenant, host: usize, nodes: (usize, usize)) -> Parties {
    Parties {
        tenant,
        callers: SHORT_CALLERS,
        callees: SHORT_CALLEES,
        count: usize::try_from(SHORT_PAIRS).unwrap_or_default(),
        host: world.place().phones(host),
        nodes,
    }
}

/// Starts the short calls.
pub(super) fn short<'scope>(
    scope: &'scope Scope<'scope, '_>,
    world: &World,
    script: &Script,
    short: ShortCalls,
    clock: Instant,
) -> Running<'scope> {
    let parties = short_parties(world, TOWN, SHORT_HOST, (short.from.index(), short.to.index()));
    let options = Options {
        calls: whole(short.per_second * script.workload.for_s),
        rate: short.per_second,
        hold: Duration::from_secs_f64(short.talk_s),
        ..options(world, &parties)
    };
    run(scope, ("short calls".to_owned(), TOWN, false), options, clock)
}

/// Starts the shop's prepaid outbound calls, through all nodes in turn. The callees act as the carrier. Some calls find
/// no credit.
pub(super) fn paid<'scope>(
    scope: &'scope Scope<'scope, '_>,
    world: &World,
    script: &Script,
    clock: Instant,
) -> Running<'scope> {
    let parties = short_parties(world, SHOP, PAYING_HOST, (0, 0));
    let mut options = Options {
        calls: whole(PAID_PER_SECOND * script.workload.for_s),
        rate: PAID_PER_SECOND,
        hold: Duration::from_secs(3),
        register: false,
        ..options(world, &parties)
    };
    options.callers.targets = (0..3).map(|node| world.sip(node)).collect();
    options.callees.first = OUTSIDE;
    run(scope, ("prepaid calls".to_owned(), SHOP, false), options, clock)
}

/// Starts calls without audio at a rate above the tenant's limit.
pub(crate) fn flood<'scope>(
    scope: &'scope Scope<'scope, '_>,
    world: &World,
    (node, per_second, wait): (usize, f64, Duration),
    clock: Instant,
) -> Running<'scope> {
    let parties = short_parties(world, CROWD, FLOOD_HOST, (node, node));
    let options = Options {
        calls: whole(per_second * wait.as_secs_f64()),
        rate: per_second,
        hold: Duration::from_millis(200),
        rtp: false,
        ..options(world, &parties)
    };
    run(scope, (format!("{per_second} calls per second of tenant crowd"), CROWD, false), options, clock)
}

#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "a few thousand calls at most")]
fn whole(count: f64) -> usize {
    count.max(1.0) as usize
}
