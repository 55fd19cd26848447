//! A caller's name that a CRM supplies after the call has begun.

use crate::call::Call;

impl Call {
    /// Presents the name to the phones that ring from now on.
    pub(in crate::call) fn on_caller_named(&mut self, name: String) {
        // After a transfer, the caller's leg may belong to somebody else.
        if self.caller.party == self.from && !self.caller.is_private {
            self.caller.party.name.clone_from(&name);
            self.flow_state.iter_mut().for_each(|running| running.caller_identity.name.clone_from(&name));
        }
        self.from.name = name;
    }
}
