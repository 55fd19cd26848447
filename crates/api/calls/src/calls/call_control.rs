//! Call control: routes that hold, mute or transfer a party of a live call, play to it, or hand it over to a mobile.

mod attended;
mod bodies;
mod order;
mod originate;
mod parties;

use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::JsonRequest;
use tandem_api_core::idempotency::Exclusive;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::views::CallView;
use tandem_state::calls::{ControlAction, Playback};
use tandem_state::config::{Object, UserRole};
use tandem_state::message;

use self::bodies::{DtmfBody, HandoverBody, HandoverTarget, OptionalJson, PartyBody, PlayBody, TransferBody};
use self::order::{Controlled, ControlledCall};
use self::parties::Side;

type CallPath = Path<(String, String)>;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(hold), Access::USER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(resume), Access::USER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(mute), Access::USER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(unmute), Access::USER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(play), Access::USER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(stop), Access::USER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(dtmf), Access::USER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(transfer), Access::USER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(handover), Access::USER, BodyLimit::JSON, ListKind::No);
    originate::add_to(table);
}

/// Carries out an action whose body only names the party.
async fn act(
    api: &Api,
    path: (String, String),
    OptionalJson(session, body): OptionalJson<PartyBody>,
    (side, action): (Side, ControlAction),
) -> Controlled {
    let call = ControlledCall::find(api, session, path).await?;
    call.order(api, call.parties(side, body.party.as_deref(), &action)?, action).await
}

/// Put a party on hold
///
/// The party hears music on hold, and is not heard. The default party is the one that the tenant's extension talks to.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/calls/{id}/hold", tag = "calls",
    params(("tenant" = String, Path), ("id" = String, Path)), request_body = PartyBody,
    responses((status = 200, body = CallView)))]
async fn hold(
    api: Shared,
    _: Exclusive,
    Path(path): CallPath,
    request: OptionalJson<PartyBody>,
) -> Controlled {
    act(&api, path, request, (Side::Other, ControlAction::Hold(true))).await
}

/// Take a party off hold
///
/// Ends a hold that call control began. A hold that a phone began ends only at that phone.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/calls/{id}/resume", tag = "calls",
    params(("tenant" = String, Path), ("id" = String, Path)), request_body = PartyBody,
    responses((status = 200, body = CallView)))]
async fn resume(
    api: Shared,
    _: Exclusive,
    Path(path): CallPath,
    request: OptionalJson<PartyBody>,
) -> Controlled {
    act(&api, path, request, (Side::Other, ControlAction::Hold(false))).await
}

/// Mute a party
///
/// The party still hears the call, but is neither heard nor recorded. The default party is the tenant's extension.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/calls/{id}/mute", tag = "calls",
    params(("tenant" = String, Path), ("id" = String, Path)), request_body = PartyBody,
    responses((status = 200, body = CallView)))]
async fn mute(
    api: Shared,
    _: Exclusive,
    Path(path): CallPath,
    request: OptionalJson<PartyBody>,
) -> Controlled {
    act(&api, path, request, (Side::Own, ControlAction::Mute(true))).await
}

/// Unmute a party
#[utoipa::path(post, path = "/v1/tenants/{tenant}/calls/{id}/unmute", tag = "calls",
    params(("tenant" = String, Path), ("id" = String, Path)), request_body = PartyBody,
    responses((status = 200, body = CallView)))]
async fn unmute(
    api: Shared,
    _: Exclusive,
    Path(path): CallPath,
    request: OptionalJson<PartyBody>,
) -> Controlled {
    act(&api, path, request, (Side::Own, ControlAction::Mute(false))).await
}

/// Play a prompt into a call
///
/// The party hears the prompt in place of the call. By default all parties do. A new prompt replaces the one that
/// plays.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/calls/{id}/play", tag = "calls",
    params(("tenant" = String, Path), ("id" = String, Path)), request_body = PlayBody,
    responses((status = 200, body = CallView)))]
async fn play(api: Shared, _: Exclusive, Path(path): CallPath, request: JsonRequest<PlayBody>) -> Controlled {
    let (call, PlayBody { prompt, repeats, party }) =
        (ControlledCall::find(&api, request.session, path).await?, request.body);
    if call.view().find::<Object>(call.tenant(), &prompt).is_none() && !Object::is_built_in_prompt(&prompt) {
        return Err(Problem::invalid(
            "prompt",
            message!(not_found, "no such prompt; name a built-in one, or upload the file first"),
        ));
    }
    let action = ControlAction::Play(Some(Playback { prompt, repeats }));
    call.order(&api, call.parties(Side::All, party.as_deref(), &action)?, action).await
}

