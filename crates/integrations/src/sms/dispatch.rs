//! Chooses the messages that a gateway sends next. Tenants take turns, and each conversation keeps its order.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use tandem_state::TenantId;
use tandem_state::config::SmsGateway;
use tandem_state::messaging::chat::MessageId;
use tandem_state::sms::{OutboundSms, Progress, Sms, SmsAction, Stage};
use tokio::task::{Id, JoinSet};

use super::Carrier;
use super::sender::Sender;

const POLL: Duration = Duration::from_millis(100);
/// A former leader that still runs gets this time to report on the messages that it has claimed.
const GRACE: Duration = Duration::from_secs(3);

/// Sends queued messages until the sender is stopped or outdated, and then waits for those under way.
pub(super) async fn run(sender: Arc<Sender>) {
    let (mut tasks, mut turn) = (JoinSet::new(), TenantId(0));
    let mut running: HashMap<Id, Arc<OutboundSms>> = HashMap::new();
    let Carrier { egress, gateway } = &sender.carrier;
    while !sender.is_stopped() && sender.carrier.is_current() {
        let view = egress.cluster().view();
        while let Some((id, sms)) = choose(&view.sms, gateway, turn, running.values()) {
            turn = TenantId(sms.tenant.0.saturating_add(1));
            running.insert(tasks.spawn(handle(Arc::clone(&sender), id, Arc::clone(&sms))).id(), sms);
        }
        drop(view);
        if let Ok(joined) = tokio::time::timeout(POLL, tasks.join_next_with_id()).await {
            match joined {
                Some(joined) => {
                    drop(running.remove(&joined.map_or_else(|panic| panic.id(), |(task, ())| task)))
                }
                None => tokio::time::sleep(POLL).await,
            }
        }
    }
    sender.stop();
    while tasks.join_next().await.is_some() {}
}

/// The message to start beside the `running` ones, unless those fill the gateway's window.
fn choose<'a>(
    tables: &Sms,
    gateway: &SmsGateway,
    turn: TenantId,
    running: impl ExactSizeIterator<Item = &'a Arc<OutboundSms>> + Clone,
) -> Option<(MessageId, Arc<OutboundSms>)> {
    if running.len() >= gateway.window as usize {
        return None;
    }
    let is_busy =
        |sms: &OutboundSms| running.clone().any(|one| one.did == sms.did && one.remote == sms.remote);
    next(tables, &gateway.name, turn, &is_busy)
}

/// The oldest message of the first tenant from `turn` on, whose conversation has none under way.
fn next(
    tables: &Sms,
    gateway: &str,
    turn: TenantId,
    is_busy: &dyn Fn(&OutboundSms) -> bool,
) -> Option<(MessageId, Arc<OutboundSms>)> {
    let before = tables.queued(gateway, TenantId(0)).take_while(|(tenant, _)| *tenant < turn);
    let mut all = tables.queued(gateway, turn).chain(before);
    all.find_map(|(_, id)| Some((id, Arc::clone(tables.outbound().get(&id).filter(|sms| !is_busy(sms))?))))
}

async fn handle(sender: Arc<Sender>, id: MessageId, sms: Arc<OutboundSms>) {
    if sms.stage == Stage::Queued {
        sender.send(id).await;
    } else {
        tokio::time::sleep(GRACE).await;
        give_up(&sender.carrier, id, &sms).await;
    }
}

/// Marks the outcome of every claimed message as unknown, while this node has no connection to the gateway.
pub(super) async fn give_up_claims(carrier: &Carrier) {
    let view = carrier.egress.cluster().view();
    let tables = &view.sms;
    let queued = tables.queued(&carrier.gateway.name, TenantId(0));
    let claimed =
        |id: MessageId| Some((id, tables.outbound().get(&id).filter(|sms| sms.stage == Stage::Sending)?));
    let claimed: Vec<_> = queued.filter_map(|(_, id)| claimed(id)).collect();
    for (id, sms) in claimed {
        give_up(carrier, id, sms).await;
    }
}

async fn give_up(carrier: &Carrier, id: MessageId, sms: &OutboundSms) {
    let progress = Progress::Lost("the sending node failed before it had the gateway's response".to_owned());
    carrier.propose(SmsAction::Report { id, claim: sms.claim, progress }).await;
}

#[cfg(test)]
mod tests {
    use tandem_state::ClusterTime;

    use super::*;

    fn tables(messages: &[(u32, &str)]) -> Sms {
        let mut tables = Sms::default();
        for (number, (tenant, remote)) in (1..).zip(messages) {
            let (id, tenant) = (MessageId { thread: 0, number }, TenantId(*tenant));
            let [did, extension, text, gateway] = Default::default();
            let sms = OutboundSms {
                tenant,
                did,
                remote: (*remote).to_owned(),
                extension,
                text,
                parts: 1,
                gateway,
                created: ClusterTime(number),
                charges: Vec::new(),
                stage: Stage::Queued,
                claim: 0,
                accepted: Vec::new(),
                entries: Vec::new(),
            };
            tables.edit().queue.insert((String::new(), tenant, sms.created, id), ());
            tables.edit().outbound.insert(id, Arc::new(sms));
        }
        tables
    }

    #[test]
    fn the_window_limits_the_messages_under_way() {
        let tables = tables(&[(1, "a"), (1, "a"), (1, "b"), (1, "c")]);
        let started = |window| {
            let gateway = SmsGateway { window, ..SmsGateway::default() };
            let mut running: Vec<Arc<OutboundSms>> = Vec::new();
            while let Some((_, sms)) = choose(&tables, &gateway, TenantId(0), running.iter()) {
                running.push(sms);
            }
            running.iter().map(|sms| sms.remote.as_str()).collect::<String>()
        };
        assert_eq!([started(1), started(2), started(10)], ["a", "ab", "abc"]);
    }

    #[test]
    fn tenants_take_turns_and_a_busy_conversation_waits() {
        let tables = tables(&[(1, "a"), (1, "a"), (1, "b"), (2, "c")]);
        let chosen = |turn, busy: &str| {
            next(&tables, "", TenantId(turn), &|sms| busy.contains(&sms.remote)).map(|(id, _)| id.number)
        };
        assert_eq!(
            [chosen(0, ""), chosen(2, "a"), chosen(3, "ac"), chosen(2, "abc")],
            [Some(1), Some(4), Some(3), None]
        );
    }
}
