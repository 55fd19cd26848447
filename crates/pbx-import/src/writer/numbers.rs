//! Reads numbers as the source's users dial them, resolves destinations, and writes DIDs.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use tandem_state::config::{CodeTable, DialRules, Feature};
use tandem_state::{e164, emergency};

use super::draft::List;
use super::flows::Flow;
use super::{Writer, hash, line, sentence};
use crate::model::{DialRule, Did, Pbx, Target};
use crate::pattern::Pattern;
use crate::report::Item;

/// The calling codes of countries that dial no national prefix.
const WITHOUT_PREFIX: &str = "30 34 39 45 47 48 52 56 65 216 230 350 351 352 354 356 357 371 372 376 377 378 420 \
    502 503 504 505 506 507 852 853 965 968 973 974";
/// A longer number is too long to be a national one in a country without a national prefix.
const NATIONAL_DIGITS_MAX: usize = 10;

/// A destination that exists in Tandem.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Place {
    End,
    /// A resource, with the key by which a number's `to` names its kind, such as `ring_group`.
    Own(&'static str, String),
    /// An E.164 number, or a short number that a dial rule sends to a trunk.
    Outside(String),
    Login(String),
    Fax(String),
    Directory,
}

/// How the source's numbers become E.164.
pub(super) struct Plan<'a> {
    pub(super) rules: Option<DialRules>,
    outbound: &'a [DialRule],
    carrier_numbers: &'a BTreeSet<String>,
}

impl Plan<'_> {
    pub(super) fn of(pbx: &Pbx) -> Plan<'_> {
        let (international, national) = match pbx.country.as_str() {
            "1" => ("011", "1"),
            "7" | "375" => ("810", "8"),
            "36" => ("00", "06"),
            "61" => ("0011", "0"),
            "65" | "852" => ("001", ""),
            "66" | "82" => ("001", "0"),
            "81" => ("010", "0"),
            code if WITHOUT_PREFIX.split(' ').any(|known| known == code) => ("00", ""),
            _ => ("00", "0"),
        };
        let (country, international, national) = (pbx.country.clone(), international.into(), national.into());
        let rules =
            DialRules { country, international, national, emergency: Vec::new(), service_numbers: None };
        let mut plan = Plan {
            rules: Some(rules).filter(|_| !pbx.country.is_empty()),
            outbound: &pbx.dial_rules,
            carrier_numbers: &pbx.carrier_numbers,
        };
        // A list replaces the country's numbers, so it is written only if the source has further ones.
        let sent =
            pbx.dial_rules.iter().filter(|rule| rule.emergency).filter_map(|rule| sent(rule, &rule.pattern));
        let further: Vec<String> =
            sent.filter(|number| is_digits(number, 8) && !plan.is_emergency(number)).collect();
        if let Some(rules) = plan.rules.as_mut().filter(|_| !further.is_empty()) {
            let is_free = |number: &&str| pbx.extensions.iter().all(|one| one.number != *number);
            let mut all: Vec<String> =
                emergency::numbers::of_rules(rules).filter(is_free).map(str::to_owned).collect();
            further.into_iter().for_each(|number| all.extend((!all.contains(&number)).then_some(number)));
            all.truncate(16);
            rules.emergency = all;
        }
        plan
    }

    pub(super) fn is_emergency(&self, number: &str) -> bool {
        self.rules.iter().flat_map(emergency::numbers::of_rules).any(|known| known == number)
    }

    /// Whether these digits are a calling code and a number, without a prefix.
    pub(super) fn lacks_only_plus(&self, digits: &str) -> bool {
        let Some(rules) = self.rules.as_ref().filter(|_| !digits.starts_with('+')) else { return false };
        let shortest =
            if rules.national.is_empty() { rules.country.len() + 8 } else { NATIONAL_DIGITS_MAX + 1 };
        let is_prefixed = |prefix: &str| !prefix.is_empty() && digits.starts_with(prefix);
        let is_own = digits.starts_with(&rules.country) && digits.len() >= shortest.max(NATIONAL_DIGITS_MAX);
        let is_foreign =
            digits.len() > NATIONAL_DIGITS_MAX && !is_prefixed(&rules.national) && !digits.starts_with('0');
        (is_own || is_foreign) && !is_prefixed(&rules.international)
    }

    /// The E.164 form of a number that is written with a prefix or a calling code.
    pub(super) fn public(&self, written: &str) -> Option<String> {
        let number = plain(written);
        let number = if self.lacks_only_plus(&number) { format!("+{number}") } else { number };
        let number = e164(self.rules.as_ref(), &number)?;
        (number.len() > 7 && number.strip_prefix('+').is_some_and(|digits| is_digits(digits, 15)))
            .then_some(number)
    }

    /// The E.164 form of a DID or a caller ID, which carriers also send without any prefix.
    pub(super) fn did(&self, written: &str) -> Option<String> {
        let number = plain(written);
        self.public(&number).or_else(|| match &self.rules {
            Some(rules) if number.len() >= 8 => self.public(&format!("+{}{number}", rules.country)),
            None if number.len() > NATIONAL_DIGITS_MAX && !number.starts_with('0') => {
                self.public(&format!("+{number}"))
            }
            _ => None,
        })
    }

    /// Whether [`Plan::did`] has added a calling code or dropped a zero without a prefix that says so.
    pub(super) fn is_guess(&self, written: &str, number: &str) -> bool {
        let digits = plain(written);
        let has_odd_zero = |rules: &DialRules| {
            rules.national.is_empty() && digits.starts_with('0') && !digits.starts_with(&rules.international)
        };
        self.public(written).is_none()
            || (self.rules.as_ref().is_some_and(has_odd_zero) && !number.ends_with(&digits))
    }

    /// A pattern for callers.
    pub(super) fn caller(&self, written: &str) -> String {
        let is_number = !written.ends_with('*') && written != "anonymous";
        self.did(written).filter(|_| is_number).unwrap_or_else(|| plain(written))
    }

    /// Where the source's outbound routes sent a dialled number.
    fn outside(&self, dialled: &str) -> Option<String> {
        if self.carrier_numbers.contains(dialled) {
            return self.public(dialled);
        }
        let rule =
            self.outbound.iter().find(|rule| !rule.bars && Pattern::new(&rule.pattern).matches(dialled));
        let routed = rule.and_then(|rule| self.public(&sent(rule, dialled)?));
        routed.or_else(|| self.public(dialled)).or_else(|| rule.map(|_| dialled.to_owned()))
    }
}

