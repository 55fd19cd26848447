//! Identifiers, counters and timestamps, as newtypes so that they cannot be mixed up.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use tandem_encoding::Record;

macro_rules! number_id {
    ($(#[$doc:meta])* $name:ident, $inner:ty) => {
        $(#[$doc])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Record, Serialize, Deserialize)]
        pub struct $name(pub $inner);

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                self.0.fmt(f)
            }
        }
    };
}

macro_rules! hex_id {
    ($(#[$doc:meta])* $name:ident, $inner:ty, $width:literal) => {
        $(#[$doc])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Record, Serialize, Deserialize)]
        pub struct $name(pub $inner);

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, concat!("{:0", $width, "x}"), self.0)
            }
        }

        impl FromStr for $name {
            type Err = BadId;

            /// Accepts exactly the lower-case hexadecimal digits that `Display` prints.
            fn from_str(text: &str) -> Result<Self, BadId> {
                let plain = text.len() == $width
                    && text.bytes().all(|b| b.is_ascii_digit() || (b'a'..=b'f').contains(&b));
                if !plain {
                    return Err(BadId);
                }
                <$inner>::from_str_radix(text, 16).map($name).map_err(|_| BadId)
            }
        }
    };
}

/// The string is not a valid identifier of the requested type.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("not an identifier: expected lower-case hexadecimal digits")]
pub struct BadId;

hex_id!(
    /// A cluster's ID, generated at random by `cluster init`.
    ClusterId, u128, 32
);
hex_id!(
    /// A node's identity and Raft ID, generated at random at its first start. A wiped data directory makes a new node.
    NodeId, u64, 16
);
hex_id!(
    /// The ID of a cluster key, which encrypts the secrets in the state. It is derived from the key, and reveals
    /// nothing about it.
    KeyId, u64, 16
);
hex_id!(
    /// A call: a set of legs that share a program and a bridge.
    CallId, u128, 32
);
hex_id!(
    /// One dialog with one phone or carrier, unique in the cluster.
    LegId, u128, 32
);
hex_id!(
    /// Links the calls of one conversation across transfers.
    InteractionId, u128, 32
);

/// A tenant's ID; never reused after the tenant is removed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Serialize, Deserialize)]
pub struct TenantId(pub u32);

impl TenantId {
    /// The owner of the provider's own resources.
    pub const PROVIDER: TenantId = TenantId(0);
    /// Set in the ID of another cluster's tenant that imported data names, and that has not come along.
    const FOREIGN: u32 = 1 << 31;
}

impl fmt::Display for TenantId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl Record for TenantId {
    const SHAPE: tandem_encoding::Shape = u32::SHAPE;

    fn put(&self, to: &mut tandem_encoding::Writer) {
        self.0.put(to);
    }

    /// Translates the IDs of a tenant archive, wherever they are stored.
    fn take(from: &mut tandem_encoding::Reader<'_>) -> Result<Self, tandem_encoding::DecodeError> {
        let id = u32::take(from)?;
        let ids = from.renumbering().filter(|_| id != 0);
        Ok(TenantId(ids.map_or(id, |ids| ids.get(&id).copied().unwrap_or(id | TenantId::FOREIGN))))
    }

    fn absent() -> Option<Self> {
        Some(TenantId::PROVIDER)
    }

    fn is_absent(&self) -> bool {
        self.0 == 0
    }
}

number_id!(
    /// Counts the process starts of a node.
    Incarnation, u64
);
number_id!(
    /// Counts the leases of a node: it starts at 1, and rises when a lease ends.
    NodeEpoch, u64
);
number_id!(
    /// Counts the owners of a call: it starts at 1, and rises when the call moves.
    CallEpoch, u64
);
number_id!(
    /// The log position of the `Bind` that last changed a binding.
    Revision, u64
);

/// The SHA-256 of a file, which is its address on all nodes.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Record, Serialize, Deserialize,
)]
#[serde(try_from = "String", into = "String")]
pub struct FileHash(pub [u8; 32]);

