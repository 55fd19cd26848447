//! Collects a call's outputs, and renders them as transcript lines.

use super::*;

impl Harness {
    /// Collects the call's outputs and delivers its SIP messages to the phones.
    pub(in crate::call::tests) fn collect(&mut self) {
        let (mut wanted, mut requests, mut silent_ends) = (0, Vec::new(), Vec::new());
        let Some(call) = &mut self.call else { return };
        while let Some(output) = call.poll_output() {
            match &output {
                Output::Respond { key, message } => {
                    let name = self.keys.get(key).expect("a response belongs to a known transaction");
                    self.phones.iter_mut().filter(|p| p.name == *name).for_each(|p| p.receive(message));
                }
                Output::Request { message, .. } | Output::Effect(Effect::Send { message, .. }) => {
                    let leg = leg_of(message).expect("branches name their leg");
                    let name = self.former_legs.get(&leg).cloned().unwrap_or_default();
                    let of_leg = |p: &&mut Phone| p.leg == leg || p.name == name;
                    self.phones.iter_mut().filter(of_leg).for_each(|p| p.receive(message));
                }
                Output::Effect(Effect::Propose { kind, command }) => {
                    self.proposed.push(*kind);
                    apply_to_record(&mut self.record, command);
                    self.replica
                        .iter_mut()
                        .for_each(|replica| replica.propose(*kind, Command::clone(command)));
                }
                Output::Effect(Effect::Feature(request)) => requests.push(request.clone()),
                Output::Effect(Effect::CloseMedia) => self.closing = true,
                Output::Adopt { invite, .. } => drop(self.keys.insert(ServerKey::of(invite), "101".into())),
                Output::Effect(Effect::SetMedia(plan)) => self.clip = clip_of(plan).unwrap_or(self.clip),
                Output::Effect(Effect::Webhook { number, .. }) => self.last_webhook = *number,
                Output::Effect(Effect::OpenEnds(count)) => wanted = *count,
                Output::Effect(Effect::OpenPort(end)) => silent_ends.push(*end),
                Output::Effect(_)
                | Output::Abandon
                | Output::Forward { .. }
                | Output::Offer(_)
                | Output::RegisterLeg(_) => {}
            }
            self.outputs.push(output);
        }
        requests.into_iter().for_each(|request| self.serve(request));
        for end in silent_ends {
            let port = self.more_ends(1).pop().map(|(_, address)| address.port());
            let address = port.map(|port| ([198, 51, 100, 2], port).into());
            self.input(Input::PortOpened { end, address });
        }
        if wanted > 0 {
            let ends = self.more_ends(wanted);
            self.input(Input::EndsOpened(ends));
        }
    }

    /// Allocates media ends from 20 upwards, with ports from 41000.
    pub(in crate::call::tests) fn more_ends(&mut self, count: usize) -> Vec<(EndId, SocketAddr)> {
        let first = self.ends;
        self.ends += u16::try_from(count).unwrap();
        (first..self.ends)
            .map(|nth| (EndId(20 + u32::from(nth)), ([198, 51, 100, 1], 41_000 + 2 * nth).into()))
            .collect()
    }

    pub(super) fn show_outputs(&mut self) -> Vec<String> {
        let mut rendered: Vec<String> = Vec::new();
        for output in std::mem::take(&mut self.outputs) {
            rendered.extend(self.show(&output));
        }
        if !self.over && self.call.as_ref().is_some_and(Machine::is_finished) {
            self.over = true;
            rendered.push("over".into());
        }
        let named = |line: String| {
            self.phones.iter().fold(line, |l, p| l.replace(&p.leg.to_string(), &format!("<{}>", p.name)))
        };
        rendered.into_iter().map(named).collect()
    }

    pub(super) fn show(&self, output: &Output) -> Vec<String> {
        let sent = |name: &str, arrow: &str, message: &Message| {
            let mut lines = show::message(message, self.whole);
            lines[0] = format!("{name} {arrow} {}", lines[0]);
            lines
        };
        match output {
            Output::Respond { key, message } => sent(&self.keys[key], "<", message),
            Output::Request { message, .. } => sent(&self.name_of(message), "<", message),
            Output::Effect(Effect::Send { message, .. }) => sent(&self.name_of(message), "<", message),
            Output::Effect(Effect::SetMedia(plan)) if self.shows_details => show::plan_in_detail(plan),
            Output::Effect(effect) => vec![show::effect(effect)],
            Output::Adopt { .. } => vec!["adopt the INVITE".into()],
            Output::Offer(failed) => {
                sent(&self.keys[&failed.invite.key], "< unless another node can:", &failed.response)
            }
            Output::Abandon => vec!["abandon".into()],
            Output::Forward { requests } => requests
                .iter()
                .map(|(_, message, _)| format!("pass on {}", message.method().as_str()))
                .collect(),
            Output::RegisterLeg(leg) => vec![format!("listen {leg}")],
        }
    }

    pub(in crate::call::tests) fn name_of(&self, message: &Message) -> String {
        let leg = leg_of(message).unwrap();
        let former = self.former_legs.get(&leg).cloned();
        former.or_else(|| self.phones.iter().find(|p| p.leg == leg).map(|p| p.name.clone())).unwrap()
    }
}
