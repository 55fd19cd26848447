//! The feature codes of `docs/guide/voicemail.md`, `dial-by-name.md` and `outbound-calls-and-blocklist.md`.

use super::*;

/// A mailbox and the directory wait this long for a key, and ask three times.
const KEY_TIMEOUT_S: u64 = 5;
const TRIES: u64 = 3;

/// The features for which a user dials a code that depends on the preset.
const BY_CODE: [&str; 10] = [
    "voicemail",
    "park",
    "retrieve",
    "pickup",
    "group-pickup",
    "monitor",
    "toggle-groups",
    "dial-by-name",
    "mailbox-login",
    "dial-withheld",
];

/// The feature by which a caller has reached the target that rings.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Via {
    Withholding,
    Greeting,
    Directory,
}

impl Model {
    /// The extensions whose last caller is certain.
    pub(in crate::calls) fn last_callers(&self) -> impl Iterator<Item = (Number, Target)> {
        self.last_callers.iter().map(|(own, caller)| (*own, *caller))
    }

    /// Whether no forward or redirect takes the extension's calls elsewhere.
    fn keeps_calls(&self, number: Number) -> bool {
        let forwards = |setting: &Setting| matches!(setting, Setting::Forward { of, .. } if *of == number);
        !self.setup.0.iter().any(forwards)
            && Party::phones_of(number).all(|phone| self.setup.redirect(phone).is_none())
    }

    /// The conditions of an office feature, besides that its user is free.
    pub(super) fn offers(&self, by: Party, action: &Action) -> bool {
        let Some(own) = by.extension().filter(|_| !by.is_pbx()) else { return false };
        let tenant = tenant_of(own);
        let is_colleague = |of: Number| tenant_of(of) == tenant && of != own && self.keeps_calls(of);
        match *action {
            Action::ToggleGroups { .. } => numbers(tenant, Kind::Group)
                .any(|group| self.setup.is_resource(group) && self.setup.members(group).contains(&own)),
            Action::DialReception { of, .. } => {
                tenant_of(of) == tenant && self.setup.reception(tenant).is_some_and(is_colleague)
            }
            Action::DialByName { of, .. } => self.setup.has(&Setting::Names { tenant }) && is_colleague(of),
            // A mailbox with messages has other prompts.
            Action::MailboxLogin { .. } => {
                self.setup.has(&Setting::MailboxPin { tenant }) && !self.has_messages
            }
            Action::DialWithheld { to: Target::Outside(of), .. } => {
                self.setup.forwards_back(of).is_none() && !self.setup.has(&Setting::Blocked { of })
            }
            Action::DialWithheld { to: Target::Internal(number), .. } => tenant_of(number) == tenant,
            Action::DialWithheld { to, .. } => matches!(to, Target::Did(_)),
            Action::ReturnCall { to, .. } => self.last_callers.get(&own) == Some(&to),
            Action::Toggle { code: 41 | 49, .. } | Action::ClearForward { .. } => self.may_configure(tenant),
            Action::SetForward { to, .. } => {
                let is_blocked =
                    matches!(to, Target::Outside(of) if self.setup.has(&Setting::Blocked { of }));
                self.may_configure(tenant) && to.within(tenant) != Some(own) && !is_blocked
            }
            _ => false,
        }
    }

    /// A call that is on its way may have read a setting already. A scenario's users know only the default codes.
    fn may_configure(&self, tenant: Tenant) -> bool {
        let is_on_its_way = |call: &Call| {
            !call.rings.is_empty() || call.via.is_some() || matches!(call.stage, Stage::Queue { .. })
        };
        self.setup.preset(tenant).is_none() && !self.calls.values().any(is_on_its_way)
    }

    fn change_setting(&mut self, of: Number, action: &Action) {
        let settings = &mut Rc::make_mut(&mut self.setup).0;
        let mut toggle = |setting: Setting| {
            if settings.extract_if(.., |known| *known == setting).count() == 0 {
                settings.push(setting);
            }
        };
        match action {
            Action::Toggle { code: 41, .. } => toggle(Setting::Dnd { of }),
            Action::Toggle { .. } => toggle(Setting::OneCall { of }),
            Action::SetForward { when, .. } | Action::ClearForward { when, .. } => {
                let is_own = |own: Number, rule: &Condition| own == of && rule == when;
                settings.retain(|one| !matches!(one, Setting::Forward { of, when, .. } if is_own(*of, when)))
            }
            _ => {}
        }
        if let Action::SetForward { when, to, .. } = action.clone() {
            settings.push(Setting::Forward { of, when, to });
        }
    }

    /// Whether the manual leaves open what this action does to a call of an office feature.
    pub(super) fn disturbs_office_feature(&self, action: &Action) -> bool {
        let has = |party: Party, is_meant: fn(&Call) -> bool| {
            self.calls
                .values()
                .any(|call| is_meant(call) && call.legs().any(|leg| leg.party() == Some(party)))
        };
        let may_end = |call: &Call| call.timer.is_some_and(|timer| timer.may_be_due(self.now_ms));
        match *action {
            Action::Wait { .. } | Action::HangUp { .. } => false,
            // The action would race with the end of the prompt "goodbye".
            _ if self.calls.values().any(|call| call.stage == Stage::Prompting && may_end(call)) => true,
            Action::AttendedTransfer { by } | Action::SemiAttendedTransfer { by } => has(by, |call| {
                call.stage == Stage::Prompting || (call.via.is_some() && !call.rings.is_empty())
            }),
            Action::Redirect { by, .. } => {
                has(by, |call| matches!(call.via, Some(Via::Greeting | Via::Directory)))
            }
            // A scenario's programs know only the default codes.
            Action::ApiTransfer { to: Target::Voicemail(of), .. }
                if self.setup.preset(tenant_of(of)).is_some() =>
            {
                true
            }
            _ => action.controlled().is_some_and(|party| has(party, |call| call.stage == Stage::Prompting)),
        }
    }

