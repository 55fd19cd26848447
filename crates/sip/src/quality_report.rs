//! Parses voice quality reports (RFC 6035), the bodies of PUBLISH requests with `Event: vq-rtcpxr`.
//!
//! Vendors follow different drafts: they order the lines differently, write `CallID:` or `CallID=`, wrap long lines,
//! and add their own. So the parser looks for the names that it knows, and ignores everything else.

/// The event package.
pub const EVENT: &str = "vq-rtcpxr";
/// The media type of a report.
pub const MEDIA_TYPE: &str = "application/vq-rtcpxr";

/// The reporter's own measurements of one call. A number is `None` if it is missing or unreadable.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct QualityReport<'a> {
    /// The report covers a whole session. Interval and alert reports cover a part of one.
    pub is_session: bool,
    /// The Call-ID of the call's dialog.
    pub call_id: &'a str,
    /// The codec's name as the vendor spells it; may be empty.
    pub codec: &'a str,
    /// `MOSLQ` times 100.
    pub mos_lq_x100: Option<u16>,
    /// `MOSCQ` times 100.
    pub mos_cq_x100: Option<u16>,
    /// `RCQ`, or else `RLQ`.
    pub r_factor: Option<u16>,
    /// `NLR`: packets lost in the network, in hundredths of a percent.
    pub loss_x100: Option<u16>,
    /// `JDR`: packets that the jitter buffer discarded, in hundredths of a percent.
    pub discard_x100: Option<u16>,
    /// `IAJ`: the interarrival jitter.
    pub jitter_ms: Option<u16>,
    /// `RTD`: the round-trip time.
    pub round_trip_ms: Option<u16>,
    /// `JBN`: the nominal delay of the jitter buffer.
    pub jitter_buffer_ms: Option<u16>,
}

impl<'a> QualityReport<'a> {
    /// Returns `None` unless the body is a report that names its call.
    pub fn parse(body: &'a str) -> Option<Self> {
        let mut lines = body.lines().map(name_and_value).filter(|(name, _)| !name.is_empty());
        let (kind, _) = lines.next()?;
        let is_kind = |name: &str| kind.eq_ignore_ascii_case(name);
        let is_session = is_kind("VQSessionReport");
        if !is_session && !is_kind("VQIntervalReport") && !is_kind("VQAlertReport") {
            return None;
        }
        let call_id = call_id(body)?;
        Some(QualityReport { is_session, call_id, ..Self::measured(body) })
    }

    fn measured(body: &'a str) -> Self {
        let hundredths = |name| parameter(body, name).and_then(hundredths);
        let scaled =
            |name, max| hundredths(name).and_then(|value| u16::try_from(value).ok()).filter(|v| *v <= max);
        let whole =
            |name| hundredths(name).and_then(|value| u16::try_from(value.saturating_add(50) / 100).ok());
        let mos = |name| scaled(name, 500).filter(|mos| *mos >= 100);
        let r_factor = |name| whole(name).filter(|r_factor| (1..=120).contains(r_factor));
        QualityReport {
            codec: parameter(body, "PD").unwrap_or_default(),
            mos_lq_x100: mos("MOSLQ"),
            mos_cq_x100: mos("MOSCQ"),
            r_factor: r_factor("RCQ").or_else(|| r_factor("RLQ")),
            loss_x100: scaled("NLR", 10_000),
            discard_x100: scaled("JDR", 10_000),
            jitter_ms: whole("IAJ"),
            round_trip_ms: whole("RTD"),
            jitter_buffer_ms: whole("JBN"),
            ..QualityReport::default()
        }
    }
}

/// Splits a line at its first colon or equals sign.
fn name_and_value(line: &str) -> (&str, &str) {
    let (name, value) = line.split_once([':', '=']).unwrap_or((line, ""));
    (name.trim(), value.trim())
}

/// The value of the `CallID` line, or else the first part of the `DialogID` line.
fn call_id(body: &str) -> Option<&str> {
    let value_of = |wanted: &str| {
        let (_, value) =
            body.lines().map(name_and_value).find(|(name, _)| name.eq_ignore_ascii_case(wanted))?;
        value.split(';').next().map(str::trim).filter(|id| !id.is_empty())
    };
    value_of("CallID").or_else(|| value_of("DialogID"))
}

