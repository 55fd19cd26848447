//! Makes a scenario from a seed. Each step is chosen from those that the model allows after the previous ones.

mod office;

use self::office::Office;
use super::run::{Failure, Passed, Run};
use super::scenario::*;
use super::system::{LineState, System};
use crate::world::Random;

const STEPS: (u64, u64) = (8, 18);
/// Per mille of the steps.
const FAULTS: u64 = 45;

/// The shared mailbox takes the place of one extension's.
fn voicemail_for(of: Number) -> Target {
    Target::Voicemail(if of % 100 == 3 { mailbox_of(tenant_of(of)) } else { of })
}

pub struct Generator {
    random: Random,
    pub setup: Setup,
    /// The tenant that has most of the settings and calls, so that they meet.
    focus: Tenant,
    /// Each scenario leaves some kinds of action out, which makes long runs of the others likelier.
    omitted: Vec<&'static str>,
    office: Option<Office>,
}

impl Generator {
    pub fn new(seed: u64) -> Generator {
        let mut random = Random::new(seed);
        let focus = if random.chance(500) { 1 } else { 2 };
        let optional =
            Action::KEYWORDS.iter().copied().filter(|keyword| !["dial", "answer"].contains(keyword));
        let optional = optional.filter(|keyword| !OFFICE_FEATURES.contains(keyword));
        let omitted = optional.filter(|_| random.chance(250)).collect();
        let office = Office::of(seed, focus);
        let mut generator = Generator { random, setup: Setup::default(), focus, omitted, office };
        for _ in 0..generator.random.between(4, 22) {
            generator.add_settings();
        }
        if generator.random.chance(400) {
            generator.add(Setting::AccountCodes { tenant: focus });
        }
        let of = Party::Pstn(3);
        let is_unused = generator.setup.0.iter().all(|setting| !setting.written().contains(&of.written()));
        if is_unused && generator.random.chance(150) {
            generator.add(Setting::Blocked { of });
        }
        if generator.random.chance(400) {
            for of in numbers(focus, Kind::Group).chain(numbers(focus, Kind::Menu)) {
                generator.add(Setting::Hours { of });
            }
        }
        generator.vary_groups(Random::new(!seed));
        if let Some(office) = &mut generator.office {
            office.add_settings(&mut generator.setup);
        }
        if seed % 4 == 3 {
            generator.add_variants(Random::new(seed.rotate_left(16)));
        }
        generator
    }

    fn add_variants(&mut self, mut random: Random) {
        for of in Party::all().into_iter().filter(|of| of.extension().is_some() && !of.is_pbx()) {
            let transport = if random.chance(500) { Setting::Tcp { of } } else { Setting::Tls { of } };
            let settings = [transport, Setting::Ipv6 { of }, Setting::Spelling { of }];
            self.setup.0.extend(settings.into_iter().filter(|_| random.chance(350)));
        }
        self.setup.0.extend(random.chance(400).then_some(Setting::Defaults { tenant: self.focus }));
        for carrier in [1, 2] {
            let habits = Habit::KEYWORDS.iter().copied().filter_map(Habit::read);
            self.setup
                .0
                .extend(habits.filter(|_| random.chance(400)).map(|is| Setting::Habit { carrier, is }));
        }
    }

    /// These settings change little that the model sees. Their own random numbers leave a seed's other choices alone.
    fn vary_groups(&mut self, mut random: Random) {
        for group in TENANTS.into_iter().flat_map(|tenant| numbers(tenant, Kind::Group)) {
            let settings = [Setting::RingGroup { group }, Setting::Label { group }];
            self.setup.0.extend(settings.into_iter().filter(|_| random.chance(400)));
        }
    }

    fn pick<T: Clone>(&mut self, all: impl IntoIterator<Item = T>) -> T {
        self.random.pick(&Vec::from_iter(all)).cloned().expect("there is something to pick")
    }

    fn between(&mut self, low: u16, high: u16) -> u16 {
        self.pick(low..=high)
    }

    fn tenant(&mut self) -> Tenant {
        if self.random.chance(800) { self.focus } else { 3 - self.focus }
    }

    fn number(&mut self, tenant: Tenant, kind: Kind) -> Number {
        self.pick(numbers(tenant, kind))
    }

    fn extension(&mut self, tenant: Tenant) -> Number {
        let kind = if self.random.chance(120) { Kind::Pbx } else { Kind::Extension };
        self.number(tenant, kind)
    }

    fn any_number(&mut self, tenant: Tenant) -> Number {
        if self.random.chance(400) { self.extension(tenant) } else { self.pick(numbers_of(tenant)) }
    }

    fn party(&mut self) -> Party {
        let tenant = self.tenant();
        match self.between(0, 9) {
            0..=2 => Party::Pstn(self.between(1, 3)),
            3 => Party::Mobile(self.extension(tenant)),
            4 => Party::SecondPhone(tenant * 100 + 1),
            _ => Party::Phone(self.extension(tenant)),
        }
    }

