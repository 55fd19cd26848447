//! The phones of each pair in a call run.

use super::Options;
use crate::digest::Credentials;

/// Maps the pairs of a run to phones.
pub(crate) trait Parties {
    /// Chooses the phones of a pair's next call. Returns the caller's URI and the dialled URI.
    fn next_call(&mut self, pair: usize) -> (String, String);

    /// The credentials of the caller or the callee of a pair's current call.
    fn credentials(&self, pair: usize, is_caller: bool) -> Credentials;

    /// The pair that an INVITE is for, by the user part of its Request-URI.
    fn pair_of_callee(&self, user: &str) -> Option<usize>;
}

/// Caller `n` always calls callee `n`.
pub(super) struct FixedPairs<'a>(pub(super) &'a Options);

impl Parties for FixedPairs<'_> {
    fn next_call(&mut self, pair: usize) -> (String, String) {
        let Options { callers, callees, prefix, .. } = self.0;
        (
            format!("sip:{}@{}", callers.number(pair), callers.domain),
            format!("sip:{prefix}{}@{}", callees.number(pair), callees.domain),
        )
    }

    fn credentials(&self, pair: usize, is_caller: bool) -> Credentials {
        if is_caller { &self.0.callers } else { &self.0.callees }.credentials(pair)
    }

    fn pair_of_callee(&self, user: &str) -> Option<usize> {
        let number: u64 = user.split('-').next()?.parse().ok()?;
        usize::try_from(number.checked_sub(self.0.callees.first)?).ok()
    }
}
