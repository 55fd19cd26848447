//! The request bodies of call control, and their checks.

use axum::body::HttpBody;
use axum::extract::{FromRequest, Request};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use tandem_api_core::api::Api;
use tandem_api_core::change::{JsonRequest, WriteRequest};
use tandem_api_core::problem::Problem;
use tandem_api_core::session::Session;
use tandem_callflow::reason;
use tandem_state::calls::{
    DTMF_DIGITS_MAX, FLOW_TARGET, QUEUE_TARGET, RING_GROUP_TARGET, ROOM_TARGET, ROTA_TARGET, VOICEMAIL_TARGET,
};
use tandem_state::config::{Callflow, CodeTable, Conference, Number, Queue, ResourceTable, RingGroup, Rota};
use tandem_state::numbers::dial_plan::leads_out;
use tandem_state::{State, TenantId, message};
use utoipa::ToSchema;

/// The most characters of a dialled number.
const NUMBER_MAX: usize = 32;

/// An authenticated request whose JSON body may be omitted.
pub(super) struct OptionalJson<T>(pub(super) Session, pub(super) T);

impl<T: DeserializeOwned + Default> FromRequest<Api> for OptionalJson<T> {
    type Rejection = Problem;

    async fn from_request(request: Request, api: &Api) -> Result<Self, Problem> {
        if request.body().is_end_stream() {
            let WriteRequest { session, .. } = WriteRequest::from_request(request, api).await?;
            return Ok(OptionalJson(session, T::default()));
        }
        let JsonRequest { session, body, .. } = JsonRequest::<T>::from_request(request, api).await?;
        Ok(OptionalJson(session, body))
    }
}

/// The party of a call that an action applies to.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = CallPartyRequest)]
pub(super) struct PartyBody {
    /// Party. The number or the leg ID of a connected party. If omitted, the operation's default party applies.
    /// Example: `"101"`.
    pub(super) party: Option<String>,
}

/// A prompt to play into a call.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = CallPlayRequest)]
pub(super) struct PlayBody {
    /// Prompt. The name of a built-in prompt, or of an audio file of the tenant. Example: `"please-hold"`.
    pub(super) prompt: String,
    /// Loop. The prompt repeats until it is stopped.
    #[serde(default, rename = "loop")]
    pub(super) repeats: bool,
    /// Party. The number or the leg ID of the party that hears the prompt. If omitted, all parties hear it.
    /// Example: `"101"`.
    pub(super) party: Option<String>,
}

/// DTMF digits to send to a party.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = CallDtmfRequest)]
pub(super) struct DtmfBody {
    /// Digits. 1 to 16 of `0` to `9`, `*`, `#` and `A` to `D`. Example: `"1234#"`.
    digits: String,
    /// Party. The number or the leg ID of the party that gets the digits. Example: `"102"`.
    pub(super) party: Option<String>,
}

/// A transfer. Give exactly one of `to`, `ring_group`, `rota`, `queue`, `flow`, `room`, `voicemail` and `consultation`.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = CallTransferRequest)]
pub(super) struct TransferBody {
    /// Number. An extension, or a number as an extension would dial it. Example: `"103"`.
    pub(super) to: Option<String>,
    /// Ring group. The name of a ring group. Example: `"front"`.
    pub(super) ring_group: Option<String>,
    /// Rota. The name of an on-call rota. Example: `"on-call"`.
    pub(super) rota: Option<String>,
    /// Queue. The name of a queue. Example: `"support"`.
    pub(super) queue: Option<String>,
    /// Call flow. The name of a call flow. Example: `"main-menu"`.
    pub(super) flow: Option<String>,
    /// Conference room. The name of a conference room. Example: `"board"`.
    pub(super) room: Option<String>,
    /// Voicemail. The extension or shared mailbox for which the party leaves a message. Example: `"103"`.
    pub(super) voicemail: Option<String>,
    /// Consultation call. For an attended transfer: the ID of another call of the extension that leaves this one. The
    /// party takes the extension's place there. Example: `"5f0c1d2e3a4b49c8a7d6e5f403122130"`.
    pub(super) consultation: Option<String>,
    /// Party. The number or the leg ID of the party that is transferred. Example: `"102"`.
    pub(super) party: Option<String>,
}

/// A handover between an extension's phones and its mobile.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = CallHandoverRequest)]
pub(super) struct HandoverBody {
    /// Target. `mobile` or `phones`. If omitted, the call moves to where it is not.
    pub(super) to: Option<HandoverTarget>,
    /// Party. The number or the leg ID of the extension whose side of the call moves. Example: `"101"`.
    pub(super) party: Option<String>,
}

/// The target of a handover: the extension's `mobile` number, or its registered `phones`.
#[derive(Debug, Clone, Copy, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub(super) enum HandoverTarget {
    Mobile,
    Phones,
}

impl DtmfBody {
    pub(super) fn checked_digits(&self) -> Result<String, Problem> {
        let is_digit = |digit: char| "0123456789*#ABCD".contains(digit);
        if (1..=DTMF_DIGITS_MAX).contains(&self.digits.len()) && self.digits.chars().all(is_digit) {
            return Ok(self.digits.clone());
        }
        Err(Problem::invalid("digits", format!("give 1 to {DTMF_DIGITS_MAX} of 0-9, *, # and A-D")))
    }
}

