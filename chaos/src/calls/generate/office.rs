//! Adds the office features to every fifth seed. They have random numbers of their own, so the other seeds do not
//! depend on them.

use crate::calls::model::Model;
use crate::calls::scenario::*;
use crate::world::Random;

pub(super) struct Office {
    random: Random,
    tenant: Tenant,
}

impl Office {
    pub(super) fn of(seed: u64, tenant: Tenant) -> Option<Office> {
        seed.is_multiple_of(5).then(|| Office { random: Random::new(seed.rotate_left(32)), tenant })
    }

    fn pick<T: Clone>(&mut self, all: impl IntoIterator<Item = T>) -> T {
        self.random.pick(&Vec::from_iter(all)).cloned().expect("there is something to pick")
    }

    fn number(&mut self, kind: Kind) -> Number {
        self.pick(numbers(self.tenant, kind))
    }

    pub(super) fn add_settings(&mut self, setup: &mut Setup) {
        let (tenant, to) = (self.tenant, self.number(Kind::Extension));
        let mut settings =
            vec![Setting::Reception { to }, Setting::Names { tenant }, Setting::MailboxPin { tenant }];
        for tenant in TENANTS {
            let preset = self.pick([Preset::FreePbx, Preset::FusionPbx, Preset::ThreeCx]);
            settings.push(Setting::Codes { tenant, preset });
        }
        setup.0.extend(settings.into_iter().filter(|_| self.random.chance(600)));
        for group in numbers(tenant, Kind::Group) {
            if self.random.chance(800) {
                self.vary_group(setup, group);
            }
        }
        if self.random.chance(400) {
            self.rank_queues(setup);
        }
    }

    fn vary_group(&mut self, setup: &mut Setup, group: Number) {
        if !setup.is_resource(group) {
            setup.0.push(Setting::RingGroup { group });
        }
        setup.0.push(self.pick([Setting::Rotating { group }, Setting::Delayed { group }]));
        if setup.overflow(group).is_none() && self.random.chance(500) {
            let kind = self.pick([Kind::Group, Kind::Group, Kind::Group, Kind::Menu]);
            setup.0.push(Setting::Overflow { group, to: Target::Internal(self.number(kind)) });
        }
    }

    /// A priority matters only to an agent of both queues.
    fn rank_queues(&mut self, setup: &mut Setup) {
        let (queue, agent) = (self.number(Kind::Queue), self.number(Kind::Extension));
        let queues: Vec<Number> = numbers(self.tenant, Kind::Queue).collect();
        setup.0.retain(|setting| !matches!(setting, Setting::Members { of, .. } if queues.contains(of)));
        setup.0.extend(queues.into_iter().map(|of| Setting::Members { of, are: vec![agent] }));
        setup.0.push(Setting::Priority { queue });
    }

    /// Further actions, each with its weight.
    pub(super) fn actions(&mut self, setup: &Setup, model: &Model) -> Vec<(u64, Action)> {
        let (by, of) = (Party::Phone(self.number(Kind::Extension)), self.number(Kind::Extension));
        let (outside, far) = (Party::Pstn(self.pick(1..=3)), self.pick(numbers_of(3 - self.tenant)));
        let (group, queue) = (self.number(Kind::Group), self.number(Kind::Queue));
        let (mailbox, pin) = (self.pick([of, mailbox_of(self.tenant)]), self.pick([MAILBOX_PIN, 1_111]));
        let to = self.pick([Target::Outside(outside), Target::Did(far), Target::Internal(of)]);
        let weight = if model.call_count() < 2 { 6 } else { 2 };
        let is_ranked =
            numbers(self.tenant, Kind::Queue).any(|queue| setup.has(&Setting::Priority { queue }));
        let mut actions = vec![
            (weight, Action::ToggleGroups { by }),
            (weight, Action::DialReception { by, of: mailbox }),
            (weight, Action::DialByName { by, of }),
            (weight / 2, Action::MailboxLogin { by, pin }),
            (2 * weight, Action::DialWithheld { by, to }),
            (weight, Action::Dial { by, to: Target::Internal(group) }),
            (2 * weight, Action::Dial { by: outside, to: Target::Did(group) }),
            (if is_ranked { 40 } else { 0 }, Action::Dial { by: outside, to: Target::Did(queue) }),
        ];
        let when = self.pick([Condition::Always, Condition::Always, Condition::Busy, Condition::NoAnswer]);
        actions.extend([
            (2 * weight, Action::Toggle { by, code: self.pick([41, 49]) }),
            (3 * weight, Action::SetForward { by, when: when.clone(), to }),
            (weight, Action::ClearForward { by, when }),
        ]);
        let returns = model.last_callers().map(|(own, to)| Action::ReturnCall { by: Party::Phone(own), to });
        actions.extend(returns.map(|action| (weight, action)));
        actions
    }
}
