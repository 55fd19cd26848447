//! The rights that a route requires. [`crate::session`] decides which tenants and extensions a token can see.

use axum::http::Method;
use tandem_state::config::UserRole;

/// The credentials that a route requires.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Access {
    /// No token. The handler may check a secret of its own, such as a webhook's signature.
    Public,
    /// A console session of any role, by its cookie or its bearer token.
    Console,
    /// A bearer token that has at least this role.
    Role(UserRole),
    /// Like `Role`, for a write that a frozen tenant needs in order to pay, or to revoke a token that has leaked.
    Paying(UserRole),
}

impl Access {
    pub const USER: Access = Access::Role(UserRole::User);
    pub const SUPERVISOR: Access = Access::Role(UserRole::Supervisor);
    pub const TENANT_ADMIN: Access = Access::Role(UserRole::TenantAdmin);
    pub const RESELLER: Access = Access::Role(UserRole::Reseller);
    pub const OPERATOR: Access = Access::Role(UserRole::Operator);
    pub const PAYER: Access = Access::Paying(UserRole::TenantAdmin);

    /// The minimum role. `None` if no token is needed.
    pub fn role(self) -> Option<UserRole> {
        match self {
            Access::Public => None,
            Access::Console => Some(UserRole::User),
            Access::Role(role) | Access::Paying(role) => Some(role),
        }
    }

    /// Whether a frozen tenant may make the request. It can read, pay, log in and out, and change its users' own
    /// credentials.
    pub(crate) fn admits_frozen_tenant(self, method: &Method) -> bool {
        method.is_safe() || !matches!(self, Access::Role(_))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_frozen_tenant_only_reads_pays_and_manages_its_logins() {
        assert!(Access::TENANT_ADMIN.admits_frozen_tenant(&Method::GET));
        for method in [Method::PUT, Method::POST, Method::PATCH, Method::DELETE] {
            assert!(!Access::USER.admits_frozen_tenant(&method), "{method}");
            for access in [Access::PAYER, Access::Console, Access::Public] {
                assert!(access.admits_frozen_tenant(&method), "{access:?} {method}");
            }
        }
    }
}
