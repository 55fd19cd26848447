//! A CDR as the API, the CLI and the feeds export it.

pub mod classic;
pub mod csv;
pub mod faults;
pub mod phones;
pub mod stir;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tandem_state::{CallDirection, CarrierResponse, Cdr, Charge, ClusterTime, Quality, State, StreamQuality};
use utoipa::ToSchema;

/// A call detail record (CDR): one attempt to connect a caller to one destination. A call that tries several
/// destinations has several CDRs.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize, ToSchema)]
pub struct CdrView {
    /// CDR ID. The call ID and the attempt number, joined by a hyphen. Use it to deduplicate CDRs.
    /// Example: `"5f0c2a9e7b1d4c38a6e2f91b03d7c845-1"`.
    pub id: String,
    /// Interaction ID. Links the calls of one conversation across transfers.
    /// Example: `"5f0c2a9e7b1d4c38a6e2f91b03d7c845"`.
    pub interaction: String,
    /// Call ID. Tandem's ID of the call, which all of its attempts share. It is not the SIP Call-ID.
    /// Example: `"5f0c2a9e7b1d4c38a6e2f91b03d7c845"`.
    pub call: String,
    /// Attempt number. The number of this attempt within the call, starting at 1. Example: `1`.
    pub attempt: u32,
    /// Tenant. The name of the tenant that the call belongs to. Example: `"acme"`.
    pub tenant: String,
    /// Direction. `internal` within the tenant, `inbound` from the PSTN, or `outbound` to the PSTN.
    /// Example: `"outbound"`.
    pub direction: String,
    /// Calling number. An extension or a phone number, not a SIP URI. For an outbound call, this is the tenant's number
    /// that is charged. Example: `"101"`.
    pub from: String,
    /// Caller name. The caller's display name, or empty if it is unknown. Example: `"Alice Smith"`.
    pub from_name: String,
    /// Called number. An extension or a phone number, not a SIP URI. Example: `"+442079460000"`.
    pub to: String,
    /// Callee name. The called party's display name, or empty if it is unknown. Example: `"Bob Jones"`.
    pub to_name: String,
    /// Start time. When the attempt started, in UTC.
    #[schema(format = DateTime)]
    pub start: String,
    /// Answer time. When the attempt was answered, in UTC, or `null` if it was not.
    #[schema(format = DateTime)]
    pub answer: Option<String>,
    /// End time. When the attempt ended, in UTC.
    #[schema(format = DateTime)]
    pub end: String,
    /// Duration. Seconds from start to end, including ringing. Example: `68`.
    pub duration_s: u32,
    /// Billed duration. Seconds from answer to end (billsec), or 0 if the attempt was not answered. Example: `61`.
    pub billed_s: u32,
    /// Cost. The tenant's charge, as a decimal string with up to six places, or `null` if the attempt is free of
    /// charge. Example: `"0.0122"`.
    pub cost: Option<String>,
    /// Currency. The ISO 4217 code of the cost's currency. Example: `"GBP"`.
    pub currency: String,
    /// Status. `answered` or `not_answered`. Example: `"answered"`.
    pub status: String,
    /// Hangup cause. Why the attempt ended, such as `normal_clearing`, `busy` or `no_answer`.
    /// Example: `"normal_clearing"`.
    pub cause: String,
    /// Trunk. The name of the trunk that carried the attempt, or empty for an internal call. Example: `"carrier-a"`.
    pub trunk: String,
    /// Node. The name of the node that owned the call when the attempt ended. Example: `"n1"`.
    pub node: String,
    /// Call epoch. The call's ownership counter when the attempt ended. It increases each time the call moves to
    /// another node. Example: `1`.
    pub epoch: u64,
    /// Media quality. RTP statistics, or `null` if there are none.
    pub quality: Option<QualityView>,
    /// Tariff. The rate from which the cost was calculated. Omitted if the attempt was not rated, and not part of the
    /// CSV and classic layouts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tariff: Option<TariffView>,
    /// SIP code. 200 if the attempt was answered. Otherwise the last carrier's final status (408 if it did not
    /// respond), or the status that stands for the hangup cause. Example: `486`.
    #[serde(default)]
    pub sip_code: u16,
    /// Post-dial delay. Milliseconds from the INVITE to the last carrier until the callee rang, answered or rejected
    /// the call. `null` if no carrier accepted the call. Example: `1450`.
    #[serde(default)]
    pub pdd_ms: Option<u32>,
    /// Media bytes. The RTP bytes that Tandem received and sent, including RTP headers. Example: `2097712`.
    #[serde(default)]
    pub media_bytes: u64,
    /// Carrier cost. The carrier's charge by the trunk's rate deck. Only operators get it, and only for answered
    /// calls. One CDR of an inbound call has the cost of the whole call. Example: `"0.0061"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub carrier_cost: Option<String>,
    /// Carrier currency. The ISO 4217 code of the carrier cost's currency. Example: `"USD"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub carrier_currency: Option<String>,
    /// Carrier prefix. The prefix of the carrier's rate. Only operators get it. Example: `"+4420"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub carrier_prefix: Option<String>,
    /// Carrier rate. The carrier's price per minute at the start of the call. Only operators get it.
    /// Example: `"0.0052"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub carrier_per_minute: Option<String>,
    /// Carrier seconds. The talk time, rounded up to the carrier's increments. Only operators get it. Example: `66`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub carrier_billed_s: Option<u32>,
    /// SIP Call-ID. The Call-ID on the trunk. Only operators get it.
    /// Example: `"8c1f4e7a52d90b36"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sip_call_id: Option<String>,
    /// Screening rule. The rule that the caller ID has matched. Only operators get it. Example: `"do-not-originate"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub screened_by: Option<String>,
    /// Withheld number. The caller ID of a trunk call that the callee did not see. Only the roles `operator` and
    /// `compliance` get it, and no feed has it. Example: `"+447700900123"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub withheld_number: Option<String>,
    /// Network number. The number that the carrier has asserted for an inbound call, or that Tandem has presented for
    /// an outbound one. Only the roles `operator` and `compliance` get it, and no feed has it.
    /// Example: `"+447700900123"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub network_number: Option<String>,
    /// Presentation number. The number in the carrier's `From` for an inbound call, or the caller ID that the carrier
    /// has accepted an outbound one with. Only the roles `operator` and `compliance` get it, and no feed has it.
    /// Example: `"+447700900123"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub presentation_number: Option<String>,
    /// Source address. The carrier, PBX or phone that has sent the INVITE of a trunk call. Only the roles `operator` and
    /// `compliance` get it, and no feed has it. Example: `"192.0.2.10:5060"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source_address: Option<String>,
    /// Carriers. Each carrier that was tried, in order. Only operators get them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub carriers: Vec<CarrierView>,
    /// Phones. The phones of an answered call. Only one CDR of the call has them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub phones: Vec<phones::CdrPhoneView>,
    /// STIR/SHAKEN. The signature of an outbound call, or the verification of an inbound one. Omitted if the trunk
    /// neither signed nor verified the call, and not part of the CSV and classic layouts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stir_shaken: Option<stir::StirView>,
    /// Account code. The code that the user has dialled with an outbound call. Omitted if there is none, and not part
    /// of the CSV and classic layouts. Example: `"4711"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub account_code: Option<String>,
    /// Dialled number. The number that an inbound caller has dialled. Only the call's first CDR has it, and it is not
    /// part of the CSV and classic layouts. Example: `"+442079460100"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub dialled: Option<String>,
    /// Fault codes. The codes of `faults`, separated by spaces, for a CSV column. Omitted if there are none.
    /// Example: `"nat_rebinding"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fault: Option<String>,
    /// Media faults. Why the audio was bad or missing, for each leg. Omitted if Tandem found no fault.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub faults: Vec<faults::FaultView>,
}