/// Stop a prompt
///
/// Stops the prompt that `play` began, and reconnects the party.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/calls/{id}/stop", tag = "calls",
    params(("tenant" = String, Path), ("id" = String, Path)), request_body = PartyBody,
    responses((status = 200, body = CallView)))]
async fn stop(
    api: Shared,
    _: Exclusive,
    Path(path): CallPath,
    request: OptionalJson<PartyBody>,
) -> Controlled {
    act(&api, path, request, (Side::All, ControlAction::Play(None))).await
}

/// Send DTMF to a party
///
/// The default party is the one that the tenant's extension talks to. The audit record omits the digits.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/calls/{id}/dtmf", tag = "calls",
    params(("tenant" = String, Path), ("id" = String, Path)), request_body = DtmfBody,
    responses((status = 200, body = CallView)))]
async fn dtmf(api: Shared, _: Exclusive, Path(path): CallPath, request: JsonRequest<DtmfBody>) -> Controlled {
    let call = ControlledCall::find(&api, request.session, path).await?;
    let action = ControlAction::Dtmf(request.body.checked_digits()?);
    call.order(&api, call.parties(Side::Other, request.body.party.as_deref(), &action)?, action).await
}

/// Transfer a party
///
/// Makes a blind transfer to a number, a queue, a call flow, a conference room or a mailbox, or an attended transfer
/// into a consultation call. The default party is the one that the tenant's extension talks to, or the caller in a call
/// flow. The response comes when the transfer has begun; `last_move` and the events report its outcome. If the target
/// does not answer, the party returns to the other party or to its step of the call flow.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/calls/{id}/transfer", tag = "calls",
    params(("tenant" = String, Path), ("id" = String, Path)), request_body = TransferBody,
    responses((status = 202, body = CallView)))]
async fn transfer(
    api: Shared,
    _: Exclusive,
    Path(path): CallPath,
    request: JsonRequest<TransferBody>,
) -> Controlled {
    let call = ControlledCall::find(&api, request.session, path).await?;
    let domain = call.view().tenant(call.tenant()).map(|tenant| tenant.domain.clone()).unwrap_or_default();
    if let Some(consultation) = request.body.consultation()? {
        let blind = ControlAction::Transfer { to: String::new(), domain: String::new() };
        let legs = call.parties(Side::Other, request.body.party.as_deref(), &blind)?;
        let action = call.attended_transfer(&legs, consultation, domain)?;
        return call.order(&api, legs, action).await;
    }
    let action = ControlAction::Transfer { to: request.body.target(call.view(), call.tenant())?, domain };
    call.order(&api, call.parties(Side::Other, request.body.party.as_deref(), &action)?, action).await
}

/// Hand a call over to a mobile, or back
///
/// Rings the extension's `mobile` number, or its phones if the call is at the mobile. The parties keep talking until
/// the target takes the call. The response comes when the handover has begun; `last_move` and the events report its
/// outcome. Users and supervisors can hand over only their own calls.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/calls/{id}/handover", tag = "calls",
    params(("tenant" = String, Path), ("id" = String, Path)), request_body = HandoverBody,
    responses((status = 202, body = CallView)))]
async fn handover(
    api: Shared,
    _: Exclusive,
    Path(path): CallPath,
    request: OptionalJson<HandoverBody>,
) -> Controlled {
    let OptionalJson(session, body) = request;
    let only = (session.identity.role < UserRole::TenantAdmin).then(|| session.identity.extension.clone());
    let call = ControlledCall::find(&api, session, path).await?;
    let legs = call.parties(Side::Own, body.party.as_deref(), &ControlAction::ToPhones)?;
    let own = legs.first().and_then(|leg| Some((*leg, call.extension_at(leg)?)));
    let (leg, extension) =
        own.ok_or_else(|| Problem::invalid("party", "only an extension can be handed over"))?;
    if only.is_some_and(|own| own != extension.number) {
        return Err(Problem::forbidden(message!(
            only_own_extension,
            "you can hand over only your own side of a call"
        )));
    }
    let usual = if leg.mobile().is_some() { HandoverTarget::Phones } else { HandoverTarget::Mobile };
    let action = match body.to.unwrap_or(usual) {
        HandoverTarget::Phones => ControlAction::ToPhones,
        HandoverTarget::Mobile if extension.mobile.is_empty() => {
            let number = &extension.number;
            return Err(Problem::conflict(format!(
                "extension {number} has no mobile number; set its `mobile`"
            )));
        }
        HandoverTarget::Mobile => ControlAction::ToMobile(extension.mobile.clone()),
    };
    call.order(&api, legs, action).await
}
