//! A caller's name that a CRM supplies after the call has begun.

use crate::call::flow::FlowRunner;
use crate::call::legs::Legs;

impl FlowRunner {
    /// Presents the name to the phones that ring or talk, and to those that ring later.
    pub(in crate::call) fn on_caller_named(&mut self, legs: &mut Legs, name: String) {
        // After a transfer, the caller's leg may belong to somebody else.
        if *legs.caller.party == legs.info.from && legs.caller.party.rename(&name) {
            self.rename_caller(&name);
            legs.show_callers_name();
        }
        legs.info.from.name = name;
    }
}