/// One carrier's response to an attempt.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CarrierView {
    /// Trunk. The name of the carrier's trunk. Example: `"carrier-a"`.
    pub trunk: String,
    /// SIP code. The carrier's final status, 408 if it did not respond, or `null` if the caller hung up first.
    /// Example: `503`.
    pub sip_code: Option<u16>,
    /// Post-dial delay. Milliseconds until the callee rang, answered or rejected the call. Example: `1450`.
    pub pdd_ms: Option<u32>,
}

/// The rate of a call, as it was when the call started. Amounts are decimal strings in the CDR's currency.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TariffView {
    /// Rate deck. The name of the rate deck that priced the call. Example: `"retail-gbp"`.
    pub rate_deck: String,
    /// Rate deck version. When the imported version of the deck took effect, or `null` if the deck's configured `rates`
    /// applied.
    #[schema(format = DateTime)]
    pub version: Option<String>,
    /// Prefix. The E.164 prefix of the rate that matched. Example: `"+44"`.
    pub prefix: String,
    /// Number class. The kind of destination, such as `domestic`, `mobile` or `premium`. Example: `"domestic"`.
    pub class: String,
    /// Jurisdiction. `interstate` or `intrastate` for a call between US numbers. Otherwise it is omitted. Example:
    /// `"interstate"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub jurisdiction: Option<String>,
    /// Price per minute. The price of 60 seconds at the start of the call. Example: `"0.012"`.
    pub per_minute: String,
    /// Later prices. Peak or off-peak prices per minute that took effect during the call, keyed by the time of the
    /// change. Example: `{"2026-12-21T18:00:00.000Z": "0.008"}`.
    pub later: BTreeMap<String, String>,
    /// Connection fee. A fixed charge for an answered call. Example: `"0.10"`.
    pub connect: String,
    /// Minimum charge. The lowest cost of an answered call. Example: `"0.05"`.
    pub minimum: String,
    /// Billing increments. The first and the subsequent increment, in seconds. Example: `"60/1"`.
    pub increments: String,
    /// Free seconds. The billed seconds that a plan's free minutes covered. Example: `0`.
    pub free_s: u32,
}

