//! Rules beyond roles that protect tenants from each other, and third parties and the provider from a tenant.
//!
//! They depend on who asks, which `apply` does not know. [`check_changes`] therefore sees every change of the
//! configuration that a token proposes, whichever route has built it.

pub mod allowance;
pub mod calls;
pub mod freeze;
pub mod moved;
pub(crate) mod reauthentication;
pub(crate) mod restored_copy;
pub mod speech;
pub mod users;

use tandem_state::billing::Repricing;
use tandem_state::commerce::{NumberState, recipients};
use tandem_state::config::{AnyResource, ConfigChange, Device, Extension, Handset, Kind, Tenant, UserRole};
use tandem_state::{Message, TenantId, message};

use crate::api::Api;
use crate::problem::Problem;
use crate::session::Session;

/// The most concurrent calls that an admin gives one extension, unless the tenant has a limit of its own.
const EXTENSION_CALLS_MAX: u32 = 100;

/// Refuses changes that the session may not make although its role allows the route.
pub async fn check_changes(api: &Api, session: &Session, changes: &[ConfigChange]) -> Result<(), Problem> {
    changes.iter().filter(|_| !session.is_operator()).try_for_each(|change| check_change(session, change))?;
    if session.identity.limited_to == Some(UserRole::Support) {
        changes.iter().try_for_each(|change| crate::staff::check_change(session, change))?;
    }
    reauthentication::check(api, session, changes).await
}

/// The rules of [`check_changes`] that bind all but operators, for one change.
pub fn check_change(session: &Session, change: &ConfigChange) -> Result<(), Problem> {
    let Some(owner) = owner_of(session, change) else { return Ok(()) };
    match change {
        ConfigChange::Put { resource: AnyResource::Device(device), .. } => {
            check_stock(session, owner, &device.mac)
        }
        ConfigChange::Put { resource: AnyResource::Extension(one), .. } => check_calls(session, owner, one),
        ConfigChange::Put { resource: AnyResource::User(user), .. } => {
            users::keep_an_admin(session, owner, &user.email, Some(user.role))
        }
        ConfigChange::Remove { kind: Kind::User, key, .. } => users::keep_an_admin(session, owner, key, None),
        _ => Ok(()),
    }
}

/// The owner of the changed resource. `None` if the tenant does not exist yet.
fn owner_of(session: &Session, change: &ConfigChange) -> Option<TenantId> {
    let (ConfigChange::Put { tenant, .. } | ConfigChange::Remove { tenant, .. }) = change;
    if tenant.is_empty() {
        return Some(TenantId::PROVIDER);
    }
    session.view.tenant_by_name(tenant).map(|(id, _)| id)
}

/// An extension's `calls` is also its call rate, so a high one lets one phone use up a node.
fn check_calls(session: &Session, tenant: TenantId, wanted: &Extension) -> Result<(), Problem> {
    let view = &session.view;
    let own = view.tenant(tenant).and_then(|tenant| tenant.limits.calls);
    let most = own.unwrap_or(0).max(EXTENSION_CALLS_MAX);
    let former = view.extension(tenant, &wanted.number).and_then(|former| former.calls);
    if tandem_state::shares::legacy::predates_shares(view) || wanted.calls <= former.max(Some(most)) {
        return Ok(());
    }
    Err(Problem::invalid(
        "calls",
        message!(at_most(most), "only your provider can allow an extension more than {most} calls"),
    ))
}

/// A new device takes the handset with its MAC address from the stock, so the tenant must have ordered it.
fn check_stock(session: &Session, tenant: TenantId, mac: &str) -> Result<(), Problem> {
    let Some(handset) = session.view.find::<Handset>(TenantId::PROVIDER, mac) else { return Ok(()) };
    let is_ordered = handset.order.is_some_and(|(buyer, _)| buyer == tenant);
    if is_ordered || session.view.find::<Device>(tenant, mac).is_some() {
        return Ok(());
    }
    Err(Problem::conflict(message!(
        ask_provider,
        "device {mac} is one of the provider's handsets; order one, or ask your provider"
    )))
}