    /// A number that an extension of this tenant dials.
    fn target(&mut self, tenant: Tenant) -> Target {
        match self.between(0, 19) {
            0..=1 => Target::Outside(Party::Pstn(self.between(1, 3))),
            2..=3 => Target::Outside(Party::Mobile(self.extension(tenant))),
            4..=5 => Target::Did(self.any_number(3 - tenant)),
            6 => Target::Did(self.any_number(tenant)),
            7 => voicemail_for(self.extension(tenant)),
            _ => Target::Internal(self.any_number(tenant)),
        }
    }

    /// Where an extension sends its calls.
    fn diversion(&mut self, of: Number) -> Target {
        match self.target(tenant_of(of)) {
            _ if self.random.chance(250) => Target::Outside(Party::Mobile(of)),
            Target::Voicemail(_) => Target::Voicemail(of),
            to if to.within(tenant_of(of)) == Some(of) => Target::Voicemail(of),
            to => to,
        }
    }

    fn add_settings(&mut self) {
        let (tenant, party) = (self.tenant(), self.party());
        let (of, group, queue) =
            (self.extension(tenant), self.number(tenant, Kind::Group), self.number(tenant, Kind::Queue));
        let phone = self.number(tenant, Kind::Extension);
        let setting = match self.between(0, 36) {
            0..=6 => {
                let conditions = [
                    Condition::Always,
                    Condition::Always,
                    Condition::Busy,
                    Condition::NoAnswer,
                    Condition::Unreachable,
                ];
                let (when, to) = (self.pick(conditions), self.diversion(of));
                self.add_far_end(of, to);
                Setting::Forward { of, when, to }
            }
            7 => Setting::Dnd { of },
            8 => Setting::OneCall { of },
            9 => Setting::Offline { of: phone },
            10..=13 => Setting::Record { of: self.pick([of, of, queue, queue, tenant * 100 + 41]) },
            14..=16 => {
                let mut are: Vec<Number> = numbers(tenant, Kind::Extension).collect();
                let of = self.pick([group, queue]);
                let count = self.between(if of == group { 2 } else { 1 }, 3);
                while are.len() > usize::from(count) {
                    are.remove(self.pick(0..are.len()));
                }
                Setting::Members { of, are }
            }
            17 => Setting::InTurn { group },
            18 => Setting::IgnoreForwarding { group },
            19 => Setting::Greeting { group },
            20 => Setting::Overflow { group, to: self.pick([Target::Internal(queue), voicemail_for(phone)]) },
            21 => Setting::RingAll { queue },
            22 => match self.target(tenant) {
                to if to.within(tenant).is_some_and(|number| kind_of(number) == Kind::Menu) => return,
                Target::Voicemail(_) => return,
                to => Setting::MenuKey { menu: self.number(tenant, Kind::Menu), to },
            },
            23 => Setting::Limit { tenant, calls: self.between(1, 3) },
            24 => Setting::ShowsCaller { carrier: self.between(1, 2) },
            25 => Setting::CarrierRedirects { carrier: self.between(1, 2) },
            26..=28 => {
                Setting::Codecs { of: party, are: self.pick([Codecs::Pcmu, Codecs::G722, Codecs::Wideband]) }
            }
            29..=30 => Setting::Srtp { of: party.extension().map_or(party, Party::Phone) },
            31 => Setting::DtmfInfo { of: party },
            32 => Setting::DtmfTones { of: party },
            33..=34 => Setting::LateOffer { of: party },
            35 => Setting::NoReplaces { of: Party::Phone(of) },
            _ => {
                let to = self.diversion(of);
                self.add_far_end(of, to);
                Setting::Redirects { of: Party::Phone(of), to }
            }
        };
        self.add(setting);
    }

    /// The target of a diversion may be a mobile's voicemail, or lead back.
    fn add_far_end(&mut self, of: Number, to: Target) {
        let back = if self.random.chance(700) { of } else { self.any_number(tenant_of(of)) };
        match (to, self.between(0, 3)) {
            (Target::Outside(of @ Party::Mobile(_)), 0) => self.add(Setting::Mailbox { of }),
            (Target::Outside(of @ Party::Mobile(_)), 1) => self.add(Setting::ForwardsBack { of, to: back }),
            (Target::Did(of) | Target::Internal(of), 0 | 1) if is_extension(of) && of != back => {
                self.add(Setting::Forward { of, when: Condition::Always, to: Target::Did(back) });
            }
            _ => {}
        }
    }

    /// Adds a setting, unless it contradicts an earlier one.
    fn add(&mut self, setting: Setting) {
        let subject = |setting: &Setting| {
            let words = if matches!(setting, Setting::Forward { .. }) { 3 } else { 2 };
            let line =
                setting.written().replace("dtmf-tones", "dtmf-info").replace("mailbox", "forwards-back");
            line.split(' ').take(words).collect::<Vec<_>>().join(" ")
        };
        if self.setup.0.iter().all(|other| subject(other) != subject(&setting)) {
            self.setup.0.push(setting);
        }
    }

