//! The correlation ID of each recent call leg, by which a collector joins the legs of a call.

use std::collections::HashMap;
use std::sync::Arc;

use tandem_switching::endpoint::dialog::DialogId;

/// The legs in one generation. A leg is forgotten two generations after its last message.
const GENERATION_MAX: usize = 50_000;
/// A longer Call-ID is not kept. The caller chooses it, so it must not decide the table's size.
const ID_BYTES_MAX: usize = 256;

/// A bounded table that forgets the least recently used legs.
#[derive(Default)]
pub(super) struct Correlations {
    current: HashMap<DialogId, Arc<str>>,
    previous: HashMap<DialogId, Arc<str>>,
}

impl Correlations {
    pub(super) fn insert(&mut self, dialog: DialogId, id: Arc<str>) {
        if self.current.len() >= GENERATION_MAX {
            self.previous = std::mem::take(&mut self.current);
        }
        if (1..=ID_BYTES_MAX).contains(&id.len()) {
            self.current.insert(dialog, id);
        }
    }

    pub(super) fn get(&mut self, dialog: DialogId) -> Option<Arc<str>> {
        if let Some(id) = self.current.get(&dialog) {
            return Some(Arc::clone(id));
        }
        let id = self.previous.remove(&dialog)?;
        self.insert(dialog, Arc::clone(&id));
        Some(id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_leg_that_has_messages_outlasts_those_that_have_none() {
        let (mut table, id) = (Correlations::default(), Arc::<str>::from("a@b"));
        for dialog in 0..2 * GENERATION_MAX as u128 + 1 {
            table.insert(DialogId(dialog), Arc::clone(&id));
            if dialog % 1_000 == 0 {
                assert_eq!(table.get(DialogId(0)), Some(Arc::clone(&id)));
            }
        }
        assert_eq!(table.get(DialogId(1)), None);
        assert!(table.current.len() + table.previous.len() <= 2 * GENERATION_MAX);
    }
}
