//! The phones of the tenants. In each tenant, 1000 calls the number 500, which must lead to 1001. With paid
//! calls, every second tenant dials an E.164 number instead, whose trunk must lead to the socket of the calls.

use super::Options;
use crate::calls::parties::Parties;
use crate::digest::Credentials;
use std::net::SocketAddrV4;

const CALLER: usize = 1000;
const CALLEE: usize = 1001;
const DIALLED: usize = 500;
/// The tenant's index follows in seven digits. 555 is no area code of the NANP.
const PSTN_PREFIX: &str = "+1555";

fn is_paid(options: &Options, tenant: usize) -> bool {
    options.paid && tenant % 2 == 1
}

/// One extension of one tenant.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Phone {
    pub(super) tenant: usize,
    pub(super) number: usize,
}

/// The socket at which a phone is registered.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Home {
    /// The socket of the calls. A server sends an INVITE to where the phone has registered, so callees are here.
    Calls,
    /// The shared socket of the other UDP phones.
    Udp,
    /// A TLS connection.
    Tls,
}

/// The phones at a socket, ordered by number and then by tenant.
pub(super) fn phones_at(options: &Options, home: Home) -> Vec<Phone> {
    let of_number = |number| (0..options.tenants).map(move |tenant| Phone { tenant, number });
    (CALLER..CALLER + options.phones)
        .flat_map(of_number)
        .filter(|phone| phone.home(options) == home)
        .collect()
}

impl Phone {
    fn home(self, options: &Options) -> Home {
        let tls_phones = options.tls.as_ref().map_or(0, |tls| tls.phones);
        match self.number {
            CALLEE if !is_paid(options, self.tenant) => Home::Calls,
            CALLER | CALLEE => Home::Udp,
            _ if self.rank_from_last(options) * options.tenants + self.tenant < tls_phones => Home::Tls,
            _ => Home::Udp,
        }
    }

    /// The number of the tenant's extensions above this one.
    pub(super) fn rank_from_last(self, options: &Options) -> usize {
        CALLER + options.phones - 1 - self.number
    }

    pub(super) fn domain(self) -> String {
        format!("t{}.example", self.tenant)
    }

    pub(super) fn uri(self) -> String {
        format!("sip:{}@{}", self.number, self.domain())
    }

    /// The tenant's `nth` extension after this one. The first follows the last.
    pub(super) fn after(self, nth: usize, options: &Options) -> Phone {
        Phone { number: CALLER + (self.number - CALLER + nth) % options.phones, ..self }
    }

    /// Many phones share one address, so the user part of the contact names the tenant too.
    pub(super) fn user(self) -> String {
        format!("{}-{}", self.number, self.tenant)
    }

    pub(super) fn contact(self, local: SocketAddrV4) -> String {
        format!("sip:{}@{local}", self.user())
    }

    pub(super) fn credentials(self, options: &Options) -> Credentials {
        Credentials { user: self.number.to_string(), password: options.password.clone() }
    }

    pub(super) fn server(self, options: &Options) -> SocketAddrV4 {
        options.targets.get(self.tenant % options.targets.len().max(1)).copied().unwrap_or(options.local)
    }
}

/// Gives every tenant calls in turn. Pair `n` serves the tenants whose index is `n` modulo the number of pairs.
pub(super) struct Rotation<'a> {
    options: &'a Options,
    /// The tenant of each pair's latest call.
    tenants: Vec<Option<usize>>,
}

impl<'a> Rotation<'a> {
    pub(super) fn new(options: &'a Options) -> Self {
        Rotation { options, tenants: vec![None; options.calls] }
    }
}

impl Parties for Rotation<'_> {
    fn next_call(&mut self, pair: usize) -> (String, String) {
        let Options { calls, tenants, .. } = *self.options;
        let tenant = self.tenants.get_mut(pair).map_or(pair, |latest| {
            let next = latest.map(|tenant| tenant + calls).filter(|next| *next < tenants);
            *latest.insert(next.unwrap_or(pair))
        });
        let caller = Phone { tenant, number: CALLER };
        match is_paid(self.options, tenant) {
            true => (caller.uri(), format!("sip:{PSTN_PREFIX}{tenant:07}@{}", caller.domain())),
            false => (caller.uri(), Phone { tenant, number: DIALLED }.uri()),
        }
    }

    fn credentials(&self, pair: usize, is_caller: bool) -> Credentials {
        let tenant = self.tenants.get(pair).copied().flatten().unwrap_or(pair);
        Phone { tenant, number: if is_caller { CALLER } else { CALLEE } }.credentials(self.options)
    }

    fn pair_of_callee(&self, user: &str) -> Option<usize> {
        let tenant: usize =
            user.strip_prefix(PSTN_PREFIX).or_else(|| Some(user.split_once('-')?.1))?.parse().ok()?;
        let pair = tenant.checked_rem(self.options.calls)?;
        (self.tenants.get(pair) == Some(&Some(tenant))).then_some(pair)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::provider::TlsOptions;

    #[test]
    fn a_pair_calls_in_each_of_its_tenants_in_turn() {
        let options = Options::example();
        let mut rotation = Rotation::new(&options);
        let dialled: Vec<String> = (0..3).map(|_| rotation.next_call(1).1).collect();
        assert_eq!(dialled, ["sip:500@t1.example", "sip:500@t3.example", "sip:500@t1.example"]);
        assert_eq!(rotation.pair_of_callee("1001-1"), Some(1));
        assert_eq!(rotation.pair_of_callee("1001-3"), None);
    }

    #[test]
    fn the_last_extensions_are_on_tls_and_never_those_with_calls() {
        let on_tls = |phones| {
            let (sources, anchors) = (Vec::new(), Vec::new());
            let tls = Some(TlsOptions { phones, phones_per_connection: 1, port: 5061, sources, anchors });
            let phones = phones_at(&Options { tenants: 2, phones: 4, tls, ..Options::example() }, Home::Tls);
            phones.into_iter().map(Phone::user).collect::<Vec<_>>()
        };
        assert_eq!(on_tls(3), ["1002-0", "1003-0", "1003-1"]);
        assert_eq!(on_tls(8), ["1002-0", "1002-1", "1003-0", "1003-1"]);
    }

    #[test]
    fn every_second_tenant_calls_the_carrier_and_only_callees_share_the_socket_of_the_calls() {
        let options = Options { paid: true, ..Options::example() };
        let mut rotation = Rotation::new(&options);
        assert_eq!(rotation.next_call(0).1, "sip:500@t0.example");
        assert_eq!(rotation.next_call(1).1, "sip:+15550000001@t1.example");
        assert_eq!(rotation.pair_of_callee("+15550000001"), Some(1));
        assert_eq!(
            phones_at(&options, Home::Calls),
            [0, 2, 4].map(|tenant| Phone { tenant, number: CALLEE })
        );
    }
}
