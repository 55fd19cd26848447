//! The parties and numbers of a scenario, and how a transcript writes them.
//!
//! Both tenants have the same numbering plan: acme from 100, and globex from 200. Every number has a DID.

use std::fmt;

/// An internal number. Its hundreds are the tenant.
pub type Number = u16;

/// 1 for acme, 2 for globex.
pub type Tenant = u16;

pub const TENANTS: [Tenant; 2] = [1, 2];

/// The meaning of a number's last two digits.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// 01 to 04. The extension 01 has two phones. The user of 04 is a supervisor, whose phone has BLF keys.
    Extension,
    /// 09, a customer's PBX.
    Pbx,
    /// 11 and 12, call flows with a `dial` step.
    Group,
    /// 21 and 22.
    Queue,
    /// 31, a call flow with a menu whose key 1 transfers the caller. After key 8, the caller dials an extension.
    Menu,
    /// 41, a conference.
    Room,
    /// 51, a follow-me to 02 and its mobile, and 52, a fax. Only the rules without a model call them.
    OtherFlow,
}

const PLAN: [(Number, Kind); 11] = [
    (1, Kind::Extension),
    (2, Kind::Extension),
    (3, Kind::Extension),
    (4, Kind::Extension),
    (9, Kind::Pbx),
    (11, Kind::Group),
    (12, Kind::Group),
    (21, Kind::Queue),
    (22, Kind::Queue),
    (31, Kind::Menu),
    (41, Kind::Room),
];

pub fn tenant_of(number: Number) -> Tenant {
    number / 100
}

pub fn kind_of(number: Number) -> Kind {
    let others = [(51, Kind::OtherFlow), (52, Kind::OtherFlow)];
    PLAN.iter()
        .chain(&others)
        .find(|(last, _)| *last == number % 100)
        .map_or(Kind::Extension, |(_, kind)| *kind)
}

/// Whether phones or a PBX have this number.
pub fn is_extension(number: Number) -> bool {
    matches!(kind_of(number), Kind::Extension | Kind::Pbx)
}

pub fn numbers_of(tenant: Tenant) -> impl Iterator<Item = Number> {
    PLAN.iter().map(move |(last, _)| tenant * 100 + last)
}

/// The tenant's numbers of one kind.
pub fn numbers(tenant: Tenant, kind: Kind) -> impl Iterator<Item = Number> {
    numbers_of(tenant).filter(move |number| kind_of(*number) == kind)
}

/// The number of the tenant's shared mailbox, which has no DID.
pub fn mailbox_of(tenant: Tenant) -> Number {
    tenant * 100 + 90
}

pub fn follow_me_of(tenant: Tenant) -> Number {
    tenant * 100 + 51
}

pub fn fax_of(tenant: Tenant) -> Number {
    tenant * 100 + 52
}

pub fn supervisor_of(tenant: Tenant) -> Number {
    tenant * 100 + 4
}

pub fn tenant_name(tenant: Tenant) -> &'static str {
    if tenant == 1 { "acme" } else { "globex" }
}

pub fn domain_of(tenant: Tenant) -> String {
    format!("{}.example", tenant_name(tenant))
}

pub fn password_of(extension: Number) -> String {
    format!("plum-kettle-{extension}")
}

/// A person with a device.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Party {
    /// `101`: an extension's phone, or a PBX.
    Phone(Number),
    /// `101b`.
    SecondPhone(Number),
    /// `p1` to `p3`: a subscriber of carrier 1.
    Pstn(u16),
    /// `m101`: the mobile of an extension's user, at carrier 2.
    Mobile(Number),
    /// `psap`: the emergency service, at carrier 1.
    Psap,
}

impl Party {
    pub fn all() -> Vec<Party> {
        let extensions = || TENANTS.into_iter().flat_map(numbers_of).filter(|number| is_extension(*number));
        let phones = extensions().flat_map(Party::phones_of);
        phones
            .chain((1..=3).map(Party::Pstn))
            .chain(extensions().map(Party::Mobile))
            .chain([Party::Psap])
            .collect()
    }

    pub fn phones_of(extension: Number) -> impl Iterator<Item = Party> {
        let second = (extension % 100 == 1).then_some(Party::SecondPhone(extension));
        std::iter::once(Party::Phone(extension)).chain(second)
    }

    pub fn extension(self) -> Option<Number> {
        match self {
            Party::Phone(number) | Party::SecondPhone(number) => Some(number),
            Party::Pstn(_) | Party::Mobile(_) | Party::Psap => None,
        }
    }

