//! Builds the SIP requests and responses that a leg sends.
//!
//! A value from the network may not fit into a message (too many headers, a target that contains a space). The builder
//! then returns `None`, and the call continues without that message.

use std::borrow::Cow;

use tandem_sip::build::{RequestBuilder, ResponseBuilder};
use tandem_sip::dialog::Dialog;
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::sdp::crypto;
use tandem_state::{CallEpoch, Cause, LegId};

use super::prack::RELIABLE;
use super::session_timer::{self, MIN_SE_S};
use crate::call::leg::{Feature, Leg};
use crate::call::media::SdpText;
use crate::call::setup::CSEQ_BLOCK;
use crate::endpoint::dialog::DialogId;
use crate::endpoint::transport::to_sip;
use crate::refusal;

/// The value of the `User-Agent` and `Server` headers.
pub const PRODUCT: &str = concat!("Tandem/", env!("CARGO_PKG_VERSION"));
/// The methods that a call accepts in its dialogs.
pub(crate) const ALLOW: &str = "INVITE, ACK, CANCEL, BYE, OPTIONS, UPDATE, PRACK, INFO, REFER";
/// The `Alert-Info` and `Call-Info` values that request auto-answer.
const INTERCOM_ALERT: &str = "<http://localhost>;info=alert-autoanswer;delay=0";
const INTERCOM_INFO: &str = "<sip:localhost>;answer-after=0";

/// The option tags that a request may list in `Require`.
const EXTENSIONS: [&str; 3] = [RELIABLE, "timer", "replaces"];

/// The option tags in the request's `Require` header that calls do not support.
pub(crate) fn unsupported_option_tags(request: &Message) -> Vec<&str> {
    let is_known = |option: &&str| EXTENSIONS.iter().any(|supported| supported.eq_ignore_ascii_case(option));
    request.values(Header::Require).filter(|option| !is_known(option)).collect()
}

/// The call epoch in which our request with this CSeq was sent. Each epoch has its own block of numbers.
pub fn epoch_of_cseq(number: u32) -> CallEpoch {
    CallEpoch((number / CSEQ_BLOCK).into())
}

/// The `Reason` header value for a cause.
pub(in crate::call) fn reason(cause: Cause) -> String {
    if cause == Cause::AnsweredElsewhere {
        return "SIP;cause=200;text=\"Call completed elsewhere\"".into();
    }
    let text = match cause {
        Cause::NoMedia => ";text=\"No media\"",
        Cause::MaxDuration => ";text=\"Longest duration reached\"",
        Cause::AdminHangup => ";text=\"Ended by an administrator\"",
        Cause::NodeShutdown => ";text=\"The switch is stopping\"",
        _ => "",
    };
    format!("Q.850;cause={}{text}", refusal::q850(cause))
}

/// The highest CSeq in the same epoch as `number`.
pub(crate) fn last_cseq(number: u32) -> u32 {
    number | (CSEQ_BLOCK - 1)
}

impl Leg {
    /// Our Contact: the leg ID at the node address that the peer knows.
    pub(in crate::call) fn contact(&self) -> String {
        let (sent_by, transport) = (self.path.sent_by(), self.path.flow().transport);
        crate::endpoint::contact::of_dialog(self.id, sent_by, transport, &self.dialog.remote_target)
    }

    fn branch(&self, cseq: u32, suffix: &str) -> String {
        DialogId::from(self.id).branch(cseq, suffix)
    }

    /// Starts a request with the next CSeq and its Via, and with credentials if the peer has sent a challenge.
    fn authorized_request(&mut self, method: Method) -> RequestBuilder {
        let authorization = self.route.authorization(self.id, &method, &self.dialog.remote_target);
        let request = self.dialog.request(method);
        let request =
            authorization.into_iter().fold(request, |request, (name, value)| request.header(name, &value));
        let branch = self.branch(self.dialog.local_cseq, "");
        request.via(to_sip(self.path.flow().transport).name(), self.path.sent_by(), &branch)
    }

