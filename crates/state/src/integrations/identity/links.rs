//! The links between users and their accounts at identity providers.
//!
//! The first login links a user, by e-mail address, to the ID token's subject. From then on only the subject counts, so
//! that a person who later gets the same address does not become that user.

use tandem_callflow::reason;
use tandem_encoding::Record;

use super::IdentityProvider;
use crate::apply::{ApplyStep, Publication};
use crate::bounds::{check_non_blank_len, invalid};
use crate::commerce::legacy;
use crate::commerce::recipients::needs_confirmation;
use crate::config::{Common, ConfigChange, Kind, User};
use crate::identity::Identities;
use crate::ids::TenantId;
use crate::outcome::{Outcome, Refusal, Reply};
use crate::tables::State;

/// The longest `sub` (OpenID Connect Core, section 2).
const SUBJECT_BYTES_MAX: usize = 255;

/// An identity provider's owner, its issuer with its client ID, and one end of a link. Each link has a row for either
/// end, whose value is the other end.
pub type IdentityKey = (TenantId, String, LinkEnd);

/// One end of a link.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Record)]
pub enum LinkEnd {
    /// A user's e-mail address.
    #[n(1)]
    User(#[n(1)] String),
    /// An ID token's `sub`.
    #[n(2)]
    Subject(#[n(1)] String),
}

/// Links a user to a subject, or removes the user's link.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct IdentityAction {
    /// The identity provider's owner.
    #[n(1)]
    pub owner: TenantId,
    /// The identity provider's name.
    #[n(2)]
    pub provider: String,
    #[n(3)]
    pub email: String,
    /// `None` removes the link.
    #[n(4)]
    pub subject: Option<String>,
    /// The display name, if the user is created.
    #[n(5)]
    pub name: String,
}

impl IdentityProvider {
    /// The scope in which subjects are unique. Entra gives each client other subjects.
    fn subject_scope(&self) -> String {
        format!("{} {}", self.issuer, self.client_id)
    }
}

impl State {
    pub(crate) fn identity_action(&mut self, step: &mut ApplyStep<'_>, action: &IdentityAction) -> Outcome {
        let IdentityAction { owner, email, .. } = action;
        let tenant = self.tenant(*owner).map(|tenant| tenant.name.clone()).unwrap_or_default();
        let shown = Kind::IdentityProvider.display_name(&tenant, &action.provider);
        let provider = self.find::<IdentityProvider>(*owner, &action.provider).cloned();
        let provider = provider.ok_or_else(|| Refusal::NoSuch(shown.clone()))?;
        let record = match &action.subject {
            Some(subject) => {
                ensure_user(self, step, &tenant, &provider, action)?;
                self.identities.link_user(*owner, &provider, email, subject)?;
                format!("link user {email} to {shown}")
            }
            None if self.identities.unlink_user(*owner, provider.subject_scope(), email) => {
                format!("unlink user {email} from {shown}")
            }
            None => return Err(Refusal::NoSuch(format!("link to {shown}"))),
        };
        step.effects.push(Publication::Audit(record));
        Ok(Reply::Done)
    }
}

impl Common {
    /// The user with this address and the user's owner, if an identity provider of `owner` may log that user in.
    pub fn user_in_reach(&self, owner: TenantId, email: &str) -> Option<(TenantId, &User)> {
        let (of, key) = self.index().claims.get(&(Kind::User, email.to_owned()))?;
        Some((*of, self.find::<User>(*of, key)?)).filter(|_| owner == *of || owner == TenantId::PROVIDER)
    }
}

impl Identities {
    /// The address of the user who is linked to a subject.
    pub fn linked_user(&self, owner: TenantId, provider: &IdentityProvider, subject: &str) -> Option<&str> {
        let row = (owner, provider.subject_scope(), LinkEnd::Subject(subject.to_owned()));
        self.links.get(&row).map(String::as_str)
    }

    /// The address and the subject of each linked user, in the order of the addresses.
    pub fn links_of(
        &self,
        owner: TenantId,
        provider: &IdentityProvider,
    ) -> impl Iterator<Item = (&str, &str)> + use<'_> {
        let first = (owner, provider.subject_scope(), LinkEnd::User(String::new()));
        let end = (owner, provider.subject_scope(), LinkEnd::Subject(String::new()));
        self.links.range(first..end).filter_map(|((.., end), subject)| match end {
            LinkEnd::User(email) => Some((email.as_str(), subject.as_str())),
            LinkEnd::Subject(_) => None,
        })
    }

