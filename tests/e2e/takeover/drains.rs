//! Audio follows a call to its new owner: for three makes of phone, with and without NAT, near and far, over UDP and
//! TLS. A party that stays silent is offered new ports, and is counted.
#![allow(
    clippy::indexing_slicing,
    clippy::print_stdout,
    reason = "a test may panic, and prints what it measured"
)]

use std::thread::sleep;
use std::time::Duration;

use crate::support::demo::Demo;
use crate::support::phone::Call;
use crate::support::softphone::{Make, Softphone};
use crate::support::talk::{ConnectedCall, two_phones};
use crate::support::wan_link::WanLink;
use crate::support::{SOON, eventually, namespace, timing};

const LINPHONE: Make = Make::Linphone("PCMA");
/// A phone that turns back to the drained node does so in a race, so each call is moved several times.
const DRAINS: usize = 2;
/// Longer than a drained node keeps a call's ports, and than a silent party waits for a new port.
const LISTEN: Duration = Duration::from_secs(3);

/// Two phones in a call that n1 owns.
fn talking(demo: &Demo, make: Make, transport: &str, link: WanLink) -> [Softphone; 2] {
    let phones = [1, 3].map(|node| Softphone::start_over(demo, make, (node, transport), link));
    let [caller, callee] = &phones;
    eventually(SOON * 4, "both phones are registered", || {
        let all = demo.items(1, "/v1/tenants/acme/registrations");
        let is_bound = |phone: &Softphone| {
            all.iter()
                .any(|one| one["number"] == phone.account.number.as_str() && one["transport"] == transport)
        };
        phones.iter().all(is_bound).then_some(())
    });
    caller.dial(&callee.account.number);
    eventually(SOON * 2, "the callee rings", || {
        demo.items(1, "/v1/calls").pop().filter(|call| call["state"] == "ringing")
    });
    callee.answer();
    await_audio(&phones);
    phones
}

fn await_audio([caller, callee]: &[Softphone; 2]) {
    caller.await_tone_of(callee);
    callee.await_tone_of(caller);
}

fn owner(demo: &Demo) -> String {
    demo.items(2, "/v1/calls")[0]["node"].as_str().expect("a node").to_owned()
}

fn total(demo: &Demo, metric: &str) -> f64 {
    (1..=3).filter_map(|node| demo.metric(node, metric)).sum()
}

/// Drains the call's owner, and returns the longest gap at either phone.
fn gap_of_drain(demo: &Demo, [caller, callee]: &[Softphone; 2]) -> Duration {
    let (node, gaps) = (owner(demo), [caller.watch_gaps(callee), callee.watch_gaps(caller)]);
    assert_eq!(demo.cli(2, &["node", "drain", &node]).0, 0);
    sleep(LISTEN);
    let gap = gaps[0]().max(gaps[1]());
    assert_ne!(owner(demo), node);
    assert_eq!(demo.cli(2, &["node", "undrain", &node]).0, 0);
    demo.await_applied();
    gap
}

fn drain_on_each_link(make: Make, transport: &str) {
    namespace::isolated(|| {
        let (demo, mut too_long) = (Demo::start(), Vec::new());
        for (has_nat, delay_ms) in [true, false].into_iter().flat_map(|nat| [0, 15, 80].map(|ms| (nat, ms))) {
            let phones = talking(&demo, make, transport, WanLink { delay_ms, loss_percent: 0, has_nat });
            let gaps = [(); DRAINS].map(|()| gap_of_drain(&demo, &phones));
            let result = format!("{make:?}, {transport}, NAT {has_nat}, {delay_ms} ms: gaps {gaps:.0?}");
            println!("{result}");
            let limit = timing::limit(Duration::from_millis(500 + 4 * u64::from(delay_ms)));
            too_long.extend(gaps.iter().any(|gap| *gap > limit).then_some(result));
            await_audio(&phones);
            phones[0].hang_up();
            eventually(SOON, "the call's end", || demo.items(2, "/v1/calls").is_empty().then_some(()));
        }
        assert_eq!(too_long, [""; 0]);
        assert_eq!(total(&demo, "tandem_takeover_reoffers_total"), 0.0, "a phone needed a second offer");
    });
}

#[test]
fn pjsua_over_udp() {
    drain_on_each_link(Make::Pjsua, "udp");
}

#[test]
fn pjsua_over_tls() {
    drain_on_each_link(Make::Pjsua, "tls");
}

#[test]
fn baresip_over_udp() {
    drain_on_each_link(Make::Baresip, "udp");
}

#[test]
fn baresip_over_tls() {
    drain_on_each_link(Make::Baresip, "tls");
}

#[test]
fn linphone_over_udp() {
    drain_on_each_link(LINPHONE, "udp");
}

#[test]
fn linphone_over_tls() {
    drain_on_each_link(LINPHONE, "tls");
}

/// Each phone's NAT passes nothing for the new owner's first ports, as if the phone had turned back to the old owner.
#[test]
fn pjsip_follows_the_offer_of_a_new_port() {
    namespace::isolated(|| {
        let demo = Demo::start();
        let phones = talking(&demo, Make::Pjsua, "udp", WanLink::NAT);
        let nft =
            |rules: &str| assert!(std::process::Command::new("nft").arg(rules).status().unwrap().success());
        nft("table ip stuck { set ports { type inet_service; flags dynamic; size 4; }; }");
        let to_new_owner = format!("ip saddr 192.0.2.0/24 ip daddr {} udp dport != 5060", demo.sip(2).ip());
        nft(&format!(
            "table ip stuck {{ chain in {{ type filter hook prerouting priority 0; \
             {to_new_owner} add @ports {{ udp dport }} drop; }}; }}"
        ));
        assert_eq!(demo.cli(2, &["node", "drain", "n1"]).0, 0);
        assert_eq!(owner(&demo), "n2");
        eventually(SOON, "new offers", || {
            (total(&demo, "tandem_takeover_reoffers_total") >= 2.0).then_some(())
        });
        await_audio(&phones);
        assert_eq!(total(&demo, "tandem_takeover_silent_total"), 0.0);
    });
}

#[test]
fn parties_that_never_send_are_offered_three_more_ports_and_raise_an_alert() {
    use crate::support::alerts::{await_cleared, await_raised, skip_hold_time};
    use tandem_state::alerts::AlertKind;
    let demo = Demo::start();
    let (caller, callee) = two_phones(&demo, (1, 1));
    let ConnectedCall { mut caller, out, mut callee, inc, .. } = ConnectedCall::between(caller, callee);
    callee.await_ack(&inc);
    assert_eq!(demo.cli(2, &["node", "drain", "n1"]).0, 0);
    let mut offered = std::collections::BTreeSet::new();
    for _ in 0..4 {
        for (phone, call) in [(&mut caller, &out), (&mut callee, &inc)] {
            offered.insert(Call::rtp_address_of(&phone.accept_takeover_reinvite(call)));
        }
    }
    assert_eq!(offered.len(), 8, "{offered:?}");
    eventually(SOON, "the count", || (total(&demo, "tandem_takeover_silent_total") == 1.0).then_some(()));
    assert!(!caller.receives("INVITE", Duration::from_secs(1)));
    await_raised(&demo, 2, AlertKind::TakeoverSilent);
    skip_hold_time(&demo);
    await_cleared(&demo, 2, AlertKind::TakeoverSilent);
}
