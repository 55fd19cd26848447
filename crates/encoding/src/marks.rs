//! The marks that a field has where it is declared, as in `#[field(secret)]`. `CONTRIBUTING.md` lists the marks.

use std::collections::BTreeMap;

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
    /// The fields that the role `support` may change.
    pub support: &'static [&'static str],
    /// The fields in which it may change all but the external numbers.
    pub support_internal: &'static [&'static str],
    pub has_files: bool,
    pub has_deadlines: bool,
    pub has_numbers: bool,
}

impl MarkedFields {
    pub const NONE: MarkedFields = MarkedFields {
        write_only: &[],
        for_admins: &[],
        private: &[],
        support: &[],
        support_internal: &[],
        has_files: false,
        has_deadlines: false,
        has_numbers: false,
    };
}

/// The type of a `file` field.
pub trait FileHashes {
    fn hash(&self) -> Option<[u8; 32]>;
}

impl<T: FileHashes> FileHashes for Option<T> {
    fn hash(&self) -> Option<[u8; 32]> {
        self.as_ref()?.hash()
    }
}

/// The kind of number that a `dialled` field takes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Dialled {
    /// Anything that an extension can dial.
    Destination,
    Extension,
    /// Any number, because the field only presents it or compares callers with it.
    Identity,
}

/// Gets the path of a field, such as `forward.busy`, and a number in it.
pub type NumberVisitor<'a, 'v> = &'v mut dyn FnMut(&str, Dialled, &'a String);

/// The type of a `dialled` field.
pub trait Numbers {
    fn visit<'a>(&'a self, path: &str, kind: Dialled, visit: NumberVisitor<'a, '_>);
}

impl Numbers for String {
    fn visit<'a>(&'a self, path: &str, kind: Dialled, visit: NumberVisitor<'a, '_>) {
        visit(path, kind, self);
    }
}

impl<T: Numbers> Numbers for Option<T> {
    fn visit<'a>(&'a self, path: &str, kind: Dialled, visit: NumberVisitor<'a, '_>) {
        self.iter().for_each(|one| one.visit(path, kind, visit));
    }
}

impl Numbers for Vec<String> {
    fn visit<'a>(&'a self, path: &str, kind: Dialled, visit: NumberVisitor<'a, '_>) {
        self.iter().for_each(|one| visit(path, kind, one));
    }
}

impl Numbers for BTreeMap<String, String> {
    fn visit<'a>(&'a self, path: &str, kind: Dialled, visit: NumberVisitor<'a, '_>) {
        self.iter().for_each(|(key, one)| visit(&format!("{path}.{key}"), kind, one));
    }
}

/// Whether a `kept` field has a value other than the empty one, which removes it.
#[doc(hidden)]
pub fn is_set<T: Default + PartialEq>(value: &T) -> bool {
    *value != T::default()
}
