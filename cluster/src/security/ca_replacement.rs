//! Replaces the cluster's CA while the nodes stay connected (decision 0012).
//!
//! One full node leads all members through four steps. No member takes a step before all have stored the one before, so
//! every CA in use is trusted by all, wherever the replacement stops. The next attempt cleans up after it.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use sha2::{Digest, Sha256};
use tandem_encoding::{Record, encode};
use tandem_state::{Command, NodeId, Principal, Role};
use tokio::sync::Mutex;

use crate::cluster::{Cluster, ProposeError};
use crate::leadership::clock::wall_s;
use crate::legacy;
use crate::membership::identity::to_hex;
use crate::node::Node;
use crate::rpc::Method;
use crate::rpc::handshake::random_number;
use crate::security::former_credentials;
use crate::security::secrets::{Secrets, SecretsError};
use crate::security::tls::{Authority, NodeCertificate};
use crate::version::read_message;

const RPC_TIMEOUT: Duration = Duration::from_secs(6);
/// The last step closes connections, so its response can be lost. A repeated step changes nothing.
const RPC_TRIES: u32 = 3;
const RPC_PAUSE: Duration = Duration::from_millis(200);

/// Why the CA was not replaced. The cluster keeps working.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ReplaceCaError {
    /// A witness must never have a CA's key.
    #[error("this node is a witness and cannot issue certificates: use a full node")]
    Witness,
    /// A member may run a release that cannot do it.
    #[error(
        "replacing the CA needs state machine version {}: upgrade every node first",
        legacy::CA_REPLACEMENT_SINCE
    )]
    UpgradeFirst,
    /// A member did not take a step.
    #[error(
        "the old CA is still trusted, because of node {node}: {why}; start or remove that node, and try again"
    )]
    Member {
        /// The member's name.
        node: String,
        /// The reason.
        why: String,
    },
    /// A member that joined meanwhile would be locked out.
    #[error("the old CA is still trusted, because a node is joining: try again when it is up")]
    Joining,
    /// The new CA could not be generated.
    #[error("cannot generate a CA: {0}")]
    NotGenerated(String),
    /// There is no quorum.
    #[error(transparent)]
    Proposed(#[from] ProposeError),
}

/// A Raft log position and a random number. A member obeys only the greatest that it has seen, so two operators cannot
/// lead the members to different CAs.
type Attempt = (u64, u64);

#[derive(Clone, Record)]
pub(crate) struct Request {
    #[n(1)]
    attempt: Attempt,
    #[n(2)]
    step: Step,
}

/// No `Debug`, because a step can hold the new key.
#[derive(Clone, Record)]
enum Step {
    /// Ends earlier attempts.
    #[n(1)]
    Begin,
    /// Trust the new CA, and the certificates of the CAs that members use.
    #[n(2)]
    Trust(#[n(1)] Authority, #[n(2)] Vec<Vec<u8>>),
    /// Present a certificate of the new CA.
    #[n(3)]
    Switch,
    /// Trust only the new CA.
    #[n(4)]
    Retire,
}

/// The certificate of the CA that the member uses after the step.
type Response = Result<Vec<u8>, String>;

impl Cluster {
    /// Gives every member a new CA and certificate, and makes it refuse the old ones. Returns the SHA-256 of the new
    /// CA's certificate, in hexadecimal.
    pub async fn replace_ca(&self) -> Result<String, ReplaceCaError> {
        let coordinator = Coordinator::new(self.node()).await?;
        let authority = Authority::generate(self.cluster_id());
        let authority = authority.map_err(|error| ReplaceCaError::NotGenerated(error.to_string()))?;
        coordinator.replace(&authority).await?;
        Ok(to_hex(&Sha256::digest(&authority.certificate)))
    }
}

struct Coordinator<'a> {
    node: &'a Node,
    attempt: Attempt,
    /// This node comes first, because it issues the witnesses' certificates.
    members: Vec<(NodeId, Role)>,
}

