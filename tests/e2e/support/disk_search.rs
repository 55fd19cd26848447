//! Searches the files of nodes, as somebody would who also has their storage keys. A plain search finds nothing in a
//! Raft log or snapshot, whatever it holds.

use std::fs;
use std::path::Path;

use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, Nonce, UnboundKey};
use ring::hmac;

const SALT: usize = 16;
const OVERHEAD: usize = SALT + 16;
const SEGMENT_HEADER: usize = 16;
const FRAME_HEADER: usize = 28;
/// The first byte of an encrypted log record. Up to nine more, its tag and lengths, precede the message.
const ENCRYPTED_RECORD: u8 = 0x0f;
const SNAPSHOT_BODY_AT: usize = 48 + OVERHEAD;
const SNAPSHOT_BLOCK: usize = 64 * 1024 + OVERHEAD;

/// The files below a folder that contain one of the texts, plain or encrypted.
pub fn files_with(folder: &Path, texts: &[&str]) -> Vec<String> {
    let mut found = Vec::new();
    for path in fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path()) {
        if path.is_dir() {
            found.extend(files_with(&path, texts));
        } else if let Ok(stored) = fs::read(&path) {
            let plain = decrypted(&path, &stored).unwrap_or_default();
            let has = |bytes: &[u8]| {
                let bytes = String::from_utf8_lossy(bytes);
                texts.iter().any(|text| bytes.contains(text))
            };
            found.extend((has(&stored) || has(&plain)).then(|| path.display().to_string()));
        }
    }
    found
}

fn decrypted(path: &Path, stored: &[u8]) -> Option<Vec<u8>> {
    if stored.starts_with(b"TANDEME1") {
        let key = storage_key(path)?;
        let blocks = stored.get(SNAPSHOT_BODY_AT..)?.chunks(SNAPSHOT_BLOCK).zip(1_u64..);
        return Some(
            blocks.filter_map(|(block, nth)| open(&key, &nth.to_le_bytes(), block)).flatten().collect(),
        );
    }
    let key = path.parent()?.ends_with("raft").then(|| storage_key(path))??;
    let (mut plain, mut rest) = (Vec::new(), stored.get(SEGMENT_HEADER..)?);
    while let Some((payload, after)) = next_frame(rest) {
        if payload.first() == Some(&ENCRYPTED_RECORD) {
            plain.extend((4..=10).find_map(|at| open(&key, b"log", payload.get(at..)?)).unwrap_or_default());
        }
        rest = after;
    }
    Some(plain)
}

/// A frame's payload, and the bytes after it.
fn next_frame(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let length = u32::from_le_bytes(bytes.get(4..8)?.try_into().ok()?);
    bytes.get(FRAME_HEADER..)?.split_at_checked(length as usize)
}

/// The key in the nearest folder above a file.
fn storage_key(file: &Path) -> Option<hmac::Key> {
    let hex = file.ancestors().find_map(|folder| fs::read_to_string(folder.join("storage.key")).ok())?;
    let byte = |nth: usize| u8::from_str_radix(hex.get(2 * nth..2 * nth + 2)?, 16).ok();
    Some(hmac::Key::new(hmac::HMAC_SHA256, &(0..32).map(byte).collect::<Option<Vec<u8>>>()?))
}

fn open(key: &hmac::Key, context: &[u8], message: &[u8]) -> Option<Vec<u8>> {
    let (salt, body) = message.split_at_checked(SALT)?;
    let cipher = LessSafeKey::new(UnboundKey::new(&CHACHA20_POLY1305, hmac::sign(key, salt).as_ref()).ok()?);
    let (nonce, mut body) = (Nonce::assume_unique_for_key([0; 12]), body.to_vec());
    Some(cipher.open_in_place(nonce, Aad::from(context), &mut body).ok()?.to_vec())
}
