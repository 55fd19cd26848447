//! The JSON types of a tenant's cut-over from another system.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tandem_state::commerce::NumberState;
use tandem_state::config::{DigestRestriction, Extension, Number, NumberTarget, ReferenceReport};
use tandem_state::emergency::setup;
use tandem_state::{AuthFailure, Message, State, TenantId, message};
use utoipa::ToSchema;

use super::{DecisionView, StepView, variant_name};
use crate::time::rfc3339;

/// The state of a tenant's cut-over.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct MigrationView {
    /// State. `staged`, `active`, or `rolled_back` for a tenant that is staged again. Example: `"staged"`.
    pub state: String,
    /// Activated. The time of the last activation.
    #[schema(format = DateTime)]
    pub activated: Option<String>,
    /// Rolled back. The time of the rollback, unless an activation has followed it.
    #[schema(format = DateTime)]
    pub rolled_back: Option<String>,
    /// Has a report. An import has stored its report.
    pub has_report: bool,
    /// Active calls. A rollback lets them finish. Example: `0`.
    pub active_calls: u32,
    /// Opening balance. The balance that an import has set. Example: `"12.50"`.
    pub opening_balance: Option<String>,
    /// Collisions. The numbers that have two meanings, or that another system serves.
    /// Example: `["tenant acme: 112 is an emergency number and an internal number"]`.
    pub collisions: Vec<String>,
    /// Collision messages. `collisions`, each with its code and parameters.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub collision_messages: Vec<Message>,
    /// Warnings. The references that lead nowhere, and the gaps in the settings for emergency calls.
    /// Example: `["tenant acme has no location for emergency calls: add one under locations"]`.
    pub warnings: Vec<String>,
    /// Warning messages. `warnings`, each with its code and parameters.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warning_messages: Vec<Message>,
    /// Numbers. The tenant's DIDs and internal numbers.
    pub numbers: Vec<MigrationNumberView>,
    /// Arrived. How many of `phones` are registered. Example: `18`.
    pub arrived: usize,
    /// Missing. How many of `phones` are not. Example: `2`.
    pub missing: usize,
    /// Phones. One for each login, the missing ones first.
    pub phones: Vec<MigrationPhoneView>,
}

/// A number and its destination.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct MigrationNumberView {
    /// Number. A DID or an internal number. Example: `"+442079460100"`.
    pub number: String,
    /// Destination. The resource that receives the number's calls.
    pub to: NumberTarget,
}

/// A phone that is expected to register.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct MigrationPhoneView {
    /// Extension. The number that the phone serves. Example: `"101"`.
    pub extension: String,
    /// Name. The extension's name. Example: `"Ann"`.
    pub name: String,
    /// Login. The user name with which the phone registers. Example: `"0019159BF771"`.
    pub login: String,
    /// Arrived. The phone is registered.
    pub arrived: bool,
    /// User agent. That of the registration, or else of the last failed one. Example: `"Yealink SIP-T54W"`.
    pub user_agent: Option<String>,
    /// Address. The phone's IP address, as Tandem sees it. Example: `"198.51.100.7"`.
    pub address: Option<String>,
    /// Failure. Why a missing phone has failed to register, if it has tried. Example: `"wrong_password"`.
    pub failure: Option<String>,
}

impl MigrationView {
    pub fn of(state: &State, tenant: TenantId) -> MigrationView {
        let cutover = state.commerce.customer(tenant).cutover.unwrap_or_default();
        let staged = if cutover.rolled_back.is_some() { "rolled_back" } else { "staged" };
        let (mut collisions, phones) = (setup::clashes(state, tenant), phones(state, tenant));
        let mut warnings = ReferenceReport { state, is_for_operator: true }.dangling(tenant);
        warnings.extend(setup::warnings(state, tenant).into_iter().filter(|one| !collisions.contains(one)));
        if state.tenant(tenant).is_some_and(|config| config.account.is_none()) {
            warnings
                .push(message!(no_account, "the tenant has no `account`, so none of its calls is charged"));
        }
        if state.all_of::<Extension>(tenant).next().is_none() {
            warnings.push(message!(
                no_extensions,
                "the tenant has no extension; if its load has failed, load it again"
            ));
        }
        let numbers = || state.all_of::<Number>(tenant);
        let held = state.numbers.held();
        let is_porting =
            |did: &&Number| held.get(&did.number).is_some_and(|one| one.state == NumberState::PortingIn);
        let porting = numbers().filter(is_porting);
        collisions.extend(porting.map(|did| {
            message!(
                being_ported(number = did.number),
                "{number} is being ported, so another provider has it"
            )
        }));
        let arrived = phones.iter().filter(|phone| phone.arrived).count();
        MigrationView {
            state: if state.is_staged(tenant) { staged } else { "active" }.to_owned(),
            activated: cutover.activated.map(rfc3339),
            rolled_back: cutover.rolled_back.map(rfc3339),
            has_report: cutover.report.is_some(),
            active_calls: state.calls.count_of(tenant),
            opening_balance: cutover.opening_balance.map(|balance| balance.to_string()),
            collisions: Message::texts(&collisions),
            collision_messages: collisions,
            warnings: Message::texts(&warnings),
            warning_messages: warnings,
            numbers: numbers()
                .map(|one| MigrationNumberView { number: one.number.clone(), to: one.to.clone() })
                .collect(),
            arrived,
            missing: phones.len().saturating_sub(arrived),
            phones,
        }
    }
}

