//! Tests of SRTP and SRTCP, with the test vectors of the RFCs.

use super::*;

fn hex(text: &str) -> Vec<u8> {
    (0..text.len()).step_by(2).map(|at| u8::from_str_radix(&text[at..at + 2], 16).unwrap()).collect()
}

/// The two sides of one SRTP session, with mirrored keys.
fn ends(suite: Suite) -> (Srtp, Srtp) {
    let keys = Keys {
        ours: MasterKey([7; MASTER_LEN]),
        theirs: MasterKey([9; MASTER_LEN]),
        suite,
        their_mki_len: 0,
    };
    (Srtp::new(keys), Srtp::new(Keys { ours: keys.theirs, theirs: keys.ours, ..keys }))
}

fn rtp(sequence: u16) -> Vec<u8> {
    let mut packet = vec![0x80, 8, 0, 0, 0, 0, 0, 0, 1, 2, 3, 4];
    packet[2..4].copy_from_slice(&sequence.to_be_bytes());
    packet.extend([0x55; 160]);
    packet
}

#[test]
fn key_derivation_matches_the_rfc_3711_test_vectors() {
    // RFC 3711 appendix B.3.
    let master = hex("E1F97A0D3E018BE0D64FA32C06DE41390EC675AD498AFEEBB6960B3AABE6");
    let (master, rest) = master.split_at(16);
    let derive = |label: u8, out: &mut [u8]| derive(master, rest, label, out);
    let (mut key, mut salt, mut auth) = ([0; 16], [0; 14], [0; 20]);
    derive(0, &mut key);
    derive(2, &mut salt);
    derive(1, &mut auth);
    assert_eq!(key.to_vec(), hex("C61E7A93744F39EE10734AFE3FF7A087"));
    assert_eq!(salt.to_vec(), hex("30CBBC08863D8C85D49DB34A9AE1"));
    assert_eq!(auth.to_vec(), hex("CEBE321F6FF7716B6FD4AB49AF256A156D38BAA4"));
}

#[test]
fn srtp_round_trips_and_tampered_packets_are_rejected() {
    for suite in [Suite::AesCm80, Suite::AesCm32, Suite::Gcm128, Suite::Gcm256] {
        let (mut one, mut other) = ends(suite);
        let (packet, mut out) = (rtp(5), [0; 400]);
        let len = one.protect(&packet, &mut out).unwrap();
        assert_eq!(len, packet.len() + suite.tag_len());
        assert_ne!(out[12..172], packet[12..]);
        let mut changed = out;
        changed[20] ^= 1;
        assert_eq!(other.unprotect(&mut changed[..len]), None);
        assert_eq!(other.unprotect(&mut out[..len]), Some(packet.len()));
        assert_eq!(out[..packet.len()], packet[..]);
        assert_eq!(other.unprotect(&mut [0x80; 9]), None);
    }
}

#[test]
fn the_rollover_counter_survives_a_wrap_and_is_recovered_after_a_takeover() {
    for suite in [Suite::AesCm80, Suite::Gcm128] {
        let (mut one, mut other) = ends(suite);
        let mut out = [0; 400];
        for sequence in [65_533, 65_534, 0, 1, 65_535] {
            let len = one.protect(&rtp(sequence), &mut out).unwrap();
            assert!(other.unprotect(&mut out[..len]).is_some(), "{sequence}");
        }
        let (_, mut successor) = ends(suite);
        let len = one.protect(&rtp(2), &mut out).unwrap();
        assert_eq!(successor.unprotect(&mut out[..len]), Some(172));
    }
}

#[test]
fn a_phone_may_begin_its_stream_again_once_after_a_hold() {
    for before in [[65_535, 0, 900], [1_000, 1_001, 1_002]] {
        let (mut phone, mut node) = ends(Suite::AesCm80);
        let is_heard = |phone: &mut Srtp, node: &mut Srtp, sequence| {
            let mut out = [0; 400];
            let len = phone.protect(&rtp(sequence), &mut out).unwrap();
            node.unprotect(&mut out[..len]).is_some()
        };
        assert_eq!(before.map(|sequence| is_heard(&mut phone, &mut node, sequence)), [true; 3]);
        let mut phone = Srtp::new(phone.keys);
        assert!(!is_heard(&mut phone, &mut node, 500), "without a hold, it is a replay");
        node.expect_restart();
        let heard = [501, 502, 502, 7].map(|sequence| is_heard(&mut phone, &mut node, sequence));
        assert_eq!(heard, [true, true, false, false]);
    }
}

#[test]
fn a_new_key_of_the_peer_leaves_our_rollover_counter() {
    let ((mut one, mut other), mut out) = (ends(Suite::AesCm80), [0; 400]);
    for sequence in [65_535, 0, 1] {
        if sequence == 1 {
            one.rekey(Keys { theirs: MasterKey([9; MASTER_LEN]), ..one.keys });
        }
        let len = one.protect(&rtp(sequence), &mut out).unwrap();
        assert!(other.unprotect(&mut out[..len]).is_some(), "{sequence}");
    }
}

