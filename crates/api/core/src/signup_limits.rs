//! A node's rate limits for the sign-up page, which anybody can use without a login.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use crate::problem::Problem;

const MINUTE: Duration = Duration::from_secs(60);
const HOUR: Duration = Duration::from_secs(3_600);
const COUNTERS_MAX: usize = 100_000;

/// A kind of request, and the client or recipient whose requests are counted together.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Quota {
    /// The e-mails that one client causes.
    MailsFrom(IpAddr),
    /// The e-mails to one address.
    MailsTo(String),
    /// One client's searches and checks of numbers, which can reach a supplier.
    Searches(IpAddr),
    /// One client's confirmations, each of which hashes a password.
    Confirmations(IpAddr),
}

impl Quota {
    /// The allowed requests, their period, and their name in an error.
    fn terms(&self) -> (u32, Duration, &'static str) {
        match self {
            Quota::MailsFrom(_) => (10, HOUR, "sign-ups from your network"),
            Quota::MailsTo(_) => (3, HOUR, "sign-ups with this e-mail address"),
            Quota::Searches(_) => (60, MINUTE, "number searches from your network"),
            Quota::Confirmations(_) => (10, MINUTE, "confirmations from your network"),
        }
    }

    fn exceeded(&self, wait: Duration) -> Problem {
        let seconds = u32::try_from(wait.as_secs()).unwrap_or(u32::MAX).max(1);
        let when = match seconds.div_ceil(60) {
            1 => "a minute".to_owned(),
            minutes => format!("{minutes} minutes"),
        };
        Problem::too_many(format!("too many {}; try again in {when}", self.terms().2), seconds)
    }
}

/// The requests in one period, which starts with the first of them.
#[derive(Debug, Clone, Copy)]
struct Period {
    requests: u32,
    end: Instant,
}

/// Counts the requests of visitors.
#[derive(Debug, Default)]
pub struct SignupLimits(Mutex<BTreeMap<Quota, Period>>);

impl SignupLimits {
    /// Counts a request under each quota. Fails with 429, and counts nothing, if one is used up.
    pub fn admit(&self, quotas: &[Quota], now: Instant) -> Result<(), Problem> {
        let mut periods = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if periods.len() >= COUNTERS_MAX {
            periods.retain(|_, period| period.end > now);
        }
        if periods.len() >= COUNTERS_MAX {
            return Err(Problem::too_many("too many people are signing up; try again in a minute", 60));
        }
        let current = |quota: &Quota| {
            let running = periods.get(quota).filter(|period| period.end > now).copied();
            (quota.clone(), running.unwrap_or(Period { requests: 0, end: now + quota.terms().1 }))
        };
        let counted: Vec<(Quota, Period)> = quotas.iter().map(current).collect();
        if let Some((quota, period)) =
            counted.iter().find(|(quota, period)| period.requests >= quota.terms().0)
        {
            return Err(quota.exceeded(period.end - now));
        }
        for (quota, Period { requests, end }) in counted {
            periods.insert(quota, Period { requests: requests + 1, end });
        }
        Ok(())
    }

    /// Takes back a request that failed through no fault of the visitor.
    pub fn refund(&self, quotas: &[Quota]) {
        let mut periods = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        for quota in quotas {
            periods
                .entry(quota.clone())
                .and_modify(|period| period.requests = period.requests.saturating_sub(1));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refused_request_is_not_counted_and_a_quota_returns_after_its_period() {
        let (limits, now) = (SignupLimits::default(), Instant::now());
        let mail = |to: &str| [Quota::MailsFrom([192, 0, 2, 1].into()), Quota::MailsTo(to.to_owned())];
        assert_eq!((0..20).filter(|_| limits.admit(&mail("ann"), now).is_ok()).count(), 3);
        assert_eq!((0..20).filter(|at| limits.admit(&mail(&at.to_string()), now).is_ok()).count(), 7);
        assert_eq!(limits.admit(&mail("ben"), now + MINUTE).unwrap_err().retry_after_s, Some(3_540));
        assert!(limits.admit(&mail("ann"), now + HOUR).is_ok());
    }
}
