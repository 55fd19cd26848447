//! Role-based access control: the minimum role for each route. [`crate::session`] decides which tenants and extensions
//! a token can see.

use axum::http::Method;
use tandem_state::config::UserRole::{self, Operator, Reseller, Supervisor, TenantAdmin, User};

use crate::openapi::openapi;

/// Route prefix, minimum role to read, and minimum role to write. The longest matching prefix applies. A route that
/// matches none is for operators only.
const RIGHTS: &[(&str, UserRole, UserRole)] = &[
    ("/v1/accounts", Reseller, Operator),
    ("/v1/alerts", TenantAdmin, Operator),
    ("/v1/blocks", Reseller, Operator),
    ("/v1/cdrs", Reseller, Operator),
    ("/v1/event-types", TenantAdmin, Operator),
    ("/v1/invoices", Reseller, Operator),
    ("/v1/line-tests", Reseller, Reseller),
    ("/v1/offers", Reseller, Operator),
    ("/v1/orders", Reseller, Operator),
    ("/v1/payments", Reseller, Operator),
    ("/v1/port-orders", Reseller, Operator),
    ("/v1/prompt-sets", Supervisor, Operator),
    ("/v1/reports", Reseller, Operator),
    ("/v1/search", User, Operator),
    ("/v1/tenants", Supervisor, Operator),
    ("/v1/tenants/{tenant}", Supervisor, TenantAdmin),
    ("/v1/tenants/{tenant}/account", TenantAdmin, Operator),
    ("/v1/tenants/{tenant}/addons", TenantAdmin, TenantAdmin),
    ("/v1/tenants/{tenant}/agents", User, User),
    ("/v1/tenants/{tenant}/appointments", User, User),
    ("/v1/tenants/{tenant}/available-numbers", TenantAdmin, Operator),
    ("/v1/tenants/{tenant}/bank-transfers", Reseller, Reseller),
    ("/v1/tenants/{tenant}/billing-details", TenantAdmin, TenantAdmin),
    ("/v1/tenants/{tenant}/brand", TenantAdmin, Reseller),
    ("/v1/tenants/{tenant}/busy", User, Operator),
    ("/v1/tenants/{tenant}/calls", User, User),
    ("/v1/tenants/{tenant}/calls/{id}/recording", Supervisor, Supervisor),
    ("/v1/tenants/{tenant}/calls/{id}/streams", TenantAdmin, TenantAdmin),
    ("/v1/tenants/{tenant}/cards", TenantAdmin, TenantAdmin),
    ("/v1/tenants/{tenant}/catalog", TenantAdmin, Operator),
    ("/v1/tenants/{tenant}/cdrs", User, Operator),
    ("/v1/tenants/{tenant}/contacts", User, TenantAdmin),
    ("/v1/tenants/{tenant}/crm-catalog", TenantAdmin, Operator),
    ("/v1/tenants/{tenant}/crms", TenantAdmin, TenantAdmin),
    ("/v1/tenants/{tenant}/chat", User, User),
    ("/v1/tenants/{tenant}/devices", TenantAdmin, TenantAdmin),
    ("/v1/tenants/{tenant}/emergency", TenantAdmin, TenantAdmin),
    ("/v1/tenants/{tenant}/erasures", TenantAdmin, TenantAdmin),
    ("/v1/tenants/{tenant}/extensions", User, TenantAdmin),
    ("/v1/tenants/{tenant}/identity-providers", TenantAdmin, TenantAdmin),
    ("/v1/tenants/{tenant}/invoice-preview", TenantAdmin, Operator),
    ("/v1/tenants/{tenant}/invoices", TenantAdmin, Operator),
    ("/v1/tenants/{tenant}/invoices/{number}/credit-notes", Reseller, Reseller),
    ("/v1/tenants/{tenant}/ledger", TenantAdmin, Reseller),
    ("/v1/tenants/{tenant}/locations", TenantAdmin, TenantAdmin),
    ("/v1/tenants/{tenant}/messages", User, User),
    ("/v1/tenants/{tenant}/microsoft-apps", TenantAdmin, TenantAdmin),
    ("/v1/tenants/{tenant}/number-requirements", TenantAdmin, Operator),
    ("/v1/tenants/{tenant}/numbers/{number}/emergency-registration", Operator, Operator),
    ("/v1/tenants/{tenant}/orders", TenantAdmin, TenantAdmin),
    ("/v1/tenants/{tenant}/parking", User, Operator),
    ("/v1/tenants/{tenant}/payment-settings", TenantAdmin, TenantAdmin),
    ("/v1/tenants/{tenant}/payments", TenantAdmin, TenantAdmin),
    ("/v1/tenants/{tenant}/payments/{id}/refunds", Reseller, Reseller),
    ("/v1/tenants/{tenant}/personal-data", TenantAdmin, Operator),
    ("/v1/tenants/{tenant}/phone-book", TenantAdmin, TenantAdmin),
    ("/v1/tenants/{tenant}/port-orders", TenantAdmin, TenantAdmin),
    ("/v1/tenants/{tenant}/port-orders/{id}/progress", Operator, Operator),
    ("/v1/tenants/{tenant}/prices", Reseller, Reseller),
    ("/v1/tenants/{tenant}/reach", User, User),
    ("/v1/tenants/{tenant}/recordings", User, TenantAdmin),
    ("/v1/tenants/{tenant}/reports", TenantAdmin, Operator),
    ("/v1/tenants/{tenant}/rerate", Operator, Operator),
    ("/v1/tenants/{tenant}/rooms/{room}/lock", Supervisor, Supervisor),
    ("/v1/tenants/{tenant}/rooms/{room}/present", Supervisor, Supervisor),
    ("/v1/tenants/{tenant}/screen-pops", User, Operator),
    ("/v1/tenants/{tenant}/sms", TenantAdmin, TenantAdmin),
    ("/v1/tenants/{tenant}/standing", TenantAdmin, Reseller),
    ("/v1/tenants/{tenant}/stream-tokens", TenantAdmin, TenantAdmin),
    ("/v1/tenants/{tenant}/subscriptions", TenantAdmin, Operator),
    ("/v1/tenants/{tenant}/tokens", TenantAdmin, TenantAdmin),
    ("/v1/tenants/{tenant}/users", TenantAdmin, TenantAdmin),
    ("/v1/tenants/{tenant}/warnings", TenantAdmin, TenantAdmin),
    ("/v1/tenants/{tenant}/webhooks", TenantAdmin, TenantAdmin),
];