const ONE_TARGET: &str =
    "give exactly one of `to`, `ring_group`, `rota`, `queue`, `flow`, `room`, `voicemail` and `consultation`";

impl TransferBody {
    /// The consultation call's ID, if the transfer is an attended one.
    pub(super) fn consultation(&self) -> Result<Option<&str>, Problem> {
        let blind =
            [&self.to, &self.ring_group, &self.rota, &self.queue, &self.flow, &self.room, &self.voicemail];
        if self.consultation.is_some() && blind.iter().any(|target| target.is_some()) {
            return Err(Problem::invalid("to", ONE_TARGET));
        }
        Ok(self.consultation.as_deref())
    }

    /// The target as a call dials it: a number, or a resource's name after its prefix.
    pub(super) fn target(&self, view: &State, tenant: TenantId) -> Result<String, Problem> {
        let given = [
            self.to.as_deref().map(|number| dialled(view, tenant, "to", number)),
            named::<RingGroup>(view, tenant, ("ring_group", RING_GROUP_TARGET), self.ring_group.as_deref()),
            named::<Rota>(view, tenant, ("rota", ROTA_TARGET), self.rota.as_deref()),
            named::<Queue>(view, tenant, ("queue", QUEUE_TARGET), self.queue.as_deref()),
            named::<Callflow>(view, tenant, ("flow", FLOW_TARGET), self.flow.as_deref()),
            named::<Conference>(view, tenant, ("room", ROOM_TARGET), self.room.as_deref()),
            self.voicemail.as_deref().map(|number| match view.mailbox(tenant, number) {
                Some(_) => Ok(format!("{VOICEMAIL_TARGET}{number}")),
                None => Err(Problem::invalid(
                    "voicemail",
                    message!(not_found, "the tenant has no such extension or shared mailbox"),
                )),
            }),
        ];
        only_one(given, ONE_TARGET)
    }
}

/// The only target that a body gives.
pub(super) fn only_one<T>(
    given: impl IntoIterator<Item = Option<Result<T, Problem>>>,
    advice: &str,
) -> Result<T, Problem> {
    let mut given = given.into_iter().flatten();
    match (given.next(), given.next()) {
        (Some(target), None) => target,
        _ => Err(Problem::invalid("to", advice)),
    }
}

/// Checks a number that a program asks Tandem to dial.
pub(super) fn dialled(view: &State, tenant: TenantId, field: &str, number: &str) -> Result<String, Problem> {
    let keys = number.strip_prefix('+').unwrap_or(number);
    let is_key = |key: char| key.is_ascii_digit() || key == '*' || key == '#';
    if !(1..=NUMBER_MAX).contains(&keys.len()) || !keys.chars().all(is_key) {
        return Err(Problem::invalid(
            field,
            message!(needs_number, "give a number without spaces, such as 102 or +442079460000"),
        ));
    }
    if view.is_emergency(tenant, CodeTable::of(view, tenant).call_options(number).1) {
        return Err(Problem::invalid(field, "an emergency number can be dialled only from a phone"));
    }
    if !is_routable(view, tenant, number) {
        let advice = message!(
            expects(example = "+442079460000"),
            "is no extension or number of the tenant; give an outside number in full, such as {example}"
        );
        return Err(Problem::refused_value(field, &reason!(BadNumber, "{advice}")));
    }
    Ok(number.to_owned())
}

/// Whether routing can know the number. Only the call can tell whether a feature code or a PSTN number exists.
fn is_routable(view: &State, tenant: TenantId, number: &str) -> bool {
    number.contains('*')
        || CodeTable::of(view, tenant).find(number).is_some()
        || view.mailbox(tenant, number).is_some()
        || view.find::<Number>(tenant, number).is_some()
        || leads_out(view, tenant, number)
}

/// Checks that the resource exists, if the body names one, and returns its name after `prefix`.
pub(super) fn named<T: ResourceTable>(
    view: &State,
    tenant: TenantId,
    (field, prefix): (&str, &str),
    name: Option<&str>,
) -> Option<Result<String, Problem>> {
    let found = view.find::<T>(tenant, name?).map(|found| format!("{prefix}{}", found.key()));
    Some(
        found.ok_or_else(|| {
            Problem::invalid(field, message!(not_found, "the tenant has no such {}", T::NOUN))
        }),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_short_number_that_the_tenant_lacks_is_refused() {
        use tandem_state::config::{ConfigChange, ReferenceReport, Tenant};
        let acme = Tenant { name: "acme".into(), domain: "acme.example".into(), ..Tenant::default() };
        let empty = ReferenceReport { state: &State::default(), is_for_operator: true };
        let state = empty.preview([ConfigChange::tenant(acme)].iter()).unwrap();
        let is_accepted = |number: &str| dialled(&state, TenantId(1), "to", number).is_ok();
        assert!(!is_accepted("555"));
        assert!(is_accepted("+442079460000"));
        assert!(is_accepted("*51"));
    }
}
