//! Definitive rejections from a carrier. No other route is tried, and the response is relayed to the caller unchanged.

use tandem_sip::build::ResponseBuilder;
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_state::{Cause, LegId};

use crate::refusal;

/// A response such as 603 "Network Blocked" with its `Reason` (RFC 3326), 608 (RFC 8688), or 484, after which a phone
/// waits for more digits.
#[derive(Debug, Clone)]
pub(in crate::call) struct CarrierRejection {
    status: u16,
    phrase: String,
    reason: Option<String>,
}

impl CarrierRejection {
    /// Returns `None` for an ordinary failure response.
    pub(in crate::call) fn of(message: &Message) -> Option<CarrierRejection> {
        let status =
            message.status().filter(|status| matches!(status, 410 | 484 | 600 | 603 | 604 | 607 | 608))?;
        let reason = message.header(Header::Reason).map(str::to_owned);
        Some(CarrierRejection { status, phrase: message.reason().to_owned(), reason })
    }

    pub(in crate::call) fn cause(&self) -> Cause {
        refusal::cause_of_status(self.status)
    }

    /// Builds the same response for the caller's INVITE.
    pub(in crate::call) fn relayed_response(&self, invite: &Message, leg: LegId) -> Option<Message> {
        ResponseBuilder::with_reason(invite, self.status, &self.phrase, &leg.to_string())
            .optional_header(Header::Reason, self.reason.as_deref())
            .header(Header::Server, super::messages::PRODUCT)
            .build()
            .ok()
    }
}
