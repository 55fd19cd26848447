//! A simulated phone with its dialogs. It answers requests, sends occasional in-dialog requests, and hangs up after its
//! talk time. It sends to the latest remote target, and retransmits as in RFC 3261.

mod account;
mod dialog;
mod text;

use std::collections::BTreeMap;
use std::net::SocketAddr;

use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_state::{LegId, NodeId};
use tandem_switching::endpoint::dialog::DialogId;

use crate::world::Random;
use account::Account;
pub(super) use account::extension;
pub(super) use dialog::{Dialog, Stage};
use text::MessageText;

/// A message and its destination node.
pub(super) type Sent = (NodeId, Message);

/// One phone.
#[derive(Debug)]
pub(super) struct Phone {
    pub(super) address: SocketAddr,
    pub(super) number: String,
    /// The node that the phone registers with and sends new calls to.
    pub(super) home: NodeId,
    pub(super) is_caller: bool,
    /// The talk time after which the phone hangs up.
    talk_ms: u64,
    account: Account,
    dialogs: BTreeMap<String, Dialog>,
    /// Incremented whenever the timer is set. A timer of an older generation is ignored.
    pub(super) timer_generation: u64,
}

impl Phone {
    pub(super) fn new(nth: u8, home: NodeId, is_caller: bool, talk_ms: u64) -> Phone {
        Phone {
            address: ([192, 0, 2, nth], 5060).into(),
            number: (100 + u32::from(nth)).to_string(),
            home,
            is_caller,
            talk_ms,
            account: Account::default(),
            dialogs: BTreeMap::new(),
            timer_generation: 0,
        }
    }

    /// Registers with the home node.
    pub(super) fn register(&mut self, now_ms: u64) -> Vec<Sent> {
        let text = self.text();
        self.account.register(now_ms, &text, self.home)
    }

    pub(super) fn is_registered(&self) -> bool {
        self.account.is_registered
    }

    /// Calls another phone.
    pub(super) fn call(&mut self, now_ms: u64, callee: &str, random: &mut Random) -> Vec<Sent> {
        let id = format!("c{}-{}", self.number, self.dialogs.len());
        let mut dialog = Dialog::calling(id.clone(), &self.text(), self.home, callee);
        dialog.cancel_at_ms =
            Some(now_ms + if random.chance(100) { random.between(200, 4_000) } else { 60_000 });
        dialog.authorization = self.account.authorization(&self.number, "INVITE", dialog.uri());
        let sent = dialog.begin_invite(now_ms, &self.text());
        self.dialogs.insert(id, dialog);
        sent
    }

    fn text(&self) -> MessageText {
        MessageText { number: self.number.clone(), address: self.address }
    }

    /// Handles a message from a node.
    pub(super) fn on_message(
        &mut self,
        now_ms: u64,
        from: NodeId,
        message: &Message,
        random: &mut Random,
    ) -> Vec<Sent> {
        let (text, talk_ms) = (self.text(), self.talk_ms);
        if message.status() == Some(401) {
            self.account.on_challenge(message);
            if let Some(dialog) = self.dialogs.get_mut(message.call_id()) {
                let authorization = self.account.authorization(&self.number, "INVITE", dialog.uri());
                dialog.authorization = authorization.filter(|_| dialog.stage == Stage::Early);
            }
        }
        if *message.method() == Method::Register {
            return self.account.on_response(now_ms, message, &text, self.home);
        }
        let known = self.dialogs.get_mut(message.call_id());
        if message.is_response() {
            let responses = known.map(|dialog| dialog.on_response(now_ms, message, &text, talk_ms, random));
            return responses.unwrap_or_default();
        }
        let responses = match known {
            Some(dialog) => dialog.on_request(now_ms, message, &text, talk_ms, random),
            None if *message.method() == Method::Invite && message.to().tag().is_none() => {
                let mut dialog = Dialog::called(message, &text, from);
                let responses = dialog.on_invite(now_ms, message, &text, random);
                self.dialogs.insert(message.call_id().to_owned(), dialog);
                responses
            }
            None if *message.method() == Method::Ack => Vec::new(),
            None => text.response(message, 481, None).into_iter().collect(),
        };
        responses.into_iter().map(|answer| (from, answer)).collect()
    }

    /// Handles the phone's timer.
    pub(super) fn on_timer(&mut self, now_ms: u64, random: &mut Random) -> Vec<Sent> {
        let text = self.text();
        let mut sent = self.account.on_timer(now_ms, &text, self.home);
        sent.extend(self.dialogs.values_mut().flat_map(|dialog| dialog.on_timer(now_ms, &text, random)));
        sent
    }

    pub(super) fn poll_timeout(&self) -> Option<u64> {
        let dialogs = self.dialogs.values().filter_map(Dialog::poll_timeout);
        dialogs.chain(self.account.poll_timeout()).min()
    }

    /// Makes the phone end all its calls by `at_ms`, and stop registering.
    pub(super) fn hang_up_by(&mut self, at_ms: u64) {
        self.account.stop();
        for dialog in self.dialogs.values_mut() {
            dialog.hangup_at_ms = dialog.hangup_at_ms.map(|at| at.min(at_ms));
            dialog.cancel_at_ms = dialog.cancel_at_ms.map(|at| at.min(at_ms));
        }
    }

    pub(super) fn is_idle(&self) -> bool {
        self.dialogs.values().all(Dialog::is_done)
    }

    pub(super) fn dialogs(&self) -> impl Iterator<Item = &Dialog> {
        self.dialogs.values()
    }

    pub(super) fn dialog(&self, call_id: &str) -> Option<&Dialog> {
        self.dialogs.get(call_id)
    }
}

impl Dialog {
    /// Tandem's leg for this dialog, once the remote tag is known.
    pub(super) fn leg(&self) -> Option<LegId> {
        let (_, tag) = self.remote.split_once(";tag=")?;
        DialogId::of_tag(tag).map(LegId::from)
    }
}
