//! The neutral model of a PBX, which a reader fills and the writer turns into a tenant.
//!
//! A reader copies values as the source has them, and validates nothing. The writer normalises numbers, derives names,
//! fits values into Tandem's ranges, and reports each change at the object's [`Item`]. An empty string or `None` means
//! "not set". Times are in seconds.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use jiff::civil::DateTime;

use crate::report::Item;

/// The result of a reader.
#[derive(Debug, Default)]
pub struct Reading {
    /// The version of the source system, if its files say it.
    pub version: Option<String>,
    pub systems: Vec<Pbx>,
}

/// One PBX, or one domain of a multi-tenant system.
#[derive(Debug, Default)]
pub struct Pbx {
    pub item: Item,
    /// The name of the tenant. `--tenant` replaces it, and without either it is derived from the domain.
    pub tenant: String,
    /// `--domain` replaces it.
    pub domain: String,
    pub display_name: String,
    /// Further host names and IP addresses with which phones register.
    pub aliases: Vec<String>,
    /// An IANA time zone. `--timezone` replaces it.
    pub timezone: String,
    /// An ISO 639-1 code.
    pub language: String,
    /// A calling code without `+`. `--country` replaces it.
    pub country: String,
    /// No setting states `country`.
    pub is_country_guessed: bool,
    pub main_number: String,
    /// `freepbx`, `fusionpbx` or `3cx`. Empty for Tandem's own codes.
    pub code_preset: &'static str,
    pub codes: Vec<FeatureCode>,
    pub extensions: Vec<Extension>,
    pub mailboxes: Vec<Mailbox>,
    pub dids: Vec<Did>,
    pub routes: Vec<Route>,
    pub devices: Vec<Device>,
    pub key_profiles: Vec<KeyProfile>,
    pub blocklist: Vec<Blocked>,
    pub prompts: Vec<Audio>,
    /// The classes of music on hold. The one named `default` becomes the tenant's.
    pub music: Vec<Audio>,
    pub trunks: Vec<Trunk>,
    /// In the order in which the source tries them.
    pub dial_rules: Vec<DialRule>,
    /// The user name and password with which phones fetch their configuration from FusionPBX.
    pub provisioning: Option<(String, String)>,
    /// The PSTN numbers that destinations have as the carrier gets them, so that no dial rule rewrites them.
    pub carrier_numbers: BTreeSet<String>,
    /// Warnings for the operator, such as why little was found.
    pub warnings: Vec<String>,
}

/// Where a call goes.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum Target {
    /// The call ends. For a forward: it is off.
    #[default]
    None,
    /// A number as an extension dials it: an extension, one of a [`Route`]'s numbers, a DID or a PSTN number.
    Number(String),
    /// The [`Route`] with this `id`.
    Route(String),
    /// Leaves a message in the mailbox with this number.
    Mailbox(String),
    /// Asks for the PIN of this mailbox, or for a mailbox and its PIN if it is empty.
    MailboxLogin(String),
    /// Receives a fax into the mailbox with this number.
    Fax(String),
    /// Dial-by-name.
    Directory,
    /// A destination without an equivalent, in the source's words. The report quotes it, and the call ends.
    Unknown(String),
}

/// A code that differs from the preset's.
#[derive(Debug, Default)]
pub struct FeatureCode {
    pub item: Item,
    /// Tandem's name of the feature, such as `forward_always`.
    pub feature: String,
    /// Empty if it is switched off.
    pub code: String,
}

#[derive(Debug, Default)]
pub struct Extension {
    pub item: Item,
    pub number: String,
    /// Further internal numbers that ring it.
    pub aliases: Vec<String>,
    pub name: String,
    /// An extension without a login gets a password that nobody knows.
    pub logins: Vec<Login>,
    pub caller_id: String,
    pub pickup_group: String,
    pub do_not_disturb: bool,
    pub no_call_waiting: bool,
    pub record: bool,
    pub srtp: bool,
    pub unlisted: bool,
    /// It cannot call PSTN numbers.
    pub no_pstn: bool,
    /// The rules of `call_barring` for internal numbers.
    pub internal_barring: Vec<String>,
    pub mobile: String,
    pub forward_always: Target,
    /// The next three lead to the extension's [`Mailbox`] if they are `None` and it has one.
    pub forward_busy: Target,
    pub forward_no_answer: Target,
    pub forward_unreachable: Target,
    /// The source states all three, so `None` does not stand for the mailbox.
    pub has_all_forwards: bool,
    /// How long it rings before `forward_no_answer`.
    pub ring: Option<u32>,
    /// Set only while follow-me is on. It rings in place of the extension, which may be one of its members.
    pub follow_me: Option<Group>,
    /// The numbers by their key.
    pub speed_dials: BTreeMap<String, String>,
}