/// The consequences of changes that their author could overlook.
pub fn warnings<'a>(session: &Session, changes: impl Iterator<Item = &'a ConfigChange>) -> Vec<Message> {
    changes
        .flat_map(|change| {
            [warning(session, change), display_warning(session, change), price_warning(session, change)]
        })
        .flatten()
        .collect()
}

/// A plan or a rate deck has the prices of many customers.
fn price_warning(session: &Session, change: &ConfigChange) -> Option<Message> {
    let (Repricing { customers, notified, from }, (_, kind, key)) =
        (Repricing::of(&session.view, change)?, change.subject());
    let why = message!(
        customers_repriced(count = customers, day = from, notified),
        "customers who pay other prices from {day}: {count}; those who get a notice by e-mail after their next \
         midnight: {notified}"
    );
    Some(why.about(kind.noun(), "", key))
}

/// A display link belongs to its screen, and outlasts the users who could see its secret.
fn display_warning(session: &Session, change: &ConfigChange) -> Option<Message> {
    let ConfigChange::Remove { kind: Kind::User, key, .. } = change else { return None };
    let owner = owner_of(session, change)?;
    let user = session.view.find::<tandem_state::config::User>(owner, key)?;
    let has_links = session.view.queues.displays_of(owner).next().is_some();
    (has_links && user.role >= UserRole::Supervisor).then(|| {
        message!(
            display_links_remain,
            "the wallboard's display links keep working; revoke those that {key} knows"
        )
    })
}

/// An ageing DID still gets the calls of its former tenant.
fn ageing_warning(session: &Session, change: &ConfigChange, number: &str) -> Option<Message> {
    let held = session.view.numbers.held().get(number).filter(|held| held.state == NumberState::Aging)?;
    let until = crate::time::rfc3339(held.until?);
    (owner_of(session, change) != Some(held.tenant)).then(|| {
        message!(
            number_ageing(number, until),
            "number {number} is ageing until {until}, so it may still get calls for its former tenant"
        )
    })
}

/// A change of issuer ends the billing period, and its invoice cannot be taken back.
fn issuer_warning(session: &Session, wanted: &Tenant) -> Option<Message> {
    let issuer = |one: &Tenant| Some(one.account.as_ref()?.invoices.as_ref()?.issuer.clone());
    let former = issuer(session.view.tenant_by_name(&wanted.name)?.1)?;
    (!tandem_state::billing::legacy::predates_books(&session.view)
        && issuer(wanted).as_ref() != Some(&former))
    .then(|| {
        message!(
            issuer_changed,
            "issuer {former} invoices tenant {} for the month so far at once",
            wanted.name
        )
    })
}

fn warning(session: &Session, change: &ConfigChange) -> Option<Message> {
    if let ConfigChange::Put { resource: AnyResource::Number(one), .. } = change {
        return ageing_warning(session, change, &one.number);
    }
    if let ConfigChange::Put { resource: AnyResource::Tenant(one), .. } = change {
        return issuer_warning(session, one);
    }
    let owner = owner_of(session, change)?;
    let is_withheld = |to: &&String| !to.is_empty() && !recipients::is_allowed(&session.view, owner, to);
    let (email, is_emergency) = match change {
        ConfigChange::Remove { kind: Kind::User, key, .. } => {
            return users::remaining_tokens(session, owner, key);
        }
        ConfigChange::Put { resource: AnyResource::Extension(one), .. } => {
            let more = one.voicemail.iter().flat_map(|settings| &settings.emails);
            (std::iter::once(&one.email).chain(more).find(is_withheld)?, false)
        }
        ConfigChange::Put { resource: AnyResource::SharedMailbox(one), .. } => {
            (one.emails.iter().find(is_withheld)?, false)
        }
        ConfigChange::Put { resource: AnyResource::Location(one), .. } => {
            (one.notify.iter().find(is_withheld)?, true)
        }
        _ => return None,
    };
    let effect = match is_emergency {
        true => message!(
            no_details_on_probation(email),
            "{email} gets emergency notifications without names and addresses"
        ),
        false => message!(no_mail_on_probation(email), "{email} gets no voicemail or faxes by e-mail"),
    };
    Some(effect.between("for a new account, ", " until it has accepted an invitation as a user"))
}