    pub fn carrier(self) -> Option<u16> {
        match self {
            Party::Phone(_) | Party::SecondPhone(_) => None,
            Party::Pstn(_) | Party::Psap => Some(1),
            Party::Mobile(_) => Some(2),
        }
    }

    pub fn is_pbx(self) -> bool {
        self.extension().is_some_and(|number| kind_of(number) == Kind::Pbx)
    }

    /// The party's extension or E.164 number.
    pub fn number(self) -> String {
        match self {
            Party::Phone(number) | Party::SecondPhone(number) => number.to_string(),
            Party::Pstn(nth) => format!("+44163296000{nth}"),
            Party::Mobile(of) => format!("+447700900{of}"),
            Party::Psap => "999".to_owned(),
        }
    }
}

/// A number that can be dialled or displayed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Target {
    /// `102`.
    Internal(Number),
    /// `+102`: the DID of that number.
    Did(Number),
    /// `p1` or `m101`.
    Outside(Party),
    /// `vm102`: the voicemail of that extension, or the shared mailbox with that number.
    Voicemail(Number),
    /// `*51`: the parking slot.
    Slot,
    /// `anonymous`: the display of a call whose caller withholds the number.
    Anonymous,
    /// `anonymous+101`: such a call at a carrier, which gets the DID of that number in confidence.
    Withheld(Number),
}

impl Target {
    /// The digits that a phone sends.
    pub fn dialled(self) -> String {
        match self {
            Target::Internal(number) => number.to_string(),
            Target::Did(number) => format!("+442079460{number}"),
            Target::Outside(party) => party.number(),
            Target::Voicemail(of) => format!("*99{of}"),
            Target::Slot => "*51".to_owned(),
            Target::Anonymous => "anonymous".to_owned(),
            Target::Withheld(of) => format!("anonymous{}", Target::Did(of).dialled()),
        }
    }

    /// The same in national format.
    pub fn national(self) -> String {
        self.dialled().replace("+44", "0")
    }

    /// The number in this tenant's own plan, if the target has one.
    pub fn within(self, tenant: Tenant) -> Option<Number> {
        match self {
            Target::Internal(number) | Target::Did(number) => {
                Some(number).filter(|n| tenant_of(*n) == tenant)
            }
            Target::Outside(_) | Target::Voicemail(_) | Target::Slot => None,
            Target::Anonymous | Target::Withheld(_) => None,
        }
    }
}

/// One word of a transcript's line.
pub trait Word: Sized {
    fn read(word: &str) -> Option<Self>;
    fn written(&self) -> String;
}

impl Word for u16 {
    fn read(word: &str) -> Option<u16> {
        word.parse().ok()
    }

    fn written(&self) -> String {
        self.to_string()
    }
}

impl Word for Vec<Number> {
    fn read(word: &str) -> Option<Vec<Number>> {
        word.split(',').map(u16::read).collect()
    }

    fn written(&self) -> String {
        self.iter().map(u16::written).collect::<Vec<_>>().join(",")
    }
}

impl Word for Party {
    fn read(word: &str) -> Option<Party> {
        Party::all().into_iter().find(|party| party.written() == word)
    }

    fn written(&self) -> String {
        match self {
            Party::Phone(number) => number.to_string(),
            Party::SecondPhone(number) => format!("{number}b"),
            Party::Pstn(nth) => format!("p{nth}"),
            Party::Mobile(of) => format!("m{of}"),
            Party::Psap => "psap".to_owned(),
        }
    }
}

impl Word for Target {
    fn read(word: &str) -> Option<Target> {
        let after = |prefix: &str| word.strip_prefix(prefix).and_then(u16::read);
        (after("+").map(Target::Did))
            .or_else(|| after("vm").map(Target::Voicemail))
            .or_else(|| after("").map(Target::Internal))
            .or_else(|| (word == "*51").then_some(Target::Slot))
            .or_else(|| (word == "anonymous").then_some(Target::Anonymous))
            .or_else(|| after("anonymous+").map(Target::Withheld))
            .or_else(|| Party::read(word).map(Target::Outside))
    }

    fn written(&self) -> String {
        match self {
            Target::Internal(number) => number.to_string(),
            Target::Did(number) => format!("+{number}"),
            Target::Outside(party) => party.written(),
            Target::Voicemail(of) => format!("vm{of}"),
            Target::Anonymous => "anonymous".to_owned(),
            Target::Withheld(of) => format!("anonymous+{of}"),
            Target::Slot => "*51".to_owned(),
        }
    }
}

impl fmt::Display for Party {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.written())
    }
}