/// The SIP credentials of a phone.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Login {
    pub username: String,
    /// Empty if it is the tenant's domain.
    pub realm: String,
    pub password: String,
    /// The MD5 digest of `username:realm:password`, if the source has no password.
    pub md5: String,
}

/// It belongs to the extension with its number. Without one, it becomes a shared mailbox.
#[derive(Debug, Default)]
pub struct Mailbox {
    pub item: Item,
    pub number: String,
    pub name: String,
    pub pin: String,
    pub emails: Vec<String>,
    /// The extensions that get the MWI of a shared mailbox.
    pub members: Vec<String>,
    /// The number that 0 reaches during the greeting.
    pub reception: String,
    /// The `away` greeting is in use.
    pub away: bool,
    /// Each is named `standard`, `busy`, `away` or `name`.
    pub greetings: Vec<Audio>,
    pub messages: Vec<Message>,
}

#[derive(Debug, Default)]
pub struct Message {
    pub item: Item,
    /// The path in the [`Tree`](crate::tree::Tree). Empty if the file is missing.
    pub audio: String,
    /// Seconds since 1970.
    pub time: i64,
    pub caller_number: String,
    pub caller_name: String,
    pub heard: bool,
}

/// A prompt, a greeting or a class of music.
#[derive(Debug, Clone, Default)]
pub struct Audio {
    pub item: Item,
    /// The name by which routes refer to it, such as `custom/welcome`.
    pub name: String,
    /// The path in the [`Tree`](crate::tree::Tree). Empty if the file is missing.
    pub audio: String,
}

/// An inbound route. Several can have one number if they differ in `caller`.
#[derive(Debug, Default)]
pub struct Did {
    pub item: Item,
    /// In E.164, or in the national or international form of the tenant's country.
    pub number: String,
    /// Limits the route to a caller: a number, the beginning of numbers and a `*`, or `anonymous`.
    pub caller: String,
    pub to: Target,
    pub name_prefix: String,
    pub alert_info: String,
}

/// Anything other than an extension or a mailbox that takes calls.
#[derive(Debug)]
pub struct Route {
    pub item: Item,
    /// Unique in the PBX, and the same in each export, such as `ivr-3`. Tandem's name is derived from it.
    pub id: String,
    /// The name that people see.
    pub name: String,
    /// The internal numbers that reach it.
    pub numbers: Vec<String>,
    pub action: Action,
}

#[derive(Debug)]
pub enum Action {
    Menu(Menu),
    Group(Group),
    Queue(Queue),
    Hours(Hours),
    NightMode(NightMode),
    Conference(Conference),
    /// Plays a prompt, unless its name is empty, and goes on: an announcement, or another name for a destination.
    Play {
        prompt: String,
        then: Target,
    },
}

/// An IVR.
#[derive(Debug, Default)]
pub struct Menu {
    /// The name of one of [`Pbx::prompts`].
    pub prompt: String,
    /// The destinations by their digits.
    pub choices: Vec<(String, Target)>,
    pub timeout: Option<u32>,
    pub tries: Option<u32>,
    pub direct_dial: bool,
    pub on_timeout: Target,
    pub on_invalid: Target,
}

