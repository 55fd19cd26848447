//! SRTP and SRTCP with AES counter mode and HMAC-SHA1 (RFC 3711), which every SRTP phone supports, and with AES-GCM
//! (RFC 7714), which some browsers prefer.
//!
//! An end with [`Keys`] has an [`Srtp`] context. Incoming packets are decrypted first and outgoing packets are
//! encrypted last, so all code in between sees plain RTP.

mod sources;

use std::borrow::Cow;
use std::fmt;

use aes::{Aes128, Aes256};
use aes_gcm::aead::{AeadInOut, KeyInit};
use aes_gcm::{Aes128Gcm, Aes256Gcm, Nonce, Tag};
use ctr::cipher::{KeyIvInit, StreamCipher};
use hmac::{Hmac, Mac};
use sha1::Sha1;

use self::sources::Sources;
use crate::packet::{self, HEADER_LEN};

/// The most that encryption adds to a packet: the authentication tag and the SRTCP index.
pub const OVERHEAD: usize = GCM_TAG_LEN + INDEX_LEN;

const TAG_LEN: usize = 10;
/// For `AES_CM_128_HMAC_SHA1_32`. SRTCP still uses the long tag (RFC 4568 section 6.2.2).
const SHORT_TAG_LEN: usize = 4;
const GCM_TAG_LEN: usize = 16;
const INDEX_LEN: usize = 4;
/// Length of the longest master key plus its salt.
const MASTER_LEN: usize = 44;
const GCM_SALT_LEN: usize = 12;
/// The RTCP header and the sender's SSRC are not encrypted.
const RTCP_CLEAR_LEN: usize = 8;
const ENCRYPTED: u32 = 1 << 31;
/// A node that takes over a stream does not know its rollover counter (ROC) and searches up to this value, which covers
/// about a day at 50 packets per second.
const ROLLOVERS_MAX: u64 = 64;
/// For this many packets after a hold or a resume, the peer may begin its stream again. At any other time, a packet with
/// an earlier index is a replay.
const RESTART_PACKETS: u16 = 250;

/// A master key followed by its salt, padded beyond the [lengths](Suite::lengths) that the suite uses.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct MasterKey(pub [u8; MASTER_LEN]);

/// An SRTP crypto suite.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Suite {
    /// AES-128 in counter mode with a 10-octet HMAC-SHA1 tag.
    #[default]
    AesCm80,
    /// The same with a 4-octet tag on RTP packets.
    AesCm32,
    /// AES-128-GCM.
    Gcm128,
    /// AES-256-GCM.
    Gcm256,
}

/// The suite names in SDP (RFC 4568, RFC 7714).
const SUITES: [(Suite, &str); 4] = [
    (Suite::AesCm80, "AES_CM_128_HMAC_SHA1_80"),
    (Suite::AesCm32, "AES_CM_128_HMAC_SHA1_32"),
    (Suite::Gcm128, "AEAD_AES_128_GCM"),
    (Suite::Gcm256, "AEAD_AES_256_GCM"),
];

impl Suite {
    /// Looks up a suite by its SDP name.
    pub fn from_name(name: &str) -> Option<Suite> {
        SUITES.iter().find(|(_, known)| *known == name).map(|(suite, _)| *suite)
    }

    /// The suite's name in SDP.
    pub fn name(self) -> &'static str {
        SUITES.iter().find(|(suite, _)| *suite == self).map_or("", |(_, name)| name)
    }

    fn tag_len(self) -> usize {
        match self {
            Suite::AesCm80 => TAG_LEN,
            Suite::AesCm32 => SHORT_TAG_LEN,
            Suite::Gcm128 | Suite::Gcm256 => GCM_TAG_LEN,
        }
    }

    /// The lengths of the master key and the master salt.
    pub fn lengths(self) -> (usize, usize) {
        match self {
            Suite::AesCm80 | Suite::AesCm32 => (16, 14),
            Suite::Gcm128 => (16, GCM_SALT_LEN),
            Suite::Gcm256 => (32, GCM_SALT_LEN),
        }
    }
}

/// The negotiated SRTP parameters of one end.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Keys {
    /// The key for outgoing packets.
    pub ours: MasterKey,
    /// The key for incoming packets.
    pub theirs: MasterKey,
    /// The crypto suite.
    pub suite: Suite,
    /// The length of the master key identifier (MKI) in incoming packets, or 0.
    pub their_mki_len: u8,
}