/// A parameter of the reporter's own metrics, which precede those that it has from its peer.
fn parameter<'a>(body: &'a str, name: &str) -> Option<&'a str> {
    let own = body.lines().take_while(|line| !name_and_value(line).0.eq_ignore_ascii_case("RemoteMetrics"));
    let mut parameters =
        own.flat_map(|line| line.split([' ', '\t', ':'])).filter_map(|one| one.split_once('='));
    parameters.find(|(known, _)| known.eq_ignore_ascii_case(name)).map(|(_, value)| value.trim_matches('"'))
}

/// A decimal number times 100. Some phones write the decimal comma of their locale.
fn hundredths(text: &str) -> Option<u32> {
    let (whole, fraction) = text.split_once(['.', ',']).unwrap_or((text, ""));
    let mut digits = fraction.chars().chain(['0', '0']).take(2);
    digits.try_fold(whole.parse().ok()?, |sum: u32, digit| {
        sum.checked_mul(10)?.checked_add(digit.to_digit(10)?)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_layout_of_the_rfc_is_read_without_the_remote_metrics() {
        let body = "VQSessionReport: CallTerm\r\nCallID: a1@192.0.2.7\r\nLocalID: Ann <sip:101@acme.example>\r\n\
            LocalMetrics:\r\nSessionDesc: PT=9 PD=G722 SR=16000\r\nJitterBuffer: JBA=3 JBN=60 JBM=120\r\n\
            PacketLoss: NLR=6.25 JDR=0.5\r\nDelay: RTD=84 ESD=90 IAJ=11.6\r\n\
            QualityEst: RLQ=74 RCQ=70 MOSLQ=3.5 MOSCQ=3.25\r\n\
            RemoteMetrics:\r\nPacketLoss: NLR=0.0\r\nQualityEst: MOSLQ=4.4\r\n";
        let expected = QualityReport {
            is_session: true,
            call_id: "a1@192.0.2.7",
            codec: "G722",
            mos_lq_x100: Some(350),
            mos_cq_x100: Some(325),
            r_factor: Some(70),
            loss_x100: Some(625),
            discard_x100: Some(50),
            jitter_ms: Some(12),
            round_trip_ms: Some(84),
            jitter_buffer_ms: Some(60),
        };
        assert_eq!(QualityReport::parse(body), Some(expected));
    }

    #[test]
    fn the_layouts_of_drafts_are_read() {
        let packed = "VQSessionReport\nLocalMetrics:\nSessionDesc:PT=0 PD=G.711U\nCallID:b2\nPacketLoss:NLR=1,5\n\
            RemoteMetrics:\nQualityEst:MOSLQ=4.1\n";
        let report = QualityReport::parse(packed).unwrap();
        assert_eq!((report.call_id, report.codec), ("b2", "G.711U"));
        assert_eq!((report.loss_x100, report.mos_lq_x100), (Some(150), None));
        let wrapped =
            "\r\nvqsessionreport : CallTerm\r\nCallID=c3\r\nQualityEst: RLQ=93 MOSLQ=4.1\r\n MOSCQ=4.05\r\n";
        let report = QualityReport::parse(wrapped).unwrap();
        assert_eq!((report.call_id, report.r_factor, report.mos_cq_x100), ("c3", Some(93), Some(405)));
        let alert = "VQAlertReport: Type=NLR Severity=Critical\r\nDialogID: d4@[2001:db8::1];to-tag=x\r\n";
        let report = QualityReport::parse(alert).unwrap();
        assert_eq!((report.is_session, report.call_id), (false, "d4@[2001:db8::1]"));
    }

    #[test]
    fn unavailable_and_impossible_values_are_unknown() {
        let body = "VQSessionReport\nCallID: e\nQualityEst: RCQ=127 MOSLQ=0.0 MOSCQ=12.7\n\
            PacketLoss: NLR=101 JDR=-1\nDelay: RTD=99999999999 IAJ=x\n";
        let expected = QualityReport { is_session: true, call_id: "e", ..QualityReport::default() };
        assert_eq!(QualityReport::parse(body), Some(expected));
    }

    #[test]
    fn a_body_without_a_report_type_or_a_call_is_no_report() {
        for body in ["", "CallID: a\r\n", "VQSessionReport: CallTerm\r\nCallID:\r\n", "<presence/>"] {
            assert_eq!(QualityReport::parse(body), None, "{body}");
        }
    }
}