/// A ring group, or an extension's follow-me.
#[derive(Debug, Default)]
pub struct Group {
    pub strategy: Strategy,
    pub members: Vec<Member>,
    /// The ring time of the members that have none of their own.
    pub ring: Option<u32>,
    /// The longest time for the whole group.
    pub timeout: Option<u32>,
    /// For a follow-me, `None` stands for the extension's `forward_no_answer`.
    pub overflow: Target,
    pub ignore_forwarding: bool,
    /// The name of a prompt that plays first.
    pub greeting: String,
    /// The name of one of [`Pbx::music`], in place of ringback.
    pub music: String,
    pub name_prefix: String,
    pub alert_info: String,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Strategy {
    #[default]
    AtOnce,
    /// From the first member. In a queue, each agent gets a tier of its own.
    InTurn,
    Rotating,
    /// In a ring group it is approximated by `Rotating`.
    LongestIdle,
}

#[derive(Debug, Default)]
pub struct Member {
    /// An extension or a PSTN number, as dialled.
    pub number: String,
    pub delay: u32,
    pub ring: Option<u32>,
    pub confirm: bool,
}

#[derive(Debug, Default)]
pub struct Queue {
    pub strategy: Strategy,
    /// Each extension with its tier. The lowest tier rings first.
    pub agents: Vec<(String, u32)>,
    pub ring: Option<u32>,
    pub wrap_up: Option<u32>,
    /// `None` if callers wait without limit.
    pub longest_wait: Option<u32>,
    pub places: Option<u32>,
    /// The interval between announcements of the position.
    pub announce: Option<u32>,
    pub record: bool,
    /// The name of a prompt that plays first.
    pub greeting: String,
    pub music: String,
    pub name_prefix: String,
    pub alert_info: String,
    /// The keys with which a waiting caller leaves.
    pub exits: Vec<(String, Target)>,
    /// After the longest wait, or if the queue is full.
    pub overflow: Target,
}

/// A time condition.
#[derive(Debug, Default)]
pub struct Hours {
    /// The first case of which any period matches takes the call.
    pub cases: Vec<(Vec<Period>, Target)>,
    pub otherwise: Target,
}

/// It matches when all its fields do. An empty field always matches.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Period {
    /// Monday is 1, and Sunday is 7.
    pub weekdays: Vec<u8>,
    /// Minutes since midnight. The end is exclusive, at most 1440, and before the start if the range passes midnight.
    pub minutes: Option<(u16, u16)>,
    /// Days of the month, from 1.
    pub days: Vec<u8>,
    /// January is 1.
    pub months: Vec<u8>,
    pub years: Vec<i16>,
    /// The local times of its start and its exclusive end.
    pub between: Option<(DateTime, DateTime)>,
}

#[derive(Debug, Default)]
pub struct NightMode {
    /// The feature code that toggles it.
    pub code: String,
    pub active: bool,
    pub day: Target,
    pub night: Target,
}

/// A conference room or a paging group.
#[derive(Debug, Default)]
pub struct Conference {
    pub pin: String,
    pub moderator_pin: String,
    pub most: Option<u32>,
    pub announce_names: bool,
    pub record: bool,
    /// The extensions of a paging group.
    pub pages: Vec<String>,
}

#[derive(Debug, Default)]
pub struct Device {
    pub item: Item,
    pub mac: String,
    pub vendor: String,
    pub model: String,
    /// The extension of each line.
    pub lines: Vec<String>,
    pub keys: Vec<Key>,
    /// The `id` of a [`KeyProfile`].
    pub key_profile: String,
}

#[derive(Debug, Default)]
pub struct KeyProfile {
    pub item: Item,
    pub id: String,
    pub name: String,
    pub keys: Vec<Key>,
}

/// A key of a desk phone. The writer recognises parking slots and the codes of night modes by their value.
#[derive(Debug, Clone, Default)]
pub struct Key {
    /// The number that it dials. Empty for a gap.
    pub value: String,
    pub label: String,
    /// A BLF key, and not only a speed dial.
    pub blf: bool,
}

#[derive(Debug, Default)]
pub struct Blocked {
    pub item: Item,
    /// A number, the beginning of numbers and a `*`, or `anonymous`.
    pub caller: String,
    /// Empty if it is blocked for the whole tenant.
    pub extension: String,
}

#[derive(Debug, Default)]
pub struct Trunk {
    pub item: Item,
    /// Unique in the PBX, and the same in each export. Tandem's name is derived from it and the tenant's.
    pub id: String,
    /// `host` or `host:port`.
    pub host: String,
    /// `udp`, `tcp` or `tls`.
    pub transport: String,
    /// The SIP domain, if it is not the host.
    pub domain: String,
    pub username: String,
    pub password: String,
    pub register: bool,
    /// `From` has the user name, and not the caller ID.
    pub from_username: bool,
    /// The IP addresses and networks of its inbound calls.
    pub sources: Vec<String>,
    pub channels: Option<u32>,
}

/// An outbound route's pattern. `strip` and `prepend` make the digits that the source sent to the trunk.
#[derive(Debug, Default)]
pub struct DialRule {
    pub item: Item,
    /// In Asterisk's notation without the underscore, including the digits that are stripped.
    pub pattern: String,
    pub strip: usize,
    pub prepend: String,
    /// The `id` of each [`Trunk`], in order.
    pub trunks: Vec<String>,
    /// The pattern is an emergency number.
    pub emergency: bool,
    /// The numbers of the extensions to which it applies. `None` for all.
    pub only: Option<Rc<BTreeSet<String>>>,
    /// It refuses the calls that it matches.
    pub bars: bool,
}

/// Reads a switch such as `yes`, `true`, `t`, `on`, `enabled`, `checked` or `1`.
pub fn is_on(text: &str) -> bool {
    ["yes", "y", "true", "t", "on", "enabled", "checked", "1"]
        .iter()
        .any(|on| text.trim().eq_ignore_ascii_case(on))
}