    /// Each kind of action with its weight, for this party.
    fn actions(&mut self, by: Party, calls: usize, holds: bool) -> Vec<(u64, Action)> {
        let tenant = by.extension().map_or_else(|| self.tenant(), tenant_of);
        let (to, of, party) = (self.target(tenant), self.number(tenant, Kind::Extension), by);
        let dialled = if by.carrier().is_some() { Target::Did(self.any_number(tenant)) } else { to };
        let weight = match (holds, calls) {
            (true, _) => 120,
            (false, 0..=1) => 6,
            (false, 2) => 2,
            _ => 1,
        };
        vec![
            (
                if by.extension().is_some() || holds { weight } else { 2 * weight },
                Action::Dial { by, to: dialled },
            ),
            (150, Action::Answer { by }),
            (12, Action::Reject { by }),
            (12, Action::Redirect { by, to }),
            (5, Action::HangUp { by }),
            (if by.extension().is_some() { 40 } else { 6 }, Action::Hold { by }),
            (12, Action::Resume { by }),
            (22, Action::BlindTransfer { by, to }),
            (8, Action::DtmfTransfer { by, to }),
            (200, Action::AttendedTransfer { by }),
            (70, Action::SemiAttendedTransfer { by }),
            (10, Action::Park { by }),
            (14, Action::Retrieve { by }),
            (10, Action::PickUp { by, of }),
            (3, Action::GroupPickUp { by }),
            (40, Action::Pull { by }),
            (14, Action::ToggleRecording { by }),
            (70, Action::Monitor { by, of }),
            (150, Action::Press { by, key: self.pick([1, 1, 1, 1, 2, 2, 3, 3, 4]) }),
            (100, Action::DirectDial { by, of }),
            (1, Action::ApiOriginate { from: of, to }),
            (3, Action::ApiHold { party }),
            (25, Action::ApiResume { party }),
            (3, Action::ApiMute { party }),
            (25, Action::ApiUnmute { party }),
            (5, Action::ApiTransfer { party, to }),
            (3, Action::ApiRecord { party }),
            (3, Action::ApiPauseRecording { party }),
            (1, Action::ApiHangUp { party }),
        ]
    }

    fn step<S: System>(&mut self, run: &Run<'_, S>) -> Option<Step> {
        let model = run.model();
        let states = [LineState::Ringing, LineState::Calling, LineState::Connected, LineState::Holding];
        let mut parties = Party::all();
        parties.retain(|party| states.iter().any(|state| model.has_line(*party, *state)));
        parties.extend([self.party(), self.party(), self.party()]);
        parties.extend([Party::SecondPhone(self.focus * 100 + 1), Party::Phone(supervisor_of(self.focus))]);
        let mut actions = Vec::new();
        for party in parties {
            actions.extend(self.actions(
                party,
                model.call_count(),
                model.has_line(party, LineState::Holding),
            ));
        }
        if let Some(office) = &mut self.office {
            actions.extend(office.actions(&self.setup, model));
        }
        let seconds = model.quiet_ms().and_then(|ms| u16::try_from(ms / 1_000 + 4).ok());
        actions.extend(seconds.map(|seconds| (45, Action::Wait { seconds })));
        actions.retain(|(_, action)| !self.omitted.contains(&action.keyword()) && run.allows(action));
        let mut left =
            self.random.between(0, actions.iter().map(|(weight, _)| weight).sum::<u64>().checked_sub(1)?);
        let is_chosen =
            |(weight, _): &(u64, Action)| left.checked_sub(*weight).map(|rest| left = rest).is_none();
        let (_, action) = actions.into_iter().find(is_chosen)?;
        // A takeover amid the digits restarts the menu, where the rest of them is a wrong number.
        let may_fail = !matches!(action, Action::DirectDial { .. });
        // The same holds for the office features that begin in a call flow or depend on an earlier call.
        let may_fail =
            may_fail && (!action.is_office_feature() || matches!(action, Action::DialWithheld { .. }));
        Some(Step { action, fault: (may_fail && self.random.chance(FAULTS)).then(|| self.fault()) })
    }

    /// Half of the faults strike while the action's messages are under way.
    fn fault(&mut self) -> Fault {
        let (node, after_ms) =
            (self.between(1, 3), if self.random.chance(500) { self.between(0, 60) } else { 900 });
        if self.random.chance(650) { Fault::Kill { node, after_ms } } else { Fault::Drain { node, after_ms } }
    }

    /// Generates the steps while it runs them on a cluster that has [`Generator::setup`].
    pub fn run(self, system: &mut impl System) -> Result<Passed, Failure> {
        self.take_steps(system)?.finish()
    }

    /// The same without ending the calls.
    pub(super) fn take_steps<S: System>(mut self, system: &mut S) -> Result<Run<'_, S>, Failure> {
        let mut run = Run::new(system, &self.setup);
        for _ in 0..self.random.between(STEPS.0, STEPS.1) {
            if let Some(step) = self.step(&run) {
                run.take(&step)?;
            }
        }
        Ok(run)
    }
}
