//! A stored resource as an item of a list.

use tandem_state::TenantId;
use tandem_state::config::{DynResource, LiveField};

use super::typed::{self, find_text};
use crate::lists::{Found, Needle, Row, write_field};
use crate::session::Session;

/// Shows what [`super::to_json_for`] shows, but looks at the stored resource in place. Only a nested object can hold a
/// secret that the type's own marks do not name, so whatever is found in one is read again from a redacted copy.
pub struct ResourceRow<'a> {
    pub session: &'a Session,
    pub tenant: TenantId,
    pub one: &'a DynResource,
}

impl ResourceRow<'_> {
    fn hidden(&self) -> [&'static [&'static str]; 2] {
        [self.one.kind().info().marked.write_only, super::hidden_fields(self.session, self.one)]
    }

    fn is_hidden(&self, name: &str) -> bool {
        self.hidden().iter().any(|names| names.contains(&name))
    }

    fn live_fields(&self) -> impl Iterator<Item = &'static LiveField> {
        self.one.kind().info().live_fields.iter().filter(move |live| {
            self.one.kind().info().lists_live_fields && super::shows_live_field(self.session, self.one, live)
        })
    }

    fn live_value(&self, live: &LiveField) -> serde_json::Value {
        (live.value)(&self.session.view, self.tenant, self.one.key())
    }

    fn redacted(&self) -> Box<DynResource> {
        super::concealed(self.one, crate::staff::audience(self.session))
    }
}

impl Row for ResourceRow<'_> {
    fn has_text(&self, needle: &mut Needle) -> bool {
        let is_stored = match find_text(self.one, needle, self.hidden()) {
            Found::Nowhere => false,
            Found::InField => true,
            Found::Nested => find_text(&*self.redacted(), needle, self.hidden()) != Found::Nowhere,
        };
        is_stored || self.live_fields().any(|live| self.live_value(live).has_text(needle))
    }

    fn write_at(&self, path: &[String], json: &mut Vec<u8>) {
        let Some((name, rest)) = path.split_first() else {
            return super::to_json_for(self.session, self.tenant, self.one).write_at(path, json);
        };
        if let Some(stat) = self.one.kind().info().stats.iter().find(|stat| stat.name == name) {
            write_field(&(stat.count)(&self.session.view, self.tenant, self.one.key()), rest, json);
        } else if let Some(live) = self.live_fields().find(|live| live.name == name) {
            write_field(&self.live_value(live), rest, json);
        } else if !self.is_hidden(name) {
            let start = json.len();
            typed::write_field(self.one, path, json);
            if json.get(start).is_some_and(|first| !rest.is_empty() || matches!(first, b'{' | b'[')) {
                json.truncate(start);
                typed::write_field(&*self.redacted(), path, json);
            }
        }
    }
}
