//! Phones that are refused, and hosts that are banned.

use std::net::IpAddr;

use serde::{Deserialize, Serialize};
use tandem_state::{Guesser, Refused, RefusedFor, State};
use utoipa::ToSchema;

use super::{node_name, tenant_name, word};
use crate::time::rfc3339;

/// A phone that may neither register nor call.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RefusedView {
    /// Whose it says it is; `null` when it names no tenant's domain.
    pub tenant: Option<String>,
    /// For whom it speaks, such as `101@acme.example`.
    pub user: String,
    /// Its address as the node saw it.
    pub from: String,
    /// `unknown_domain`, `unknown_extension` or `wrong_password`.
    pub why: String,
    /// What to do about it.
    pub advice: String,
    /// Its `User-Agent`.
    pub user_agent: String,
    /// The node that refused it last.
    pub node: String,
    /// How often.
    pub count: u32,
    /// When first.
    #[schema(format = DateTime)]
    pub since: String,
    /// When last.
    #[schema(format = DateTime)]
    pub last: String,
}

/// A host that tried too many passwords: phones that are not registered from there get no answer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct BanView {
    /// Which; in IPv6 the network of 64 bits that a host has to itself.
    pub address: String,
    /// Wrong passwords in the minute that counted.
    pub guesses: u32,
    /// Until then.
    #[schema(format = DateTime)]
    pub until: String,
}

impl RefusedView {
    pub(crate) fn of(state: &State, refused: &Refused) -> RefusedView {
        let phone = &refused.phone;
        RefusedView {
            tenant: phone.tenant.map(|tenant| tenant_name(state, tenant)),
            user: phone.user.clone(),
            from: phone.from.to_string(),
            why: word(phone.why),
            advice: advice(phone.why).to_owned(),
            user_agent: phone.user_agent.clone(),
            node: node_name(state, refused.node),
            count: phone.count,
            since: rfc3339(refused.since),
            last: rfc3339(refused.last),
        }
    }
}

impl BanView {
    pub(crate) fn of(address: IpAddr, guesser: &Guesser) -> BanView {
        let (address, until) = (tandem_fair_slots::written(address), rfc3339(guesser.banned_until));
        BanView { address, guesses: guesser.guesses, until }
    }
}

fn advice(why: RefusedFor) -> &'static str {
    match why {
        RefusedFor::UnknownDomain => {
            "give the phone its tenant's domain as SIP domain or server, and a node as outbound proxy"
        }
        RefusedFor::UnknownExtension => "the tenant has no such extension: look at the phone's user name",
        RefusedFor::WrongPassword => "the phone's password is not that of the extension",
    }
}
