//! Maps each dialog on this node to the machine that owns it, so that in-dialog messages reach a machine of any kind.

use std::collections::HashMap;
use std::sync::{Arc, PoisonError, RwLock, Weak};

use tandem_switching::endpoint::dialog::{DialogId, Event, OwnsDialogs};
use tandem_switching::failover::authority::RequestOrigin;

use crate::supervision::slot::{InboxFull, Slot};

/// A machine of any kind that owns dialogs.
pub(crate) trait DialogOwner: Send + Sync {
    /// Delivers an event of one of its dialogs. `received_ms` is when this node received the event's message.
    fn deliver(&self, dialog: DialogId, event: Event, received_ms: Option<u64>) -> Result<(), InboxFull>;
    /// Whether this in-dialog request must not be sent now.
    fn holds_back(&self, request: &RequestOrigin) -> bool;
}

impl<M: OwnsDialogs> DialogOwner for Slot<M> {
    fn deliver(&self, dialog: DialogId, event: Event, received_ms: Option<u64>) -> Result<(), InboxFull> {
        self.send_received(M::input_of(dialog, event), received_ms)
    }

    fn holds_back(&self, request: &RequestOrigin) -> bool {
        self.with(|machine| machine.blocks_request(request))
    }
}

/// Dropped owners are not looked for among fewer entries.
const ENTRIES_MIN: usize = 256;

/// The owner of each dialog. An entry does not keep its owner alive, because a machine never removes the dialog of a
/// leg that it has not taken, such as a target that was resolved after the caller had hung up.
#[derive(Default)]
pub(crate) struct Dialogs(RwLock<Owners>);

#[derive(Default)]
struct Owners {
    by_dialog: HashMap<DialogId, Weak<dyn DialogOwner>>,
    /// The number of entries that the last removal of dropped owners left.
    live: usize,
}

impl Dialogs {
    pub(crate) fn insert<M: OwnsDialogs>(&self, dialogs: Vec<DialogId>, owner: &Arc<Slot<M>>) {
        let owner: Weak<dyn DialogOwner> = Arc::<Slot<M>>::downgrade(owner);
        let mut owners = self.0.write().unwrap_or_else(PoisonError::into_inner);
        if owners.by_dialog.len() >= ENTRIES_MIN.max(2 * owners.live) {
            owners.by_dialog.retain(|_, owner| owner.strong_count() > 0);
            owners.live = owners.by_dialog.len();
        }
        owners.by_dialog.extend(dialogs.into_iter().map(|dialog| (dialog, Weak::clone(&owner))));
    }

    pub(crate) fn contains(&self, dialog: DialogId) -> bool {
        self.owner(dialog).is_some()
    }

    pub(crate) fn owner(&self, dialog: DialogId) -> Option<Arc<dyn DialogOwner>> {
        self.0.read().unwrap_or_else(PoisonError::into_inner).by_dialog.get(&dialog).and_then(Weak::upgrade)
    }

    /// Removes a dialog, unless a newer machine has taken it over.
    pub(crate) fn remove<M: OwnsDialogs>(&self, dialog: DialogId, owner: &Arc<Slot<M>>) {
        let mut owners = self.0.write().unwrap_or_else(PoisonError::into_inner);
        let current = owners.by_dialog.get(&dialog);
        if current.is_some_and(|current| std::ptr::addr_eq(current.as_ptr(), Arc::as_ptr(owner))) {
            owners.by_dialog.remove(&dialog);
        }
    }
}

#[cfg(test)]
mod tests {
    use tandem_switching::{Machine, Now};

    use super::*;

    #[derive(Clone)]
    struct Inert;

    impl Machine for Inert {
        type Input = u8;
        type Output = ();

        fn handle_input(&mut self, _: Now, _: u8) {}

        fn poll_output(&mut self) -> Option<()> {
            None
        }

        fn poll_timeout(&self) -> Option<u64> {
            None
        }

        fn handle_timeout(&mut self, _: Now) {}

        fn is_finished(&self) -> bool {
            false
        }
    }

    impl OwnsDialogs for Inert {
        fn input_of(_: DialogId, _: Event) -> u8 {
            0
        }
    }

    fn machine() -> Arc<Slot<Inert>> {
        Arc::new(Slot::new(Inert))
    }

    #[test]
    fn a_dialog_that_its_machine_never_removes_ends_with_the_machine() {
        let (dialogs, lasting) = (Dialogs::default(), machine());
        dialogs.insert(vec![DialogId(0)], &lasting);
        for id in (1..10_000).map(DialogId) {
            let ended = machine();
            dialogs.insert(vec![id], &ended);
            assert!(dialogs.contains(id));
            drop(ended);
            assert!(!dialogs.contains(id));
        }
        assert!(dialogs.contains(DialogId(0)));
        assert!(dialogs.0.read().unwrap().by_dialog.len() <= ENTRIES_MIN);
    }

    #[test]
    fn only_the_newest_owner_removes_a_dialog() {
        let (dialogs, older, newer) = (Dialogs::default(), machine(), machine());
        dialogs.insert(vec![DialogId(7)], &older);
        dialogs.insert(vec![DialogId(7)], &newer);
        dialogs.remove(DialogId(7), &older);
        assert!(dialogs.contains(DialogId(7)));
        dialogs.remove(DialogId(7), &newer);
        assert!(!dialogs.contains(DialogId(7)));
    }
}