impl Keys {
    /// Splits DTLS keying material (RFC 5764 section 4.2): client key, server key, client salt, server salt.
    pub fn from_dtls(material: &[u8], suite: Suite, is_client: bool) -> Option<Keys> {
        let (key_len, salt_len) = suite.lengths();
        let (keys, salts) = material.split_at_checked(2 * key_len)?;
        let master = |nth: usize| {
            let key = keys.get(nth * key_len..(nth + 1) * key_len)?;
            let salt = salts.get(nth * salt_len..(nth + 1) * salt_len)?;
            let mut whole = [0; MASTER_LEN];
            whole.get_mut(..key_len + salt_len)?.copy_from_slice(&[key, salt].concat());
            Some(MasterKey(whole))
        };
        let (client, server) = (master(0)?, master(1)?);
        let (ours, theirs) = if is_client { (client, server) } else { (server, client) };
        Some(Keys { ours, theirs, suite, their_mki_len: 0 })
    }
}

/// A secret from which a process derives unpredictable master keys.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub struct Secret(pub [u8; 32]);

impl Secret {
    /// Derives the master key for a name. Different names give different keys.
    pub fn key(&self, name: &[u8]) -> MasterKey {
        let mut key = [0; MASTER_LEN];
        for (nth, part) in key.chunks_mut(20).enumerate() {
            let mut mac = Hmac::<Sha1>::new_from_slice(&self.0).expect("HMAC takes keys of any length");
            mac.update(&[u8::try_from(nth).unwrap_or(0)]);
            mac.update(name);
            part.iter_mut().zip(mac.finalize().into_bytes()).for_each(|(octet, computed)| *octet = computed);
        }
        MasterKey(key)
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("***")
    }
}

impl fmt::Debug for MasterKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("***")
    }
}

/// The SRTP context of one end.
#[derive(Debug)]
pub struct Srtp {
    keys: Keys,
    ours: Ciphers,
    theirs: Ciphers,
    sent: Sources,
    received: Sources,
    rtcp_sent: u32,
    rtcp_received: Sources,
    /// The remainder of [`RESTART_PACKETS`].
    restart_packets: u16,
}

#[derive(Debug)]
struct Ciphers {
    rtp: Cipher,
    rtcp: Cipher,
}

/// The session keys of one stream (section 4.3).
enum Cipher {
    Counter(Counter),
    Gcm(Box<Gcm>),
}

struct Counter {
    key: [u8; 16],
    salt: [u8; 14],
    mac: Hmac<Sha1>,
}

struct Gcm {
    cipher: GcmCipher,
    salt: [u8; GCM_SALT_LEN],
}

enum GcmCipher {
    Aes128(Aes128Gcm),
    Aes256(Aes256Gcm),
}

/// The position of a packet in its stream.
#[derive(Clone, Copy)]
struct PacketPosition {
    ssrc: u32,
    index: u64,
    /// The number of leading octets that stay unencrypted.
    clear_len: usize,
}

impl fmt::Debug for Cipher {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("***")
    }
}

impl Srtp {
    /// Creates a context with no packets sent or received.
    pub fn new(keys: Keys) -> Srtp {
        let (ours, theirs) = (Ciphers::of(&keys.ours, keys.suite), Ciphers::of(&keys.theirs, keys.suite));
        let (sent, received, rtcp_received) = Default::default();
        Srtp { keys, ours, theirs, sent, received, rtcp_sent: 0, rtcp_received, restart_packets: 0 }
    }

    /// Changes the keys. Each direction whose key stays keeps its rollover counter and replay list (RFC 3711 section
    /// 3.3.1): its peer would otherwise fail to decrypt, and a keystream would repeat.
    pub fn rekey(&mut self, keys: Keys) {
        let former = std::mem::replace(self, Srtp::new(keys));
        if (former.keys.ours, former.keys.suite) == (keys.ours, keys.suite) {
            (self.sent, self.rtcp_sent) = (former.sent, former.rtcp_sent);
        }
        if (former.keys.theirs, former.keys.suite) == (keys.theirs, keys.suite) {
            (self.received, self.rtcp_received) = (former.received, former.rtcp_received);
        }
    }

    /// Lets the peer begin its stream again with the same key and SSRC. Some phones do that after a re-INVITE.
    pub fn expect_restart(&mut self) {
        self.restart_packets = RESTART_PACKETS;
    }

    /// Whether a receiver needs a rollover counter above 0 for this outgoing stream.
    pub fn has_rolled_over(&self, ssrc: u32) -> bool {
        self.sent.highest(ssrc) > Some(u16::MAX.into())
    }

