//! Turns people into changes of the configuration, and finds every fault of each person.

use std::collections::BTreeSet;

use tandem_api_core::config_edge::HostEnv;
use tandem_api_core::guards;
use tandem_api_core::problem::Problem;
use tandem_api_core::refusal_text::render;
use tandem_api_core::session::Session;
use tandem_api_core::views::tenants::people::{AddedPersonView, NewPerson};
use tandem_sheets::{people, phones};
use tandem_state::bounds::{DISPLAY_NAME_MAX, truncate};
use tandem_state::config::{
    ConfigChange, Device, Extension, Forward, Location, Number, NumberTarget, PlainPassword, Resource,
    ResourceEnv, SharedMailbox, Tenant, User, VOICEMAIL, ValidationError, check_email,
};
use tandem_state::names::fold;
use tandem_state::{Message, Refusal, TenantId, e164, message};

use super::memberships::Memberships;

/// The most bytes of a value that a fault quotes.
const QUOTED_BYTES_MAX: usize = 80;

/// An invalid value of a person.
#[derive(Debug)]
pub(super) struct Fault {
    pub(super) field: &'static str,
    value: String,
    /// Continues a sentence that starts with the field and the value.
    why: Message,
}

impl Fault {
    fn new(field: &'static str, value: &str, why: impl Into<Message>) -> Fault {
        Fault { field, value: truncate(value, QUOTED_BYTES_MAX).to_owned(), why: why.into() }
    }
}

impl From<ValidationError> for Fault {
    fn from(ValidationError { field, why }: ValidationError) -> Fault {
        Fault::new(field, "", render(&why))
    }
}

impl Fault {
    /// The whole sentence.
    pub(super) fn message(&self) -> Message {
        let noun = match self.field {
            "email" => "e-mail address",
            "mac" => "MAC address",
            "did" => "DID",
            other => other,
        };
        let value = if self.value.is_empty() { String::new() } else { format!("{:?} ", self.value) };
        let why = self.why.clone().with("setting", &self.field).with("cell", &self.value);
        why.between(&format!("the {noun} {value}"), "")
    }
}

/// The changes that add some people.
#[derive(Debug, Default)]
pub(super) struct Plan {
    pub(super) changes: Vec<ConfigChange>,
    pub(super) people: Vec<AddedPersonView>,
}

pub(super) struct Planner<'a> {
    session: &'a Session,
    id: TenantId,
    tenant: &'a Tenant,
    /// The fields and values that only one person can have.
    taken: BTreeSet<(&'static str, String)>,
    plan: Plan,
    memberships: Memberships,
}

