//! Remembers which relay has refused which mail permanently, so that retries do not offer it the same mail again.

use std::collections::HashMap;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use tandem_state::config::MailRelay;

use super::MailKey;

/// How long a rejection counts. It does expire, because its cause may be a setting of the relay's server.
const VALIDITY: Duration = Duration::from_secs(6 * 3_600);

struct Rejection {
    /// The relay's settings at that time.
    relay: MailRelay,
    since: Instant,
    why: String,
}

/// By mail and relay name.
#[derive(Default)]
pub(super) struct Rejections(Mutex<HashMap<(MailKey, String), Rejection>>);

impl Rejections {
    pub(super) fn add(&self, mail: &MailKey, relay: &MailRelay, why: String, now: Instant) {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        all.retain(|_, rejection| now.duration_since(rejection.since) < VALIDITY);
        all.insert((mail.clone(), relay.name.clone()), Rejection { relay: relay.clone(), since: now, why });
    }

    /// Why the relay has rejected the mail, unless that was long ago or the relay's settings have changed.
    pub(super) fn reason(&self, mail: &MailKey, relay: &MailRelay, now: Instant) -> Option<String> {
        let all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let rejection = all.get(&(mail.clone(), relay.name.clone()))?;
        let counts = rejection.relay == *relay && now.duration_since(rejection.since) < VALIDITY;
        counts.then(|| rejection.why.clone())
    }
}

#[cfg(test)]
mod tests {
    use tandem_state::TenantId;

    use super::*;

    #[test]
    fn a_rejection_holds_for_one_mail_until_it_expires_or_the_relay_changes() {
        let (rejections, now) = (Rejections::default(), Instant::now());
        let mail = |id: &str| (TenantId::PROVIDER, id.to_owned());
        let relay = MailRelay { name: "main".into(), ..MailRelay::default() };
        rejections.add(&mail("1"), &relay, "550".into(), now);
        assert_eq!(rejections.reason(&mail("1"), &relay, now).as_deref(), Some("550"));
        assert_eq!(rejections.reason(&mail("2"), &relay, now), None);
        assert_eq!(rejections.reason(&mail("1"), &relay, now + VALIDITY), None);
        let changed = MailRelay { from: "voicemail@provider.example".into(), ..relay };
        assert_eq!(rejections.reason(&mail("1"), &changed, now), None);
    }
}
