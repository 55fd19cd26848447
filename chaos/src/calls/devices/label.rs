//! Checks the caller name prefix and the distinctive ring in an INVITE. A prefix names its tenant, as `[acme 111] `.

use tandem_sip::header::Header;
use tandem_sip::message::Message;

use crate::calls::scenario::{Party, TENANTS, tenant_name, tenant_of};

/// The fault, if this party gets a label of another tenant or one prefix twice, or is a carrier and gets any.
pub(super) fn fault(party: Party, invite: &Message) -> Option<String> {
    let (own, text) = (party.extension().map(tenant_of), String::from_utf8_lossy(invite.bytes()));
    let mut others = TENANTS.into_iter().filter(|tenant| Some(*tenant) != own);
    let has_leaked = others.any(|tenant| text.contains(&format!("[{} ", tenant_name(tenant))))
        || (own.is_none() && invite.header(Header::AlertInfo).is_some());
    let from = invite.header(Header::From).unwrap_or_default();
    let mut prefixes = from.split('[').skip(1).filter_map(|rest| rest.split(']').next());
    let is_doubled = prefixes.any(|prefix| from.matches(&format!("[{prefix}]")).count() > 1);
    (has_leaked || is_doubled).then(|| format!("{party} gets a wrong label, from {from}"))
}
