use super::*;
use crate::arrival::testing::{ANY_PORT, await_readable, overflow, stamped_socket};
use crate::media::packet;
use std::net::UdpSocket;

const MS: u64 = 1_000_000;
/// Phone 0 listens. Phone 1 is the other phone of its call.
const PEER: usize = 1;
const OTHER_CALL: usize = 3;

/// Phone 0 of a receiver that has no thread. Times are in milliseconds.
struct Phone(Receiver);

impl Phone {
    fn in_call() -> Phone {
        let side = Side::new(UdpSocket::bind(ANY_PORT).unwrap(), ANY_PORT).unwrap();
        let (inbox, browser_events) = (mpsc::channel().1, mpsc::channel().0);
        let receiver = Receiver::new(Arc::new(vec![side]), inbox, browser_events, (Instant::now(), 0), None);
        let phone = Phone(receiver.unwrap());
        phone.connect(0);
        phone
    }

    fn connect(&self, at: u64) {
        self.0.sides[0].set_destination(Some(ANY_PORT), at * MS);
    }

    fn hang_up(&self, at: u64) {
        self.0.sides[0].set_destination(None, at * MS);
    }

    fn hear(&mut self, at: u64, from: usize, counter: u32) {
        self.0.record(0, &packet(sender(0, from), counter, self.0.base), at * MS);
    }

    fn hear_music(&mut self, at: u64, sample: u8) {
        self.0.record(0, &[sample; PACKET], at * MS);
    }

    fn report(&self, at: u64) -> serde_json::Value {
        self.0.sum(at * MS).json()
    }

    fn longest_gap(&self, at: u64) -> f64 {
        self.0.sum(at * MS).gap.max_ms()
    }
}

#[test]
fn music_and_the_packets_around_a_call_add_no_loss_and_no_gap() {
    let mut phone = Phone::in_call();
    phone.hear(0, PEER, 1);
    phone.hear_music(20, 0x35);
    phone.hear(40, PEER, 2);
    phone.hear(80, PEER, 4);
    phone.hang_up(90);
    phone.hear(4_000, PEER, 300);
    phone.connect(4_010);
    phone.hear(4_020, PEER, 301);
    let report = phone.report(4_020);
    assert_eq!([&report["received"], &report["lost"]], [6, 1]);
    assert_eq!(phone.longest_gap(4_020), 40.0);
}

#[test]
fn a_packet_of_another_call_is_crossed_and_music_is_not() {
    let mut phone = Phone::in_call();
    phone.hear(0, PEER, 1);
    phone.hear_music(20, 0x35);
    phone.hear(40, OTHER_CALL, 900);
    let report = phone.report(40);
    assert_eq!([&report["crossed"], &report["foreign"], &report["lost"]], [1, 2, 0]);
}

#[test]
fn crossed_audio_does_not_hide_a_gap() {
    let mut phone = Phone::in_call();
    phone.hear(0, PEER, 1);
    (1..10).for_each(|nth| phone.hear(u64::from(nth) * 20, OTHER_CALL, nth));
    phone.hear(200, PEER, 11);
    assert_eq!(phone.longest_gap(200), 200.0);
}

#[test]
fn a_call_without_a_packet_yet_has_no_gap_from_the_previous_call() {
    let mut phone = Phone::in_call();
    phone.hear(0, PEER, 1);
    phone.hang_up(10);
    phone.connect(4_000);
    assert_eq!(phone.longest_gap(4_010), 10.0);
}

#[test]
fn a_packet_that_arrived_before_the_200_and_is_read_after_it_starts_no_gap() {
    let mut phone = Phone::in_call();
    phone.hang_up(10);
    phone.connect(4_000);
    phone.hear(15, PEER, 1);
    phone.hear(4_010, PEER, 2);
    phone.hear(4_030, PEER, 3);
    assert_eq!(phone.longest_gap(4_030), 20.0);
}

#[test]
fn a_gap_that_begins_with_a_reset_is_measured() {
    let mut phone = Phone::in_call();
    phone.hear(0, PEER, 1);
    phone.0.reset(10 * MS);
    phone.hear(300, PEER, 16);
    assert_eq!(phone.longest_gap(300), 290.0);
}

#[test]
fn a_packet_has_the_time_of_its_arrival_and_not_of_its_reading() {
    let (switch, mut phone) = (stamped_socket(), Phone::in_call());
    let socket = &phone.0.sides[0].socket;
    switch.send_to(&packet(sender(0, PEER), 1, phone.0.base), socket.local_addr().unwrap()).unwrap();
    let readable_at = await_readable(socket);
    phone.0.receive(0);
    assert_eq!(phone.0.stats[0].received, 1);
    assert!(phone.0.base + Duration::from_nanos(phone.0.stats[0].last_at) <= readable_at);
}

#[test]
fn a_report_includes_the_packets_that_wait_in_the_socket() {
    let (switch, mut phone) = (stamped_socket(), Phone::in_call());
    let socket = &phone.0.sides[0].socket;
    switch.send_to(&packet(sender(0, PEER), 1, phone.0.base), socket.local_addr().unwrap()).unwrap();
    await_readable(socket);
    let (reply, report) = mpsc::channel();
    phone.0.execute(Command::Report(reply), &mut Vec::with_capacity(1));
    assert_eq!(report.recv().unwrap().received, 1);
}

#[test]
fn a_full_socket_buffer_is_counted_as_the_phones_own_drops() {
    let mut phone = Phone::in_call();
    overflow(phone.0.sides[0].socket.try_clone().unwrap(), || {
        phone.0.receive(0);
        phone.0.sum(0).lag.drops
    });
}
