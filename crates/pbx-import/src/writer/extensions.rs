//! Writes extensions with their logins, forwards and follow-me, and mailboxes.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value, json};
use tandem_state::config::{self, PlainPassword, Resource, ResourceEnv, VOICEMAIL};

use super::draft::{Draft, List, Offline};
use super::numbers::{Place, is_digits};
use super::{Writer, line, set, slug};
use crate::model::{Blocked, Extension, Login, Mailbox, Target};

/// Whether Tandem would refuse it as a new password.
fn is_weak(login: &Login) -> bool {
    let password = PlainPassword(Some(login.password.clone()));
    let mut extension = config::Extension { number: login.username.clone(), password, ..Default::default() };
    extension.complete(None, "", &Offline).is_err()
}

impl Writer<'_> {
    /// All extensions exist before any gets a login, so that no login takes the number of a later extension.
    pub(super) fn write_extensions(&mut self) {
        let (mut written, mut groups) = (Vec::new(), BTreeMap::new());
        for extension in &self.pbx.extensions {
            let Extension { item, number, pickup_group, .. } = extension;
            let first = *groups.entry(slug(pickup_group)).or_insert(pickup_group);
            if first != pickup_group && !pickup_group.is_empty() {
                self.note(*item, format!("Its pickup group is merged with `{}`.", line(first, 40)));
            }
            let is_own = |login: &&Login| {
                login.username == *number && [&self.pbx.domain, ""].contains(&login.realm.as_str())
            };
            let usable =
                extension.logins.iter().filter(|one| !one.password.is_empty() || !one.md5.is_empty());
            let (own, further): (Vec<&Login>, Vec<&Login>) = usable.partition(is_own);
            // `auth: md5` without an MD5 digest tells the list of missing phones that none can register.
            let unknown =
                || json!({"sha256": Offline.digests(number, &self.pbx.domain, &self.options.seed).sha256});
            let digest = own.first().map_or_else(unknown, |login| self.digest(login, true));
            if own.iter().any(|login| self.digest(login, true) != digest) {
                self.note(*item, "Its user name has several passwords, and only the first is taken.");
            }
            let optional = json!({
                "name": self.label(*item, &extension.name, 128),
                // Older phones fail if a challenge also offers SHA-256.
                "auth": "md5",
                // The empty list removes the logins of an earlier load.
                "logins": [],
                "group": slug(&extension.pickup_group),
                "do_not_disturb": extension.do_not_disturb,
                "one_call": extension.no_call_waiting,
                "srtp": extension.srtp,
                "unlisted": extension.unlisted,
                "record": extension.record.then_some("always"),
            });
            if self.create(
                *item,
                List::Extensions,
                json!({"number": number, "password_digest": digest}),
                optional,
            ) {
                if self.plan.is_emergency(number) {
                    self.note(*item, "Its number is also an emergency number. Renumber it.");
                }
                self.numbers.insert(number.clone(), Place::Own("extension", number.clone()));
                self.mailboxes.insert(number.clone(), number.clone());
                written.push((extension, own.first().copied(), further));
            }
        }
        for (extension, own, further) in written {
            self.write_logins(extension, own, further);
            let place = Place::Own("extension", extension.number.clone());
            for alias in &extension.aliases {
                self.numbers.entry(alias.clone()).or_insert_with(|| place.clone());
                self.write_number(extension.item, alias, &place);
            }
        }
    }

    fn digest(&self, login: &Login, with_sha256: bool) -> Value {
        let realm = if login.realm.is_empty() { &self.pbx.domain } else { &login.realm };
        let digests = Offline.digests(&login.username, realm, &login.password);
        match (login.password.is_empty(), with_sha256) {
            (true, _) => json!({"md5": login.md5.to_ascii_lowercase()}),
            (false, true) => json!(digests),
            (false, false) => json!({"md5": digests.md5}),
        }
    }

    fn write_logins(&mut self, extension: &Extension, own: Option<&Login>, mut further: Vec<&Login>) {
        let mut seen = BTreeSet::new();
        further.retain(|login| seen.insert((&login.username, &login.realm, &login.password, &login.md5)));
        let (item, number) = (extension.item, &extension.number);
        let mut logins: Vec<Value> = Vec::new();
        let put = |draft: &mut Draft, logins: &[Value]| {
            let mut fields = json!({"number": number, "logins": logins});
            if own.is_none() {
                set(&mut fields, "password", json!(""));
                set(&mut fields, "password_digest", Value::Null);
            }
            draft.put(List::Extensions, fields)
        };
        for login in &further {
            let mut entry = json!({"username": login.username, "password_digest": self.digest(login, false)});
            super::set_text(&mut entry, "realm", &login.realm);
            logins.push(entry);
            if let Err(why) = put(self.draft, &logins) {
                logins.pop();
                let name = line(&login.username, 128);
                self.note(item, format!("The login `{name}` is not taken: {why}."));
                self.warn(&format!(
                    "the phone with the login {name} at {} cannot register: {why}",
                    self.pbx.domain
                ));
            }
        }
        if own.is_none() && logins.is_empty() {
            self.note(item, "It has no login with a password, so no phone can register until you set one.");
            self.tenant.without_login.push(number.clone());
        }
        let weak =
            own.into_iter().chain(further).filter(|login| !login.password.is_empty() && is_weak(login));
        self.weak_logins.extend(weak.map(|login| line(&login.username, 128)));
    }

    pub(super) fn write_mailboxes(&mut self) {
        let mut seen = BTreeSet::new();
        let route_numbers: BTreeSet<&String> =
            self.pbx.routes.iter().flat_map(|route| &route.numbers).collect();
        for mailbox in &self.pbx.mailboxes {
            let Mailbox { item, number, .. } = mailbox;
            if !seen.insert(number) {
                self.report.reject(*item, "Another mailbox has the same number.");
                continue;
            }
            let (mut emails, mut own) = (mailbox.emails.clone(), number.clone());
            emails.retain(|email| !email.is_empty());
            if let Some(Place::Own("extension", extension)) = self.numbers.get(number) {
                own.clone_from(extension);
                let first = if emails.is_empty() { String::new() } else { emails.remove(0) };
                let voicemail =
                    json!({"emails": emails, "away": mailbox.away, "reception": mailbox.reception});
                let fields = json!({"email": first, "pin": mailbox.pin, "voicemail": voicemail});
                self.update(*item, List::Extensions, json!({"number": own}), fields);
                self.take(*item, format!("mailbox of extension {own}"));
            } else {
                // The sources let a ring group or a menu have a mailbox of the same number.
                if route_numbers.contains(number) && is_digits(number, 11) {
                    own = format!("9999{number}");
                    self.note(*item, format!("Its number is in use, so it has the number {own}."));
                }
                let members =
                    mailbox.members.iter().filter_map(|member| self.extension(*item, "member", member));
                let fields = json!({
                    "name": self.label(*item, &mailbox.name, 128),
                    "pin": mailbox.pin,
                    "members": members.collect::<BTreeSet<String>>(),
                    "emails": emails,
                    "reception": mailbox.reception,
                    "away": mailbox.away,
                });
                if !self.create(*item, List::Mailboxes, json!({"number": own}), fields) {
                    let parts = mailbox
                        .greetings
                        .iter()
                        .map(|one| one.item)
                        .chain(mailbox.messages.iter().map(|one| one.item));
                    parts
                        .filter(|part| part != item)
                        .for_each(|part| self.report.reject(part, "Its mailbox is not taken."));
                    continue;
                }
                self.numbers.insert(own.clone(), Place::Own("mailbox", own.clone()));
            }
            self.mailboxes.insert(number.clone(), own.clone());
            self.write_mailbox_audio(mailbox, &own);
        }
    }

    /// The settings that name other resources.
    pub(super) fn write_extension_settings(&mut self) {
        let pbx = self.pbx;
        let with_voicemail: BTreeSet<String> =
            pbx.mailboxes.iter().filter_map(|one| self.mailboxes.get(&one.number).cloned()).collect();
        let mut blocked: BTreeMap<&str, Vec<&Blocked>> = BTreeMap::new();
        let personal = pbx.blocklist.iter().filter(|one| !one.extension.is_empty());
        personal.for_each(|one| blocked.entry(&one.extension).or_default().push(one));
        let (mut seen, mut permissions) = (BTreeSet::new(), self.permissions());
        for extension in &pbx.extensions {
            let Extension { item, number, .. } = extension;
            if !self.draft.has(List::Extensions, number) || !seen.insert(number) {
                continue;
            }
            let caller_id = self.plan.did(&extension.caller_id).unwrap_or_default();
            if caller_id.is_empty() && ![number.as_str(), ""].contains(&extension.caller_id.as_str()) {
                self.note(*item, "Its caller ID is not a complete phone number, and is left out.");
            }
            let mobile = self.plan.did(&extension.mobile).unwrap_or_default();
            if mobile.is_empty() && !extension.mobile.is_empty() {
                self.note(*item, "Its mobile number is not a complete phone number, and is left out.");
            }
            for (what, written, read) in [
                ("caller ID", &extension.caller_id, &caller_id),
                ("mobile number", &extension.mobile, &mobile),
            ] {
                if !read.is_empty() && self.plan.is_guess(written, read) {
                    self.note(
                        *item,
                        format!("Its {what} lacks the country's usual prefix, and is read as {read}."),
                    );
                }
            }
            let mut speed_dials = Map::new();
            for (key, to) in &extension.speed_dials {
                let to = self.number_of(*item, &self.resolve(*item, &Target::Number(to.clone())));
                speed_dials.extend((!to.is_empty()).then(|| (key.clone(), json!(to))));
            }
            let blocked = blocked.remove(number.as_str()).unwrap_or_default();
            let callers: Vec<String> = blocked.iter().map(|one| self.plan.caller(&one.caller)).collect();
            let (allow, call_barring) = permissions.remove(number.as_str()).unwrap_or_default();
            let fields = json!({
                "caller_id": caller_id,
                "mobile": mobile,
                "allow": allow,
                "call_barring": call_barring,
                "forward": self.forward(extension, with_voicemail.contains(number) && !extension.has_all_forwards),
                "speed_dials": speed_dials,
                "refuses": callers.iter().collect::<BTreeSet<&String>>(),
            });
            let refused = self.update(*item, List::Extensions, json!({"number": number}), fields);
            for (one, caller) in blocked.into_iter().zip(&callers) {
                match refused.iter().find(|refused| refused.field == "refuses" && refused.entry == *caller) {
                    Some(refused) => self.report.reject(one.item, super::sentence(&refused.why)),
                    None => self.take(one.item, format!("blocked callers of extension {number}")),
                }
            }
        }
        blocked
            .into_values()
            .flatten()
            .for_each(|one| self.report.reject(one.item, "Its extension is not taken."));
    }

    fn forward(&mut self, extension: &Extension, has_voicemail: bool) -> Value {
        let (item, own) = (extension.item, Place::Own("mailbox", extension.number.clone()));
        let or_voicemail = |target| match self.resolve(item, target) {
            Place::End if has_voicemail => own.clone(),
            place => place,
        };
        let [busy, no_answer, unreachable] =
            [&extension.forward_busy, &extension.forward_no_answer, &extension.forward_unreachable]
                .map(or_voicemail);
        let mut always = self.resolve(item, &extension.forward_always);
        if let Some(group) = &extension.follow_me {
            let id = format!("follow-me-{}", extension.number);
            let name = self.names.new_name(List::Flows, &id, &id);
            let title = json!({"display_name": format!("Follow-me of {}", extension.number)});
            match self.try_create(item, List::RingGroups, json!({"name": name}), title) {
                Ok(_) => {
                    let overflow =
                        Some(self.resolve(item, &group.overflow)).filter(|place| *place != Place::End);
                    let overflow = overflow.unwrap_or_else(|| no_answer.clone());
                    let is_own = overflow == Place::Own("extension", extension.number.clone());
                    self.fill_group(item, &name, group, if is_own { &no_answer } else { &overflow });
                    // The extension's own forward leads here, so its phones would never ring otherwise.
                    self.update(
                        item,
                        List::RingGroups,
                        json!({"name": name}),
                        json!({"ignore_forwarding": true}),
                    );
                    self.note(
                        item,
                        format!("Its follow-me is the ring group {name}, to which it forwards all calls."),
                    );
                    always = if always == Place::End { Place::Own("ring_group", name) } else { always };
                }
                Err(why) => self.note(item, format!("Its follow-me is not taken: {why}.")),
            }
        }
        let mut forward = json!({});
        for (when, place) in
            [("always", always), ("busy", busy), ("no_answer", no_answer), ("unreachable", unreachable)]
        {
            let to = if place == own { VOICEMAIL.to_owned() } else { self.number_of(item, &place) };
            super::set_text(&mut forward, when, &to);
        }
        if forward.get("no_answer").is_some() && extension.ring.is_some() {
            set(&mut forward, "after", self.seconds(item, "ring time", extension.ring, 5..=120));
        }
        if forward == json!({}) { Value::Null } else { forward }
    }
}