    fn link_user(
        &mut self,
        owner: TenantId,
        provider: &IdentityProvider,
        email: &str,
        subject: &str,
    ) -> Result<(), Refusal> {
        check_non_blank_len("subject", subject, SUBJECT_BYTES_MAX)?;
        let ends =
            [(LinkEnd::User(email.to_owned()), subject), (LinkEnd::Subject(subject.to_owned()), email)];
        for (end, other) in ends {
            let known = self.links.insert((owner, provider.subject_scope(), end), other.to_owned());
            if known.is_some_and(|known| known != other) {
                return Err(invalid(
                    "email",
                    reason!(Duplicate, "is linked to another account; ask your administrator to unlink it"),
                ));
            }
        }
        Ok(())
    }

    fn unlink_user(&mut self, owner: TenantId, scope: String, email: &str) -> bool {
        let links = &mut self.links;
        let subject = links.remove(&(owner, scope.clone(), LinkEnd::User(email.to_owned())));
        subject.is_some_and(|subject| links.remove(&(owner, scope, LinkEnd::Subject(subject))).is_some())
    }

    /// Removes the links of a user who was deleted.
    pub(crate) fn follow_user(&mut self, common: &Common, owner: TenantId, email: &str) {
        // An unconfirmed user can have the address of another owner's user, whose links stay.
        let is_in_use = common.find::<User>(owner, email).is_some()
            || common.user_in_reach(TenantId::PROVIDER, email).is_some();
        if self.links.is_empty() || is_in_use {
            return;
        }
        for of in [owner, TenantId::PROVIDER] {
            for scope in subject_scopes(common, of) {
                self.unlink_user(of, scope, email);
            }
        }
    }

    /// Removes an owner's links whose identity provider or user is gone.
    pub(crate) fn prune_links(&mut self, common: &Common, owner: TenantId) {
        let scopes = subject_scopes(common, owner);
        let rows = self.links.range((owner, String::new(), LinkEnd::User(String::new()))..);
        let stale =
            rows.take_while(|((of, ..), _)| *of == owner).filter_map(|((_, scope, end), _)| match end {
                LinkEnd::User(email)
                    if !scopes.contains(scope) || common.user_in_reach(owner, email).is_none() =>
                {
                    Some((scope.clone(), email.clone()))
                }
                LinkEnd::User(_) | LinkEnd::Subject(_) => None,
            });
        for (scope, email) in stale.collect::<Vec<_>>() {
            self.unlink_user(owner, scope, &email);
        }
    }
}

/// Creates the user if there is none and the identity provider may do so.
fn ensure_user(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    tenant: &str,
    provider: &IdentityProvider,
    action: &IdentityAction,
) -> Result<(), Refusal> {
    let IdentityAction { owner, email, name, .. } = action;
    if !provider.admits(email) {
        return Err(invalid(
            "email",
            reason!(NotAllowed as login_not_allowed, "is not in a domain of this identity provider"),
        ));
    }
    if state.user_in_reach(*owner, email).is_some() {
        return Ok(());
    }
    let is_free = !state.index().claims.contains_key(&(Kind::User, email.clone()));
    if state.find::<User>(*owner, email).is_some() {
        return Err(invalid(
            "email",
            reason!(WrongState as unconfirmed, "is not confirmed yet; open your invitation first"),
        ));
    }
    // A tenant runs its own identity provider, which can therefore assert any address.
    let role = provider.default_role.filter(|_| is_free && !needs_confirmation(state, *owner));
    let role = role.ok_or_else(|| {
        invalid(
            "email",
            reason!(
                UnknownReference as login_not_allowed,
                "has no user here; ask your administrator for one"
            ),
        )
    })?;
    let provisional = !legacy::trusts_addresses(state) && *owner != TenantId::PROVIDER;
    let user = User { email: email.clone(), name: name.clone(), role, provisional, ..User::default() };
    state.change_all(step, [ConfigChange::put(tenant, user)].iter()).map(drop)
}

fn subject_scopes(common: &Common, owner: TenantId) -> Vec<String> {
    common.all_of::<IdentityProvider>(owner).map(IdentityProvider::subject_scope).collect()
}
