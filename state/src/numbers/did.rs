//! DIDs and internal numbers, and the destinations that they route to.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::config::{Kind, Reference, Resource, ValidationError, check_e164};

/// A DID or an internal number, and the destination of its calls.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Number {
    /// Number. A DID in E.164 form with `+`, which is unique in the cluster and which only an operator can add. Or an
    /// internal number of 1 to 15 digits, which must differ from the tenant's extensions. Example: `"+442079460100"`.
    #[n(1)]
    pub number: String,
    /// Destination. The extension, call flow, queue or conference room that receives the number's calls.
    #[n(2)]
    pub to: NumberTarget,
}

/// The destination of a number, in the same tenant. It is an object with exactly one of the following keys.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum NumberTarget {
    /// The number of an extension. Example: `"101"`.
    #[n(1)]
    Extension(#[n(1)] String),
    /// The name of a call flow. Example: `"front-desk"`.
    #[n(2, since = 2)]
    Flow(#[n(1)] String),
    /// The name of a queue. Example: `"support"`.
    #[n(3, since = 2)]
    Queue(#[n(1)] String),
    /// The name of a conference room. Example: `"board"`.
    #[n(4, since = 2)]
    Room(#[n(1)] String),
}

/// An empty destination, which validation rejects.
impl Default for NumberTarget {
    fn default() -> Self {
        NumberTarget::Extension(String::new())
    }
}

impl Resource for Number {
    const NOUN: &'static str = "number";
    const KEY: &'static str = "number";
    const HAS_CALLS: bool = true;

    fn key(&self) -> &str {
        &self.number
    }

    fn check(&self) -> Result<(), ValidationError> {
        let is_internal =
            (1..=15).contains(&self.number.len()) && self.number.bytes().all(|b| b.is_ascii_digit());
        if !is_internal && check_e164("number", &self.number).is_err() {
            return Err(ValidationError::new(
                "number",
                "is neither E.164 ('+' and 1 to 15 digits) nor 1 to 15 digits",
            ));
        }
        if self.to == NumberTarget::default() {
            Err(ValidationError::new("to", "is missing"))
        } else {
            Ok(())
        }
    }

    /// The provider assigns DIDs.
    fn is_operator_managed(key: &str) -> bool {
        is_did(key)
    }

    fn claim(&self) -> Option<&str> {
        is_did(&self.number).then_some(&self.number)
    }

    fn refers_to(&self) -> Vec<Reference> {
        let (kind, key) = match &self.to {
            NumberTarget::Extension(extension) => (Kind::Extension, extension),
            NumberTarget::Flow(flow) => (Kind::Callflow, flow),
            NumberTarget::Queue(queue) => (Kind::Queue, queue),
            NumberTarget::Room(room) => (Kind::Conference, room),
        };
        vec![Reference { kind, key: key.clone() }]
    }

    fn conflicts_with(&self) -> Option<Reference> {
        Some(Reference { kind: Kind::Extension, key: self.number.clone() })
    }
}

/// Whether the number is a DID rather than an internal number.
fn is_did(number: &str) -> bool {
    number.starts_with('+')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_numbers_are_refused() {
        for odd in ["", "+", "44x", "+44x", "+1234567890123456", "1234567890123456"] {
            let to = NumberTarget::Extension("101".into());
            assert!(Number { number: odd.into(), to }.check().is_err(), "{odd}");
        }
    }
}
