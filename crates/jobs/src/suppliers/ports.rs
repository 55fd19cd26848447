//! Submits, follows and cancels port-ins, and exchanges their comments.

use std::collections::BTreeMap;

use tandem_cluster::Cluster;
use tandem_integrations::RemoteError;
use tandem_integrations::suppliers::api::{Porting, RemotePort, Stage, Submission};
use tandem_integrations::suppliers::error::{Refusals, Result};
use tandem_integrations::suppliers::port_updates::{changes, incoming, outgoing, updates};
use tandem_state::commerce::{
    PortDocument, PortDocumentKind, PortOrder, PortRequirement, PortState, PortUpdate, TenantAction, legacy,
};
use tandem_state::{State, TenantId};

use super::Run;
use crate::outbox::report;

/// The state's limit for comments.
const COMMENTS_MAX: usize = 200;
/// A ported number can appear in the provider's account this long before its FOC date.
const ROUTING_LEAD_MS: u64 = 24 * 3_600_000;

impl<S: Porting> Run<'_, S> {
    pub(super) async fn port_in(&self, tenant: TenantId, port: &PortOrder) -> Result<()> {
        let mut found = self.api.find_ports(port).await?;
        let mut cancelled = Ok(());
        if port.is_cancelling {
            cancelled = self.cancel(&found).await;
            found = self.api.find_ports(port).await?;
        } else if port.revision > port.sent_revision {
            let asked = self.api.submit_port(&self.submission(tenant, port).await?, &mut found).await?;
            if !asked.is_empty() {
                report(self.cluster, tenant, TenantAction::AddPortRequirements(port.id, asked)).await?;
            }
        }
        // A refused cancellation or comment must not hide the progress of the port.
        let commented = self.exchange_comments(tenant, port, &found).await;
        let updates = self.routed(updates(port, &found)).await?;
        report_port(self.cluster, tenant, port, updates).await.and(cancelled).and(commented)
    }

    async fn cancel(&self, found: &[RemotePort]) -> Result<()> {
        let mut result = Ok(());
        for remote in found {
            if matches!(remote.stage, Stage::Draft | Stage::Open) {
                result = result.and(self.api.cancel_port(remote).await);
            }
        }
        result
    }

    async fn submission(&self, tenant: TenantId, port: &PortOrder) -> Result<Submission> {
        let email = match port.holder.email.as_str() {
            "" => billing_email(&self.cluster.view(), tenant),
            own => own.to_owned(),
        };
        let loa = self.document(port, PortDocumentKind::Loa).await?;
        let bill = self.document(port, PortDocumentKind::Bill).await?;
        let mut files = BTreeMap::new();
        for PortRequirement { id, document, .. } in &port.requirements {
            let answer = port.answering_document(id).filter(|_| *document);
            if let Some(answer) = answer {
                files.insert(id.clone(), self.read(answer).await?);
            }
        }
        let connection = self.connection().await?;
        let (can_ask, now) = (!legacy::predates_port_requirements(&self.cluster.view()), self.cluster.now());
        let tenant = self.cluster.view().tenant_name(tenant);
        Ok(Submission { tenant, port: port.clone(), connection, email, loa, bill, files, can_ask, now })
    }

    async fn document(&self, port: &PortOrder, kind: PortDocumentKind) -> Result<(PortDocument, Vec<u8>)> {
        let document =
            port.document(kind).ok_or_else(|| RemoteError::from("the port order lacks its LOA or bill"))?;
        self.read(document).await
    }

    async fn read(&self, document: &PortDocument) -> Result<(PortDocument, Vec<u8>)> {
        let unreadable = |why: String| RemoteError::from(format!("cannot read {}: {why}", document.name));
        let bytes = self.cluster.file(document.file).await.map_err(|error| unreadable(error.to_string()))?;
        Ok((document.clone(), bytes.ok_or_else(|| unreadable("no reachable node has it".to_owned()))?))
    }

    /// Routes the numbers that have arrived in the account. A port is complete only when its number is routed.
    async fn routed(&self, updates: Vec<PortUpdate>) -> Result<Vec<PortUpdate>> {
        if S::ROUTES_PORTS {
            return Ok(updates);
        }
        let (soon, mut kept) = (self.cluster.now().plus_ms(ROUTING_LEAD_MS), Vec::new());
        for update in updates {
            let is_complete = update.state == PortState::Completed;
            let is_near = update.state == PortState::Scheduled && update.foc.is_some_and(|foc| foc <= soon);
            let owned = if is_complete || is_near { self.api.owned(&update.number).await? } else { None };
            match owned {
                Some(owned) => self.route(&owned).await?,
                None if is_complete => continue,
                None => {}
            }
            kept.push(update);
        }
        Ok(kept)
    }

    async fn exchange_comments(
        &self,
        tenant: TenantId,
        port: &PortOrder,
        found: &[RemotePort],
    ) -> Result<()> {
        let mut room = COMMENTS_MAX.saturating_sub(port.comments.len());
        for remote in found {
            let comments =
                if remote.stage == Stage::Refused { None } else { self.api.comments(&remote.id).await? };
            let Some(comments) = comments else { continue };
            for comment in incoming(port, &comments, room) {
                report(self.cluster, tenant, TenantAction::CommentOnPort(port.id, comment)).await?;
                room = room.saturating_sub(1);
            }
            if remote.stage == Stage::Open {
                for text in outgoing(port, &comments) {
                    self.api.add_comment(&remote.id, text).await.unless_refused("comment on a port order")?;
                }
            }
        }
        Ok(())
    }
}

/// Commits the updates that change something.
pub(super) async fn report_port(
    cluster: &Cluster,
    tenant: TenantId,
    port: &PortOrder,
    mut updates: Vec<PortUpdate>,
) -> Result<()> {
    updates.retain(|update| {
        port.numbers.iter().any(|one| one.number == update.number && changes(port.as_reported(one), update))
    });
    if updates.is_empty() && port.revision == port.sent_revision {
        return Ok(());
    }
    let action = TenantAction::UpdatePort { port: port.id, revision: Some(port.revision), updates };
    report(cluster, tenant, action).await
}

fn billing_email(view: &State, tenant: TenantId) -> String {
    let settings = view.tenant(tenant).and_then(|tenant| tenant.account.as_ref()?.invoices.as_ref());
    settings.map(|settings| settings.email.clone()).unwrap_or_default()
}