    /// Builds the leg's initial INVITE.
    pub(in crate::call) fn invite(
        &mut self,
        sdp_body: Option<&str>,
        expires_s: u32,
        max_forwards: u8,
    ) -> Option<Message> {
        let request = self.authorized_request(Method::Invite);
        self.invite.number(self.dialog.local_cseq);
        let request = request
            .max_forwards(max_forwards)
            .header(Header::Contact, &self.contact())
            .header(Header::Allow, self.allowed_methods())
            .header(Header::Expires, &expires_s.to_string())
            .header(Header::UserAgent, PRODUCT);
        let (session, min_se) = self.session.headers(true);
        // Some carriers reject an INVITE that does not support 100rel.
        let is_reliable = self.route.has(Feature::Reliable);
        let supported = match (self.is_trunk(), session.is_some(), is_reliable) {
            (true, ..) => "timer, 100rel",
            (false, true, true) => "timer, replaces, 100rel",
            (false, false, true) => "replaces, 100rel",
            (false, true, false) => "timer, replaces",
            (false, false, false) => "replaces",
        };
        let request = request
            .optional_header(Header::Replaces, self.route.replaces())
            .optional_header(Header::Require, self.route.replaces().map(|_| "replaces"))
            .optional_header(Header::Require, is_reliable.then_some(RELIABLE))
            .optional_header(Header::SessionExpires, session.as_deref())
            .optional_header(Header::MinSe, min_se.as_deref())
            .header(Header::Supported, supported);
        // Each phone vendor honours one of these two headers.
        let (alert, info) = self.route.is_intercom().then_some((INTERCOM_ALERT, INTERCOM_INFO)).unzip();
        let request =
            request.optional_header(Header::AlertInfo, alert).optional_header(Header::CallInfo, info);
        let caller_id = self.trunk().map(|line| &line.caller_id);
        let diverted =
            self.forwards.as_ref().filter(|_| !self.is_teams()).and_then(|one| one.header.as_deref());
        let asserted = caller_id.and_then(|caller_id| caller_id.asserted.as_deref());
        let request = request
            .optional_header(Header::PAssertedIdentity, asserted)
            .optional_header(
                "P-Preferred-Identity",
                caller_id.and_then(|caller_id| caller_id.preferred.as_deref()),
            )
            .optional_header(
                Header::Privacy,
                caller_id.filter(|caller_id| caller_id.is_private).map(|_| "id"),
            )
            .optional_header(
                Header::Diversion,
                caller_id.and_then(|caller_id| caller_id.diversion.as_deref()).or(diverted),
            )
            .optional_header(
                Header::HistoryInfo,
                caller_id.and_then(|caller_id| caller_id.history.as_deref()),
            );
        let more = self.trunk().into_iter().flat_map(|line| &line.headers);
        let request = more.fold(request, |request, (name, value)| request.header(name.as_str(), value));
        let request = self.with_label(self.with_verification(request));
        match self.trunk().and_then(|line| line.location()) {
            Some(location) => {
                location.add_to(request, sdp_body.map(|sdp| self.wire_sdp(sdp)).as_deref()).build().ok()
            }
            None => self.with_sdp(request, sdp_body).build().ok(),
        }
    }

    /// Builds an in-dialog request.
    pub(in crate::call) fn request(
        &mut self,
        method: &Method,
        body: Option<(&str, &str)>,
        reason: Option<&str>,
    ) -> Option<Message> {
        let request = self.authorized_request(method.clone());
        let target_refresh = matches!(method, Method::Invite | Method::Update);
        let contact = target_refresh.then(|| self.contact());
        let connected = target_refresh.then(|| self.connected_identity()).flatten();
        connected.iter().for_each(|_| self.connected.mark_sent());
        let (session, min_se) = if target_refresh { self.session.headers(false) } else { (None, None) };
        let request = request
            .optional_header(Header::Contact, contact.as_deref())
            .optional_header(Header::Allow, target_refresh.then_some(self.allowed_methods()))
            .optional_header(Header::PAssertedIdentity, connected.as_deref())
            .optional_header(Header::Reason, reason)
            .optional_header(Header::SessionExpires, session.as_deref())
            .optional_header(Header::MinSe, min_se.as_deref())
            .optional_header(Header::Supported, session.as_ref().map(|_| "timer"))
            .header(Header::UserAgent, PRODUCT);
        let request = match body {
            Some(("application/sdp", text)) => self.with_sdp(request, Some(text)),
            Some((kind, text)) => request.body(kind, text.as_bytes().to_vec()),
            None => request,
        };
        request.build().ok()
    }

