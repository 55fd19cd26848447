//! The audiences of a field. A field names them where it is declared, as in `#[field(secret)]`.

/// Those who get a value. Each audience sees less than the one before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Audience {
    /// An export lacks each `secret`: a value that is usable as it is, such as a password or a key.
    Export,
    /// The API also leaves out each `digest`: the hash of a password.
    Administrator,
    /// The change history is not encrypted, so it also lacks each `pin`: a secret that administrators may read.
    History,
    /// Support, billing and read-only staff also lack what is `for_admins`.
    LimitedStaff,
}

/// The JSON names of a struct's own marked fields.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MarkedFields {
    /// Each `secret` and `digest`.
    pub write_only: &'static [&'static str],
    /// Each `pin`, and what is `for_admins`.
    pub for_admins: &'static [&'static str],
    /// The `private` fields: of a tenant's users, only the one whom the record is about sees them.
    pub private: &'static [&'static str],
}

impl MarkedFields {
    pub const NONE: MarkedFields = MarkedFields { write_only: &[], for_admins: &[], private: &[] };
}