/// Operations that need a higher role than their prefix.
const EXCEPTIONS: [(Method, &str, UserRole); 3] = [
    (Method::PUT, "/v1/tenants/{tenant}", Reseller),
    (Method::PATCH, "/v1/tenants/{tenant}", Reseller),
    (Method::DELETE, "/v1/tenants/{tenant}", Operator),
];

/// The minimum role for a method and route.
pub(crate) fn required_role(method: &Method, route: &str) -> UserRole {
    if let Some((.., role)) = EXCEPTIONS.iter().find(|(verb, path, _)| verb == method && *path == route) {
        return *role;
    }
    let matches_route =
        |begin: &str| route.strip_prefix(begin).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'));
    let rows = RIGHTS.iter().filter(|(begin, ..)| matches_route(begin));
    let is_read = matches!(*method, Method::GET | Method::HEAD);
    rows.max_by_key(|(begin, ..)| begin.len())
        .map_or(Operator, |(_, reads, changes)| if is_read { *reads } else { *changes })
}

/// Lists the operations that a role may use, such as `GET /v1/calls`. The console shows its pages accordingly.
pub(crate) fn allowed_operations(role: UserRole) -> Vec<String> {
    let operations = openapi().paths.paths.iter().flat_map(|(path, item)| {
        let known = [
            (Method::GET, &item.get),
            (Method::PUT, &item.put),
            (Method::PATCH, &item.patch),
            (Method::POST, &item.post),
            (Method::DELETE, &item.delete),
        ];
        known.into_iter().filter(|(_, operation)| operation.is_some()).map(move |(method, _)| (method, path))
    });
    let allowed = operations.filter(|(method, path)| required_role(method, path) <= role);
    allowed.map(|(method, path)| format!("{method} {path}")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_longest_prefix_applies_and_other_routes_are_for_operators() {
        assert_eq!(required_role(&Method::GET, "/v1/tenants/{tenant}/calls/{id}"), User);
        assert_eq!(required_role(&Method::PUT, "/v1/tenants/{tenant}/flows/{key}"), TenantAdmin);
        assert_eq!(required_role(&Method::GET, "/v1/tenants/{tenant}/callsigns"), Supervisor);
        assert_eq!(required_role(&Method::GET, "/v1/trunks"), Operator);
    }
}