fn phones(state: &State, tenant: TenantId) -> Vec<MigrationPhoneView> {
    let mut own: Vec<&AuthFailure> =
        state.registrations.failures().values().filter(|one| one.report.tenant == Some(tenant)).collect();
    own.sort_by_key(|one| one.last);
    let mut failures = BTreeMap::new();
    for AuthFailure { report, .. } in own {
        failures
            .insert(report.user.rsplit_once('@').map_or(report.user.as_str(), |(login, _)| login), report);
    }
    let mut phones = Vec::new();
    let registers = |one: &&Extension| one.pbx.as_ref().is_none_or(|pbx| pbx.address.is_empty());
    for extension in state.all_of::<Extension>(tenant).filter(registers) {
        let bound = |login: &str| {
            state.registrations.bindings_of(tenant, &extension.number).find(|one| one.spec.login == login)
        };
        let logins = extension.logins().iter().map(|one| (one.username.as_str(), bound(&one.username)));
        // The number is a login too, unless the extension has only others.
        let has_own = extension.login(&extension.number).is_none()
            && (extension.logins().is_empty() || !extension.secret.is_none());
        // An importer leaves an extension so if it is disabled or has no password, and no phone is expected.
        let is_locked = extension.auth == Some(DigestRestriction::Md5) && extension.secret.md5.is_empty();
        let has_own = has_own && (!is_locked || bound("").is_some());
        for (login, binding) in
            has_own.then(|| (extension.number.as_str(), bound(""))).into_iter().chain(logins)
        {
            let failure = failures.get(login).filter(|_| binding.is_none());
            let seen = binding.map(|one| (&one.spec.user_agent, one.spec.flow.remote.ip()));
            let seen = seen.or(failure.map(|one| (&one.user_agent, one.from)));
            phones.push(MigrationPhoneView {
                extension: extension.number.clone(),
                name: extension.name.clone(),
                login: login.to_owned(),
                arrived: binding.is_some(),
                user_agent: seen.map(|(user_agent, _)| user_agent.clone()),
                address: seen.map(|(_, address)| address.to_string()),
                failure: failure.map(|one| variant_name(one.why)),
            });
        }
    }
    phones.sort_by_key(|phone| phone.arrived);
    phones
}

/// The report of a tenant's import.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct MigrationReport {
    /// System. The kind of system that the tenant comes from. Example: `"fusionpbx"`.
    pub system: String,
    /// Version. That system's version, if it is known. Example: `"5.1"`.
    pub version: Option<String>,
    /// Objects. Every object of the source, and what has become of it.
    pub objects: Vec<ReportedObject>,
    /// Weak passwords. The logins whose password is easy to guess.
    #[serde(default)]
    pub weak_passwords: Vec<WeakPassword>,
    /// Fingerprints. Short hashes of the loaded fields and files, by which the next load finds the changes.
    /// Example: `{"extensions/101/name":"5ebe2294:2bb80d53"}`.
    #[serde(default, skip_serializing_if = "std::collections::BTreeMap::is_empty")]
    pub fingerprints: std::collections::BTreeMap<String, String>,
}

/// An object of the old system.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ReportedObject {
    /// Kind. The type of the object in the old system. Example: `"ring group"`.
    pub kind: String,
    /// Source. Its name there. Example: `"Sales"`.
    pub source: String,
    /// Result. `exact`, `approximated` or `not_taken`. Example: `"exact"`.
    pub result: String,
    /// Target. The resource that it has become. Example: `"ring group sales"`.
    pub target: Option<String>,
    /// Note. How it differs, or why it was not taken. Example: `"rollover rings in sequence"`.
    pub note: Option<String>,
}

/// A login with a weak password.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct WeakPassword {
    /// Login. The user name. Example: `"0019159BF771"`.
    pub login: String,
}

/// Tandem's routing of the calls of an old CDR file.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct CdrRehearsalView {
    /// Layout. `fusionpbx`, `asterisk`, `3cx` or `other`. Example: `"asterisk"`.
    pub layout: String,
    /// Rows. The file's CDRs. Example: `5000`.
    pub rows: usize,
    /// Routed. The rows whose call finds a destination. Example: `4800`.
    pub routed: usize,
    /// Refused. The rows whose call the old system has connected, and Tandem would refuse. Example: `150`.
    pub refused: usize,
    /// Failed before. The rows whose call Tandem would refuse, and the old system never connected. Example: `40`.
    pub failed_before: usize,
    /// Skipped. The rows of other domains, and those without a caller or a dialled number. Example: `10`.
    pub skipped: usize,
    /// Notes. Remarks on how the file was read. Example: `["the sheet Totals is not read"]`.
    pub notes: Vec<String>,
    /// Distinct calls. Their number, also of those that are not listed. Example: `700`.
    pub call_count: usize,
    /// Calls. One for each caller and dialled number: the refused ones first, then by their number of rows.
    pub calls: Vec<RehearsedCallView>,
}

/// The rows of an old CDR file that have one caller and one dialled number.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct RehearsedCallView {
    /// Line. That of the first row. Example: `2`.
    pub line: usize,
    /// Rows. How often the call was made. Example: `17`.
    pub rows: usize,
    /// Answered. How often the old system has connected it. Example: `15`.
    pub answered: usize,
    /// Direction. `internal`, `outbound` or `inbound`. Example: `"outbound"`.
    pub direction: String,
    /// From. The extension, or the external caller. Example: `"101"`.
    pub from: String,
    /// To. The dialled number. Example: `"02079460123"`.
    pub to: String,
    /// Result. `routed`, `refused` or `failed_before`. A phone that is not registered yet counts as routed.
    /// Example: `"routed"`.
    pub result: String,
    /// Decision. Where the call would go.
    pub decision: DecisionView,
    /// Steps. The checks and lookups that led to the decision, with the price.
    pub steps: Vec<StepView>,
}