    /// Builds the NOTIFY that reports the status of the peer's REFER with this CSeq (RFC 3515 section 2.4.5).
    pub(in crate::call) fn notify(&mut self, refer: u32, status: &str, is_last: bool) -> Option<Message> {
        let request = self.authorized_request(Method::Notify);
        let state = if is_last { "terminated;reason=noresource" } else { "active;expires=180" };
        let request = request
            .header(Header::Contact, &self.contact())
            .header(Header::Event, &format!("refer;id={refer}"))
            .header(Header::SubscriptionState, state)
            .header(Header::UserAgent, PRODUCT);
        let body = format!("SIP/2.0 {status}\r\n").into_bytes();
        request.body("message/sipfrag;version=2.0", body).build().ok()
    }

    /// Builds a PRACK (RFC 3262).
    pub(in crate::call) fn prack(&mut self, acknowledges: &str, answer: Option<&str>) -> Option<Message> {
        let request = self.authorized_request(Method::Prack);
        self.with_sdp(request.header(Header::RAck, acknowledges).header(Header::UserAgent, PRODUCT), answer)
            .build()
            .ok()
    }

    /// Builds the ACK for a 2xx, which has its own branch.
    pub(in crate::call) fn ack(&self, cseq: u32, sdp_body: Option<&str>) -> Option<Message> {
        let request = self
            .dialog
            .ack(cseq)
            .via(to_sip(self.path.flow().transport).name(), self.path.sent_by(), &self.branch(cseq, "a"))
            .header(Header::UserAgent, PRODUCT);
        self.with_sdp(request, sdp_body).build().ok()
    }

    /// Builds the ACK and BYE for a dialog that a fork of our INVITE created (RFC 3261 section 13.2.2.4). `nth` makes
    /// the branches unique.
    pub(in crate::call) fn fork_ack_and_bye(
        &mut self,
        invite: &Message,
        sent_by: &str,
        answer: &Message,
        nth: usize,
        cause: Cause,
    ) -> Option<(Message, Message)> {
        let fork = Dialog::uac(invite, answer).ok()?;
        let cseq = invite.cseq().number;
        let (ack, bye) = (fork.ack(cseq), self.in_fork(fork, |leg| leg.dialog.request(Method::Bye)));
        let via = |request: RequestBuilder, name: &str| {
            let branch = self.branch(cseq, &format!("{name}{nth}"));
            request
                .via(to_sip(self.path.flow().transport).name(), sent_by, &branch)
                .header(Header::UserAgent, PRODUCT)
        };
        let ack = via(ack, "k").build().ok()?;
        let bye = via(bye, "z").header(Header::Reason, &reason(cause)).build().ok()?;
        Some((ack, bye))
    }

