//! Invitations. A join token carries the cluster's addresses, the pin of its CA, and a short-lived, single-use secret.
//!
//! The inviting node keeps invitations only in memory, so a restart invalidates them.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tandem_encoding::Record;
use tandem_encoding::encode;
use tandem_state::{ClusterId, Role};
use tokio::time::Instant;

use crate::cluster::InviteError;
use crate::membership::identity::{from_hex, to_hex};
use crate::rpc::handshake::{Key, Refused, random, random_number};
use crate::security::tls::Pin;
use crate::version::read_message;

/// The content of a join token.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub(crate) struct JoinToken {
    #[n(1)]
    pub(crate) cluster: ClusterId,
    /// The addresses to try, in order.
    #[n(2)]
    pub(crate) addresses: Vec<String>,
    /// The pin of the cluster's CA.
    #[n(3)]
    pub(crate) pin: Pin,
    #[n(4)]
    pub(crate) invitation: u64,
    #[n(5)]
    pub(crate) secret: Key,
    /// Expiry in Unix seconds, by the inviting node's clock.
    #[n(6)]
    pub(crate) until_s: u64,
    /// The name that the joining node must have. `None` allows any.
    #[n(7)]
    pub(crate) node: Option<String>,
    /// For checks before the token is spent: the inviting node decides the role. `None` from an earlier release.
    #[n(8)]
    pub(crate) role: Option<Role>,
}

/// The node name that a join token is restricted to, if any.
pub fn invited_node(token: &str) -> Option<String> {
    JoinToken::parse(token)?.node
}

/// The role that a join token gives, if it names one.
pub fn invited_role(token: &str) -> Option<Role> {
    JoinToken::parse(token)?.role
}

/// The addresses of the node that issued a join token.
pub fn inviting_addresses(token: &str) -> Vec<SocketAddr> {
    let addresses = JoinToken::parse(token).map(|token| token.addresses).unwrap_or_default();
    addresses.iter().filter_map(|address| address.parse().ok()).collect()
}

/// The cluster that issued a join token. `None` if the text is not a join token.
pub fn inviting_cluster(token: &str) -> Option<ClusterId> {
    Some(JoinToken::parse(token)?.cluster)
}

const PREFIX: &str = "tandem-join-2-";

impl JoinToken {
    pub(crate) fn to_text(&self) -> String {
        format!("{PREFIX}{}", to_hex(&encode(self)))
    }

    pub(crate) fn parse(text: &str) -> Option<JoinToken> {
        let bytes = from_hex(text.trim().strip_prefix(PREFIX)?)?;
        read_message::<JoinToken>(&bytes).ok().filter(|token| !token.addresses.is_empty())
    }
}

/// This node's invitations. Used and expired ones are kept for a while, so that a refusal can give the reason.
#[derive(Debug, Default)]
pub(crate) struct Invitations {
    stored: Mutex<BTreeMap<u64, Invitation>>,
}

#[derive(Debug)]
struct Invitation {
    secret: Key,
    role: Role,
    non_voting: bool,
    expires: Instant,
    used: bool,
}

impl Invitation {
    fn check(&self) -> Result<(), Refused> {
        match (self.used, self.expires > Instant::now()) {
            (true, _) => Err(Refused::InvitationUsed),
            (false, false) => Err(Refused::InvitationExpired),
            (false, true) => Ok(()),
        }
    }
}

/// The limit on valid invitations.
const OPEN_MAX: usize = 64;
/// The limit on stored invitations, including used and expired ones.
const STORED_MAX: usize = 256;

impl Invitations {
    /// Creates an invitation. Returns its number and secret.
    pub(crate) fn invite(
        &self,
        role: Role,
        non_voting: bool,
        ttl: Duration,
    ) -> Result<(u64, Key), InviteError> {
        let secret = random().map_err(|_| InviteError::NoRandomness)?;
        let number = random_number().map_err(|_| InviteError::NoRandomness)?;
        let mut made = self.stored();
        if made.values().filter(|invitation| invitation.check().is_ok()).count() >= OPEN_MAX {
            return Err(InviteError::TooMany);
        }
        if made.len() >= STORED_MAX {
            made.retain(|_, invitation| invitation.check().is_ok());
        }
        made.insert(
            number,
            Invitation { secret, role, non_voting, expires: Instant::now() + ttl, used: false },
        );
        Ok((number, secret))
    }