    /// Whether this context uses these keys.
    pub fn has_keys(&self, keys: Keys) -> bool {
        self.keys == keys
    }

    /// Encrypts an RTP packet into `out` and returns its length. Returns `None` if it is not RTP or does not fit.
    pub fn protect(&mut self, packet: &[u8], out: &mut [u8]) -> Option<usize> {
        let (header, clear_len) = (packet::read(packet)?, clear_len(packet)?);
        let index = self.sent.index(header.ssrc, header.sequence);
        self.sent.record(header.ssrc, index);
        let encrypted = out.get_mut(..packet.len() + self.keys.suite.tag_len())?;
        let (body, tag) = encrypted.split_at_mut(packet.len());
        body.copy_from_slice(packet);
        self.ours.rtp.encrypt(
            PacketPosition { ssrc: header.ssrc, index, clear_len },
            body,
            &rollover_counter(index),
            tag,
        )?;
        Some(encrypted.len())
    }

    /// Decrypts an SRTP packet in place and returns its new length. Returns `None` if authentication fails or the
    /// packet is a replay.
    pub fn unprotect(&mut self, packet: &mut [u8]) -> Option<usize> {
        let tag_len = self.keys.suite.tag_len();
        let packet = self.without_mki(packet, tag_len)?;
        let len = packet.len().checked_sub(tag_len).filter(|len| *len >= HEADER_LEN)?;
        let (body, tag) = packet.split_at_mut(len);
        let (header, clear_len) = (packet::read(body)?, clear_len(body)?);
        let mut decrypts = |index: u64| {
            let position = PacketPosition { ssrc: header.ssrc, index, clear_len };
            self.theirs.rtp.decrypt(position, body, &rollover_counter(index), tag).is_some()
        };
        let estimated = self.received.index(header.ssrc, header.sequence);
        let restarted = Some(header.sequence.into()).filter(|_| self.restart_packets > 0);
        let index = match self.received.is_empty() {
            _ if decrypts(estimated) => estimated,
            false => restarted.filter(|index| decrypts(*index))?,
            true => {
                (1..ROLLOVERS_MAX).map(|times| estimated + (times << 16)).find(|index| decrypts(*index))?
            }
        };
        if restarted == Some(index) && self.received.forget_if_ahead(header.ssrc, index) {
            (self.restart_packets, self.rtcp_received) = (0, Sources::default());
        }
        self.restart_packets = self.restart_packets.saturating_sub(1);
        self.received.record(header.ssrc, index).then_some(len)
    }

    /// Like [`Srtp::protect`], for RTCP.
    pub fn protect_rtcp(&mut self, packet: &[u8], out: &mut [u8]) -> Option<usize> {
        let ssrc = rtcp_ssrc(packet)?;
        self.rtcp_sent = (self.rtcp_sent + 1) % ENCRYPTED;
        let encrypted = out.get_mut(..packet.len() + self.rtcp_tag_len() + INDEX_LEN)?;
        let (body, rest) = encrypted.split_at_mut(packet.len());
        body.copy_from_slice(packet);
        let position = PacketPosition { ssrc, index: self.rtcp_sent.into(), clear_len: RTCP_CLEAR_LEN };
        let index_field = (self.rtcp_sent | ENCRYPTED).to_be_bytes();
        let (index, tag) = self.index_and_tag(rest)?;
        index.copy_from_slice(&index_field);
        self.ours.rtcp.encrypt(position, body, &index_field, tag)?;
        Some(encrypted.len())
    }

    /// Like [`Srtp::unprotect`], for RTCP, which has its own replay list (section 3.4).
    pub fn unprotect_rtcp(&mut self, packet: &mut [u8]) -> Option<usize> {
        let packet = self.without_mki(packet, self.rtcp_tag_len())?;
        let len = packet.len().checked_sub(self.rtcp_tag_len() + INDEX_LEN)?;
        let (body, rest) = packet.split_at_mut(len);
        let (index, tag) = self.index_and_tag(rest)?;
        let index_field = *index.first_chunk()?;
        let (ssrc, index) = (rtcp_ssrc(body)?, u32::from_be_bytes(index_field));
        // Unencrypted SRTCP is still authenticated.
        let clear_len = if index & ENCRYPTED == 0 { len } else { RTCP_CLEAR_LEN };
        let position = PacketPosition { ssrc, index: (index & !ENCRYPTED).into(), clear_len };
        self.theirs.rtcp.decrypt(position, body, &index_field, tag)?;
        self.rtcp_received.record(ssrc, position.index).then_some(len)
    }

