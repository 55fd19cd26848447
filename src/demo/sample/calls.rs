//! Invents calls as CDRs: internal, inbound and outbound, with their carriers and media quality.

use tandem_state::calls::{CallSummary, Decision, DecisionKind, Timeline};
use tandem_state::config::{Extension, Number, Trunk};
use tandem_state::{
    CallDirection, CallEpoch, CallId, CarrierResponse, Cause, Cdr, ClusterTime, InteractionId, NodeId, Party,
    Quality, State, StreamQuality, TenantId,
};

use super::prices::{carrier_cost, charge, rate};
use super::random::Random;

/// Ranges that are reserved for fiction, each with its share of calls. Two more digits complete a number.
const RANGES: [(u32, &str); 8] = [
    (22, "+4420794601"),
    (10, "+4416149601"),
    (6, "+4411349601"),
    (40, "+4477009001"),
    (10, "+121255501"),
    (5, "+331990012"),
    (4, "+3532091012"),
    (3, "+612555012"),
];

/// How calls end: the share, the cause, and the SIP status with which a carrier reports it.
const OUTCOMES: [(u32, (Cause, Option<u16>)); 5] = [
    (69, (Cause::NormalClearing, None)),
    (11, (Cause::NoAnswer, Some(480))),
    (10, (Cause::Cancelled, None)),
    (8, (Cause::Busy, Some(486))),
    (2, (Cause::UnknownNumber, Some(404))),
];
const DIRECTIONS: [(u32, CallDirection); 3] =
    [(58, CallDirection::Outbound), (32, CallDirection::Inbound), (10, CallDirection::Internal)];

/// The better of the two carriers, which also delivers the inbound calls.
const MAIN_TRUNK: &str = "northwire-sample";
/// G.711 in packets of 20 ms, with RTP headers.
const PACKETS_PER_S: u64 = 50;
const PACKET_BYTES: u64 = 172;

pub(super) struct CallMaker<'a> {
    pub(super) view: &'a State,
    pub(super) random: Random,
    node: NodeId,
}

/// Notes the DID that an inbound call has dialled, and who has answered it.
pub(super) fn note_dialled(cdr: &mut Cdr, did: &str) {
    let mut timeline = Timeline::of_dialled(did);
    if let Some(answer) = cdr.answer {
        timeline.note(answer.since_ms(cdr.start), Decision::by(DecisionKind::Connected, &cdr.to.number));
    }
    cdr.summary =
        Some(Box::new(CallSummary { start: cdr.start, direction: cdr.direction, from: None, timeline }));
}

