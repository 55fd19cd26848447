//! The rules for adding, changing and deleting users.

use tandem_state::commerce::{legacy, recipients};
use tandem_state::config::{User, UserRole};
use tandem_state::{Message, TenantId, message};

use crate::problem::Problem;
use crate::session::Session;

/// Whether the session's word is enough that an address belongs to a user of this owner.
fn may_vouch(session: &Session, owner: TenantId) -> bool {
    session.sells_to(owner) || !recipients::needs_confirmation(&session.view, owner)
}

/// Decides whether a submitted user is unconfirmed or provisional. A session that may vouch lets an unconfirmed one log
/// in by setting a password, unless another tenant has the address provisionally.
pub fn set_confirmation(session: &Session, owner: TenantId, user: &mut User) {
    let view = &*session.view;
    let former = view.find::<User>(owner, &user.email);
    if let Some(former) = former.filter(|former| !former.unconfirmed) {
        (user.unconfirmed, user.provisional) = (false, former.provisional);
        return;
    }
    let has_password = !(user.password.is_none() && user.password_hash.is_none());
    let is_contested = owner != TenantId::PROVIDER && view.provisional_login(&user.email).is_some();
    user.unconfirmed = is_contested || !may_vouch(session, owner) || (former.is_some() && !has_password);
    user.provisional = !user.unconfirmed && !session.is_operator() && !legacy::trusts_addresses(view);
}

/// Fails with 409 if a tenant would demote its last admin to `role`, or delete it. Staff may do so.
pub(super) fn keep_an_admin(
    session: &Session,
    tenant: TenantId,
    email: &str,
    role: Option<UserRole>,
) -> Result<(), Problem> {
    let is_admin = |user: &User| user.role == UserRole::TenantAdmin && !user.unconfirmed;
    let loses_one =
        role < Some(UserRole::TenantAdmin) && session.view.find::<User>(tenant, email).is_some_and(is_admin);
    let has_another =
        || session.view.all_of::<User>(tenant).any(|user| is_admin(user) && user.email != email);
    if !loses_one || session.sells_to(tenant) || has_another() {
        return Ok(());
    }
    Err(Problem::conflict(format!(
        "{email} is the tenant's last administrator; keep the role tenant_admin, or give it to another user first"
    )))
}

/// Names the API tokens that a user has created and that outlive the user.
pub(super) fn remaining_tokens(session: &Session, owner: TenantId, email: &str) -> Option<Message> {
    let view = &*session.view;
    view.find::<User>(owner, email).filter(|user| !user.unconfirmed)?;
    let remaining = view.config().tokens.iter().filter(|((of, _), token)| {
        token.creator == email
            && token.user != email
            && token.is_unexpired(view.time)
            && session.can_see_tenant(*of)
    });
    let ids: Vec<&str> = remaining.map(|(_, token)| token.id.as_str()).collect();
    let warning = || {
        message!(
            tokens_remain(email, tokens = ids),
            "user {email} has created tokens that keep working until you revoke them: {}",
            ids.join(", ")
        )
    };
    (!ids.is_empty()).then(warning)
}