    /// Removes the MKI, which is not authenticated. It stands before the tag, or last with AES-GCM (RFC 7714 section
    /// 8.2).
    fn without_mki<'a>(&self, packet: &'a mut [u8], tag_len: usize) -> Option<&'a mut [u8]> {
        let len = packet.len().checked_sub(self.keys.their_mki_len.into())?;
        if len < packet.len() && matches!(self.keys.suite, Suite::AesCm80 | Suite::AesCm32) {
            let mki_at = len.checked_sub(tag_len)?;
            packet.copy_within(packet.len() - tag_len.., mki_at);
        }
        packet.get_mut(..len)
    }

    fn rtcp_tag_len(&self) -> usize {
        self.keys.suite.tag_len().max(TAG_LEN)
    }

    /// Splits the SRTCP trailer into index and tag. With AES-GCM the tag comes first (RFC 7714 section 9).
    fn index_and_tag<'a>(&self, rest: &'a mut [u8]) -> Option<(&'a mut [u8], &'a mut [u8])> {
        if matches!(self.keys.suite, Suite::Gcm128 | Suite::Gcm256) {
            let (tag, index) = rest.split_at_mut_checked(GCM_TAG_LEN)?;
            return Some((index, tag));
        }
        rest.split_at_mut_checked(INDEX_LEN)
    }
}

impl Ciphers {
    /// Key derivation labels 0 to 2 are for SRTP, 3 to 5 for SRTCP (section 4.3.2).
    fn of(master: &MasterKey, suite: Suite) -> Ciphers {
        Ciphers { rtp: Cipher::derived(master, 0, suite), rtcp: Cipher::derived(master, 3, suite) }
    }
}

impl Cipher {
    fn derived(MasterKey(master): &MasterKey, first_label: u8, suite: Suite) -> Cipher {
        let (key_len, salt_len) = suite.lengths();
        let (master, rest) = master.split_at(key_len);
        let (master_salt, _) = rest.split_at(salt_len);
        let derive = |label: u8, out: &mut [u8]| derive(master, master_salt, first_label + label, out);
        let (mut key, mut long_key, mut auth, mut salt) = ([0; 16], [0; 32], [0; 20], [0; 14]);
        derive(0, &mut key);
        derive(2, &mut salt);
        let gcm = |cipher: GcmCipher| {
            let mut own = [0; GCM_SALT_LEN];
            own.copy_from_slice(&salt[..GCM_SALT_LEN]);
            Cipher::Gcm(Box::new(Gcm { cipher, salt: own }))
        };
        match suite {
            Suite::Gcm128 => gcm(GcmCipher::Aes128(Aes128Gcm::new(&key.into()))),
            Suite::Gcm256 => {
                derive(0, &mut long_key);
                gcm(GcmCipher::Aes256(Aes256Gcm::new(&long_key.into())))
            }
            Suite::AesCm80 | Suite::AesCm32 => {
                derive(1, &mut auth);
                let mac = Hmac::<Sha1>::new_from_slice(&auth).expect("HMAC takes keys of any length");
                Cipher::Counter(Counter { key, salt, mac })
            }
        }
    }

    /// Encrypts a packet in place and writes its tag. `trailer` (the ROC or SRTCP index) is authenticated with it.
    fn encrypt(
        &self,
        position: PacketPosition,
        body: &mut [u8],
        trailer: &[u8; 4],
        tag: &mut [u8],
    ) -> Option<()> {
        match self {
            Cipher::Counter(counter) => {
                counter.apply(position, body.get_mut(position.clear_len..)?);
                tag.copy_from_slice(counter.mac_of(body, trailer).finalize().into_bytes().get(..tag.len())?);
            }
            Cipher::Gcm(gcm) => {
                let (clear, text) = body.split_at_mut_checked(position.clear_len)?;
                let known = gcm_associated_data(clear, trailer);
                let (nonce, text) = (gcm.nonce(position), text.into());
                let computed = match &gcm.cipher {
                    GcmCipher::Aes128(cipher) => cipher.encrypt_inout_detached(&nonce, &known, text),
                    GcmCipher::Aes256(cipher) => cipher.encrypt_inout_detached(&nonce, &known, text),
                };
                let computed = computed.ok()?;
                tag.copy_from_slice(&computed);
            }
        }
        Some(())
    }

