//! Maps each dialog on this node to the machine that owns it, so that in-dialog messages reach a machine of any kind.

use std::collections::HashMap;
use std::sync::{Arc, PoisonError, RwLock};

use tandem_switching::endpoint::dialog::{DialogId, Event, OwnsDialogs};
use tandem_switching::failover::authority::RequestOrigin;

use crate::supervision::slot::{InboxFull, Slot};

/// A machine of any kind that owns dialogs.
pub(crate) trait DialogOwner: Send + Sync {
    /// Delivers an event of one of its dialogs.
    fn deliver(&self, dialog: DialogId, event: Event) -> Result<(), InboxFull>;
    /// Whether this in-dialog request must not be sent now.
    fn holds_back(&self, request: &RequestOrigin) -> bool;
}

impl<M: OwnsDialogs> DialogOwner for Slot<M> {
    fn deliver(&self, dialog: DialogId, event: Event) -> Result<(), InboxFull> {
        self.send(M::input_of(dialog, event))
    }

    fn holds_back(&self, request: &RequestOrigin) -> bool {
        self.with(|machine| machine.blocks_request(request))
    }
}

/// The owner of each dialog.
#[derive(Default)]
pub(crate) struct Dialogs(RwLock<HashMap<DialogId, Arc<dyn DialogOwner>>>);

impl Dialogs {
    pub(crate) fn insert<M: OwnsDialogs>(&self, dialogs: Vec<DialogId>, owner: &Arc<Slot<M>>) {
        let mut owners = self.0.write().unwrap_or_else(PoisonError::into_inner);
        owners.extend(dialogs.into_iter().map(|dialog| (dialog, Arc::clone(owner) as Arc<dyn DialogOwner>)));
    }

    pub(crate) fn contains(&self, dialog: DialogId) -> bool {
        self.0.read().unwrap_or_else(PoisonError::into_inner).contains_key(&dialog)
    }

    pub(crate) fn owner(&self, dialog: DialogId) -> Option<Arc<dyn DialogOwner>> {
        self.0.read().unwrap_or_else(PoisonError::into_inner).get(&dialog).cloned()
    }

    /// Removes a dialog, unless a newer machine has taken it over.
    pub(crate) fn remove<M: OwnsDialogs>(&self, dialog: DialogId, owner: &Arc<Slot<M>>) {
        let mut owners = self.0.write().unwrap_or_else(PoisonError::into_inner);
        let is_owner = owners
            .get(&dialog)
            .is_some_and(|current| std::ptr::addr_eq(Arc::as_ptr(current), Arc::as_ptr(owner)));
        if is_owner {
            owners.remove(&dialog);
        }
    }
}
