//! Ends the registrations of a device, a browser session or a login that may no longer register an extension.

use super::{Binding, BindingKey, BindingRow, NewBinding, UnbindReason, legacy};
use crate::apply::{ApplyStep, Publication};
use crate::bounds::excerpt;
use crate::config::{Common, Device, Extension, Kind, Token, User};
use crate::event::EventKind;
use crate::ids::TenantId;
use crate::outcome::Refusal;
use crate::tables::State;

/// A device, a browser session or an extension with logins, as it is before a change.
pub(crate) struct Registrant {
    tenant: TenantId,
    holder: Holder,
    numbers: Vec<String>,
    /// A browser whose session has only expired still gets push notifications, so that its user can log in and answer.
    keeps_push: bool,
}

enum Holder {
    /// The MAC address, the ID of the session's token, or the e-mail address of a provider's user.
    Named(String),
    Extension(Box<Extension>),
}

impl Holder {
    fn has_revoked(&self, common: &Common, spec: &NewBinding) -> bool {
        match self {
            Holder::Named(name) => {
                let user = common.find::<Token>(TenantId::PROVIDER, &spec.session).map(|token| &token.user);
                (spec.device == *name || spec.session == *name || user == Some(name))
                    && check_credentials(common, spec).is_err()
            }
            Holder::Extension(former) => common.extension(spec.tenant, &spec.number).is_some_and(|now| {
                let has_own_password =
                    spec.login.is_empty() && spec.device.is_empty() && spec.session.is_empty();
                now.login(&spec.login) != former.login(&spec.login)
                    || (has_own_password && now.secret != former.secret)
            }),
        }
    }
}

impl Registrant {
    /// `None` unless this resource can have registrations.
    pub(crate) fn of(
        common: &Common,
        step: &ApplyStep<'_>,
        owner: TenantId,
        kind: Kind,
        key: &str,
    ) -> Option<Registrant> {
        if legacy::predates_revocation(common) {
            return None;
        }
        if kind == Kind::Extension {
            let former = common.extension(owner, key).filter(|former| former.logins.is_some())?;
            let holder = Holder::Extension(Box::new(former.clone()));
            return Some(Registrant {
                tenant: owner,
                holder,
                numbers: vec![key.to_owned()],
                keeps_push: false,
            });
        }
        let (tenant, numbers, keeps_push) = if kind == Kind::Device {
            (owner, common.find::<Device>(owner, key)?.all_lines().cloned().collect::<Vec<_>>(), false)
        } else if kind == Kind::User && owner == TenantId::PROVIDER {
            // Its sessions register in the tenant that it names.
            let user = common.find::<User>(owner, key)?;
            (common.tenant_by_name(user.tenant.as_deref()?)?.0, vec![user.extension.clone()?], false)
        } else {
            let token = common.find::<Token>(owner, key).filter(|_| kind == Kind::Token)?;
            let tenant = common.browser_phone_tenant(owner, token)?;
            (tenant, vec![token.extension.clone()], !token.is_unexpired(step.now))
        };
        Some(Registrant { tenant, holder: Holder::Named(key.to_owned()), numbers, keeps_push })
    }

    /// Removes the bindings that the change has left without credentials.
    pub(crate) fn unbind_revoked(&self, state: &mut State, step: &mut ApplyStep<'_>) {
        let State { common, push, registrations, .. } = state;
        let common: &Common = common;
        let is_revoked = |spec: &NewBinding| self.holder.has_revoked(common, spec);
        for number in &self.numbers {
            if !self.keeps_push {
                push.remove_push_bindings(self.tenant, Some(number.as_str()), |one| {
                    is_revoked(&one.last.spec)
                });
            }
            let revoked = registrations.bindings_of(self.tenant, number).filter(|one| is_revoked(&one.spec));
            let rows: Vec<BindingRow> =
                revoked.map(|one| (self.tenant, number.clone(), one.spec.key.clone())).collect();
            for row in rows {
                registrations.drop_binding(step, &row, UnbindReason::Removed);
            }
        }
    }
}

