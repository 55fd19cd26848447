//! The changes that remove a person, and give a successor the calls that only this person took. `apply` does not use
//! this.

use serde_json::Value;
use tandem_callflow::reason;

use crate::config::*;
use crate::ids::TenantId;
use crate::tables::State;

/// An extension that is to be removed with its users.
#[derive(Debug)]
pub struct Leaver<'a> {
    state: &'a State,
    tenant: TenantId,
    number: &'a str,
    successor: Option<&'a str>,
    lacks_successor: bool,
    changes: Vec<ConfigChange>,
}

impl<'a> Leaver<'a> {
    pub fn new(
        state: &'a State,
        tenant: TenantId,
        number: &'a str,
        successor: Option<&'a str>,
    ) -> Leaver<'a> {
        Leaver { state, tenant, number, successor, lacks_successor: false, changes: Vec::new() }
    }

    /// Fails if a caller would reach nobody.
    pub fn changes(mut self) -> Result<Vec<ConfigChange>, ValidationError> {
        if self
            .successor
            .is_some_and(|to| to == self.number || self.state.extension(self.tenant, to).is_none())
        {
            return Err(ValidationError::new(
                "successor",
                reason!(UnknownReference as needs_successor, "must be another extension"),
            ));
        }
        self.edit(Self::in_number);
        self.edit(Self::in_queue);
        self.edit(Self::in_ring_group);
        self.edit(Self::in_rota);
        self.edit(Self::in_flow);
        self.edit(Self::in_extension);
        self.edit(Self::in_device);
        self.edit(|own, mode: &mut NightMode| own.leave(&mut mode.extensions, |one| one));
        self.edit(|own, group: &mut ChatGroup| own.leave(&mut group.members, |one| one));
        self.edit(|own, room: &mut Conference| {
            own.leave(&mut room.moderators, |one| one);
            own.leave(&mut room.calls, |one| one);
        });
        self.edit(|own, call: &mut ScheduledCall| {
            if call.repeats.is_some() && call.calls != own.number {
                own.hand_over(&mut call.by);
            }
        });
        self.edit(|own, mailbox: &mut SharedMailbox| {
            own.leave(&mut mailbox.members, |one| one);
            own.hand_over(&mut mailbox.reception);
        });
        if self.lacks_successor {
            let why = reason!(
                Required as needs_successor,
                "is needed, because some calls or rights belong to this person alone"
            );
            return Err(ValidationError::new("successor", why));
        }
        let tenant = self.state.tenant_name(self.tenant);
        let users = self
            .state
            .all_of::<User>(self.tenant)
            .filter(|user| user.extension.as_deref() == Some(self.number));
        self.changes
            .extend(users.map(|user| ConfigChange::remove::<User>(tenant.as_str(), user.email.as_str())));
        self.changes.push(ConfigChange::remove::<Extension>(tenant, self.number));
        Ok(self.changes)
    }

    fn edit<T: ResourceTable>(&mut self, change: fn(&mut Self, &mut T)) {
        for stored in self.state.all_of::<T>(self.tenant) {
            let mut edited = stored.clone();
            change(self, &mut edited);
            if edited != *stored {
                self.changes.push(ConfigChange::put(self.state.tenant_name(self.tenant), edited));
            }
        }
    }

    fn hand_over(&mut self, number: &mut String) {
        if number == self.number {
            self.lacks_successor |= self.successor.is_none();
            self.successor.unwrap_or_default().clone_into(number);
        }
    }

    /// Takes the person out of a list. The successor enters only one that would be empty.
    fn leave<T>(&mut self, members: &mut Vec<T>, number_of: fn(&mut T) -> &mut String) {
        match members.as_mut_slice() {
            [only] => self.hand_over(number_of(only)),
            _ => members.retain_mut(|member| number_of(member) != self.number),
        }
    }

    fn in_number(&mut self, did: &mut Number) {
        if let NumberTarget::Extension(to) | NumberTarget::Mailbox(to) = &mut did.to {
            self.hand_over(to);
        }
        did.sms.iter_mut().for_each(|sms| self.leave(&mut sms.extensions, |one| one));
    }

    fn in_queue(&mut self, Queue { agents, overflow, full, unstaffed, exit, .. }: &mut Queue) {
        self.leave(agents, |agent| &mut agent.extension);
        for to in [overflow, full, unstaffed, exit].into_iter().flatten() {
            to.extension.iter_mut().chain(&mut to.mailbox).for_each(|number| self.hand_over(number));
        }
    }

    fn in_ring_group(&mut self, group: &mut RingGroup) {
        self.leave(&mut group.members, |member| &mut member.to);
        if let Some(RingOverflow::Extension(to) | RingOverflow::Mailbox(to)) = &mut group.overflow {
            self.hand_over(to);
        }
    }

    /// The successor takes the person's turns, so that those of the others stay as they are.
    fn in_rota(&mut self, rota: &mut Rota) {
        let shifts = rota.shifts.iter_mut().map(|shift| &mut shift.to);
        rota.members.iter_mut().chain(shifts).for_each(|number| self.hand_over(number));
        self.leave(&mut rota.escalation, |one| one);
        if let Some(RingOverflow::Extension(to) | RingOverflow::Mailbox(to)) = &mut rota.overflow {
            self.hand_over(to);
        }
    }

    /// Each kind of step names a party in `to` or `of`.
    fn in_flow(&mut self, flow: &mut Callflow) {
        for step in flow.steps.values_mut() {
            let mut written = serde_json::to_value(&*step).unwrap_or_default();
            let settings = written.get_mut(step.kind()).and_then(Value::as_object_mut).into_iter().flatten();
            let mut is_changed = false;
            for (_, value) in settings.filter(|(name, _)| ["to", "of"].contains(&name.as_str())) {
                let former = value.clone();
                if let Value::String(number) = value {
                    self.hand_over(number);
                } else if let Ok(mut numbers) = serde_json::from_value::<Vec<String>>(value.clone()) {
                    self.leave(&mut numbers, |one| one);
                    *value = numbers.into();
                }
                is_changed |= *value != former;
            }
            if is_changed && let Ok(edited) = serde_json::from_value(written) {
                *step = edited;
            }
        }
    }

    /// The successor's own forwards to the person end.
    fn in_extension(&mut self, other: &mut Extension) {
        if other.number == self.number {
            return;
        }
        if other.guest == self.number {
            other.guest.clear();
        }
        let rules = other.forward.iter_mut().chain(&mut other.forward_internal).flat_map(|rules| {
            let Forward { always, busy, no_answer, unreachable, .. } = &mut **rules;
            [always, busy, no_answer, unreachable]
        });
        for to in rules.chain(other.voicemail.iter_mut().map(|own| &mut own.reception)) {
            match to == self.number && self.successor == Some(&other.number) {
                true => to.clear(),
                false => self.hand_over(to),
            }
        }
    }

    /// A phone without another line returns to the stock.
    fn in_device(&mut self, device: &mut Device) {
        let mut lines = device.extension.take().into_iter().chain(device.lines.clone().unwrap_or_default());
        device.extension = lines.find(|line| line != self.number);
        let rest = Vec::from_iter(lines.filter(|line| line != self.number));
        if rest != device.lines.as_deref().unwrap_or_default() {
            device.lines = Some(rest).filter(|rest| !rest.is_empty());
        }
    }
}
