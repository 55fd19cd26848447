use super::*;

const UNREACHABLE: Failure = Failure { cause: "unreachable", status: Some(503), is_doubtful: false };
const NO_RATE: Failure = Failure { cause: "no_rate", status: None, is_doubtful: true };

/// Calls of three tenants at three nodes over two trunks, one a second.
#[derive(Default)]
struct Traffic {
    calls: RecentCalls,
    second: u64,
}

impl Traffic {
    fn call(&mut self, (node, trunk): (u64, &str), tenant: u32, failure: Option<Failure>) {
        self.second += 1;
        let (at, tenant, parties) = (ClusterTime(self.second * 1_000), TenantId(tenant), self.second);
        let call = Ended {
            at,
            tenant,
            parties,
            is_answered: failure.is_none(),
            emergency: None,
            failure,
            silence: None,
        };
        self.calls.push((NodeId(node), trunk.into()), call);
    }

    /// 54 calls: three for each combination.
    fn run(&mut self, failure: impl Fn(u64, &str, u32) -> Option<Failure>) -> Vec<String> {
        for turn in 0..54_u32 {
            let (node, trunk, tenant) =
                (u64::from(turn % 3 + 1), ["a", "b"][(turn / 3 % 2) as usize], turn / 6 % 3 + 1);
            self.call((node, trunk), tenant, failure(node, trunk, tenant));
        }
        self.subjects()
    }

    fn alerts(&mut self) -> Vec<Alert> {
        self.calls.alerts(&State::default(), ClusterTime(self.second * 1_000))
    }

    fn subjects(&mut self) -> Vec<String> {
        self.alerts().into_iter().map(|alert| alert.subject).collect()
    }
}

fn subjects(fails: impl Fn(u64, &str, u32) -> bool) -> Vec<String> {
    Traffic::default().run(|node, trunk, tenant| fails(node, trunk, tenant).then_some(UNREACHABLE))
}

fn name(node: u64) -> String {
    State::default().nodes.node_name(NodeId(node))
}

#[test]
fn one_alert_names_the_narrowest_scope_that_explains_the_failures() {
    assert_eq!(subjects(|_, _, _| false), [""; 0]);
    assert_eq!(subjects(|_, _, _| true), ["cluster"]);
    assert_eq!(subjects(|_, trunk, _| trunk == "b"), ["b"]);
    assert_eq!(subjects(|node, _, _| node == 2), [name(2)]);
    assert_eq!(subjects(|node, trunk, _| (node, trunk) == (3, "a")), [format!("{}/a", name(3))]);
    assert_eq!(subjects(|node, trunk, _| [(3, "a"), (1, "b")].contains(&(node, trunk))), ["cluster"]);
}

#[test]
fn the_alert_names_the_cause_and_ends_with_the_repair_or_with_the_traffic() {
    let mut traffic = Traffic::default();
    traffic.run(|_, trunk, _| (trunk == "a").then_some(UNREACHABLE));
    let message = "27 of the last 27 calls over trunk a have failed. The most frequent cause is `unreachable`, with SIP status 503.";
    assert_eq!(traffic.alerts()[0].message, message);
    traffic.run(|_, _, _| None);
    assert_eq!(traffic.run(|_, _, _| None), [""; 0]);
    assert_eq!(traffic.run(|_, _, _| Some(UNREACHABLE)), ["cluster"]);
    traffic.second += 600;
    assert_eq!(traffic.subjects(), [""; 0]);
}

#[test]
fn one_tenants_wrong_numbers_raise_nothing() {
    assert_eq!(subjects(|_, _, tenant| tenant == 2), [""; 0], "a carrier gives 503 for them");
    let mut alone = Traffic::default();
    (0..50).for_each(|_| alone.call((1, ""), 1, Some(NO_RATE)));
    assert_eq!(alone.subjects(), [""; 0]);
    assert_eq!(Traffic::default().run(|_, _, _| Some(NO_RATE)), ["cluster"], "a rate deck is wrong");
}

#[test]
fn a_quiet_night_raises_nothing_but_five_failures_of_its_only_tenant_do() {
    let mut night = Traffic::default();
    for _ in 0..4 {
        night.call((1, "a"), 1, Some(UNREACHABLE));
        night.second += 100;
    }
    assert_eq!(night.subjects(), [""; 0]);
    night.call((1, "a"), 1, Some(UNREACHABLE));
    assert_eq!(night.subjects().len(), 1);
}

#[test]
fn redials_of_one_number_count_once() {
    let mut traffic = Traffic::default();
    (0..20).for_each(|_| traffic.call((1, "a"), 1, Some(UNREACHABLE)));
    traffic.calls.ended.values_mut().flatten().for_each(|call| call.parties = 7);
    assert_eq!(traffic.subjects(), [""; 0]);
}

#[test]
fn a_repaired_nodes_failures_are_not_blamed_on_a_quiet_trunk() {
    let mut traffic = Traffic::default();
    (0..12).for_each(|turn| traffic.call((2, ["a", "b"][turn % 2]), 1, Some(UNREACHABLE)));
    traffic.call((1, "a"), 1, None);
    assert_eq!(traffic.subjects(), [name(2)]);
    traffic.second += 120;
    (0..10).for_each(|_| traffic.call((2, "a"), 1, None));
    assert_eq!(traffic.subjects(), [""; 0]);
}
