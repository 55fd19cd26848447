//! Receives voice quality reports (RFC 6035). PUBLISH is accepted for no other event package.

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::quality_report::{EVENT, MEDIA_TYPE, QualityReport};
use tandem_state::IntegrationAction;
use tandem_state::bounds::{NAME_MAX, truncate};
use tandem_state::phones::{PhoneMetrics, PhoneReport, legacy};
use tandem_state::{Outcome, Refusal, TenantId};

use super::authentication::User;
use super::response::Answer;
use super::{MethodHandler, RequestHandler};
use crate::context::NodeContext;
use crate::endpoint::Request;
use crate::metric::Count;

/// The reports that a node stores per minute for one extension and for one tenant.
const PER_EXTENSION: u32 = 20;
const PER_TENANT: u32 = 600;
/// The reports that a node stores per second for all tenants together.
const PER_NODE: u32 = 100;
const BODY_MAX: usize = 8 * 1024;

static HANDLER: MethodHandler =
    MethodHandler { method: Method::Publish, is_new_work: true, handle: RequestHandler::on_publish };

/// The handler, if the request publishes a quality report.
pub(super) fn handler(ctx: &NodeContext<'_>, request: &Message) -> Option<&'static MethodHandler> {
    let package = request.header(Header::Event)?.split(';').next()?.trim();
    let is_report = *request.method() == Method::Publish && package.eq_ignore_ascii_case(EVENT);
    (is_report && !legacy::predates_quality_reports(ctx.view)).then_some(&HANDLER)
}

impl RequestHandler {
    fn on_publish(&mut self, ctx: &NodeContext<'_>, request: Request) {
        let Some((user, request)) = self.admit(ctx, request) else { return };
        let report =
            session_report(&user, &request.message).and_then(|report| match self.has_room(ctx, &user) {
                true => Ok(report),
                // Not 503, which makes a phone leave the node.
                false => Err(("limited", Answer::of(486).with(Header::RetryAfter, "60"))),
            });
        let result = report.as_ref().map_or_else(|(result, _)| *result, |_| "accepted");
        self.count(Count::of("tandem_quality_reports_total").by("result", result));
        match report {
            Ok(report) => {
                let command = IntegrationAction::QualityReport(user.tenant, Box::new(report));
                self.commit_and_answer(ctx, request, command.into(), answer_to);
            }
            Err((_, answer)) => self.answer(request, answer),
        }
    }

    fn has_room(&mut self, ctx: &NodeContext<'_>, user: &User) -> bool {
        // The buckets count per second, so a clock that is 60 times slower makes them count per minute.
        let (rates, slow_ms) = (&mut self.report_rates, ctx.now.steady_ms / 60);
        rates.try_acquire(slow_ms, (user.tenant, Some(&user.party.number)), Some(PER_EXTENSION))
            && rates.try_acquire(slow_ms, (user.tenant, None), Some(PER_TENANT))
            && rates.try_acquire(ctx.now.steady_ms, (TenantId::PROVIDER, None), Some(PER_NODE))
    }
}

/// The report to store, or else the result for the metric and the response.
fn session_report(user: &User, request: &Message) -> Result<PhoneReport, (&'static str, Answer)> {
    // A request without a body refreshes or removes an earlier publication (RFC 3903 section 4).
    if request.body().is_empty() {
        return Err(("ignored", accepted()));
    }
    if request.body().len() > BODY_MAX {
        return Err(("invalid", Answer::of(413)));
    }
    if !request.has_body_of(MEDIA_TYPE) {
        return Err(("invalid", Answer::of(415).with(Header::Accept, MEDIA_TYPE)));
    }
    // A display name in a report may be in any character set.
    match QualityReport::parse(&String::from_utf8_lossy(request.body())) {
        Some(report) if report.is_session => Ok(stored(user, &report)),
        Some(_) => Err(("ignored", accepted())),
        None => Err(("invalid", Answer { reason: Some("Report Type or CallID Missing"), ..Answer::of(400) })),
    }
}

fn stored(user: &User, report: &QualityReport<'_>) -> PhoneReport {
    let metrics = PhoneMetrics {
        mos_lq_x100: report.mos_lq_x100,
        mos_cq_x100: report.mos_cq_x100,
        r_factor: report.r_factor.and_then(|r_factor| u8::try_from(r_factor).ok()),
        loss_x100: report.loss_x100,
        discard_x100: report.discard_x100,
        jitter_ms: report.jitter_ms,
        round_trip_ms: report.round_trip_ms.filter(|ms| *ms > 0),
        jitter_buffer_ms: report.jitter_buffer_ms.filter(|ms| *ms > 0),
    };
    PhoneReport {
        extension: user.party.number.clone(),
        sip_call_id: report.call_id.to_owned(),
        codec: truncate(report.codec, NAME_MAX).to_owned(),
        metrics,
    }
}

/// A 200 with the headers of RFC 3903. A report is no lasting state, so it expires at once and needs no refresh.
fn accepted() -> Answer {
    Answer::of(200).with("SIP-ETag".into(), "report").with(Header::Expires, "0")
}

fn answer_to(outcome: Option<Outcome>) -> Answer {
    match outcome {
        Some(Ok(_)) => accepted(),
        Some(Err(Refusal::Invalid { .. } | Refusal::NoSuch(_))) => Answer::of(400),
        Some(Err(_)) | None => Answer::retry_later(5),
    }
}