#[test]
fn aes_gcm_matches_the_rfc_7714_test_vector() {
    // RFC 7714 section 16.1.1.
    let key: [u8; 16] = std::array::from_fn(|at| u8::try_from(at).unwrap());
    let salt = hex("517569642070726f2071756f").try_into().unwrap();
    let cipher = Cipher::Gcm(Box::new(Gcm { cipher: GcmCipher::Aes128(Aes128Gcm::new(&key.into())), salt }));
    let mut packet = hex(
        "8040f17b8041f8d35501a0b247616c6c696120657374206f6d6e69732064697669736120696e207061727465732074726573",
    );
    let mut tag = [0; GCM_TAG_LEN];
    let position = PacketPosition { ssrc: 0x5501_a0b2, index: 0xf17b, clear_len: HEADER_LEN };
    cipher.encrypt(position, &mut packet, &[0; 4], &mut tag).unwrap();
    let encrypted = "f24de3a3fb34de6cacba861c9d7e4bcabe633bd50d294e6f42a5f47a51c7d19b36de3adf8833";
    assert_eq!(packet[HEADER_LEN..], hex(encrypted));
    assert_eq!(tag.to_vec(), hex("899d7f27beb16a9152cf765ee4390cce"));
}

#[test]
fn srtcp_round_trips_and_tampered_packets_are_rejected() {
    for (suite, more) in [(Suite::AesCm32, 14), (Suite::Gcm128, 20), (Suite::Gcm256, 20)] {
        let (mut one, mut other) = ends(suite);
        let report: Vec<u8> = [[0x80, 201, 0, 1, 1, 2, 3, 4], [9; 8]].concat();
        let mut out = [0; 64];
        let len = one.protect_rtcp(&report, &mut out).unwrap();
        assert_eq!((len, &out[..8]), (report.len() + more, &report[..8]));
        let mut changed = out;
        changed[len - 1] ^= 1;
        assert_eq!(other.unprotect_rtcp(&mut changed[..len]), None);
        assert_eq!(other.unprotect_rtcp(&mut out[..len]), Some(report.len()));
        assert_eq!(out[..report.len()], report[..]);
        assert_eq!(other.unprotect_rtcp(&mut out[..10]), None);
    }
}

#[test]
fn dtls_keying_material_is_split_as_in_rfc_5764() {
    for (suite, key_len, salt_len) in
        [(Suite::AesCm80, 16, 14), (Suite::Gcm128, 16, 12), (Suite::Gcm256, 32, 12)]
    {
        let parts = [vec![1; key_len], vec![2; key_len], vec![3; salt_len], vec![4; salt_len]];
        let keys = Keys::from_dtls(&parts.concat(), suite, false).unwrap();
        let whole = |key: u8, salt: u8| {
            let parts = [vec![key; key_len], vec![salt; salt_len], vec![0; MASTER_LEN - key_len - salt_len]];
            MasterKey(parts.concat().try_into().unwrap())
        };
        assert_eq!((keys.theirs, keys.ours), (whole(1, 3), whole(2, 4)));
        assert_eq!(Keys::from_dtls(&parts.concat(), suite, true).unwrap().ours, keys.theirs);
        assert!(Keys::from_dtls(&parts.concat()[..40], suite, false).is_none());
    }
}

#[test]
fn a_replayed_packet_is_rejected_and_a_late_one_is_accepted() {
    let (mut one, mut other) = ends(Suite::AesCm80);
    let is_accepted = |sequence| {
        let mut out = [0; 400];
        let len = one.protect(&rtp(sequence), &mut out).unwrap();
        other.unprotect(&mut out[..len]).is_some()
    };
    let received = [10, 12, 10, 11, 11, 500, 12, 499].map(is_accepted);
    assert_eq!(received, [true, true, false, true, false, true, false, true]);
}

#[test]
fn a_replayed_report_is_rejected_and_a_late_one_is_accepted() {
    for suite in [Suite::AesCm80, Suite::Gcm128] {
        let (mut one, mut other) = ends(suite);
        let reports = [(); 3].map(|()| {
            let mut out = [0; 64];
            let len = one.protect_rtcp(&[0x80, 201, 0, 1, 1, 2, 3, 4], &mut out).unwrap();
            out[..len].to_vec()
        });
        let mut forged = reports[1].clone();
        forged[10] ^= 1;
        assert_eq!(other.unprotect_rtcp(&mut forged), None);
        let received =
            [0, 2, 0, 1, 1, 2].map(|nth| other.unprotect_rtcp(&mut reports[nth].clone()).is_some());
        assert_eq!(received, [true, true, false, true, false, false]);
    }
}