impl tandem_encoding::FileHashes for FileHash {
    fn hash(&self) -> Option<[u8; 32]> {
        Some(self.0)
    }
}

impl fmt::Display for FileHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|byte| write!(f, "{byte:02x}"))
    }
}

impl FromStr for FileHash {
    type Err = BadId;

    fn from_str(text: &str) -> Result<Self, BadId> {
        let (high, low) = text.split_at_checked(32).ok_or(BadId)?;
        let half = |text: &str| text.parse::<CallId>().map(|half| half.0.to_be_bytes());
        let mut hash = [0; 32];
        hash.iter_mut().zip(half(high)?.into_iter().chain(half(low)?)).for_each(|(to, byte)| *to = byte);
        Ok(FileHash(hash))
    }
}

impl TryFrom<String> for FileHash {
    type Error = BadId;

    fn try_from(text: String) -> Result<Self, BadId> {
        text.parse()
    }
}

impl From<FileHash> for String {
    fn from(hash: FileHash) -> String {
        hash.to_string()
    }
}

/// Cluster time in milliseconds since the Unix epoch, as the leader stamps it. Only an operator can set it back.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Serialize, Deserialize)]
pub struct ClusterTime(pub u64);

impl Record for ClusterTime {
    const SHAPE: tandem_encoding::Shape = u64::SHAPE;

    fn put(&self, to: &mut tandem_encoding::Writer) {
        self.0.put(to);
    }

    fn take(from: &mut tandem_encoding::Reader<'_>) -> Result<Self, tandem_encoding::DecodeError> {
        u64::take(from).map(ClusterTime)
    }

    fn absent() -> Option<Self> {
        Some(ClusterTime(0))
    }

    fn is_absent(&self) -> bool {
        self.0 == 0
    }

    /// 0 stands for "never", and stays.
    fn shift_times(&mut self, by_ms: i64) {
        if self.0 != 0 {
            *self = self.shifted(by_ms);
        }
    }
}

impl ClusterTime {
    /// Adds a duration in milliseconds, saturating on overflow.
    pub fn plus_ms(self, span_ms: u64) -> ClusterTime {
        ClusterTime(self.0.saturating_add(span_ms))
    }

    /// As RFC 3339 in UTC with milliseconds, such as `2026-11-22T13:16:22.000Z`.
    pub fn rfc3339(self) -> String {
        let milliseconds = i64::try_from(self.0).unwrap_or(i64::MAX);
        let stamp = jiff::Timestamp::from_millisecond(milliseconds).unwrap_or(jiff::Timestamp::MAX);
        format!("{stamp:.3}")
    }

    /// For `serialize_with`.
    pub(crate) fn write_rfc3339<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.rfc3339())
    }

    /// For `deserialize_with`.
    pub(crate) fn read_rfc3339<'de, D: Deserializer<'de>>(deserializer: D) -> Result<ClusterTime, D::Error> {
        let stamp = String::deserialize(deserializer)?.parse::<jiff::Timestamp>().ok();
        stamp.and_then(|stamp| u64::try_from(stamp.as_millisecond()).ok()).map(ClusterTime).ok_or_else(|| {
            serde::de::Error::custom("expected an RFC 3339 time, such as 2026-12-25T07:00:00+01:00")
        })
    }

    /// Milliseconds from `earlier` to this time, or 0 if `earlier` is later.
    pub fn since_ms(self, earlier: ClusterTime) -> u64 {
        self.0.saturating_sub(earlier.0)
    }

    /// Adds a signed duration in milliseconds.
    pub fn shifted(self, by_ms: i64) -> ClusterTime {
        ClusterTime(self.0.saturating_add_signed(by_ms))
    }

    /// How far this time is ahead of `other`; negative if it is behind.
    pub fn ahead_of_ms(self, other: ClusterTime) -> i64 {
        let signed = |ms| i64::try_from(ms).unwrap_or(i64::MAX);
        signed(self.since_ms(other)) - signed(other.since_ms(self))
    }
}