/// The RTP quality of a call. MOS, loss, jitter and gap are those of the worse direction.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct QualityView {
    /// MOS. The estimated mean opinion score, multiplied by 100. Example: `438`.
    pub mos_x100: u16,
    /// Packet loss. Lost packets per million. Example: `1200`.
    pub loss_ppm: u32,
    /// Jitter. The interarrival jitter (RFC 3550), in microseconds. Example: `2500`.
    pub jitter_us: u32,
    /// Longest gap. The longest time without an RTP packet, in milliseconds. Example: `60`.
    pub longest_gap_ms: u32,
    /// Caller packets. The number of RTP packets received from the caller. Example: `3050`.
    pub caller_packets: u64,
    /// Callee packets. The number of RTP packets received from the callee. Example: `3048`.
    pub callee_packets: u64,
    /// From the caller. The quality of the caller's audio as it reached Tandem. Omitted if none arrived.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from_caller: Option<StreamQualityView>,
    /// From the callee. The quality of the callee's audio as it reached Tandem. Omitted if none arrived.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from_callee: Option<StreamQualityView>,
    /// Caller's report. The caller's last RTCP-XR report on the audio that it received. Omitted if it sent none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub caller_xr: Option<phones::PhoneMetricsView>,
    /// Callee's report. The callee's last RTCP-XR report on the audio that it received. Omitted if it sent none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub callee_xr: Option<phones::PhoneMetricsView>,
}

/// The RTP quality of one direction of a call.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StreamQualityView {
    /// MOS. The estimated mean opinion score, multiplied by 100. Example: `438`.
    pub mos_x100: u16,
    /// Packet loss. Lost packets per million. Example: `1200`.
    pub loss_ppm: u32,
    /// Jitter. The interarrival jitter (RFC 3550), in microseconds. Example: `2500`.
    pub jitter_us: u32,
}

impl CdrView {
    /// The CDR as operators see it, with the carriers' responses and cost.
    pub fn for_operator(state: &State, cdr: &Cdr) -> CdrView {
        let carrier = |one: &CarrierResponse| CarrierView {
            trunk: one.trunk.clone(),
            sip_code: if cdr.answer.is_some() && one.trunk == cdr.trunk { Some(200) } else { one.failure() },
            pdd_ms: one.pdd_ms,
        };
        let cost = cdr.carrier_cost.as_ref();
        CdrView {
            carrier_cost: cost.map(|cost| cost.amount.to_string()),
            carrier_currency: cost.map(|cost| cost.currency.clone()),
            carrier_prefix: cost.map(|cost| cost.prefix.clone()).filter(|prefix| !prefix.is_empty()),
            carrier_per_minute: cost.and_then(|cost| cost.per_minute).map(|price| price.to_string()),
            carrier_billed_s: cost.and_then(|cost| cost.charged_s),
            sip_call_id: cdr.carrier_call_id().map(str::to_owned),
            screened_by: cdr
                .provenance
                .as_ref()
                .map(|one| one.screened_by.clone())
                .filter(|rule| !rule.is_empty()),
            carriers: cdr.carriers.iter().map(carrier).collect(),
            faults: cdr.faults.iter().map(|fault| faults::FaultView::of(fault, true)).collect(),
            ..CdrView::of(state, cdr)
        }
    }

    /// Like [`CdrView::for_operator`], with the facts that lead to a withheld caller.
    pub fn with_provenance(state: &State, cdr: &Cdr) -> CdrView {
        let provenance = cdr.provenance.as_deref().cloned().unwrap_or_default();
        let known = |number: String| Some(number).filter(|number| !number.is_empty());
        CdrView {
            withheld_number: known(provenance.withheld_number),
            network_number: known(provenance.network_number),
            presentation_number: cdr.presentation_number().map(str::to_owned).and_then(known),
            source_address: provenance.source.map(|source| source.to_string()),
            ..CdrView::for_operator(state, cdr)
        }
    }

