//! A subscription in memory. A cluster has several for each phone, so its texts share one allocation.

use std::borrow::Cow;
use std::fmt;

use serde::{Deserialize, Serialize};
use tandem_encoding::{ApplyVersion, DecodeError, MarkedFields, Reader, Record, Shape, Writer};
use utoipa::openapi::{RefOr, Schema};
use utoipa::{PartialSchema, ToSchema};

use super::{EventPackage, SubscriptionFields, SubscriptionPath};
use crate::ids::ClusterTime;

/// [`SubscriptionFields`] describes the fields and the texts.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "SubscriptionFields", into = "SubscriptionFields")]
pub struct Subscription {
    texts: Box<str>,
    ends: [u32; TEXTS],
    pub package: EventPackage,
    pub since: ClusterTime,
    pub until: ClusterTime,
    pub granted_s: u32,
    pub path: Option<Box<SubscriptionPath>>,
    pub takes_xpidf: bool,
}

macro_rules! texts {
    ($($nth:literal $text:ident),*) => {
        const TEXTS: usize = [$($nth),*].len();

        impl Subscription {
            $(pub fn $text(&self) -> &str {
                self.text($nth)
            })*

            pub fn to_fields(&self) -> SubscriptionFields {
                let Subscription { package, since, until, granted_s, takes_xpidf, .. } = *self;
                let path = self.path.clone();
                SubscriptionFields { $($text: self.$text().to_owned(),)* package, since, until, granted_s, path, takes_xpidf }
            }
        }

        impl From<SubscriptionFields> for Subscription {
            fn from(fields: SubscriptionFields) -> Subscription {
                let SubscriptionFields { $($text,)* package, since, until, granted_s, path, takes_xpidf } = fields;
                let (texts, ends) = pack([$($text),*]);
                Subscription { texts, ends, package, since, until, granted_s, path, takes_xpidf }
            }
        }
    };
}

texts!(0 id, 1 by, 2 of, 3 contact, 4 call_id, 5 remote, 6 local, 7 code, 8 event_id, 9 source);

/// No command or request body is as long as a `u32` counts.
fn pack(texts: [String; TEXTS]) -> (Box<str>, [u32; TEXTS]) {
    let mut end = 0;
    let ends = texts.each_ref().map(|text| {
        end += text.len();
        u32::try_from(end).unwrap_or(u32::MAX)
    });
    (texts.concat().into(), ends)
}

impl Subscription {
    fn text(&self, nth: usize) -> &str {
        let end_of =
            |nth: Option<usize>| nth.and_then(|nth| self.ends.get(nth)).map_or(0, |end| *end as usize);
        self.texts.get(end_of(nth.checked_sub(1))..end_of(Some(nth))).unwrap_or_default()
    }

    fn edit<T>(&mut self, change: impl FnOnce(&mut SubscriptionFields) -> T) -> T {
        let mut fields = self.to_fields();
        let result = change(&mut fields);
        *self = fields.into();
        result
    }
}

impl From<Subscription> for SubscriptionFields {
    fn from(subscription: Subscription) -> SubscriptionFields {
        subscription.to_fields()
    }
}

impl fmt::Debug for Subscription {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.to_fields().fmt(f)
    }
}

impl Record for Subscription {
    const SHAPE: Shape = SubscriptionFields::SHAPE;
    const MARKED: MarkedFields = SubscriptionFields::MARKED;

    fn put(&self, to: &mut Writer) {
        self.to_fields().put(to);
    }

    fn take(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        SubscriptionFields::take(from).map(Subscription::from)
    }

    fn absent() -> Option<Self> {
        SubscriptionFields::absent().map(Subscription::from)
    }

    fn is_absent(&self) -> bool {
        self.texts.is_empty() && self.to_fields().is_absent()
    }

    fn downgrade(&mut self, version: ApplyVersion) -> Result<(), ApplyVersion> {
        self.edit(|fields| fields.downgrade(version))
    }

    fn shift_times(&mut self, by_ms: i64) {
        self.edit(|fields| fields.shift_times(by_ms));
    }

    fn shift_deadlines(&mut self, by_ms: i64) {
        self.edit(|fields| fields.shift_deadlines(by_ms));
    }
}

impl PartialSchema for Subscription {
    fn schema() -> RefOr<Schema> {
        SubscriptionFields::schema()
    }
}

impl ToSchema for Subscription {
    fn name() -> Cow<'static, str> {
        SubscriptionFields::name()
    }

    fn schemas(schemas: &mut Vec<(String, RefOr<Schema>)>) {
        SubscriptionFields::schemas(schemas);
    }
}

#[cfg(test)]
mod tests {
    use tandem_encoding::{decode, encode};

    use super::*;

    #[test]
    fn packing_keeps_each_text_and_both_encodings() {
        let json = serde_json::json!({
            "id": "w1", "by": "101", "of": "102", "package": "presence", "contact": "sip:101@a", "call_id": "",
            "remote": "\"Zoë\" <sip:101@b>", "local": "<sip:102@b>", "since": 1, "until": 2, "code": "*42",
            "event_id": "4", "source": "192.0.2.1", "granted_s": 3,
        });
        let fields: SubscriptionFields = serde_json::from_value(json.clone()).unwrap();
        let packed = Subscription::from(fields.clone());
        assert_eq!(
            (packed.call_id(), packed.remote(), packed.to_fields()),
            ("", &*fields.remote, fields.clone())
        );
        assert_eq!((serde_json::to_value(&packed).unwrap(), encode(&packed)), (json, encode(&fields)));
        assert_eq!(decode(&encode(&fields), ApplyVersion(7)), Ok(packed));
    }

    #[test]
    fn the_fields_have_only_marks_that_the_packed_form_passes_on() {
        let source = include_str!("fields.rs");
        assert_eq!(source.matches("#[field(").count(), source.matches("#[field(deadline)]").count());
    }
}
