//! The storage key, with which a node encrypts its Raft log and snapshots, and the file that holds it.

use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, Nonce, UnboundKey};
use ring::hmac;

use crate::membership::identity::{from_hex, to_hex};
use crate::rpc::handshake::random;

const SALT: usize = 16;
const TAG: usize = 16;
/// Bytes that encryption adds to a message.
pub(crate) const OVERHEAD: usize = SALT + TAG;

/// The default name of the key's file.
pub const STORAGE_KEY_FILE: &str = "storage.key";

/// The place of a node's storage key.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum KeyLocation {
    /// The file that the node used last. A new key goes into the data directory.
    #[default]
    Unspecified,
    /// This file if it exists, and otherwise as [`KeyLocation::Unspecified`].
    Preferred(PathBuf),
    /// Only this file.
    Required(PathBuf),
}

/// A stopped node's data directory, with the place of its storage key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DataDirectory {
    pub path: PathBuf,
    pub storage_key: KeyLocation,
}

impl From<&PathBuf> for DataDirectory {
    fn from(path: &PathBuf) -> DataDirectory {
        DataDirectory { path: path.clone(), storage_key: KeyLocation::Unspecified }
    }
}

/// A storage key. Its `Debug` output does not show the key.
#[derive(Debug, Clone)]
pub(crate) struct StorageKey {
    pub(crate) file: PathBuf,
    key: hmac::Key,
}

/// Writes a new random key to `file`, durably and with mode 0600. It never replaces a file.
pub fn create_storage_key(file: &Path) -> io::Result<()> {
    let text = new_key_text()?;
    let mut made = File::options().write(true).create_new(true).mode(0o600).open(file)?;
    let written = made.write_all(text.as_bytes()).and_then(|()| made.sync_all());
    written.inspect_err(|_| drop(fs::remove_file(file)))?;
    File::open(file.parent().unwrap_or(Path::new("/")))?.sync_all()
}

/// The content of a new key file.
pub(super) fn new_key_text() -> io::Result<String> {
    Ok(to_hex(&random()?) + "\n")
}

impl StorageKey {
    pub(crate) fn read(file: &Path) -> io::Result<StorageKey> {
        let text = fs::read(file)?;
        let bytes = from_hex(String::from_utf8_lossy(&text).trim()).filter(|bytes| bytes.len() == 32);
        let bytes = bytes.ok_or_else(|| io::Error::other("the file does not hold 64 hexadecimal digits"))?;
        Ok(StorageKey { file: file.to_owned(), key: hmac::Key::new(hmac::HMAC_SHA256, &bytes) })
    }

    /// Identifies the key, and reveals nothing about it.
    pub(crate) fn id(&self) -> String {
        to_hex(hmac::sign(&self.key, b"key id").as_ref().get(..8).unwrap_or_default())
    }

    /// Returns `salt | ciphertext | tag`. The message decrypts only with the same `context`.
    pub(crate) fn encrypt(&self, context: &[u8], plain: &[u8]) -> io::Result<Vec<u8>> {
        let failed = || io::Error::other("cannot encrypt");
        let mut salt = [0; SALT];
        getrandom::fill(&mut salt).map_err(|error| io::Error::other(error.to_string()))?;
        let mut message = Vec::with_capacity(plain.len() + OVERHEAD);
        message.extend_from_slice(&salt);
        message.extend_from_slice(plain);
        let (cipher, body) = self.cipher(&salt).zip(message.get_mut(SALT..)).ok_or_else(failed)?;
        let tag =
            cipher.seal_in_place_separate_tag(nonce(), Aad::from(context), body).map_err(|_| failed())?;
        message.extend_from_slice(tag.as_ref());
        Ok(message)
    }

    /// `None` if the message was changed, or has another key or context.
    pub(crate) fn decrypt(&self, context: &[u8], message: &[u8]) -> Option<Vec<u8>> {
        let (salt, body) = message.split_first_chunk::<SALT>()?;
        let mut plain = body.to_vec();
        let length = self.cipher(salt)?.open_in_place(nonce(), Aad::from(context), &mut plain).ok()?.len();
        plain.truncate(length);
        Some(plain)
    }

    /// Each message has a key of its own. No counter must therefore survive a crash or a restored directory, and one
    /// storage key can encrypt any number of messages.
    fn cipher(&self, salt: &[u8; SALT]) -> Option<LessSafeKey> {
        UnboundKey::new(&CHACHA20_POLY1305, hmac::sign(&self.key, salt).as_ref()).ok().map(LessSafeKey::new)
    }
}

/// Encrypts short messages as a storage key does, with a key that is derived from a secret.
#[derive(Debug)]
pub struct MessageKey(StorageKey);

impl MessageKey {
    /// `secret` must be random, such as a token. A password is too easy to guess.
    pub fn derive(secret: &[u8], purpose: &str) -> MessageKey {
        let bytes = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, purpose.as_bytes()), secret);
        MessageKey(StorageKey {
            file: PathBuf::new(),
            key: hmac::Key::new(hmac::HMAC_SHA256, bytes.as_ref()),
        })
    }

    /// Fails only if the system has no randomness.
    pub fn encrypt(&self, plain: &[u8]) -> io::Result<Vec<u8>> {
        self.0.encrypt(&[], plain)
    }

    /// `None` if the message was changed, or has another key.
    pub fn decrypt(&self, message: &[u8]) -> Option<Vec<u8>> {
        self.0.decrypt(&[], message)
    }
}

fn nonce() -> Nonce {
    Nonce::assume_unique_for_key([0; 12])
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    fn generated(file: &Path) -> StorageKey {
        create_storage_key(file).unwrap();
        StorageKey::read(file).unwrap()
    }

    #[test]
    fn a_message_decrypts_only_unchanged_and_with_its_key_and_context() {
        let dir = tempfile::tempdir().unwrap();
        let [key, other] = ["a", "b"].map(|name| generated(&dir.path().join(name)));
        let message = key.encrypt(b"log", b"password").unwrap();
        assert_eq!(message.len(), 8 + OVERHEAD);
        assert_ne!(message, key.encrypt(b"log", b"password").unwrap());
        assert_eq!(key.decrypt(b"log", &message).unwrap(), b"password");
        assert_eq!((key.decrypt(b"snapshot", &message), other.decrypt(b"log", &message)), (None, None));
        for at in 0..message.len() {
            let mut changed = message.clone();
            changed[at] ^= 1;
            assert_eq!((key.decrypt(b"log", &changed), key.decrypt(b"log", &message[..at])), (None, None));
        }
    }

    /// The expected values come from Python's `hmac` and `cryptography` modules.
    #[test]
    fn the_stored_format_does_not_change() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("key");
        fs::write(&file, "01".repeat(32)).unwrap();
        let key = StorageKey::read(&file).unwrap();
        assert_eq!(key.id(), "cabf582082db256e");
        let message =
            from_hex("020202020202020202020202020202029b3ba6faa4f2e52f256b7cca4d6e58174a55bd4f3a7a23b7")
                .unwrap();
        assert_eq!(key.decrypt(b"log", &message).unwrap(), b"password");
    }

    #[test]
    fn a_key_file_is_private_and_never_replaced() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("key");
        let key = generated(&file);
        assert_eq!(file.metadata().unwrap().permissions().mode() & 0o777, 0o600);
        assert_eq!(create_storage_key(&file).unwrap_err().kind(), io::ErrorKind::AlreadyExists);
        assert_eq!(StorageKey::read(&file).unwrap().id(), key.id());
    }
}
