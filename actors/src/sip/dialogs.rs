//! Who owns which dialog at this node: a message in a dialog finds its machine here, of whatever kind that is.

use std::collections::HashMap;
use std::sync::{Arc, PoisonError, RwLock};

use tandem_switching::endpoint::dialog::{DialogId, Event, OwnsDialogs};
use tandem_switching::failover::authority::Asked;

use crate::supervision::slot::{InboxFull, Slot};

/// A machine that owns dialogs, whatever else it does.
pub(crate) trait Owner: Send + Sync {
    /// Tells it what happened in a dialog.
    fn tell(&self, dialog: DialogId, event: Event) -> Result<(), InboxFull>;
    /// Whether this request of a dialog may not leave now.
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

/// See the module.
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

    /// A machine is done with a dialog; one that has taken its place keeps it.
    pub(crate) fn forget<M: OwnsDialogs>(&self, dialog: DialogId, owner: &Arc<Slot<M>>) {
        let mut owners = self.0.write().unwrap_or_else(PoisonError::into_inner);
        let is_its =
            owners.get(&dialog).is_some_and(|one| std::ptr::addr_eq(Arc::as_ptr(one), Arc::as_ptr(owner)));
        if is_its {
            owners.remove(&dialog);
        }
    }
}