impl<'a> CallMaker<'a> {
    pub(super) fn new(view: &'a State, node: NodeId) -> CallMaker<'a> {
        CallMaker { view, random: Random::default(), node }
    }

    /// A random call of a tenant. `None` if the tenant lacks the extensions or DIDs for it.
    pub(super) fn call(&mut self, tenant: &str, start: ClusterTime) -> Option<Cdr> {
        let view = self.view;
        let (tenant, _) = view.tenant_by_name(tenant)?;
        let (own, outside) = (self.extension(tenant, "")?, self.outside_party()?);
        let direction = self.random.weighted(DIRECTIONS.into_iter())?;
        let (from, to, did) = match direction {
            CallDirection::Outbound => (own, outside, None),
            CallDirection::Internal => (self.extension(tenant, &own.number)?, own, None),
            CallDirection::Inbound if self.random.chance(70) => (outside, own, None),
            CallDirection::Inbound => {
                let dids = view.all_of::<Number>(tenant).filter(|did| did.number.starts_with('+'));
                (outside, own, Some(self.random.pick(dids)?.number.as_str()))
            }
        };
        let is_outbound = direction == CallDirection::Outbound;
        let possible =
            OUTCOMES.into_iter().filter(|(_, (cause, _))| is_outbound || *cause != Cause::UnknownNumber);
        let (cause, status) = self.random.weighted(possible)?;
        let mut cdr = self.unanswered(tenant, direction, (from, to), start);
        cdr.cause = cause;
        if is_outbound {
            self.route(&mut cdr, status);
            // A third of the calls are for one of three clients.
            let client = ["4711", "4712", "5003"].get(usize::try_from(cdr.call.0 % 9).unwrap_or_default());
            cdr.account_code = client.map(ToString::to_string).unwrap_or_default();
        }
        let ring_s = match cdr.cause {
            Cause::NormalClearing | Cause::Cancelled => self.random.between(4, 18),
            Cause::NoAnswer => 30,
            _ => 3,
        };
        (cdr.duration_s, cdr.end) = (ring_s, start.plus_ms(u64::from(ring_s) * 1_000));
        if cdr.cause == Cause::NormalClearing {
            let longest_s = self.random.weighted([(45, 90), (40, 360), (15, 1_500)].into_iter())?;
            let talk_s = self.random.between(12, longest_s);
            self.answer(&mut cdr, talk_s);
        }
        did.into_iter().for_each(|did| note_dialled(&mut cdr, did));
        Some(cdr)
    }

    /// A call that ends as soon as it starts.
    pub(super) fn unanswered(
        &mut self,
        tenant: TenantId,
        direction: CallDirection,
        (from, to): (Party, Party),
        start: ClusterTime,
    ) -> Cdr {
        let call = CallId(self.random.id());
        Cdr {
            id: format!("{call}-1"),
            interaction: InteractionId(call.0),
            call,
            attempt: 1,
            tenant,
            direction,
            from,
            to,
            start,
            answer: None,
            end: start,
            duration_s: 0,
            billed_s: 0,
            cost: None,
            currency: self.view.tenant(tenant).map(|config| config.currency.clone()).unwrap_or_default(),
            cause: Cause::Cancelled,
            faults: Vec::new(),
            trunk: if direction == CallDirection::Inbound { MAIN_TRUNK.to_owned() } else { String::new() },
            node: self.node,
            epoch: CallEpoch(1),
            quality: None,
            charge: None,
            carriers: Vec::new(),
            carrier_cost: None,
            endpoints: Vec::new(),
            summary: None,
            account_code: String::new(),
            verification: None,
            provenance: None,
        }
    }

    /// Answers the call at its present end, and prices `talk_s` seconds of conversation.
    pub(super) fn answer(&mut self, cdr: &mut Cdr, talk_s: u32) {
        let answer = cdr.end;
        (cdr.answer, cdr.end) = (Some(answer), answer.plus_ms(u64::from(talk_s) * 1_000));
        (cdr.duration_s, cdr.billed_s, cdr.cause) = (cdr.duration_s + talk_s, talk_s, Cause::NormalClearing);
        cdr.quality = Some(self.quality(&cdr.trunk, talk_s));
        cdr.faults = super::faults::of(cdr);
        cdr.endpoints = super::endpoints::of(cdr);
        if cdr.direction == CallDirection::Outbound {
            cdr.charge = charge(self.view, cdr.tenant, &cdr.to.number, talk_s);
            cdr.cost = cdr.charge.as_ref().and_then(|charge| charge.price(answer, talk_s));
            cdr.carrier_cost = carrier_cost(self.view, cdr);
        }
    }

    fn extension(&mut self, tenant: TenantId, except: &str) -> Option<Party> {
        let view = self.view;
        let one = self.random.pick(view.all_of::<Extension>(tenant).filter(|one| one.number != except))?;
        Some(Party { number: one.number.clone(), name: one.name.clone() })
    }

    pub(super) fn outside_party(&mut self) -> Option<Party> {
        let range = self.random.weighted(RANGES.into_iter())?;
        Some(Party { number: format!("{range}{:02}", self.random.between(0, 100)), name: String::new() })
    }

    /// Tries the carriers, cheapest first. One that takes the call reports `status` from the callee.
    fn route(&mut self, cdr: &mut Cdr, status: Option<u16>) {
        let view = self.view;
        let mut trunks: Vec<&Trunk> = view.all_of::<Trunk>(TenantId::PROVIDER).collect();
        trunks.sort_by_key(|trunk| {
            rate(view, &trunk.rate_deck, &cdr.to.number).map(|(_, rate)| rate.typical_cost())
        });
        for trunk in trunks {
            cdr.trunk.clone_from(&trunk.name);
            let tried = CarrierResponse { trunk: trunk.name.clone(), ..CarrierResponse::default() };
            let (failure_percent, pdd_max_ms) =
                if trunk.name == MAIN_TRUNK { (4, 2_000) } else { (9, 2_900) };
            if !self.random.chance(failure_percent) {
                let pdd_ms = Some(self.random.between(700, pdd_max_ms));
                cdr.carriers.push(CarrierResponse { pdd_ms, rejected: status, ..tried });
                return;
            }
            let refused = self.random.weighted([(7, 503), (2, 502), (1, 408)].into_iter());
            cdr.carriers.push(CarrierResponse { refused, ..tried });
        }
        cdr.cause = Cause::Unreachable;
    }

    fn quality(&mut self, trunk: &str, talk_s: u32) -> Quality {
        let poor_percent = if trunk.is_empty() || trunk == MAIN_TRUNK { 2 } else { 8 };
        let (from_caller, from_callee) = (self.stream(2), self.stream(poor_percent));
        let packets = u64::from(talk_s) * PACKETS_PER_S;
        let arrived = |stream: StreamQuality| packets - packets * u64::from(stream.loss_ppm) / 1_000_000;
        let worse = if from_caller.mos_x100 < from_callee.mos_x100 { from_caller } else { from_callee };
        Quality {
            mos_x100: worse.mos_x100,
            loss_ppm: worse.loss_ppm,
            jitter_us: worse.jitter_us,
            longest_gap_ms: 20 + worse.jitter_us / 250,
            caller_packets: arrived(from_caller),
            callee_packets: arrived(from_callee),
            media_bytes: (arrived(from_caller) + arrived(from_callee)) * 2 * PACKET_BYTES,
            from_caller: Some(from_caller),
            from_callee: Some(from_callee),
            caller_xr: None,
            callee_xr: None,
        }
    }

    fn stream(&mut self, poor_percent: u32) -> StreamQuality {
        let (low, high) = if self.random.chance(poor_percent) { (15_000, 50_000) } else { (0, 2_000) };
        let loss_ppm = self.random.between(low, high);
        let mos_x100 = u16::try_from(440 - loss_ppm / 400).unwrap_or(0);
        StreamQuality { mos_x100, loss_ppm, jitter_us: self.random.between(800, 5_000) + loss_ppm / 2 }
    }
}