/// The digits that a rule sends to the trunk.
pub(super) fn sent(rule: &DialRule, dialled: &str) -> Option<String> {
    Some(format!("{}{}", rule.prepend, dialled.get(rule.strip..)?))
}

fn plain(written: &str) -> String {
    written.replace([' ', '-', '(', ')', '.', '/'], "")
}

pub(super) fn is_digits(text: &str, most: usize) -> bool {
    (1..=most).contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_digit())
}

impl Writer<'_> {
    /// Finds a destination. One that leads nowhere is noted at `item`, and ends the call.
    pub(super) fn resolve(&self, item: Item, target: &Target) -> Place {
        let mailbox = |number: &String| self.mailboxes.get(number).cloned();
        let (found, what) = match target {
            Target::None => return Place::End,
            Target::Directory => return Place::Directory,
            Target::MailboxLogin(number) => return Place::Login(mailbox(number).unwrap_or_default()),
            Target::Number(number) => (self.dialled(number), number),
            Target::Route(id) => (self.routes.get(id.as_str()).cloned(), id),
            Target::Mailbox(number) => (mailbox(number).map(|number| Place::Own("mailbox", number)), number),
            Target::Fax(number) => (mailbox(number).map(Place::Fax), number),
            Target::Unknown(text) => {
                self.note(
                    item,
                    format!("The destination `{}` has no equivalent, and is left out.", line(text, 100)),
                );
                return Place::End;
            }
        };
        found.unwrap_or_else(|| {
            self.note(
                item,
                format!("The destination `{}` does not exist, and is left out.", line(what, 100)),
            );
            Place::End
        })
    }

    pub(super) fn dialled(&self, written: &str) -> Option<Place> {
        let number = plain(written);
        if let Some(place) = self.numbers.get(&number) {
            return Some(place.clone());
        }
        match self.feature(&number) {
            Some((Feature::LeaveVoicemail, rest)) => {
                return self.mailboxes.get(rest).map(|number| Place::Own("mailbox", number.clone()));
            }
            Some((Feature::Voicemail | Feature::MailboxLogin, rest)) => {
                return Some(Place::Login(self.mailboxes.get(rest).cloned().unwrap_or_default()));
            }
            Some((Feature::Directory, _)) => return Some(Place::Directory),
            _ => {}
        }
        self.plan.outside(&number).map(Place::Outside)
    }

    pub(super) fn feature<'k>(&self, keys: &'k str) -> Option<(Feature, &'k str)> {
        let state = self.draft.state();
        CodeTable::of(state, state.tenant_by_name(&self.pbx.tenant)?.0).find(keys)
    }

    /// The place as the `to` of a number. One that a number cannot name gets a call flow.
    pub(super) fn route_to(&mut self, item: Item, place: &Place) -> Value {
        if let Place::Own(kind, name) = place {
            return json!({*kind: name});
        }
        let name = match place {
            Place::Outside(number) => format!("to-{}", super::slug(number)),
            Place::Login(number) => super::slug(&format!("to-voicemail-login-{number}")),
            Place::Fax(number) => format!("to-fax-{number}"),
            Place::Directory => "to-directory".to_owned(),
            Place::End | Place::Own(..) => "to-hangup".to_owned(),
        };
        if !self.draft.has(List::Flows, &name) {
            let mut flow = Flow::new(&name);
            let start = flow.step_for(place);
            self.put_flow(item, flow, &start, "");
        }
        json!({"flow": name})
    }

    /// The place as a number to dial. One without a number gets an internal number that is derived from its name.
    pub(super) fn number_of(&mut self, item: Item, place: &Place) -> String {
        match place {
            Place::End => return String::new(),
            Place::Own("extension", number) | Place::Outside(number) => return number.clone(),
            _ => {}
        }
        let own = self.numbers.iter().find(|(number, known)| *known == place && !number.starts_with('+'));
        if let Some((number, _)) = own {
            return number.clone();
        }
        let to = self.route_to(item, place);
        let digits: String =
            hash(to.to_string()).bytes().take(10).map(|byte| char::from(b'0' + byte % 10)).collect();
        // Fifteen digits are more than any number that people dial.
        let number = format!("99999{digits}");
        match self.try_create(item, List::Numbers, json!({"number": number, "to": to}), json!({})) {
            Ok(_) => {
                self.note(item, format!("A destination without a number gets the internal number {number}."));
                self.numbers.insert(number.clone(), place.clone());
                number
            }
            Err(why) => {
                self.note(item, format!("A forward is not taken: {why}."));
                String::new()
            }
        }
    }

    /// Writes an internal number that `self.numbers` may hold already.
    pub(super) fn write_number(&mut self, item: Item, number: &str, place: &Place) {
        let to = self.route_to(item, place);
        let created = match is_digits(number, 15) {
            true => self.try_create(item, List::Numbers, json!({"number": number, "to": to}), json!({})),
            false => Err("an internal number has 1 to 15 digits".to_owned()),
        };
        if let Err(why) = created {
            self.note(item, format!("Phones cannot dial its number {}: {why}.", line(number, 40)));
            if !self.draft.has(List::Numbers, number) && self.numbers.get(number) == Some(place) {
                self.numbers.remove(number);
            }
        }
    }

    pub(super) fn write_dids(&mut self) {
        let mut by_number: BTreeMap<String, Vec<&Did>> = BTreeMap::new();
        for did in &self.pbx.dids {
            let Some(number) = self.plan.did(&did.number) else {
                let why = match (did.number.is_empty(), self.plan.rules.is_some()) {
                    (true, _) => "It takes any number, and Tandem routes only the DIDs that it knows.",
                    (_, true) => {
                        "It is not a complete phone number. Add the whole DID to the tenant's numbers."
                    }
                    (_, false) => "It is not an E.164 number. If it is a national one, give --country.",
                };
                self.report.reject(did.item, why);
                continue;
            };
            if self.plan.is_guess(&did.number, &number) {
                self.note(did.item, format!("It lacks the country's usual prefix, and is read as {number}."));
            }
            by_number.entry(number).or_default().push(did);
        }
        by_number.into_iter().for_each(|(number, dids)| self.write_did(&number, dids));
    }

    fn write_did(&mut self, number: &str, mut dids: Vec<&Did>) {
        let mut seen = BTreeSet::new();
        dids.retain(|did| {
            let is_new = seen.insert(self.plan.caller(&did.caller));
            if !is_new {
                self.report.reject(did.item, "An earlier route has the same number and caller.");
            }
            is_new
        });
        let general = dids.iter().find(|did| did.caller.is_empty());
        let Some(main) = general.or(dids.first()).copied() else { return };
        let mut place = general.map_or(Place::End, |did| self.resolve(did.item, &did.to));
        if dids.len() > usize::from(general.is_some()) {
            let mut flow = Flow::new(&self.names.new_name(List::Flows, &format!("callers-{number}"), number));
            let (mut groups, mut then) = (serde_json::Map::new(), vec![("other".to_owned(), place)]);
            for (nth, did) in dids.iter().filter(|did| !did.caller.is_empty()).enumerate() {
                groups.insert(format!("callers-{nth}"), json!([self.plan.caller(&did.caller)]));
                then.push((format!("callers-{nth}"), self.resolve(did.item, &did.to)));
                if (&did.name_prefix, &did.alert_info) != (&main.name_prefix, &main.alert_info) {
                    self.note(
                        did.item,
                        "It has the name prefix and the ring tone of the number's other callers.",
                    );
                }
            }
            flow.add("start", json!({"caller": {"groups": groups}}), &then);
            place = Place::Own("flow", flow.name().to_owned());
            if !self.put_flow(main.item, flow, "start", "") {
                place = then.swap_remove(0).1;
                let by_caller = dids.iter().filter(|did| !did.caller.is_empty());
                by_caller.for_each(|did| {
                    self.report.reject(did.item, "Tandem refuses the number's routes by caller.")
                });
            }
        }
        let required = json!({"number": number, "to": self.route_to(main.item, &place)});
        match self.try_create(main.item, List::Numbers, required, labels(&main.name_prefix, &main.alert_info))
        {
            Ok(target) => {
                dids.iter().for_each(|did| self.take(did.item, target.clone()));
                self.numbers.insert(number.to_owned(), place);
            }
            Err(why) => dids.iter().for_each(|did| self.report.reject(did.item, sentence(&why))),
        }
    }
}

/// The fields that mark a call. An empty text clears one at a later load.
pub(super) fn labels(prefix: &str, alert_info: &str) -> Value {
    json!({"caller_name_prefix": prefix, "alert_info": alert_info.trim()})
}