/// Gives a tenant that a restore has replaced the bindings back whose credentials are still the same.
pub(crate) fn keep_valid_bindings(
    before: &State,
    state: &mut State,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
) {
    let State { common, push, registrations, .. } = state;
    let common: &Common = common;
    let is_valid = |spec: &NewBinding| {
        let former = before
            .extension(tenant, &spec.number)
            .filter(|_| common.extension(tenant, &spec.number).is_some());
        let device = |common: &Common| common.find::<Device>(tenant, &spec.device).cloned();
        former.is_some_and(|former| !Holder::Extension(Box::new(former.clone())).has_revoked(common, spec))
            && check_credentials(common, spec).is_ok()
            && device(common).map(|one| one.secret) == device(&before.common).map(|one| one.secret)
    };
    let own = before.registrations.bindings().range((tenant, String::new(), BindingKey::FIRST)..);
    for (_, binding) in own.take_while(|(row, _)| row.0 == tenant).filter(|(_, one)| is_valid(&one.spec)) {
        registrations.put_binding(Binding::clone(binding));
    }
    push.copy_push_bindings(&before.push, tenant, is_valid);
    step.effects.retain(|effect| match effect {
        Publication::Event(_, EventKind::RegistrationRemoved(one, _)) => {
            one.spec.tenant != tenant || !is_valid(&one.spec)
        }
        _ => true,
    });
}