    /// The CDR as its tenant sees it. The tenant and node names come from the current state.
    pub fn of(state: &State, cdr: &Cdr) -> CdrView {
        let status = if cdr.answer.is_some() { "answered" } else { "not_answered" };
        let inbound = cdr.summary.as_ref().filter(|summary| summary.direction == CallDirection::Inbound);
        let dialled = inbound.map(|summary| summary.timeline.dialled());
        CdrView {
            id: cdr.id.clone(),
            interaction: cdr.interaction.to_string(),
            call: cdr.call.to_string(),
            attempt: cdr.attempt,
            tenant: state.owner_name(cdr.tenant),
            direction: variant_name(cdr.direction),
            from: cdr.from.number.clone(),
            from_name: cdr.from.name.clone(),
            to: cdr.to.number.clone(),
            to_name: cdr.to.name.clone(),
            start: cdr.start.rfc3339(),
            answer: cdr.answer.map(ClusterTime::rfc3339),
            end: cdr.end.rfc3339(),
            duration_s: cdr.duration_s,
            billed_s: cdr.billed_s,
            cost: cdr.cost.map(|cost| cost.to_string()),
            currency: cdr.currency.clone(),
            status: status.to_owned(),
            cause: variant_name(cdr.cause),
            trunk: cdr.trunk.clone(),
            node: state.nodes.node_name(cdr.node),
            epoch: cdr.epoch.0,
            quality: cdr.quality.map(QualityView::of),
            tariff: cdr.charge.as_ref().map(|charge| TariffView::of(cdr, charge)),
            sip_code: cdr.sip_code(),
            pdd_ms: cdr.last_carrier().and_then(|carrier| carrier.pdd_ms),
            media_bytes: cdr.quality.map_or(0, |quality| quality.media_bytes),
            carrier_cost: None,
            carrier_currency: None,
            carrier_prefix: None,
            carrier_per_minute: None,
            carrier_billed_s: None,
            sip_call_id: None,
            screened_by: None,
            withheld_number: None,
            network_number: None,
            presentation_number: None,
            source_address: None,
            stir_shaken: stir::StirView::of(cdr),
            account_code: Some(cdr.account_code.clone()).filter(|code| !code.is_empty()),
            dialled: dialled.filter(|number| !number.is_empty()).map(str::to_owned),
            fault: faults::codes(cdr),
            faults: cdr.faults.iter().map(|fault| faults::FaultView::of(fault, false)).collect(),
            carriers: Vec::new(),
            phones: phones::CdrPhoneView::all_of(cdr),
        }
    }
}

impl TariffView {
    fn of(cdr: &Cdr, charge: &Charge) -> TariffView {
        let paid_ms = charge.tariff.increments.round_up(cdr.billed_s) * 1_000;
        let later = charge
            .price_steps
            .iter()
            .filter(|step| cdr.answer.is_some_and(|at| step.at < at.plus_ms(paid_ms)));
        TariffView {
            rate_deck: charge.deck.clone(),
            version: (charge.since.0 > 0).then(|| charge.since.rfc3339()),
            prefix: charge.prefix.clone(),
            class: charge.class.to_string(),
            jurisdiction: charge.jurisdiction.map(|one| one.to_string()),
            per_minute: charge.tariff.per_minute.to_string(),
            later: later.map(|step| (step.at.rfc3339(), step.per_minute.to_string())).collect(),
            connect: charge.tariff.connect.to_string(),
            minimum: charge.tariff.minimum.to_string(),
            increments: charge.tariff.increments.to_string(),
            free_s: charge.free_s.min(cdr.billed_s),
        }
    }
}

impl QualityView {
    fn of(quality: Quality) -> QualityView {
        let stream = |StreamQuality { mos_x100, loss_ppm, jitter_us }| StreamQualityView {
            mos_x100,
            loss_ppm,
            jitter_us,
        };
        QualityView {
            mos_x100: quality.mos_x100,
            loss_ppm: quality.loss_ppm,
            jitter_us: quality.jitter_us,
            longest_gap_ms: quality.longest_gap_ms,
            caller_packets: quality.caller_packets,
            callee_packets: quality.callee_packets,
            from_caller: quality.from_caller.map(stream),
            from_callee: quality.from_callee.map(stream),
            caller_xr: quality.caller_xr.map(phones::PhoneMetricsView::of),
            callee_xr: quality.callee_xr.map(phones::PhoneMetricsView::of),
        }
    }
}

/// The JSON name of a unit variant, such as `normal_clearing`.
pub fn variant_name(value: impl Serialize) -> String {
    match serde_json::to_value(value) {
        Ok(serde_json::Value::String(text)) => text,
        Ok(_) | Err(_) => String::new(),
    }
}
