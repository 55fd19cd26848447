//! Hold, transfer, pickup and parking with pjsua2, baresip and Linphone. Each phone registers at another node, from
//! behind a symmetric NAT and a link with delay.

use crate::support::demo::Demo;
use crate::support::softphone::{Make, Softphone};
use crate::support::wan_link::WanLink;
use crate::support::{SOON, eventually, namespace};

const LINPHONE: Make = Make::Linphone("PCMA");

/// Ann calls Ben, who holds or transfers the call. Carla is the target, or picks the call up.
struct Office {
    ann: Softphone,
    ben: Softphone,
    carla: Softphone,
    demo: Demo,
}

/// Runs these scenarios one after the other with the same phones: Ann's, Ben's and Carla's.
fn run(makes: [Make; 3], link: WanLink, scenarios: &[fn(&Office)]) {
    namespace::isolated(|| {
        let demo = Demo::start();
        let [ann, ben, carla] = [(makes[0], 1), (makes[1], 2), (makes[2], 3)]
            .map(|(make, node)| Softphone::start(&demo, make, node, link));
        let office = Office { ann, ben, carla, demo };
        for phone in office.phones() {
            phone.await_message(0, "received SIP/2.0 200", " REGISTER\r\n");
        }
        office.demo.await_applied();
        for scenario in scenarios {
            scenario(&office);
        }
    });
}

impl Office {
    fn phones(&self) -> [&Softphone; 3] {
        [&self.ann, &self.ben, &self.carla]
    }

    fn call_count(&self) -> usize {
        self.demo.items(3, "/v1/tenants/acme/calls").len()
    }

    /// The phone hangs up, which must leave no call on any phone or node.
    #[track_caller]
    fn hang_up(&self, phone: &Softphone) {
        phone.hang_up();
        self.phones().into_iter().for_each(Softphone::await_idle);
        eventually(SOON, "the end of all calls", || (self.call_count() == 0).then_some(()));
    }

    /// Runs `handover`, after which Ann must talk to Carla, and Ann's phone must be told so.
    #[track_caller]
    fn connect_to_carla(&self, handover: impl FnOnce()) {
        let from = self.ann.messages().len();
        handover();
        talk(&self.ann, &self.carla);
        self.ben.await_idle();
        let identity = format!("P-Asserted-Identity: \"acme {}\"", self.carla.account.number);
        self.ann.await_message(from, "received", &identity);
        self.hang_up(&self.carla);
    }
}

#[track_caller]
fn talk(one: &Softphone, other: &Softphone) {
    one.await_tone_of(other);
    other.await_tone_of(one);
}

#[track_caller]
fn call(caller: &Softphone, callee: &Softphone) {
    callee.answer_after(|| caller.dial(&callee.account.number));
    talk(caller, callee);
}

fn hold(office: &Office) {
    let Office { ann, ben, .. } = office;
    call(ann, ben);
    ben.hold();
    // Tandem cannot encode G.729.
    if ann.make != Make::Linphone("G729") {
        ann.await_music_instead_of(ben);
    }
    ben.resume();
    talk(ann, ben);
    office.hang_up(ann);
}

fn blind_transfer(office: &Office) {
    let Office { ann, ben, carla, .. } = office;
    call(ann, ben);
    office.connect_to_carla(|| carla.answer_after(|| ben.transfer_to(&carla.account.number)));
}

fn attended_transfer(office: &Office) {
    let Office { ann, ben, carla, .. } = office;
    call(ann, ben);
    ben.hold();
    call(ben, carla);
    office.connect_to_carla(|| ben.join_calls());
}

fn semi_attended_transfer(office: &Office) {
    let Office { ann, ben, carla, .. } = office;
    call(ann, ben);
    ben.hold();
    let from = ben.messages().len();
    let transfer_while_ringing = || {
        ben.dial_until_ringing(&carla.account.number);
        ben.join_calls();
        ben.await_message(from, "received SIP/2.0 487", "");
    };
    office.connect_to_carla(|| carla.answer_after(transfer_while_ringing));
}

fn pickup(office: &Office) {
    let Office { ann, ben, carla, demo } = office;
    let from = ben.messages().len();
    ben.rings_after(|| ann.dial(&ben.account.number));
    eventually(SOON, "the ringing call", || (office.call_count() == 1).then_some(()));
    demo.await_applied();
    office.connect_to_carla(|| carla.dial(&format!("**{}", ben.account.number)));
    ben.await_message(from, "received CANCEL", "");
    carla_calls_again(office);
}

fn parking(office: &Office) {
    let Office { ann, ben, carla, demo } = office;
    call(ann, ben);
    ben.transfer_to("*51");
    ben.await_idle();
    ann.await_music_instead_of(ben);
    demo.await_applied();
    office.connect_to_carla(|| carla.dial("*51"));
    carla_calls_again(office);
}

/// Linphone keeps only the SHA-256 digest of its password, so it cannot answer a challenge with MD5 alone.
fn carla_calls_again(office: &Office) {
    let Office { ben, carla, .. } = office;
    let from = carla.messages().len();
    call(carla, ben);
    if carla.make == LINPHONE {
        carla.await_message(from, "received SIP/2.0 401", "SHA-256");
    }
    office.hang_up(carla);
}

#[test]
fn linphone_transfers_pjsua_to_baresip() {
    let scenarios = [hold, blind_transfer, attended_transfer, semi_attended_transfer, pickup, parking];
    run([Make::Pjsua, LINPHONE, Make::Baresip], WanLink::NAT, &scenarios);
}

#[test]
fn pjsua_transfers_baresip_to_linphone() {
    let scenarios = [hold, blind_transfer, attended_transfer, semi_attended_transfer, pickup, parking];
    run([Make::Baresip, Make::Pjsua, LINPHONE], WanLink::NAT, &scenarios);
}

#[test]
fn baresip_transfers_linphone_to_pjsua() {
    run([LINPHONE, Make::Baresip, Make::Pjsua], WanLink::NAT, &[hold, blind_transfer, pickup, parking]);
}

#[test]
fn pjsua_transfers_linphone_to_pjsua() {
    run([LINPHONE, Make::Pjsua, Make::Pjsua], WanLink::NAT, &[attended_transfer, semi_attended_transfer]);
}

#[test]
fn a_transfer_between_phones_without_a_common_codec_is_transcoded() {
    let scenarios = [blind_transfer, attended_transfer, semi_attended_transfer];
    run([Make::Pjsua, Make::Pjsua, Make::Linphone("PCMU")], WanLink::NAT, &scenarios);
}

#[test]
fn phones_with_only_g729_hold_and_transfer() {
    run([Make::Linphone("G729"); 3], WanLink::NAT, &[hold, blind_transfer, attended_transfer]);
}

#[test]
fn phones_on_satellite_links_register_call_hold_and_transfer() {
    let scenarios = [hold, blind_transfer, attended_transfer, semi_attended_transfer];
    run([Make::Pjsua, LINPHONE, Make::Baresip], WanLink::SATELLITE, &scenarios);
}