    /// Builds a response on this leg.
    pub(in crate::call) fn response(
        &self,
        request: &Message,
        status: u16,
        retry_after_s: Option<u32>,
        sdp_body: Option<&str>,
    ) -> Option<Message> {
        let dialog_forming = *request.method() == Method::Invite && (101..300).contains(&status);
        let contact = (dialog_forming || *request.method() == Method::Update).then(|| self.contact());
        let retry_after = retry_after_s.map(|seconds| seconds.to_string());
        let allow = dialog_forming || matches!(status, 405 | 501) || *request.method() == Method::Options;
        let required = (status == 420).then(|| unsupported_option_tags(request).join(", "));
        let is_session =
            matches!(request.method(), Method::Invite | Method::Update) && (200..300).contains(&status);
        let session = is_session.then(|| session_timer::answer(request)).flatten();
        let rseq = self.rseq(request, status);
        let connected = is_session.then(|| self.connected_identity()).flatten();
        // Some phones offer an attended transfer only to a peer that supports Replaces.
        let supported = (dialog_forming && !self.is_trunk()).then_some("replaces");
        let response = ResponseBuilder::to(request, status, &self.id.to_string())
            .optional_header(Header::Contact, contact.as_deref())
            .optional_header(Header::Allow, allow.then_some(self.allowed_methods()))
            .optional_header(Header::Supported, supported)
            .optional_header(Header::PAssertedIdentity, connected.as_deref())
            .optional_header(Header::RetryAfter, retry_after.as_deref())
            .optional_header(Header::Reason, self.stir_reason_for(request).as_deref())
            .optional_header(Header::Unsupported, required.as_deref())
            .optional_header(Header::RSeq, rseq.as_deref())
            .optional_header(Header::Require, rseq.as_ref().map(|_| RELIABLE))
            .optional_header(Header::MinSe, (status == 422).then(|| MIN_SE_S.to_string()).as_deref())
            .optional_header(Header::SessionExpires, session.as_ref().map(|(value, _)| value.as_str()))
            .optional_header(
                Header::Require,
                session.as_ref().filter(|(_, is_required)| *is_required).map(|_| "timer"),
            )
            .header(Header::Server, PRODUCT);
        let response = match sdp_body {
            Some(text) => response.body("application/sdp", self.wire_sdp(text).into_owned().into_bytes()),
            None => response,
        };
        response.build().ok()
    }

    /// Our SDP as the peer gets it.
    fn wire_sdp<'t>(&self, text: &'t str) -> Cow<'t, str> {
        self.media.local.note_sent();
        crypto::to_wire(text)
    }

    fn with_sdp(&self, request: RequestBuilder, sdp_body: Option<&str>) -> RequestBuilder {
        match sdp_body {
            Some(text) => request.body("application/sdp", self.wire_sdp(text).into_owned().into_bytes()),
            None => request,
        }
    }

    /// Applies a target refresh (RFC 3261 section 12.2).
    pub(in crate::call) fn refresh_target(&mut self, message: &Message) {
        self.dialog.refresh_target(message);
        self.connected.read_allow(message);
    }

    /// Whether a request belongs to this dialog (RFC 3261 section 12.2.2). Our tag selected the leg; the Call-ID and
    /// the remote tag must match too. The remote tag is unknown until the peer has answered.
    pub(in crate::call) fn matches_dialog(&self, message: &Message) -> bool {
        let remote_tag = self.dialog.remote_tag();
        message.call_id() == self.dialog.call_id
            && (remote_tag.is_empty() || message.from().tag() == Some(remote_tag))
    }
}

/// Formats `"Name" <uri>`, with our tag if one is given.
pub(in crate::call) fn name_addr(name: &str, uri: &str, tag: Option<LegId>) -> String {
    let display: Cow<'_, str> = match name {
        "" => Cow::Borrowed(""),
        name => Cow::Owned(format!("\"{}\" ", tandem_sip::name_addr::quote_display(name))),
    };
    match tag {
        Some(tag) => format!("{display}<{uri}>;tag={tag}"),
        None => format!("{display}<{uri}>"),
    }
}

/// The message's SDP, which may be one part of a multipart body.
pub(in crate::call) fn sdp_body(message: &Message) -> Option<SdpText> {
    sdp_text(message).map(SdpText::from)
}

/// Like [`sdp_body`], for a caller that does not keep the SDP.
pub(in crate::call) fn sdp_text(message: &Message) -> Option<std::borrow::Cow<'_, str>> {
    let text = std::str::from_utf8(message.body_of("application/sdp")?).ok()?;
    Some(crypto::to_internal(text))
}
