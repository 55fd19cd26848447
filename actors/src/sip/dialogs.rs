//! Maps each dialog on this node to the machine that owns it, so that in-dialog messages reach a machine of any kind.

use std::collections::HashMap;
use std::sync::{Arc, PoisonError, RwLock};

use tandem_switching::endpoint::dialog::{DialogId, Event, OwnsDialogs};
use tandem_switching::failover::authority::Asked;

use crate::supervision::slot::{InboxFull, Slot};

/// A machine of any kind that owns dialogs.
pub(crate) trait Owner: Send + Sync {
    /// Delivers an event of one of its dialogs.
    fn tell(&self, dialog: DialogId, event: Event) -> Result<(), InboxFull>;
    /// Whether this in-dialog request must not be sent now.
    fn holds_back(&self, asked: &Asked) -> bool;
}

impl<M: OwnsDialogs> Owner for Slot<M> {
    fn tell(&self, dialog: DialogId, event: Event) -> Result<(), InboxFull> {
        self.send(M::input_of(dialog, event))
    }

    fn holds_back(&self, asked: &Asked) -> bool {
        self.with(|machine| machine.holds_back(asked))
    }
}

/// The owner of each dialog.
#[derive(Default)]
pub(crate) struct Dialogs(RwLock<HashMap<DialogId, Arc<dyn Owner>>>);

impl Dialogs {
    pub(crate) fn insert<M: OwnsDialogs>(&self, dialogs: Vec<DialogId>, owner: &Arc<Slot<M>>) {
        let mut owners = self.0.write().unwrap_or_else(PoisonError::into_inner);
        owners.extend(dialogs.into_iter().map(|dialog| (dialog, Arc::clone(owner) as Arc<dyn Owner>)));
    }

    pub(crate) fn contains(&self, dialog: DialogId) -> bool {
        self.0.read().unwrap_or_else(PoisonError::into_inner).contains_key(&dialog)
    }

    pub(crate) fn owner(&self, dialog: DialogId) -> Option<Arc<dyn Owner>> {
        self.0.read().unwrap_or_else(PoisonError::into_inner).get(&dialog).cloned()
    }

    /// Removes a dialog, unless a newer machine has taken it over.
    pub(crate) fn forget<M: OwnsDialogs>(&self, dialog: DialogId, owner: &Arc<Slot<M>>) {
        let mut owners = self.0.write().unwrap_or_else(PoisonError::into_inner);
        let is_its =
            owners.get(&dialog).is_some_and(|one| std::ptr::addr_eq(Arc::as_ptr(one), Arc::as_ptr(owner)));
        if is_its {
            owners.remove(&dialog);
        }
    }
}
