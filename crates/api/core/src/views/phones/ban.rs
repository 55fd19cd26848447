//! JSON types for failed registrations and banned hosts.

use std::net::IpAddr;

use serde::{Deserialize, Serialize};
use tandem_state::{AuthFailure, AuthFailureReason, FailingHost, State};
use utoipa::ToSchema;

use crate::time::rfc3339;
use crate::views::{node_name, tenant_name, variant_name};

/// A phone whose registrations or calls failed authentication.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = RefusedView)]
pub struct AuthFailureView {
    /// Tenant. The tenant of the SIP domain that the phone used. `null` if the domain is unknown. Example: `"acme"`.
    pub tenant: Option<String>,
    /// SIP user. The user and domain that the phone claimed. Example: `"101@acme.example.com"`.
    pub user: String,
    /// Source address. The IP address and port that the request came from. Example: `"192.0.2.10:5060"`.
    pub from: String,
    /// Reason. `unknown_domain`, `unknown_extension`, `wrong_password`, `phone_denied`, `network_not_allowed`,
    /// `no_credentials`, `unusable_credentials`, `stale_credentials`, `wrong_digest_uri`, `wrong_address`, `bad_contact`,
    /// `interval_too_brief`, `unsupported_extension`, `out_of_order` or `registration_limit`.
    /// Example: `"wrong_password"`.
    pub why: String,
    /// Remedy. How to fix the problem.
    /// Example: `"the password is wrong; set the extension's SIP password on the phone"`.
    pub advice: String,
    /// User agent. The phone's `User-Agent` header.
    /// Example: `"Yealink SIP-T54W"`.
    pub user_agent: String,
    /// Node. The node that last refused the phone. Example: `"n1"`.
    pub node: String,
    /// Failures. How many times the phone was refused. Example: `3`.
    pub count: u32,
    /// First failure. When the phone was first refused.
    #[schema(format = DateTime)]
    pub since: String,
    /// Last failure. When the phone was last refused.
    #[schema(format = DateTime)]
    pub last: String,
}

/// A host that is banned after too many failed SIP logins. Phones that are already registered from it keep working.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct BanView {
    /// Address. The host's IPv4 address, or its IPv6 /64 network. Example: `"192.0.2.10"`.
    pub address: String,
    /// Failed logins. The number of wrong passwords in the minute that led to the ban. Example: `30`.
    pub guesses: u32,
    /// Banned until. When the ban expires.
    #[schema(format = DateTime)]
    pub until: String,
}

impl AuthFailureView {
    pub fn of(state: &State, failure: &AuthFailure) -> AuthFailureView {
        let phone = &failure.report;
        AuthFailureView {
            tenant: phone.tenant.map(|tenant| tenant_name(state, tenant)),
            user: phone.user.clone(),
            from: phone.from.to_string(),
            why: variant_name(phone.why),
            advice: advice(phone.why).to_owned(),
            user_agent: phone.user_agent.clone(),
            node: node_name(state, failure.node),
            count: phone.count,
            since: rfc3339(failure.since),
            last: rfc3339(failure.last),
        }
    }
}

impl BanView {
    pub fn of(address: IpAddr, host: &FailingHost) -> BanView {
        let (address, until) = (tandem_fair_slots::format_network(address), rfc3339(host.banned_until));
        BanView { address, guesses: host.failed_logins, until }
    }
}

fn advice(why: AuthFailureReason) -> &'static str {
    match why {
        AuthFailureReason::UnknownDomain => {
            "set the phone's SIP domain or server to the tenant's domain, and its outbound proxy to a node"
        }
        AuthFailureReason::UnknownExtension => {
            "the tenant has no such extension; check the phone's user name"
        }
        AuthFailureReason::PhoneDenied => {
            "the provider does not allow this model or firmware; update the firmware, or replace the phone"
        }
        AuthFailureReason::NetworkNotAllowed => {
            "the password is right, but this address is not in `allowed_networks`; add it, or change the stolen password"
        }
        AuthFailureReason::NoCredentials => {
            "the phone sends no password; enter one on the phone, and check that its firewall passes responses"
        }
        AuthFailureReason::UnusableCredentials => {
            "the phone answers with another realm or kind of digest; clear its realm, or give the extension `auth: md5`"
        }
        AuthFailureReason::StaleCredentials => {
            "the phone's answers have old nonces, or come from changing addresses; restart it, or use TCP"
        }
        AuthFailureReason::WrongDigestUri => {
            "the digest is for another URI than the request; stop the router's SIP ALG or the proxy from rewriting it"
        }
        AuthFailureReason::WrongAddress => {
            "the phone registers another user than its login's; set its user name to the extension's number"
        }
        AuthFailureReason::BadContact => {
            "the phone's Contact header is not valid; switch off the router's SIP ALG, or update the firmware"
        }
        AuthFailureReason::IntervalTooBrief => {
            "the phone insists on a short registration; set its expiry to at least 30 seconds"
        }
        AuthFailureReason::UnsupportedExtension => {
            "the phone requires a SIP extension or push service that is not offered; switch that off on the phone"
        }
        AuthFailureReason::OutOfOrder => {
            "the phone repeats its Call-ID with an old CSeq; update its firmware, or wait for its registration to expire"
        }
        AuthFailureReason::RegistrationLimit => {
            "the tenant has all the registrations that it may have; raise `limits.registrations`"
        }
        AuthFailureReason::WrongPassword => {
            "the password is wrong; set the extension's SIP password on the phone"
        }
    }
}