/// Refuses a REGISTER whose credentials were revoked between its authentication and its commit.
pub(crate) fn check_credentials(common: &Common, spec: &NewBinding) -> Result<(), Refusal> {
    let has_line = |device: &Device| device.all_lines().any(|line| *line == spec.number);
    let is_of_device = || common.find::<Device>(spec.tenant, &spec.device).is_some_and(has_line);
    let is_of_session =
        || common.browser_session(spec.tenant, &spec.session).is_some_and(|one| one.extension == spec.number);
    let is_of_login =
        || common.extension(spec.tenant, &spec.number).is_some_and(|one| one.login(&spec.login).is_some());
    let is_valid = legacy::predates_revocation(common)
        || ((spec.device.is_empty() || is_of_device())
            && (spec.session.is_empty() || is_of_session())
            && (spec.login.is_empty() || is_of_login()));
    if is_valid { Ok(()) } else { Err(Refusal::NoExtension(excerpt(&spec.number))) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::command::Command;
    use crate::config::{ConfigChange, PushService, Secret};
    use crate::fixture::*;
    use crate::ids::ClusterTime;
    use crate::outcome::Outcome;
    use crate::push::{PushAction, PushAddress};

    const MAC: &str = "001565aabbcc";
    const SESSION: &str = "tok-1";
    const ALL: [&str; 4] = ["101 app", "101 browser", "101 desk", "102 desk"];

    fn commit(state: &mut State, command: Command) -> Outcome {
        let seq = 100 + state.position;
        run(state, propose(1, seq, command)).outcomes.remove(0)
    }

    fn put_device(extension: Option<&str>, lines: &[&str]) -> ConfigChange {
        let device = Device {
            mac: MAC.into(),
            vendor: "yealink".into(),
            model: "t54w".into(),
            secret: Secret("s".repeat(16)),
            extension: extension.map(str::to_owned),
            lines: (!lines.is_empty()).then(|| lines.iter().map(|line| (*line).to_owned()).collect()),
            ..Device::default()
        };
        ConfigChange::put("acme", device)
    }

    /// The commands of a REGISTER with push notifications. `phone` is an entry of [`ALL`].
    fn register(phone: &str) -> [Command; 2] {
        let (number, kind) = phone.split_once(' ').unwrap();
        let Command::Bind { node_epoch, binding, replaces } = bind(number, 1) else { panic!("not a Bind") };
        let binding = NewBinding {
            key: BindingKey::Contact(phone.into()),
            contact: phone.into(),
            device: if kind == "desk" { MAC } else { "" }.into(),
            session: if kind == "browser" { SESSION } else { "" }.into(),
            ..binding
        };
        let address = PushAddress { service: "web".into(), token: phone.into(), keys: String::new() };
        [
            PushAction::Register(Box::new(binding.clone()), address).into(),
            Command::Bind { node_epoch, binding, replaces },
        ]
    }

    fn registered(version: u16, phones: &[&str]) -> State {
        let mut state = started().at_version(version);
        let service =
            PushService { name: "web".into(), private_key: Secret("key".into()), ..Default::default() };
        let until = Some(ClusterTime(1_500));
        let session = Token { id: SESSION.into(), extension: "101".into(), until, ..Token::default() };
        let changes = vec![
            ConfigChange::put("", service),
            ConfigChange::put("acme", session),
            put_device(Some("101"), if version >= 5 { &["102"] } else { &[] }),
        ];
        commit(&mut state, configure(changes)).unwrap();
        for command in phones.iter().copied().flat_map(register) {
            commit(&mut state, command).unwrap();
        }
        state
    }

    /// The phones with a binding, and those with a push binding.
    fn phones(state: &State) -> [Vec<&str>; 2] {
        [
            state.registrations.bindings().values().map(|one| one.spec.contact.as_str()).collect(),
            state.push.bindings().values().map(|one| one.last.spec.contact.as_str()).collect(),
        ]
    }

    #[test]
    fn only_the_phones_that_lose_their_credentials_are_unregistered_and_cannot_return() {
        let cases: [(ConfigChange, &[&str]); 6] = [
            (ConfigChange::remove::<Device>("acme", MAC), &["101 desk", "102 desk"]),
            (put_device(None, &["102"]), &["101 desk", "102 desk"]),
            (put_device(Some("101"), &[]), &["102 desk"]),
            (put_device(Some("102"), &[]), &["101 desk"]),
            (put_device(Some("102"), &["101"]), &[]),
            (ConfigChange::remove::<Token>("acme", SESSION), &["101 browser"]),
        ];
        for (change, revoked) in cases {
            let mut state = registered(5, &ALL);
            commit(&mut state, configure(vec![change])).unwrap();
            for late in revoked.iter().copied().flat_map(register) {
                assert!(matches!(commit(&mut state, late), Err(Refusal::NoExtension(_))), "{revoked:?}");
            }
            let left: Vec<&str> = ALL.into_iter().filter(|phone| !revoked.contains(phone)).collect();
            assert_eq!(phones(&state), [left.clone(), left]);
        }
    }

    #[test]
    fn a_user_of_the_provider_loses_its_browser_phone_in_the_tenant_that_it_leaves() {
        let mut state = registered(5, &[]);
        let put_user = |tenant: &str| {
            let given = serde_json::json!({
                "email": "ann@provider.example", "role": "operator", "password": "a-long-one-please",
                "tenant": tenant, "extension": "101",
            });
            let mut user: User = serde_json::from_value(given).unwrap();
            crate::config::Resource::complete(&mut user, None, "", &FakeEnv).unwrap();
            ConfigChange::put("", user)
        };
        let user = "ann@provider.example".into();
        let session =
            Token { id: SESSION.into(), hash: [1; 32], extension: "101".into(), user, ..Token::default() };
        let changes = vec![
            ConfigChange::remove::<Token>("acme", SESSION),
            ConfigChange::tenant(tenant("beta")),
            ConfigChange::put("beta", state.extension(TenantId(1), "101").unwrap().clone()),
            put_user("acme"),
            ConfigChange::put("", session),
        ];
        commit(&mut state, configure(changes)).unwrap();
        for command in ["101 browser", "101 app"].into_iter().flat_map(register) {
            commit(&mut state, command).unwrap();
        }
        commit(&mut state, configure(vec![put_user("beta")])).unwrap();
        assert_eq!(phones(&state), [["101 app"], ["101 app"]]);
    }

    #[test]
    fn an_expired_session_keeps_only_its_push_binding() {
        let mut state = registered(5, &["101 browser"]);
        state.common.time = ClusterTime(1_600);
        commit(&mut state, configure(vec![ConfigChange::remove::<Token>("acme", SESSION)])).unwrap();
        assert_eq!(phones(&state), [vec![], vec!["101 browser"]]);
    }

    #[test]
    fn version_4_keeps_the_binding_of_a_deleted_device() {
        let mut state = registered(4, &["101 desk"]);
        commit(&mut state, configure(vec![ConfigChange::remove::<Device>("acme", MAC)])).unwrap();
        assert_eq!(phones(&state), [["101 desk"], ["101 desk"]]);
    }
}
