//! The transfer targets that name a ring group, rota, queue, call flow, conference room or mailbox instead of a number.

use tandem_state::calls::{
    FLOW_TARGET, QUEUE_TARGET, RING_GROUP_TARGET, ROOM_TARGET, ROTA_TARGET, VOICEMAIL_TARGET,
};
use tandem_state::config::{CodeTable, Conference, Feature, Queue, RingGroup, Rota, SharedMailbox};
use tandem_state::{Cause, Party, State, TenantId};

use super::targets::Destination;
use crate::call::FlowPosition;
use crate::features::voicemail::LOGIN_TARGET;

/// The destination of a target such as `queue:support`. `None` if the target is a number.
pub(super) fn destination(view: &State, tenant: TenantId, target: &str) -> Option<Destination> {
    let (prefix, name) = target.split_at_checked(target.find(':')? + 1)?;
    let position = match prefix {
        QUEUE_TARGET => view.find::<Queue>(tenant, name).and_then(|_| FlowPosition::queue(name)),
        RING_GROUP_TARGET => {
            view.find::<RingGroup>(tenant, name).and_then(|_| FlowPosition::ring_group(name))
        }
        ROTA_TARGET => view.find::<Rota>(tenant, name).and_then(|_| FlowPosition::rota(name)),
        ROOM_TARGET => view.find::<Conference>(tenant, name).and_then(|_| FlowPosition::conference(name)),
        VOICEMAIL_TARGET => view.mailbox(tenant, name).and_then(|_| FlowPosition::voicemail(name)),
        LOGIN_TARGET => view.mailbox(tenant, name).and_then(|_| FlowPosition::mailbox_login(name)),
        FLOW_TARGET => flow(view, tenant, name),
        _ => return None,
    };
    // An extension's mailbox is named by its feature code, so that its attempt is not taken for the extension's.
    let code = CodeTable::of(view, tenant).code(Feature::LeaveVoicemail).unwrap_or(VOICEMAIL_TARGET);
    let unnamed = |number: String| Party { number, name: String::new() };
    let to = match prefix {
        VOICEMAIL_TARGET => {
            shared_mailbox(view, tenant, name).unwrap_or_else(|| unnamed(format!("{code}{name}")))
        }
        LOGIN_TARGET => unnamed(target.to_owned()),
        _ => {
            let title = tandem_state::names::of_target(view, tenant, target).filter(|title| *title != name);
            Party { number: name.to_owned(), name: title.unwrap_or_default().to_owned() }
        }
    };
    Some(match position.map(|position| position.within_plans(view, tenant)) {
        Some(Some(position)) => Destination::new(to, Vec::new(), Some(position)),
        Some(None) => Destination::failed(to, Cause::Forbidden),
        None => Destination::failed(to, Cause::UnknownNumber),
    })
}

/// The callee of a call that leaves a message in the shared mailbox with this number.
pub(super) fn shared_mailbox(view: &State, tenant: TenantId, number: &str) -> Option<Party> {
    let shared = view.find::<SharedMailbox>(tenant, number)?;
    Some(Party { number: shared.number.clone(), name: shared.name.clone() })
}

fn flow(view: &State, tenant: TenantId, name: &str) -> Option<FlowPosition> {
    FlowPosition::first(view.callflow(tenant, name)?, &view.tenant(tenant)?.timezone)
}
