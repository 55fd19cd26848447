//! The cluster's configuration: two tenants with the same extension numbers, one with a low call rate limit, and one
//! with prepaid outbound calls.

use crate::script::{Group, RouteBy};
use std::fmt::Write as _;
use std::net::SocketAddrV4;

/// A test tenant.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Tenant {
    /// The tenant's name.
    pub(crate) name: &'static str,
    /// The tenant's SIP domain.
    pub(crate) domain: &'static str,
    /// The tenant's call rate limit.
    pub(crate) calls_per_second: u32,
}

/// The default tenant.
pub(crate) const TOWN: Tenant = Tenant { name: "town", domain: "town.example", calls_per_second: 1_000 };
/// The tenant of every second group of long calls. It has the same extension numbers as [`TOWN`].
pub(crate) const VILLAGE: Tenant =
    Tenant { name: "village", domain: "village.example", calls_per_second: 1_000 };
/// The tenant that exceeds its call rate limit.
pub(crate) const CROWD: Tenant = Tenant { name: "crowd", domain: "crowd.example", calls_per_second: 5 };
/// The tenant with prepaid outbound calls.
pub(crate) const SHOP: Tenant = Tenant { name: "shop", domain: "shop.example", calls_per_second: 1_000 };
/// All tenants.
pub(crate) const TENANTS: [Tenant; 4] = [TOWN, VILLAGE, CROWD, SHOP];

/// The password of all phones.
pub(crate) const PASSWORD: &str = "phones-Secret-1";

/// The first caller extension of each of a tenant's groups of long calls.
pub(crate) const CALLERS: [u64; 2] = [1_000, 1_200];
/// The first callee extension of each group.
pub(crate) const CALLEES: [u64; 2] = [1_400, 1_600];
/// The most calls in one group.
pub(crate) const GROUP_MAX: usize = 200;
/// The most groups: two each for [`TOWN`] and [`VILLAGE`].
pub(crate) const GROUPS_MAX: usize = 4;
/// The first caller extension for short calls.
pub(crate) const SHORT_CALLERS: u64 = 1_800;
/// The first callee extension for short calls.
pub(crate) const SHORT_CALLEES: u64 = 1_900;
/// Pairs of phones for short calls.
pub(crate) const SHORT_PAIRS: u64 = 50;
/// The first of the extensions that only register.
pub(crate) const REGISTERING: u64 = 5_000;
/// The number of extensions that only register.
pub(crate) const REGISTERING_COUNT: u64 = 200;

/// The first PSTN number that the shop dials. The dial rules turn it into E.164 by adding a `+`.
pub(crate) const FIRST_PSTN_NUMBER: u64 = 12_125_550_100;

/// The shop's dial rules and prepaid account. A three-second call costs 0.03.
fn account() -> String {
    "    dial_rules: {country: \"1\", international: \"011\", national: \"1\"}\n    currency: USD\n    \
     account: {balance: \"0.10\", rate_deck: retail, guard: {calls_per_minute: 1000}}\n"
        .to_owned()
}

/// The tenant of a group of long calls.
pub(crate) fn tenant_of(group: usize) -> Tenant {
    if group.is_multiple_of(2) { TOWN } else { VILLAGE }
}

/// The first number of a group.
pub(crate) fn first_of(numbers: [u64; 2], group: usize) -> u64 {
    numbers.get(group / 2).copied().unwrap_or_default()
}

/// The queues, conferences and numbers for groups that do not dial their callees directly: one for each callee.
fn queues_and_conferences(tenant: Tenant, groups: &[Group]) -> String {
    let own = groups.iter().enumerate().filter(|(number, _)| tenant_of(*number) == tenant);
    let called = own.flat_map(|(number, group)| {
        let first = first_of(CALLEES, number);
        (first..first + u64::try_from(group.count).unwrap_or_default()).map(|callee| (group.by, callee))
    });
    let called: Vec<(RouteBy, u64)> = called.filter(|(by, _)| *by != RouteBy::Number).collect();
    if called.is_empty() {
        return String::new();
    }
    let (mut queues, mut conferences, mut numbers) = (String::new(), String::new(), String::new());
    for (by, callee) in called {
        let kind = if by == RouteBy::Queue { "queue" } else { "room" };
        let _ = match by {
            RouteBy::Queue => {
                writeln!(queues, "      - {{name: \"{callee}\", agents: [\"{callee}\"], wrap_up: 0s}}")
            }
            _ => {
                writeln!(conferences, "      - {{name: \"{callee}\", calls: [\"{callee}\"], chimes: false}}")
            }
        };
        let _ = writeln!(
            numbers,
            "      - {{number: \"{}{callee}\", to: {{{kind}: \"{callee}\"}}}}",
            by.prefix()
        );
    }
    let list =
        |name: &str, items: String| if items.is_empty() { items } else { format!("    {name}:\n{items}") };
    list("queues", queues) + &list("rooms", conferences) + &list("numbers", numbers)
}

/// The part of the apply file with the trunk to `carrier`.
pub(crate) fn trunks(carrier: &str) -> String {
    format!("trunks: [{{name: carrier, proxy: \"sip:{carrier}\", prefixes: [\"+\"]}}]\n")
}

/// The apply file, with extensions for `calls` calls in each group and a trunk to `carrier`.
pub(crate) fn apply_file((calls, groups): (u64, &[Group]), carrier: SocketAddrV4) -> String {
    let numbers = || {
        let long_calls = CALLERS.into_iter().chain(CALLEES).map(|first| (first, calls));
        let others =
            [(SHORT_CALLERS, SHORT_PAIRS), (SHORT_CALLEES, SHORT_PAIRS), (REGISTERING, REGISTERING_COUNT)];
        long_calls.chain(others).flat_map(|(first, count)| first..first + count)
    };
    let mut text = format!(
        "rate_decks: [{{name: retail, currency: USD, rates: [{{prefix: \"+1\", per_minute: \"0.60\"}}]}}]\n\
         {}tenants:\n",
        trunks(&carrier.to_string())
    );
    for tenant @ Tenant { name, domain, calls_per_second } in TENANTS {
        let _ = writeln!(
            text,
            "  - name: {name}\n    domain: {domain}\n    timezone: Europe/London\n    \
             limits: {{calls: 2000, calls_per_second: {calls_per_second}, registrations: 20000}}"
        );
        if name == SHOP.name {
            text += &account();
        }
        let recorded = |number: u64| {
            let own =
                groups.iter().enumerate().filter(|(nth, group)| tenant_of(*nth) == tenant && group.recorded);
            let mut callers = own.map(|(nth, _)| first_of(CALLERS, nth));
            callers.any(|first| (first..first + calls).contains(&number))
        };
        if numbers().any(recorded) {
            text += "    recording: {}\n";
        }
        text += "    extensions:\n";
        for number in numbers() {
            let record = if recorded(number) { ", record: always" } else { "" };
            let _ = writeln!(text, "      - {{number: \"{number}\", password: \"{PASSWORD}\"{record}}}");
        }
        text += &queues_and_conferences(tenant, groups);
    }
    text
}
