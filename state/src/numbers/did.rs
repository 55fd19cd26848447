//! Numbers that are no extensions.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::config::{Kind, Reference, Resource, Unfit, e164};

/// A number and where it leads: one from outside, or one that is dialled inside its tenant.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Number {
    /// E.164 with `+`, unique in the cluster; or 1 to 15 digits alone, beside the tenant's extensions.
    #[n(1)]
    pub number: String,
    /// Where its calls go.
    #[n(2)]
    pub to: NumberTarget,
}

/// Where a number leads.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum NumberTarget {
    /// An extension of the same tenant.
    #[n(1)]
    Extension(#[n(1)] String),
    /// A callflow of the same tenant.
    #[n(2, since = 2)]
    Flow(#[n(1)] String),
    /// A queue of the same tenant.
    #[n(3, since = 2)]
    Queue(#[n(1)] String),
    /// A room of the same tenant.
    #[n(4, since = 2)]
    Room(#[n(1)] String),
}

/// None, which no number may have.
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

    fn check(&self) -> Result<(), Unfit> {
        let is_inside =
            (1..=15).contains(&self.number.len()) && self.number.bytes().all(|b| b.is_ascii_digit());
        if !is_inside && e164("number", &self.number).is_err() {
            return Err(Unfit::new("number", "is neither E.164 ('+' and 1 to 15 digits) nor 1 to 15 digits"));
        }
        if self.to == NumberTarget::default() { Err(Unfit::new("to", "is missing")) } else { Ok(()) }
    }

    /// The world's numbers are the provider's to give.
    fn is_granted(key: &str) -> bool {
        is_from_outside(key)
    }

    fn claim(&self) -> Option<&str> {
        is_from_outside(&self.number).then_some(&self.number)
    }

    fn refers_to(&self) -> Vec<Reference> {
        let (kind, key) = match &self.to {
            NumberTarget::Extension(extension) => (Kind::Extension, extension),
            NumberTarget::Flow(flow) => (Kind::Callflow, flow),
            NumberTarget::Queue(queue) => (Kind::Queue, queue),
            NumberTarget::Room(room) => (Kind::Room, room),
        };
        vec![Reference { kind, key: key.clone() }]
    }

    fn excludes(&self) -> Option<Reference> {
        Some(Reference { kind: Kind::Extension, key: self.number.clone() })
    }
}

/// Whether it is a number of the world, and not of one tenant alone.
fn is_from_outside(number: &str) -> bool {
    number.starts_with('+')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn odd_numbers_are_refused() {
        for odd in ["", "+", "44x", "+44x", "+1234567890123456", "1234567890123456"] {
            let to = NumberTarget::Extension("101".into());
            assert!(Number { number: odd.into(), to }.check().is_err(), "{odd}");
        }
    }
}