impl<'a> Planner<'a> {
    pub(super) fn new(session: &'a Session, name: &str) -> Result<Planner<'a>, Problem> {
        let (id, tenant) = session.tenant(name)?;
        Ok(Planner {
            session,
            id,
            tenant,
            taken: BTreeSet::new(),
            plan: Plan::default(),
            memberships: Memberships::default(),
        })
    }

    /// Adds a person, and returns the faults. A plan with any fault must not be finished.
    pub(super) fn add(&mut self, person: &NewPerson) -> Vec<Fault> {
        let mut added = AddedPersonView {
            extension: person.extension.trim().to_owned(),
            name: person.name.trim().to_owned(),
            email: User::normalize_key(person.email.trim()),
            ..AddedPersonView::default()
        };
        let location = self.location(person.location.trim());
        let named = location.as_ref().ok().copied().flatten();
        added.location = named.map(|one| one.label().to_owned()).unwrap_or_default();
        // The extension comes first, because the others refer to it.
        let results = [
            self.extension(&mut added, named, person.mobile.trim()),
            check_name(&added.name),
            self.user(&mut added, person),
            self.device(&mut added, person),
            self.did(&mut added, person.did.trim()),
            location.map(drop),
        ];
        self.memberships.add(&self.session.view, self.id, person, &mut added);
        self.plan.people.push(added);
        results.into_iter().filter_map(Result::err).collect()
    }

    /// Fails if the people together exceed a limit.
    pub(super) fn finish(mut self) -> Result<(TenantId, Plan), Problem> {
        self.plan.changes.extend(self.memberships.changes(&self.tenant.name));
        self.session.view.check_changes(self.plan.changes.iter())?;
        Ok((self.id, self.plan))
    }

    fn take(&mut self, field: &'static str, value: &str) -> Result<(), Fault> {
        match self.taken.insert((field, value.to_owned())) {
            true => Ok(()),
            false => Err(Fault::new(field, value, message!(repeated_row, "is also in an earlier row"))),
        }
    }

    /// Tries a change that refers to nothing else of the plan.
    fn check(&self, field: &'static str, value: &str, change: &ConfigChange) -> Result<(), Fault> {
        let refused =
            |problem: Problem| Fault::new(field, value, problem.message().between("is refused: ", ""));
        if !self.session.is_operator() {
            guards::check_change(self.session, change).map_err(refused)?;
        }
        self.session.view.check_changes(std::iter::once(change)).map_err(|refusal| match refusal {
            // The refusal names the other tenant.
            Refusal::Taken { .. } | Refusal::Exists(_) => {
                Fault::new(field, value, message!(taken, "is already in use"))
            }
            Refusal::Invalid { why, .. } => Fault::new(field, value, render(&why)),
            other => refused(other.into()),
        })
    }

    fn location(&self, written: &str) -> Result<Option<&'a Location>, Fault> {
        if written.is_empty() {
            return Ok(None);
        }
        let (session, wanted): (&'a Session, String) = (self.session, fold(written));
        let mut all = session.view.all_of::<Location>(self.id);
        let found = all.find(|one| fold(&one.name) == wanted || fold(one.label()) == wanted);
        found.map(Some).ok_or_else(|| {
            Fault::new("location", written, message!(not_found, "does not exist; add it first"))
        })
    }

    fn extension(
        &mut self,
        added: &mut AddedPersonView,
        location: Option<&Location>,
        mobile: &str,
    ) -> Result<(), Fault> {
        let (session, number) = (self.session, added.extension.clone());
        if number.is_empty() {
            return Err(Fault::new("extension", "", message!(required, "is missing")));
        }
        self.take("extension", &number)?;
        if tandem_state::emergency::numbers::is_reserved(&session.view, self.id, &number) {
            return Err(Fault::new(
                "extension",
                &number,
                message!(emergency_number, "is an emergency number"),
            ));
        }
        if session.view.find::<SharedMailbox>(self.id, &number).is_some() {
            return Err(Fault::new(
                "extension",
                &number,
                message!(is_shared_mailbox, "is the number of a shared mailbox"),
            ));
        }
        let former = session.view.extension(self.id, &number);
        if let Some(owner) = former.and_then(|former| self.other_owner(former, added)) {
            return Err(Fault::new("extension", &number, message!(belongs_to(owner), "belongs to {owner}")));
        }
        added.new_extension = former.is_none();
        let mut extension = former.cloned().unwrap_or_else(|| new_extension(&number));
        extension.complete(former, &self.tenant.domain, &HostEnv)?;
        self.check("extension", &number, &ConfigChange::put(&self.tenant.name, extension.clone()))?;
        extension.name.clone_from(&added.name);
        if extension.email.is_empty() {
            extension.email.clone_from(&added.email);
        }
        // Files had this column before it was read, so a bad value is no fault.
        if extension.mobile.is_empty() && extension.pbx.is_none() && !mobile.is_empty() {
            let number = e164(self.tenant.dial_rules.as_ref(), &without_punctuation(mobile));
            let with = |mobile: &String| {
                ConfigChange::put(
                    &self.tenant.name,
                    Extension { mobile: mobile.clone(), ..extension.clone() },
                )
            };
            match number.filter(|number| self.check("mobile", mobile, &with(number)).is_ok()) {
                Some(number) => extension.mobile = number,
                None => added
                    .note(message!(mobile_left_out, "has a mobile number that is not valid, and gets none")),
            }
        }
        if let Some(location) = location {
            extension.location = Some(location.name.clone());
        }
        self.plan.changes.push(ConfigChange::put(&self.tenant.name, extension));
        Ok(())
    }

    /// The owner of an existing extension. `None` if it is free, or is this person's.
    fn other_owner(&self, former: &Extension, person: &AddedPersonView) -> Option<String> {
        let users = self.session.view.all_of::<User>(self.id);
        let users: Vec<&User> =
            users.filter(|user| user.extension.as_ref() == Some(&former.number)).collect();
        let has_address = !person.email.is_empty() && former.email.eq_ignore_ascii_case(&person.email);
        let is_unnamed = former.name.is_empty() && former.email.is_empty();
        let is_own = has_address || is_unnamed || fold(&former.name) == fold(&person.name);
        match users.first() {
            _ if former.pbx.is_some() => Some("a PBX".to_owned()),
            _ if users.iter().any(|user| user.email == person.email) => None,
            Some(user) => Some(user.email.clone()),
            None if is_own => None,
            None => Some(if former.name.is_empty() { former.email.clone() } else { former.name.clone() }),
        }
    }

    fn user(&mut self, added: &mut AddedPersonView, person: &NewPerson) -> Result<(), Fault> {
        let (session, email) = (self.session, added.email.clone());
        if email.is_empty() {
            added.note(message!(no_login, "has no e-mail address, and gets no login"));
            return Ok(());
        }
        check_email("email", &email)
            .map_err(|_| Fault::new("email", &email, message!(invalid, "is not valid")))?;
        self.take("email", &email)?;
        let former = session.view.find::<User>(self.id, &email);
        if let Some(other) =
            former.and_then(|user| user.extension.as_ref()).filter(|own| **own != added.extension)
        {
            return Err(Fault::new(
                "email",
                &email,
                message!(belongs_to(owner = other), "belongs to the user of extension {other}"),
            ));
        }
        added.new_user = former.is_none();
        let user = former.cloned().map_or_else(|| self.new_user(&email, person), Ok)?;
        self.check("email", &email, &ConfigChange::put(&self.tenant.name, user.clone()))?;
        let user = User { name: added.name.clone(), extension: Some(added.extension.clone()), ..user };
        self.plan.changes.push(ConfigChange::put(&self.tenant.name, user));
        Ok(())
    }

    fn new_user(&self, email: &str, person: &NewPerson) -> Result<User, Fault> {
        let language = Some(person.language.clone()).filter(|code| !code.is_empty());
        let mut user = User { email: email.to_owned(), role: person.role, language, ..User::default() };
        user.check_owner(false)?;
        user.check()?;
        guards::users::set_confirmation(self.session, self.id, &mut user);
        Ok(user)
    }

    fn device(&mut self, added: &mut AddedPersonView, person: &NewPerson) -> Result<(), Fault> {
        let (session, written) = (self.session, person.mac.trim());
        let (vendor, model) = people::vendor_and_model(&person.vendor, &person.model);
        if written.is_empty() {
            if !model.is_empty() {
                added.note(message!(no_desk_phone, "has a model but no MAC address, and gets no desk phone"));
            }
            return Ok(());
        }
        let malformed = || {
            Fault::new(
                "mac",
                written,
                message!(
                    expects(example = "00:15:65:aa:bb:cc"),
                    "is not 12 hexadecimal digits, such as {example}"
                ),
            )
        };
        let mac = phones::mac(written).ok_or_else(malformed)?;
        self.take("mac", &mac)?;
        let former = session.view.find::<Device>(self.id, &mac);
        if let Some(other) =
            former.and_then(|one| one.extension.as_ref()).filter(|own| **own != added.extension)
        {
            return Err(Fault::new(
                "mac",
                written,
                message!(belongs_to(owner = other), "belongs to the phone of extension {other}"),
            ));
        }
        let mut device = match former {
            Some(former) => former.clone(),
            None if model.is_empty() => {
                return Err(Fault::new("model", "", message!(required, "is missing")));
            }
            None if vendor.is_empty() => {
                return Err(Fault::new(
                    "model",
                    &person.model,
                    message!(expects(example = "Yealink T54W"), "needs its vendor, as in {example:?}"),
                ));
            }
            None => Device { mac: mac.clone(), vendor, model, ..Device::default() },
        };
        device.complete(former, &self.tenant.domain, &HostEnv).and_then(|()| device.check())?;
        self.check("mac", written, &ConfigChange::put(&self.tenant.name, device.clone()))?;
        (added.mac, added.phone) = (mac, format!("{} {}", device.vendor, device.model));
        device.extension = Some(added.extension.clone());
        self.plan.changes.push(ConfigChange::put(&self.tenant.name, device));
        Ok(())
    }

    fn did(&mut self, added: &mut AddedPersonView, written: &str) -> Result<(), Fault> {
        if written.is_empty() {
            return Ok(());
        }
        let session = self.session;
        let found = did_forms(self.tenant, written)
            .into_iter()
            .find_map(|did| session.view.find::<Number>(self.id, &did));
        let former = found.ok_or_else(|| {
            Fault::new("did", written, message!(not_own_number, "is not one of the tenant's numbers"))
        })?;
        self.take("did", &former.number)?;
        let to = NumberTarget::Extension(added.extension.clone());
        if former.to != to {
            let target = crate::search::target_label(&session.view, self.id, &former.to);
            added.note(message!(
                takes_did(number = former.number, former = target),
                "gets the calls to {number} in place of {former}"
            ));
        }
        added.did.clone_from(&former.number);
        self.plan.changes.push(ConfigChange::put(&self.tenant.name, Number { to, ..former.clone() }));
        Ok(())
    }
}

fn check_name(name: &str) -> Result<(), Fault> {
    match name {
        "" => Err(Fault::new("name", "", message!(required, "is missing"))),
        _ if name.len() > DISPLAY_NAME_MAX || name.contains(char::is_control) => Err(Fault::new(
            "name",
            name,
            message!(
                too_long(most = DISPLAY_NAME_MAX),
                "is not one line of at most {DISPLAY_NAME_MAX} bytes"
            ),
        )),
        _ => Ok(()),
    }
}

/// Its SIP password is never shown. A desk phone and the browser phone have credentials of their own.
fn new_extension(number: &str) -> Extension {
    let [busy, no_answer, unreachable] = [VOICEMAIL; 3].map(str::to_owned);
    Extension {
        number: number.to_owned(),
        password: PlainPassword(Some(HostEnv.generate_secret())),
        forward: Some(Box::new(Forward { busy, no_answer, unreachable, ..Forward::default() })),
        ..Extension::default()
    }
}

/// The E.164 numbers that a cell can mean. A spreadsheet drops a leading `+` or `0`.
fn did_forms(tenant: &Tenant, written: &str) -> Vec<String> {
    let plain = without_punctuation(written);
    let rules = tenant.dial_rules.as_ref();
    let national = rules.map(|rules| format!("+{}{plain}", rules.country));
    [e164(rules, &plain), Some(format!("+{plain}")), national].into_iter().flatten().collect()
}

fn without_punctuation(written: &str) -> String {
    written.replace("(0)", "").replace(|c: char| c.is_whitespace() || "-./()".contains(c), "")
}