    /// The secret of an invitation that is still valid.
    pub(crate) fn secret(&self, number: u64) -> Result<Key, Refused> {
        let made = self.stored();
        let invitation = made.get(&number).ok_or(Refused::InvitationUnknown)?;
        invitation.check()?;
        Ok(invitation.secret)
    }

    /// Marks an invitation as used. Returns the node's role, and whether it is non-voting.
    pub(crate) fn take(&self, number: u64) -> Result<(Role, bool), Refused> {
        let mut made = self.stored();
        let invitation = made.get_mut(&number).ok_or(Refused::InvitationUnknown)?;
        invitation.check()?;
        invitation.used = true;
        Ok((invitation.role, invitation.non_voting))
    }

    /// Forgets all invitations.
    pub(crate) fn revoke_all(&self) {
        self.stored().clear();
    }

    fn stored(&self) -> MutexGuard<'_, BTreeMap<u64, Invitation>> {
        self.stored.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_reads_back_and_anything_else_is_refused() {
        let token = JoinToken {
            cluster: ClusterId(1),
            addresses: vec!["127.0.0.1:7400".into()],
            pin: [4; 32],
            invitation: 9,
            secret: [3; 32],
            until_s: 5,
            node: Some("n4".into()),
            role: Some(Role::Full),
        };
        let text = token.to_text();
        assert_eq!(JoinToken::parse(&text), Some(token.clone()));
        assert_eq!((invited_node(&text), invited_node("hello")), (Some("n4".into()), None));
        assert_eq!((inviting_cluster(&text), inviting_cluster("hello")), (Some(ClusterId(1)), None));
        assert_eq!(inviting_addresses(&text), [SocketAddr::from(([127, 0, 0, 1], 7400))]);
        let earlier = JoinToken { role: None, ..token.clone() }.to_text();
        assert_eq!((invited_role(&text), invited_role(&earlier)), (Some(Role::Full), None));
        assert_eq!(inviting_cluster(&earlier), Some(ClusterId(1)));
        assert_eq!(JoinToken::parse(&text[..text.len() - 2]), None);
        assert_eq!(JoinToken::parse(&format!("{text}00")), None);
        assert_eq!(JoinToken::parse(&JoinToken { addresses: Vec::new(), ..token }.to_text()), None);
        assert_eq!(JoinToken::parse("tandem-join-2-00"), None);
        assert_eq!(JoinToken::parse("hello"), None);
    }

    #[test]
    fn an_invitation_works_once_and_not_after_its_time() {
        let invitations = Invitations::default();
        let (number, secret) = invitations.invite(Role::Full, false, Duration::from_secs(60)).unwrap();
        assert_eq!(invitations.secret(number), Ok(secret));
        assert_eq!(invitations.take(number), Ok((Role::Full, false)));
        assert_eq!(invitations.secret(number), Err(Refused::InvitationUsed));
        assert_eq!(invitations.take(number), Err(Refused::InvitationUsed));
        let (late, _) = invitations.invite(Role::Full, false, Duration::ZERO).unwrap();
        assert_eq!(invitations.secret(late), Err(Refused::InvitationExpired));
        assert_eq!(invitations.take(late), Err(Refused::InvitationExpired));
        assert_eq!(invitations.secret(number ^ 1), Err(Refused::InvitationUnknown));
    }

    #[test]
    fn open_invitations_and_remembered_ones_are_bounded() {
        let invitations = Invitations::default();
        for _ in 0..2 * STORED_MAX {
            invitations.invite(Role::Full, false, Duration::ZERO).unwrap();
        }
        assert!(invitations.stored().len() <= STORED_MAX);
        for _ in 0..OPEN_MAX {
            invitations.invite(Role::Full, false, Duration::from_secs(60)).unwrap();
        }
        assert_eq!(invitations.invite(Role::Full, false, Duration::from_secs(60)), Err(InviteError::TooMany));
    }
}
