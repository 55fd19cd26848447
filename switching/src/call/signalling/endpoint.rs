//! The adapter between a call and the SIP endpoint, which sees each leg as a dialog.

use tandem_state::{LegId, NodeEpoch};

use crate::call::{Call, Chore, Input, Output};
use crate::endpoint;
use crate::endpoint::dialog::{DialogId, Event, OwnsDialogs};
use crate::failover::authority::{Asked, is_held_back};

impl OwnsDialogs for Call {
    fn input_of(dialog: DialogId, event: Event) -> Input {
        let leg = LegId::from(dialog);
        match event {
            Event::Request { key, message, flow } => Input::Request { leg, key, message, flow },
            Event::Acknowledged(message) => Input::Acknowledged { leg, message },
            Event::Response(message) => Input::Response { leg, message },
            Event::Unanswered { method, cseq } => Input::Unanswered { leg, method, cseq },
            Event::Cancelled => Input::Cancelled,
            Event::AskerGone => Input::CallerGone,
        }
    }

    fn holds_back(&self, asked: &Asked) -> bool {
        is_held_back(self, asked)
    }
}

impl Call {
    /// The dialog IDs of all legs.
    pub fn dialogs(&self) -> impl Iterator<Item = DialogId> + '_ {
        self.leg_ids().map(DialogId::from)
    }

    /// Converts an output to endpoint inputs for the lease epoch `under`. Returns `Err` with the effect if the output
    /// is for the node instead.
    pub fn sort(&self, under: NodeEpoch, output: Output) -> Result<Vec<endpoint::Input>, Chore> {
        use endpoint::Input;
        Ok(match output {
            Output::Respond { key, message } => vec![Input::Respond { key, message, under: Some(under) }],
            Output::Request { message, flow } => vec![Input::Request { message, flow, under }],
            Output::Adopt { invite, flow } => {
                vec![Input::Adopt { dialog: self.caller.id.into(), invite, flow, under }]
            }
            Output::PassOn { requests } => {
                let pass_on = |(key, message, flow)| Input::PassOn { key, message, flow };
                requests.into_iter().map(pass_on).collect()
            }
            Output::Abandon => {
                let (dialogs, requests) = (self.dialogs().collect(), Vec::new());
                vec![Input::Abandon(endpoint::Abandoned { dialogs, requests })]
            }
            // The node routes all legs of a call to it for the call's whole life.
            Output::Listen(_) => Vec::new(),
            Output::Do(chore) => return Err(chore),
        })
    }
}
