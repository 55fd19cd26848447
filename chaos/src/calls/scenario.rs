//! A scenario is a configuration and a list of steps. Its transcript has one line for each setting and step:
//!
//! ```text
//! forward 101 always m101
//! mailbox m101
//! dial p1 +111
//! answer 102 & kill 2 15
//! ```
//!
//! Whatever the settings leave out has a default, so each subset of a scenario is a scenario too.

mod apply_file;
mod names;
mod office;

use std::fmt;
use std::str::FromStr;

pub use names::*;
pub use office::*;

/// Declares an enum whose values are written as a keyword and the words of their fields.
macro_rules! lines {
    ($(#[$doc:meta])* $name:ident {
        $($(#[$about:meta])* $keyword:literal $variant:ident $({ $($field:ident: $type:ty),* })?,)*
    }) => {
        $(#[$doc])*
        #[derive(Debug, Clone, PartialEq, Eq)]
        pub enum $name { $($(#[$about])* $variant $({ $($field: $type),* })?,)* }

        impl $name {
            pub const KEYWORDS: &[&str] = &[$($keyword),*];

            pub fn keyword(&self) -> &'static str {
                match self { $($name::$variant { .. } => $keyword,)* }
            }
        }

        impl Word for $name {
            fn read(line: &str) -> Option<$name> {
                let mut words = line.split_whitespace();
                let read = match words.next()? {
                    $($keyword => $name::$variant $({ $($field: Word::read(words.next()?)?),* })?,)*
                    _ => return None,
                };
                words.next().is_none().then_some(read)
            }

            fn written(&self) -> String {
                match self {
                    $($name::$variant $({ $($field),* })? => {
                        [$keyword.to_owned() $($(, $field.written())*)?].join(" ")
                    })*
                }
            }
        }
    };
}

lines! {
    /// When a forward applies.
    Condition {
        "always" Always,
        "busy" Busy,
        "no_answer" NoAnswer,
        "unreachable" Unreachable,
    }
}

lines! {
    /// A habit of a strict carrier. Its trunk has the setting that the habit needs.
    Habit {
        /// It admits only the first node's address.
        "one-source" OneSource,
        /// Its Contact names its second host, which alone takes in-dialog requests.
        "gateway" Gateway,
        /// Its Record-Route names that host.
        "record-route" RecordRoute,
        "user-phone" UserPhone,
        /// It demands [`FROM_DOMAIN`].
        "own-domain" OwnDomain,
        /// It demands a DID in P-Asserted-Identity, and presents the number in From.
        "own-identity" OwnIdentity,
        "session-timer" SessionTimer,
        /// It sends 183 with SDP in place of 180, and `Reason` in each BYE.
        "progress" Progress,
    }
}

pub const FROM_DOMAIN: &str = "pbx.example.net";

lines! {
    /// The codecs of a device that has others than PCMA and PCMU.
    Codecs {
        "pcmu" Pcmu,
        "g722" G722,
        /// Opus, G.722 and PCMA.
        "wideband" Wideband,
    }
}

lines! {
    /// A table of feature codes other than the default one.
    Preset {
        "freepbx" FreePbx,
        "fusionpbx" FusionPbx,
        "3cx" ThreeCx,
    }
}

lines! {
    /// A difference from the default configuration, or from a plain device.
    Setting {
        "forward" Forward { of: Number, when: Condition, to: Target },
        "dnd" Dnd { of: Number },
        "one-call" OneCall { of: Number },
        /// The extension's phones do not register.
        "offline" Offline { of: Number },
        /// The extension, queue or conference records all its calls.
        "record" Record { of: Number },
        /// The members of a group, or the agents of a queue.
        "members" Members { of: Number, are: Vec<Number> },
        "in-turn" InTurn { group: Number },
        "ignore-forwarding" IgnoreForwarding { group: Number },
        /// The call flow answers and plays a prompt before the group rings.
        "greeting" Greeting { group: Number },
        /// The queue or voicemail that gets the calls which the group does not answer. For a resource, it can also be a
        /// group or a menu.
        "overflow" Overflow { group: Number, to: Target },
        /// The call flow first checks the caller, a night mode and a holiday list. A wrong answer hangs up.
        "hours" Hours { of: Number },
        /// The group is a resource of `ring_groups`, and not a list in a `dial` step.
        "ring-group" RingGroup { group: Number },
        /// The numbers of the group, and its resource, have a caller name prefix and a distinctive ring.
        "label" Label { group: Number },
        "ring-all" RingAll { queue: Number },
        /// The target of the menu's key 1.
        "menu-key" MenuKey { menu: Number, to: Target },
        /// The tenant's phones and PBXs dial an account code before each PSTN number.
        "account-codes" AccountCodes { tenant: Tenant },
        /// The caller is on both tenants' blocklists, and nobody calls it.
        "blocked" Blocked { of: Party },
        "limit" Limit { tenant: Tenant, calls: u16 },
        /// The carrier's trunk has `shows: caller`.
        "shows-caller" ShowsCaller { carrier: u16 },
        /// The carrier's proxy answers each INVITE with a 302 to its second host.
        "carrier-redirects" CarrierRedirects { carrier: u16 },
        "habit" Habit { carrier: u16, is: Habit },
        "codecs" Codecs { of: Party, are: Codecs },
        "srtp" Srtp { of: Party },
        "dtmf-info" DtmfInfo { of: Party },
        "dtmf-tones" DtmfTones { of: Party },
        "late-offer" LateOffer { of: Party },
        /// The phone refuses an INVITE with `Replaces`.
        "no-replaces" NoReplaces { of: Party },
        /// The phone or PBX answers each call with a 302.
        "redirects" Redirects { of: Party, to: Target },
        /// The mobile's voicemail answers at once, and sends no DTMF.
        "mailbox" Mailbox { of: Party },
        /// The mobile's carrier forwards its calls to the DID of this number.
        "forwards-back" ForwardsBack { of: Party, to: Number },
        /// The resource rings in turn, and starts after the member that it rang last.
        "rotating" Rotating { group: Number },
        /// The last member of a resource that rings at once has a delay.
        "delayed" Delayed { group: Number },
        "priority" Priority { queue: Number },
        /// The tenant's users dial the feature codes of this preset.
        "codes" Codes { tenant: Tenant, preset: Preset },
        /// The extension that key 0 calls in each mailbox of its tenant.
        "reception" Reception { to: Number },
        /// The extensions have names, so the directory offers them.
        "names" Names { tenant: Tenant },
        /// The shared mailbox has a PIN.
        "mailbox-pin" MailboxPin { tenant: Tenant },
        /// The phone signals over TCP, and listens at its Contact.
        "tcp" Tcp { of: Party },
        "tls" Tls { of: Party },
        "ipv6" Ipv6 { of: Party },
        /// The phone writes numbers, addresses and headers in their rarer forms, and so do its extension's forwards.
        "spelling" Spelling { of: Party },
        /// The tenant's configuration leaves out what has a default.
        "defaults" Defaults { tenant: Tenant },
        /// The phone itself responds to a second call with 486.
        "one-line" OneLine { of: Party },
        "ring-mobile" RingMobile { of: Number },
        /// The queue's `overflow`: an extension, a mailbox, a queue or a number. Its exit key 0 leads there too.
        "queue-overflow" QueueOverflow { queue: Number, to: Target },
    }
}

lines! {
    /// An action of a user or a program. A party acts on the line that it talks on, or else on the one that it holds.
    Action {
        "dial" Dial { by: Party, to: Target },
        "answer" Answer { by: Party },
        "reject" Reject { by: Party },
        /// A 302 for the call that rings.
        "redirect" Redirect { by: Party, to: Target },
        "hangup" HangUp { by: Party },
        "hold" Hold { by: Party },
        "resume" Resume { by: Party },
        "blind-transfer" BlindTransfer { by: Party, to: Target },
        /// `*2`, the number and `#`.
        "dtmf-transfer" DtmfTransfer { by: Party, to: Target },
        /// Joins the held line and the answered second one.
        "attended-transfer" AttendedTransfer { by: Party },
        /// The same while the second line rings.
        "semi-attended-transfer" SemiAttendedTransfer { by: Party },
        /// A blind transfer to the parking slot.
        "park" Park { by: Party },
        "retrieve" Retrieve { by: Party },
        "pickup" PickUp { by: Party, of: Number },
        "group-pickup" GroupPickUp { by: Party },
        "pull" Pull { by: Party },
        /// `*1`.
        "toggle-recording" ToggleRecording { by: Party },
        "monitor" Monitor { by: Party, of: Number },
        /// A key in a menu, for an answer confirmation or for a supervisor's mode.
        "press" Press { by: Party, key: u16 },
        /// 8 in a menu, and then the number of an extension.
        "direct-dial" DirectDial { by: Party, of: Number },
        "api-originate" ApiOriginate { from: Number, to: Target },
        "api-hold" ApiHold { party: Party },
        "api-resume" ApiResume { party: Party },
        "api-mute" ApiMute { party: Party },
        "api-unmute" ApiUnmute { party: Party },
        "api-transfer" ApiTransfer { party: Party, to: Target },
        "api-record" ApiRecord { party: Party },
        "api-pause-recording" ApiPauseRecording { party: Party },
        "api-hangup" ApiHangUp { party: Party },
        "wait" Wait { seconds: u16 },
        /// `*64`, which logs out of the ring groups or in again.
        "toggle-groups" ToggleGroups { by: Party },
        /// Calls this mailbox, and presses 0 during its greeting.
        "dial-reception" DialReception { by: Party, of: Number },
        /// `*411`, the letters of the extension's name, and 1.
        "dial-by-name" DialByName { by: Party, of: Number },
        /// `*98` with the shared mailbox, and then this PIN.
        "mailbox-login" MailboxLogin { by: Party, pin: u16 },
        /// `*67` and the number.
        "dial-withheld" DialWithheld { by: Party, to: Target },
        /// `*69`, which must call this last caller.
        "return-call" ReturnCall { by: Party, to: Target },
        /// Dials a star and this code, such as 41 for DND.
        "toggle" Toggle { by: Party, code: u16 },
        "set-forward" SetForward { by: Party, when: Condition, to: Target },
        "clear-forward" ClearForward { by: Party, when: Condition },
        /// `*40` during a call.
        "handover" Handover { by: Party },
    }
}

lines! {
    /// A node's fault, some milliseconds after a step's action has begun.
    Fault {
        /// `kill -9` of the worker. The node starts again a second later.
        "kill" Kill { node: u16, after_ms: u16 },
        /// The node stays drained until the next fault.
        "drain" Drain { node: u16, after_ms: u16 },
    }
}

impl Action {
    /// The party that acts at its device.
    pub fn user(&self) -> Option<Party> {
        use Action::*;
        match self {
            Dial { by, .. } | Answer { by } | Reject { by } | Redirect { by, .. } | HangUp { by } => {
                Some(*by)
            }
            Hold { by } | Resume { by } | BlindTransfer { by, .. } | DtmfTransfer { by, .. } => Some(*by),
            AttendedTransfer { by } | SemiAttendedTransfer { by } | Park { by } | Retrieve { by } => {
                Some(*by)
            }
            PickUp { by, .. } | GroupPickUp { by } | Pull { by } | ToggleRecording { by } => Some(*by),
            Monitor { by, .. } | Press { by, .. } | DirectDial { by, .. } => Some(*by),
            ToggleGroups { by } | DialReception { by, .. } | DialByName { by, .. } => Some(*by),
            MailboxLogin { by, .. } | DialWithheld { by, .. } | ReturnCall { by, .. } => Some(*by),
            Toggle { by, .. } | SetForward { by, .. } | ClearForward { by, .. } | Handover { by } => {
                Some(*by)
            }
            _ => None,
        }
    }

    /// The party whose call a program controls.
    pub fn controlled(&self) -> Option<Party> {
        use Action::*;
        match self {
            ApiHold { party } | ApiResume { party } | ApiMute { party } | ApiUnmute { party } => Some(*party),
            ApiTransfer { party, .. } | ApiRecord { party } | ApiPauseRecording { party } => Some(*party),
            ApiHangUp { party } => Some(*party),
            _ => None,
        }
    }
}

/// The ring time before a forward on no answer.
pub const FORWARD_AFTER_S: u64 = 20;
pub const AGENT_RING_S: u64 = 15;
pub const MENU_TIMEOUT_S: u64 = 30;

/// The settings of a scenario.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Setup(pub Vec<Setting>);

impl Setup {
    pub fn has(&self, setting: &Setting) -> bool {
        self.0.contains(setting)
    }

    pub fn forward(&self, extension: Number, condition: &Condition) -> Option<Target> {
        self.0.iter().find_map(|setting| match setting {
            Setting::Forward { of, when, to } if *of == extension && when == condition => Some(*to),
            _ => None,
        })
    }

    /// By default, a group has the extensions 02 and 03. The first queue has 02, and the second one 03.
    pub fn members(&self, number: Number) -> Vec<Number> {
        let set = self.0.iter().find_map(|setting| match setting {
            Setting::Members { of, are } if *of == number => Some(are.clone()),
            _ => None,
        });
        let first = tenant_of(number) * 100;
        set.unwrap_or_else(|| match kind_of(number) {
            Kind::Queue => vec![first + 1 + number % 10],
            _ => vec![first + 2, first + 3],
        })
    }

    pub fn overflow(&self, number: Number) -> Option<Target> {
        let applies = |to: Target| {
            self.is_resource(number) || !matches!(to, Target::Internal(of) if kind_of(of) != Kind::Queue)
        };
        self.0.iter().find_map(|setting| match setting {
            Setting::Overflow { group, to } if *group == number && applies(*to) => Some(*to),
            _ => None,
        })
    }

    /// By default, the extension 02.
    pub fn menu_key(&self, number: Number) -> Target {
        let set = self.0.iter().find_map(|setting| match setting {
            Setting::MenuKey { menu, to } if *menu == number => Some(*to),
            _ => None,
        });
        set.unwrap_or(Target::Internal(tenant_of(number) * 100 + 2))
    }

    pub fn wrap_up_s(&self, tenant: Tenant) -> u64 {
        if self.has(&Setting::Defaults { tenant }) { 10 } else { 6 }
    }

    /// The ring time of a group's `dial` step, or of its resource.
    pub fn ring_s(&self, group: Number) -> u64 {
        match self.has(&Setting::Defaults { tenant: tenant_of(group) }) {
            true if self.is_resource(group) => 20,
            true => 60,
            false => 25,
        }
    }

    pub fn limit(&self, of: Tenant) -> Option<u16> {
        self.0.iter().find_map(|setting| match setting {
            Setting::Limit { tenant, calls } if *tenant == of => Some(*calls),
            _ => None,
        })
    }

    pub fn habits(&self, of: u16) -> Vec<Habit> {
        let habits = self.0.iter().filter_map(|setting| match setting {
            Setting::Habit { carrier, is } if *carrier == of => Some(is.clone()),
            _ => None,
        });
        habits.collect()
    }

    pub fn codecs(&self, party: Party) -> Option<Codecs> {
        self.0.iter().find_map(|setting| match setting {
            Setting::Codecs { of, are } if *of == party => Some(are.clone()),
            _ => None,
        })
    }

    /// An extension's phones agree on SRTP, because it is a setting of the extension too.
    pub fn has_srtp(&self, party: Party) -> bool {
        self.has(&Setting::Srtp { of: party.extension().map_or(party, Party::Phone) })
    }

    pub fn redirect(&self, party: Party) -> Option<Target> {
        self.0.iter().find_map(|setting| match setting {
            Setting::Redirects { of, to } if *of == party => Some(*to),
            _ => None,
        })
    }

    pub fn forwards_back(&self, party: Party) -> Option<Number> {
        self.0.iter().find_map(|setting| match setting {
            Setting::ForwardsBack { of, to } if *of == party => Some(*to),
            _ => None,
        })
    }

    pub fn is_offline(&self, party: Party) -> bool {
        party.extension().is_some_and(|of| self.has(&Setting::Offline { of }))
    }
}

/// An action, and a fault that strikes while it is carried out.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Step {
    pub action: Action,
    pub fault: Option<Fault>,
}

impl From<Action> for Step {
    fn from(action: Action) -> Step {
        Step { action, fault: None }
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Scenario {
    pub setup: Setup,
    pub steps: Vec<Step>,
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.action.written())?;
        self.fault.iter().try_for_each(|fault| write!(f, " & {}", fault.written()))
    }
}

impl fmt::Display for Scenario {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.setup.0.iter().try_for_each(|setting| writeln!(f, "{}", setting.written()))?;
        self.steps.iter().try_for_each(|step| writeln!(f, "{step}"))
    }
}

impl FromStr for Scenario {
    type Err = String;

    /// Skips empty lines and those that start with `#`.
    fn from_str(transcript: &str) -> Result<Scenario, String> {
        let mut scenario = Scenario::default();
        for line in
            transcript.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#'))
        {
            match Setting::read(line) {
                Some(setting) => scenario.setup.0.push(setting),
                None => scenario.steps.push(read_step(line).ok_or_else(|| format!("cannot read `{line}`"))?),
            }
        }
        Ok(scenario)
    }
}

fn read_step(line: &str) -> Option<Step> {
    match line.split_once('&') {
        Some((action, fault)) => {
            Some(Step { action: Action::read(action)?, fault: Some(Fault::read(fault)?) })
        }
        None => Action::read(line).map(Step::from),
    }
}
