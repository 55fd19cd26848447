//! The parts that the fakes of the vendors' redirect services share.

use std::collections::{BTreeMap, BTreeSet};

use crate::wire::random_id;

pub const CLIENT_ID: &str = "100234";
pub const CLIENT_SECRET: &str = "sandbox-client-secret";
/// A phone with this serial number belongs to another customer of the vendor.
pub const FOREIGN_SERIAL: &str = "FOREIGN";

/// A phone that is registered at a redirect service.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RedirectedPhone {
    pub id: String,
    pub serial: String,
    /// The provisioning URL, or nothing.
    pub url: String,
}

/// The provider's account at a redirect service.
#[derive(Default)]
pub(crate) struct RedirectAccount {
    /// The phones, by their MAC address as 12 lower-case digits.
    pub(crate) phones: BTreeMap<String, RedirectedPhone>,
    tokens: BTreeSet<String>,
}

impl RedirectAccount {
    pub(crate) fn issue_token(&mut self) -> String {
        let token = random_id();
        self.tokens.insert(token.clone());
        token
    }

    pub(crate) fn knows_token(&self, token: &str) -> bool {
        self.tokens.contains(token)
    }
}

/// A MAC address as 12 lower-case digits.
pub(crate) fn plain_mac(written: &str) -> Option<String> {
    let mac = written.replace([':', '-'], "").to_ascii_lowercase();
    (mac.len() == 12 && mac.bytes().all(|digit| digit.is_ascii_hexdigit())).then_some(mac)
}
