//! A CDR as the API, the CLI and the feeds export it.

pub mod classic;
pub mod csv;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tandem_state::{Cdr, Charge, ClusterTime, Quality, State};
use utoipa::ToSchema;

/// One attempt from one party to one destination.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize, ToSchema)]
pub struct CdrView {
    /// `<call>-<attempt>`.
    pub id: String,
    /// Kept over transfers.
    pub interaction: String,
    /// The call.
    pub call: String,
    /// Which attempt of it, from 1.
    pub attempt: u32,
    /// Whose.
    pub tenant: String,
    /// `internal`, `inbound` or `outbound`.
    pub direction: String,
    /// Who called, a bare number.
    pub from: String,
    /// The caller's name, empty when unknown.
    pub from_name: String,
    /// Who was called, a bare number.
    pub to: String,
    /// The callee's name, empty when unknown.
    pub to_name: String,
    /// When it began.
    #[schema(format = DateTime)]
    pub start: String,
    /// When it was answered.
    #[schema(format = DateTime)]
    pub answer: Option<String>,
    /// When it ended.
    #[schema(format = DateTime)]
    pub end: String,
    /// Start to end, ringing included.
    pub duration_s: u32,
    /// Answer to end; 0 when not answered.
    pub billed_s: u32,
    /// A decimal string; `null` when free of charge.
    pub cost: Option<String>,
    /// ISO 4217.
    pub currency: String,
    /// `answered` or `not_answered`.
    pub status: String,
    /// Why it ended, such as `normal_clearing` or `busy`.
    pub cause: String,
    /// The carrier, empty inside.
    pub trunk: String,
    /// The owner at the end.
    pub node: String,
    /// The ownership at the end.
    pub epoch: u64,
    /// Media figures, when there were any.
    pub quality: Option<QualityView>,
    /// How the tenant's cost came about; left out when the call had no price.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tariff: Option<TariffView>,
}

/// The price of a call as it was when the call began. Amounts are decimal strings.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TariffView {
    /// The price list.
    pub rate_deck: String,
    /// Since when its imported version was in force; `null`: the rates of the configuration counted.
    #[schema(format = DateTime)]
    pub version: Option<String>,
    /// The row that matched.
    pub prefix: String,
    /// The kind of number, such as `domestic`.
    pub class: String,
    /// For 60 seconds.
    pub per_minute: String,
    /// Other prices of a minute that began during the call, by their times.
    pub later: BTreeMap<String, String>,
    /// For the connection.
    pub connect: String,
    /// The least that the answered call cost.
    pub minimum: String,
    /// How talk was counted, such as `60/1`.
    pub increments: String,
    /// Seconds that free minutes paid.
    pub free_s: u32,
}

/// Media figures, the worse of both directions.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct QualityView {
    /// Mean opinion score times 100.
    pub mos_x100: u16,
    /// Packets lost per million.
    pub loss_ppm: u32,
    /// Interarrival jitter in microseconds.
    pub jitter_us: u32,
    /// The longest silence on the wire in milliseconds.
    pub longest_gap_ms: u32,
    /// Packets from the caller.
    pub caller_packets: u64,
    /// Packets from the callee.
    pub callee_packets: u64,
}

impl CdrView {
    /// Names are those of the present configuration.
    pub fn of(state: &State, cdr: &Cdr) -> CdrView {
        let status = if cdr.answer.is_some() { "answered" } else { "not_answered" };
        CdrView {
            id: cdr.id.clone(),
            interaction: cdr.interaction.to_string(),
            call: cdr.call.to_string(),
            attempt: cdr.attempt,
            tenant: state.tenant_name(cdr.tenant),
            direction: word(cdr.direction),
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
            cause: word(cdr.cause),
            trunk: cdr.trunk.clone(),
            node: state.node_name(cdr.node),
            epoch: cdr.epoch.0,
            quality: cdr.quality.map(QualityView::of),
            tariff: cdr.charge.as_ref().map(|charge| TariffView::of(cdr, charge)),
        }
    }
}

impl TariffView {
    fn of(cdr: &Cdr, charge: &Charge) -> TariffView {
        let paid_ms = charge.tariff.increments.paid(cdr.billed_s) * 1_000;
        let later =
            charge.turns.iter().filter(|turn| cdr.answer.is_some_and(|at| turn.at < at.plus_ms(paid_ms)));
        TariffView {
            rate_deck: charge.deck.clone(),
            version: (charge.since.0 > 0).then(|| charge.since.rfc3339()),
            prefix: charge.prefix.clone(),
            class: charge.class.to_string(),
            per_minute: charge.tariff.per_minute.to_string(),
            later: later.map(|turn| (turn.at.rfc3339(), turn.per_minute.to_string())).collect(),
            connect: charge.tariff.connect.to_string(),
            minimum: charge.tariff.minimum.to_string(),
            increments: charge.tariff.increments.to_string(),
            free_s: charge.free_s.min(cdr.billed_s),
        }
    }
}

impl QualityView {
    fn of(quality: Quality) -> QualityView {
        QualityView {
            mos_x100: quality.mos_x100,
            loss_ppm: quality.loss_ppm,
            jitter_us: quality.jitter_us,
            longest_gap_ms: quality.longest_gap_ms,
            caller_packets: quality.caller_packets,
            callee_packets: quality.callee_packets,
        }
    }
}

/// The JSON name of a unit variant, such as `normal_clearing`.
pub fn word(value: impl Serialize) -> String {
    match serde_json::to_value(value) {
        Ok(serde_json::Value::String(text)) => text,
        Ok(_) | Err(_) => String::new(),
    }
}
