//! Asks the CA whether it wants a certificate renewed early, as it does after a revocation (RFC 9773).

use std::ops::Range;
use std::time::Duration;

use tandem_integrations::acme::renewal_window;
use tandem_integrations::{Egress, RemoteError};
use tandem_state::ClusterTime;
use tandem_state::certificates::{CertificateAction, CertificateKey, IssuedCertificate};

use crate::commit;
use crate::runner::{Failure, Job};

const PAUSE_MS: u64 = 6 * 3_600_000;

pub(crate) struct Advice(pub(crate) Egress);

impl Job for Advice {
    type Key = CertificateKey;
    const NAME: &'static str = "certificate-advice";
    const INTERVAL: Duration = Duration::from_secs(20);
    const PAUSE: Duration = Duration::from_millis(PAUSE_MS);
    const RETRY: Duration = Duration::from_secs(600);
    const RETRY_MAX: Duration = Self::PAUSE;
    const CONCURRENCY: usize = 2;
    /// Without advice, the renewal follows the lifetime.
    const HAS_OWN_ALERT: bool = true;

    fn keys(&self) -> Vec<CertificateKey> {
        let view = self.0.cluster().view();
        let issued = view.certificates.wanted(&view.nodes).filter(|(_, row)| row.issued.is_some());
        issued.map(|(key, _)| key.clone()).collect()
    }

    async fn run(&self, key: &CertificateKey, _: u32) -> Result<(), RemoteError> {
        let view = self.0.cluster().view();
        let all = &view.certificates;
        let known = || {
            let row = all.by_name().get(key).filter(|row| !row.is_renewal_requested)?;
            let (issued, settings) = (row.issued.as_ref()?, all.settings(&view.nodes)?);
            let account =
                all.accounts().get(&issued.directory).filter(|_| issued.directory == settings.directory)?;
            Some((issued, settings, account))
        };
        let Some((issued, settings, account)) = known() else { return Ok(()) };
        let window = renewal_window(&self.0, (settings, account), issued).await?;
        if window.is_some_and(|window| is_wanted_early(issued, &window, view.time)) {
            tracing::warn!(
                name = key.1,
                "the CA wants a certificate renewed early; it may have been revoked"
            );
            commit(self.0.cluster(), CertificateAction::Renew(key.0, key.1.clone()).into()).await?;
        }
        Ok(())
    }

    fn log_failure(&self, (_, name): &CertificateKey, failure: &Failure, is_repeat: bool) {
        if !is_repeat {
            tracing::info!(%name, why = failure.error, "cannot ask the CA when to renew a certificate");
        }
    }
}

/// Whether the usual renewal would miss the window, and the window opens before the next question.
fn is_wanted_early(issued: &IssuedCertificate, window: &Range<ClusterTime>, now: ClusterTime) -> bool {
    now < issued.renews_at() && window.end < issued.renews_at() && window.start <= now.plus_ms(PAUSE_MS)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_window_before_the_usual_renewal_starts_one() {
        let day = |number: u64| ClusterTime(number * 86_400_000);
        let issued = IssuedCertificate { not_after: day(90), ..IssuedCertificate::default() };
        let windows = [(59, 61, 59), (9, 10, 10), (12, 13, 10), (12, 13, 12), (9, 10, 60)];
        let wanted =
            windows.map(|(start, end, now)| is_wanted_early(&issued, &(day(start)..day(end)), day(now)));
        assert_eq!(wanted, [false, true, false, true, false]);
    }
}