    pub(super) fn begin_office_call(&mut self, action: &Action) {
        let Some((by, own)) = action.user().and_then(|by| Some((by, by.extension()?))) else { return };
        let caller = self.leg_of(by);
        let mut call = self.new_call(tenant_of(own), caller);
        call.features.add(action.keyword());
        if self.admit(&mut call) {
            self.run_office_feature(&mut call, own, action);
        }
        self.put(call);
    }

    fn run_office_feature(&mut self, call: &mut Call, own: Number, action: &Action) {
        match *action {
            Action::ToggleGroups { .. } => {
                self.groups.toggle_login(own);
                self.announce(call);
            }
            Action::Toggle { .. } | Action::SetForward { .. } | Action::ClearForward { .. } => {
                self.change_setting(own, action);
                self.announce(call);
            }
            Action::DialReception { .. } => {
                if let Some(to) = self.setup.reception(call.tenant) {
                    call.features.add("reception");
                    self.ring_choice(call, Via::Greeting, to);
                }
            }
            Action::DialByName { of, .. } => {
                call.features.add("names");
                self.ring_choice(call, Via::Directory, of);
            }
            // The mailbox is empty, so it hangs up after one timeout. A wrong PIN leaves two more tries.
            Action::MailboxLogin { pin, .. } => {
                call.features.add("mailbox-pin");
                call.is_answered = true;
                self.prompt(call, if pin == MAILBOX_PIN { 1 } else { TRIES - 1 });
            }
            Action::DialWithheld { to, .. } => {
                call.via = Some(Via::Withholding);
                self.dial(call, to);
            }
            // "If that caller withheld the number, you hear that there is no such call."
            Action::ReturnCall { to: Target::Anonymous, .. } => self.announce(call),
            Action::ReturnCall { to, .. } => self.dial(call, to),
            _ => {}
        }
    }

    /// The caller hears one prompt, and the call ends.
    fn announce(&mut self, call: &mut Call) {
        call.is_answered = true;
        self.end(call, Failure::Unreachable);
    }

    fn ring_choice(&mut self, call: &mut Call, via: Via, extension: Number) {
        (call.is_answered, call.via) = (true, Some(via));
        self.dial(call, Target::Internal(extension));
    }

    fn prompt_timer(&self, tries: u64) -> Timer {
        self.timer(tries * KEY_TIMEOUT_S).or(self.timer(tries * KEY_TIMEOUT_S + 1))
    }

    fn prompt(&self, call: &mut Call, tries: u64) {
        (call.stage, call.timer) = (Stage::Prompting, Some(self.prompt_timer(tries)));
    }

    /// Another node may give the caller all tries again.
    pub(super) fn move_prompt(&self, call: &mut Call) {
        if call.stage == Stage::Prompting {
            call.timer = call.timer.map(|timer| timer.or(self.prompt_timer(TRIES)));
        }
    }

    /// A caller whose choice does not answer hears the greeting again, or can search again. False for other callers.
    pub(super) fn return_to_prompt(&self, call: &mut Call) -> bool {
        match call.via.take() {
            Some(Via::Greeting) => call.stage = Stage::Voicemail,
            Some(Via::Directory) => self.prompt(call, TRIES),
            Some(Via::Withholding) | None => return false,
        }
        true
    }

    /// "`*69` calls the last caller for whom one of your phones rang." That is certain if they began to ring for one
    /// call in this step, and still do. An INVITE with `Replaces`, or one of another node, may count too.
    pub(super) fn note_last_callers(&mut self, step: &Step) {
        let may_replace = matches!(
            step.action,
            Action::AttendedTransfer { .. }
                | Action::SemiAttendedTransfer { .. }
                | Action::Press { key: 4, .. }
        );
        if may_replace || step.fault.is_some() {
            return self.last_callers.clear();
        }
        let rung = std::mem::take(&mut self.notes.rung);
        for (own, _) in &rung {
            self.last_callers.remove(own);
        }
        for (own, id) in rung.iter().filter(|(own, _)| rung.iter().filter(|(of, _)| of == own).count() == 1) {
            let call = self.calls.get(id).filter(|call| !call.features.has("api-originate"));
            let ring =
                call.and_then(|call| call.rings.iter().find(|ring| ring.leg.extension() == Some(*own)));
            if let Some([caller]) = ring.map(|ring| ring.leg.caller_ids.as_slice()) {
                self.last_callers.insert(*own, *caller);
            }
        }
    }

    pub(super) fn note_preset(&self, call: &mut Call) {
        if self.setup.preset(call.tenant).is_some() && BY_CODE.iter().any(|name| call.features.has(name)) {
            call.features.add("codes");
        }
    }
}

/// The caller ID of a call that leaves its tenant, if the caller withholds the number. "The callee sees no number. The
/// carrier still gets it, with `Privacy: id`."
pub(super) fn withheld_caller_id(call: &Call, payer: Payer, is_carried: bool) -> Option<Target> {
    match payer {
        Payer::Caller(own) if call.via == Some(Via::Withholding) => {
            Some(if is_carried { Target::Withheld(own) } else { Target::Anonymous })
        }
        Payer::Forwarder(own) | Payer::Transferor(own) if call.caller.numbers == [Target::Anonymous] => {
            Some(Target::Did(own))
        }
        _ => None,
    }
}