    /// Authenticates and decrypts in place. With a wrong key or index, returns `None` and leaves the packet unchanged.
    fn decrypt(
        &self,
        position: PacketPosition,
        body: &mut [u8],
        trailer: &[u8; 4],
        tag: &[u8],
    ) -> Option<()> {
        match self {
            Cipher::Counter(counter) => {
                counter.mac_of(body, trailer).verify_truncated_left(tag).ok()?;
                counter.apply(position, body.get_mut(position.clear_len..)?);
                Some(())
            }
            Cipher::Gcm(gcm) => {
                let (clear, text) = body.split_at_mut_checked(position.clear_len)?;
                let (known, tag) = (gcm_associated_data(clear, trailer), Tag::try_from(tag).ok()?);
                let (nonce, text) = (gcm.nonce(position), text.into());
                let decrypted = match &gcm.cipher {
                    GcmCipher::Aes128(cipher) => cipher.decrypt_inout_detached(&nonce, &known, text, &tag),
                    GcmCipher::Aes256(cipher) => cipher.decrypt_inout_detached(&nonce, &known, text, &tag),
                };
                decrypted.ok()
            }
        }
    }
}

/// The associated data for GCM: the RTP header, or the RTCP header and the SRTCP index.
fn gcm_associated_data<'a>(clear: &'a [u8], trailer: &[u8; 4]) -> Cow<'a, [u8]> {
    match clear.get(1) {
        Some(192..=223) => Cow::Owned([clear, trailer].concat()),
        _ => Cow::Borrowed(clear),
    }
}

impl Counter {
    /// Encrypts or decrypts; counter mode is symmetric (section 4.1.1).
    fn apply(&self, PacketPosition { ssrc, index, .. }: PacketPosition, body: &mut [u8]) {
        let mut iv = [0; 16];
        iv[..14].copy_from_slice(&self.salt);
        let [_, _, index @ ..] = index.to_be_bytes();
        iv[4..8].iter_mut().zip(ssrc.to_be_bytes()).for_each(|(octet, other)| *octet ^= other);
        iv[8..14].iter_mut().zip(index).for_each(|(octet, other)| *octet ^= other);
        key_stream(&self.key, &iv, body);
    }

    fn mac_of(&self, body: &[u8], trailer: &[u8; 4]) -> Hmac<Sha1> {
        let mut mac = self.mac.clone();
        mac.update(body);
        mac.update(trailer);
        mac
    }
}

impl Gcm {
    /// RFC 7714 sections 8.1 and 9.1.
    fn nonce(&self, PacketPosition { ssrc, index, .. }: PacketPosition) -> Nonce<aes_gcm::aead::consts::U12> {
        let mut iv = self.salt;
        let [_, _, index @ ..] = index.to_be_bytes();
        iv[2..6].iter_mut().zip(ssrc.to_be_bytes()).for_each(|(octet, other)| *octet ^= other);
        iv[6..12].iter_mut().zip(index).for_each(|(octet, other)| *octet ^= other);
        iv.into()
    }
}

fn derive(master: &[u8], salt: &[u8], label: u8, out: &mut [u8]) {
    let mut iv = [0; 16];
    iv.iter_mut().zip(salt).for_each(|(octet, salt)| *octet = *salt);
    iv[7] ^= label;
    match <&[u8; 32]>::try_from(master) {
        Ok(long) => ctr::Ctr128BE::<Aes256>::new(long.into(), &iv.into()).apply_keystream(out),
        Err(_) => key_stream(master.first_chunk().unwrap_or(&[0; 16]), &iv, out),
    }
}

fn key_stream(key: &[u8; 16], iv: &[u8; 16], over: &mut [u8]) {
    ctr::Ctr128BE::<Aes128>::new(key.into(), iv.into()).apply_keystream(over);
}

/// The rollover counter (ROC) of a packet index.
fn rollover_counter(index: u64) -> [u8; 4] {
    u32::try_from(index >> 16).unwrap_or(u32::MAX).to_be_bytes()
}

fn rtcp_ssrc(packet: &[u8]) -> Option<u32> {
    Some(u32::from_be_bytes(*packet.get(4..RTCP_CLEAR_LEN)?.first_chunk()?))
}

/// The length of the RTP header with CSRC list and extension. The rest, including padding, cannot be validated before
/// decryption.
fn clear_len(packet: &[u8]) -> Option<usize> {
    let first = *packet.first()?;
    let after_csrcs = HEADER_LEN + usize::from(first & 0x0f) * 4;
    if first & 0x10 == 0 {
        return Some(after_csrcs);
    }
    let words = packet.get(after_csrcs + 2..after_csrcs + 4)?.first_chunk()?;
    Some(after_csrcs + 4 + usize::from(u16::from_be_bytes(*words)) * 4)
}

#[cfg(test)]
mod tests;
