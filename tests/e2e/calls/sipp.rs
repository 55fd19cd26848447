//! SIPp as the phones, over UDP and TCP, both directly and over a link that drops and duplicates datagrams.

use crate::support::demo::{Account, Demo};
use crate::support::lossy_link::{Faults, LossyLink};
use crate::support::sipp::{Scenario, Sipp, authentication};
use std::net::SocketAddrV4;
use std::sync::LazyLock;

static DEMO: LazyLock<Demo> = LazyLock::new(Demo::start);

/// One SIPp phone, and the address at which it reaches Tandem.
struct SippPhone {
    account: Account,
    local: SocketAddrV4,
    remote: SocketAddrV4,
    tcp: bool,
    wire: Option<LossyLink>,
}

impl SippPhone {
    fn new(node: u8) -> SippPhone {
        let local = SocketAddrV4::new(DEMO.host(), 5060);
        SippPhone { account: DEMO.account(), local, remote: DEMO.sip(node), tcp: false, wire: None }
    }

    fn over_tcp(node: u8) -> SippPhone {
        SippPhone { tcp: true, ..SippPhone::new(node) }
    }

    /// A phone behind a faulty link.
    fn behind(node: u8, faults: Faults) -> SippPhone {
        let agent = SippPhone::new(node);
        let wire = LossyLink::start(DEMO.host(), agent.local, agent.remote, faults);
        SippPhone { remote: wire.front, wire: Some(wire), ..agent }
    }

    /// A phone that SIPp has registered.
    fn registered(node: u8) -> SippPhone {
        SippPhone::new(node).with_registration()
    }

    fn with_registration(self) -> SippPhone {
        let agent = self;
        agent.register("600");
        DEMO.await_registrations(1, &agent.account, 1);
        agent
    }

    fn register(&self, expires: &str) {
        let port = self.local.port().to_string();
        let answer = authentication(&self.account);
        let fields = [self.account.number.as_str(), &self.account.domain, &answer, &port, expires];
        Sipp::run(&Scenario {
            name: "register",
            local: self.local,
            remote: self.remote,
            tcp: self.tcp,
            fields: &fields,
            status: "",
        });
    }

    fn lost(&self) -> u64 {
        self.wire.as_ref().map_or(0, LossyLink::lost)
    }

    /// Starts the called phone.
    fn phone(&self, name: &str, status: &str) -> Sipp {
        Sipp::start(&Scenario {
            name,
            local: self.local,
            remote: self.remote,
            tcp: self.tcp,
            fields: &["-"],
            status,
        })
    }

    /// Runs a calling scenario.
    #[track_caller]
    fn calls(&self, name: &str, number: &str, status: &str) {
        let answer = authentication(&self.account);
        let fields = [self.account.number.as_str(), &self.account.domain, &answer, number];
        Sipp::run(&Scenario {
            name,
            local: self.local,
            remote: self.remote,
            tcp: self.tcp,
            fields: &fields,
            status,
        });
    }
}

#[test]
fn sipp_registers_with_digest_and_unregisters() {
    let agent = SippPhone::registered(1);
    for node in 1..=3 {
        DEMO.await_registrations(node, &agent.account, 1);
    }
    agent.register("0");
    for node in 1..=3 {
        DEMO.await_registrations(node, &agent.account, 0);
    }
}

#[test]
fn sipp_calls_sipp_across_nodes() {
    let (caller, callee) = (SippPhone::new(1), SippPhone::registered(2));
    let phone = callee.phone("phone_answers", "");
    caller.calls("call", &callee.account.number, "");
    phone.finish();
    assert_eq!(DEMO.cdr(&caller.account, &callee.account.number)["status"], "answered");
}

#[test]
fn sipp_cancels_its_call() {
    let (caller, callee) = (SippPhone::new(1), SippPhone::registered(2));
    let phone = callee.phone("phone_rings", "");
    caller.calls("call_cancel", &callee.account.number, "");
    phone.finish();
}

#[test]
fn sipp_gets_486_from_a_busy_callee() {
    let (caller, callee) = (SippPhone::new(2), SippPhone::registered(3));
    let phone = callee.phone("phone_refuses", "486 Busy Here");
    caller.calls("call_refused", &callee.account.number, "486");
    phone.finish();
}

#[test]
fn sipp_is_declined() {
    let (caller, callee) = (SippPhone::new(3), SippPhone::registered(1));
    let phone = callee.phone("phone_refuses", "603 Decline");
    caller.calls("call_refused", &callee.account.number, "603");
    phone.finish();
}

#[test]
fn sipp_gets_404_and_480() {
    let caller = SippPhone::new(2);
    caller.calls("call_refused", "999000", "404");
    caller.calls("call_refused", &DEMO.account().number, "480");
}

#[test]
fn sipp_holds_and_resumes() {
    let (caller, callee) = (SippPhone::new(1), SippPhone::registered(2));
    let phone = callee.phone("phone_held", "");
    caller.calls("call_hold", &callee.account.number, "");
    phone.finish();
}

#[test]
fn registrations_and_calls_tolerate_lost_and_duplicated_datagrams() {
    let faults = Faults { drop_one_in: 5, duplicate_one_in: 3 };
    let (caller, callee) = (SippPhone::behind(1, faults), SippPhone::behind(2, faults).with_registration());
    DEMO.await_registrations(3, &callee.account, 1);
    let phone = callee.phone("phone_answers", "");
    caller.calls("call", &callee.account.number, "");
    phone.finish();
    assert!(caller.lost() + callee.lost() >= 2, "the link dropped packets");
    let cdr = DEMO.cdr(&caller.account, &callee.account.number);
    assert_eq!(cdr["status"], "answered", "{cdr}");
}

#[test]
fn sipp_calls_over_tcp() {
    let (caller, callee) = (SippPhone::over_tcp(1), SippPhone::registered(2));
    let phone = callee.phone("phone_answers", "");
    caller.calls("call", &callee.account.number, "");
    phone.finish();
    assert_eq!(DEMO.cdr(&caller.account, &callee.account.number)["status"], "answered");
}