impl<'a> Coordinator<'a> {
    async fn new(node: &'a Node) -> Result<Coordinator<'a>, ReplaceCaError> {
        if node.is_witness() {
            return Err(ReplaceCaError::Witness);
        }
        let position = node.propose(Principal::Node(node.id()), None, Command::Tick).await?.position;
        let view = node.shared.view.load_full();
        if legacy::predates_ca_replacement(&view) {
            return Err(ReplaceCaError::UpgradeFirst);
        }
        let random = random_number().map_err(|error| ReplaceCaError::NotGenerated(error.to_string()))?;
        let with_role = |id: NodeId| Some((id, view.nodes.records().get(&id)?.role));
        let members: Option<Vec<_>> = [node.id()].into_iter().chain(node.others()).map(with_role).collect();
        Ok(Coordinator {
            node,
            attempt: (position, random),
            members: members.ok_or(ReplaceCaError::Joining)?,
        })
    }

    async fn replace(&self, new: &Authority) -> Result<(), ReplaceCaError> {
        let mut in_use = BTreeSet::new();
        for (id, _) in &self.members {
            in_use.insert(self.ask(*id, Step::Begin).await?);
        }
        for (id, role) in &self.members {
            let authority = if *role == Role::Full { new.clone() } else { new.without_key() };
            self.ask(*id, Step::Trust(authority, in_use.iter().cloned().collect())).await?;
        }
        for (id, _) in &self.members {
            self.ask(*id, Step::Switch).await?;
        }
        if self.node.others().iter().any(|other| self.members.iter().all(|(id, _)| id != other)) {
            return Err(ReplaceCaError::Joining);
        }
        for (id, _) in &self.members {
            self.ask(*id, Step::Retire).await?;
        }
        Ok(())
    }

    async fn ask(&self, id: NodeId, step: Step) -> Result<Vec<u8>, ReplaceCaError> {
        let (node, request) = (self.node, Request { attempt: self.attempt, step });
        let response = if id == node.id() {
            node.ca_replacement.take_step(node, id, request).await
        } else {
            self.send(id, &request).await
        };
        response
            .map_err(|why| ReplaceCaError::Member { node: node.name_of(&node.shared.view.load(), id), why })
    }

    async fn send(&self, id: NodeId, request: &Request) -> Response {
        let mut tries = 1;
        loop {
            match self.node.peers.call(id, Method::ReplaceCa, encode(request).into(), RPC_TIMEOUT).await {
                Ok(bytes) => return read_message::<Response>(&bytes).map_err(|error| error.to_string())?,
                Err(error) if tries == RPC_TRIES => return Err(error.to_string()),
                Err(_) => tries += 1,
            }
            tokio::time::sleep(RPC_PAUSE).await;
        }
    }
}

/// A member's side of a replacement.
pub(crate) struct Participant(Mutex<Promise>);

struct Promise {
    attempt: Attempt,
    /// The CA of that attempt. A restart loses it, which only ends the attempt.
    authority: Option<Authority>,
}

impl Promise {
    fn admit(&mut self, attempt: Attempt) -> Result<(), String> {
        if attempt < self.attempt {
            return Err("it has restarted meanwhile, or a later replacement is under way".to_owned());
        }
        if attempt > self.attempt {
            *self = Promise { attempt, authority: None };
        }
        Ok(())
    }

    fn authority(&self) -> Result<Authority, String> {
        self.authority.clone().ok_or_else(|| "it has restarted meanwhile".to_owned())
    }
}

impl Participant {
    /// `position` is the end of the Raft log at this start. The former process may have seen attempts up to there.
    pub(crate) fn new(position: u64) -> Participant {
        Participant(Mutex::new(Promise { attempt: (position, u64::MAX), authority: None }))
    }

    pub(crate) async fn take_step(&self, node: &Node, coordinator: NodeId, request: Request) -> Response {
        let mut promise = self.0.lock().await;
        promise.admit(request.attempt)?;
        match request.step {
            Step::Begin => {}
            Step::Trust(authority, mut trusted) => {
                trusted.push(authority.certificate.clone());
                store(node, move |secrets| secrets.trust(trusted)).await?;
                promise.authority = Some(authority);
            }
            Step::Switch => {
                let authority = promise.authority()?;
                let certificate = certificate_of(node, &authority, coordinator).await?;
                let has_lost_nodes = node.notes.get().lost.iter().next().is_some();
                let data = has_lost_nodes.then(|| node.data.clone());
                let switch = move |secrets: &Secrets| {
                    data.map(|data| former_credentials::keep(&data, secrets.current())).transpose()?;
                    secrets.switch(authority, certificate)
                };
                store(node, switch).await?;
            }
            Step::Retire => {
                node.invitations.revoke_all();
                store(node, Secrets::retire_other_cas).await?;
                tracing::info!("this node trusts only the cluster's new CA");
            }
        }
        warn_if_incomplete(node);
        Ok(node.secrets.current().authority.certificate)
    }
}

/// A new key and certificate for this node.
async fn certificate_of(
    node: &Node,
    authority: &Authority,
    coordinator: NodeId,
) -> Result<NodeCertificate, String> {
    let request = node.secrets.request().map_err(|error| error.to_string())?;
    let (issued, until_s) = if authority.key.is_some() {
        let until_s = wall_s().saturating_add(node.timing.certificate.as_secs());
        let issued = authority.issue(node.identity.cluster, node.id(), &request.der, until_s);
        (issued.map_err(|error| error.to_string())?, until_s)
    } else {
        node.request_certificate_from(coordinator, &request).await?
    };
    request.with_certificate(issued, until_s).map_err(|error| error.to_string())
}

async fn store(
    node: &Node,
    change: impl FnOnce(&Secrets) -> Result<(), SecretsError> + Send + 'static,
) -> Result<(), String> {
    let secrets = Arc::clone(&node.secrets);
    let stored = tokio::task::spawn_blocking(move || change(&secrets)).await;
    stored.map_err(|error| error.to_string())?.map_err(|error| error.to_string())
}

/// Warns while this node trusts more than one CA.
pub(crate) fn warn_if_incomplete(node: &Node) {
    let is_incomplete = !node.secrets.current().other_cas.is_empty();
    let fault =
        is_incomplete.then(|| "its replacement is incomplete: the old CA is still trusted".to_owned());
    let todo = "run `tandem cluster rotate-ca` again: deploy/runbooks/node-stolen.md";
    node.warnings.set("cluster CA", fault.as_slice(), todo);
}

#[cfg(test)]
mod tests {
    use tandem_state::ClusterId;

    use super::*;

    #[test]
    fn a_later_attempt_ends_an_earlier_one() {
        let authority = Authority::generate(ClusterId(7)).ok();
        let mut promise = Promise { attempt: (10, 5), authority };
        assert!(promise.admit((10, 5)).is_ok() && promise.authority().is_ok());
        assert!(promise.admit((11, 0)).is_ok() && promise.authority().is_err());
        assert!(promise.admit((10, 5)).is_err());
    }
}
