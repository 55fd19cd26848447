//! The client workload: claims and releases DIDs, registers and unregisters phones, and creates and ends calls. Each
//! client runs on one node and dies with it, which leaves the outcome of its pending operation unknown.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tandem_chaos::oracle::{BindingOp, BindingResponse, NumberOp, NumberResponse};
use tandem_chaos::world::Random;
use tandem_cluster::Cluster;
use tandem_state::config::*;
use tandem_state::*;

use crate::record::{Contact, Recorder};

pub(crate) const TENANTS: [&str; 2] = ["acme", "globex"];
const NUMBERS: u64 = 3;
const EXTENSIONS: u64 = 2;
const PHONES: u64 = 2;

/// State that all clients share.
#[derive(Clone)]
pub(crate) struct Clients {
    pub(crate) record: Recorder,
    /// When set, clients start no new operations.
    pub(crate) stop: Arc<AtomicBool>,
    /// For the mutant: a linearizable read uses the local state without a read index.
    pub(crate) reads_own_view: bool,
}

/// The tenants and extensions.
pub(crate) fn genesis() -> Command {
    let changes = TENANTS.iter().flat_map(|name| {
        let extensions = (1..=EXTENSIONS).map(|at| put_extension(name, 100 + at));
        std::iter::once(put_tenant(name)).chain(extensions)
    });
    Command::Configure { changes: changes.collect() }
}

pub(crate) fn put_tenant(name: &str) -> ConfigChange {
    ConfigChange::tenant(Tenant {
        name: name.into(),
        display_name: None,
        domain: format!("{name}.example"),
        timezone: "UTC".into(),
        currency: "GBP".into(),
        limits: Limits::default(),
        dial_rules: None,
        account: None,
        reseller: String::new(),
        recording: None,
        brand: None,
        language: None,
        speech: None,
        main_number: None,
        default_location: None,
        hold_music: None,
        phone_transport: None,
        feature_codes: None,
        blocklist: None,
        caller_ids: None,
        shares: None,
        ..Default::default()
    })
}

fn put_extension(tenant: &str, number: u64) -> ConfigChange {
    let extension = Extension {
        number: number.to_string(),
        name: format!("Phone {number}"),
        secret: Digests { md5: format!("{number:032x}"), sha256: String::new() },
        ..Extension::default()
    };
    ConfigChange::put(tenant, extension)
}

/// Proposes a command. Returns `None` if the outcome is unknown.
pub(crate) async fn propose(node: &Cluster, command: Command) -> Option<Outcome> {
    let principal = Principal::Node(node.node_id());
    match node.propose(principal, None, command).await {
        Ok(committed) => Some(committed.outcome),
        Err(_) => None,
    }
}

/// A linearizable read of the state.
pub(crate) async fn read(node: &Cluster) -> Option<Arc<State>> {
    let position = node.read_index().await.ok()?;
    node.wait_applied(position, Duration::from_secs(2)).await.then(|| node.view())
}

/// Whether a refusal leaves it unknown if an earlier copy of the proposal was applied.
fn is_outcome_unknown(outcome: &Outcome) -> bool {
    matches!(outcome, Err(Refusal::OutcomeForgotten | Refusal::StaleIncarnation))
}

/// One client of one node.
pub(crate) struct Client {
    pub(crate) node: Cluster,
    pub(crate) random: Random,
    pub(crate) clients: Clients,
}

impl Client {
    /// Runs random operations until stopped.
    pub(crate) async fn run(mut self) {
        while !self.node.announced(Duration::from_secs(5)).await {}
        while !self.clients.stop.load(Ordering::Relaxed) {
            match self.random.between(0, 99) {
                0..40 => self.number_operation().await,
                40..80 => self.binding_operation().await,
                80 => self.take_leadership().await,
                _ => self.call_operation().await,
            }
            tokio::time::sleep(Duration::from_millis(self.random.between(5, 60))).await;
        }
    }

    /// Transfers leadership to this node, as an operator would.
    async fn take_leadership(&mut self) {
        let refused = self.node.transfer_leader(self.node.node_id()).await;
        drop(refused);
    }

    /// A linearizable read.
    async fn read(&mut self) -> Option<Arc<State>> {
        if self.clients.reads_own_view { Some(self.node.view()) } else { read(&self.node).await }
    }

    async fn number_operation(&mut self) {
        let number = format!("+44207000000{}", self.random.between(1, NUMBERS));
        let tenant = TENANTS[self.random.between(0, 1) as usize].to_owned();
        let op = match self.random.between(0, 9) {
            0..=3 => NumberOp::Take((tenant.clone(), (100 + self.random.between(1, EXTENSIONS)).to_string())),
            4 => NumberOp::Free(tenant.clone()),
            _ => NumberOp::Read(tenant.clone()),
        };
        let record = self.clients.record.clone();
        let invocation = record.invoke_number(&number, op.clone());
        match op {
            NumberOp::Take((_, to)) => {
                let config = Number { number, to: NumberTarget::Extension(to), ..Number::default() };
                let change = ConfigChange::put(tenant, config);
                invocation.answer(number_response(self.configure(change).await));
            }
            NumberOp::Free(_) => {
                let change = ConfigChange::remove::<Number>(tenant, number);
                invocation.answer(number_response(self.configure(change).await));
            }
            NumberOp::Read(_) => match self.read().await {
                Some(view) => {
                    invocation.answer(Some(NumberResponse::Destination(destination(&view, &tenant, &number))))
                }
                None => invocation.forget(),
            },
        }
    }

    async fn configure(&mut self, change: ConfigChange) -> Option<Outcome> {
        propose(&self.node, Command::Configure { changes: vec![change] }).await
    }

    async fn binding_operation(&mut self) {
        let extension = (100 + self.random.between(1, EXTENSIONS)).to_string();
        let contact = Contact { extension, phone: self.random.between(1, PHONES) };
        let op = match self.random.between(0, 9) {
            0..=3 => BindingOp::Bind,
            4..=5 => BindingOp::Unbind,
            _ => BindingOp::Read,
        };
        let record = self.clients.record.clone();
        let invocation = record.invoke_binding(&contact, op);
        if op == BindingOp::Read {
            return match self.read().await {
                Some(view) => {
                    invocation.answer(Some(BindingResponse::Exists(find_binding(&view, &contact).is_some())))
                }
                None => invocation.forget(),
            };
        }
        let view = self.node.view();
        let command = match (op, find_binding(&view, &contact)) {
            (BindingOp::Bind, former) => self.bind(&view, &contact, former),
            (_, Some(former)) => self.unbind(&view, &contact, former),
            (_, None) => return invocation.forget(),
        };
        match propose(&self.node, command).await {
            None => invocation.answer(None),
            Some(outcome) if is_outcome_unknown(&outcome) => invocation.answer(None),
            Some(Ok(_)) => invocation.answer(Some(BindingResponse::Done)),
            // The view was stale, so the command had no effect. A real phone would be asked to retry.
            Some(Err(_)) => invocation.forget(),
        }
    }

    fn bind(&mut self, view: &State, contact: &Contact, former: Option<&Binding>) -> Command {
        let flow = Flow {
            node: self.node.node_id(),
            transport: Transport::Udp,
            local: ([10, 0, 0, 1], 5060).into(),
            remote: ([192, 0, 2, 1], 5060).into(),
            connection: 0,
        };
        let binding = NewBinding {
            tenant: acme(view),
            number: contact.extension.clone(),
            key: contact.key(),
            contact: format!("sip:{}@192.0.2.1", contact.extension),
            flow,
            path: Vec::new(),
            call_id: format!("{:x}", self.random.id()),
            cseq: 1,
            q_milli: 1000,
            user_agent: String::new(),
            device: String::new(),
            uses_sha256: false,
            granted_s: 0,
            session: String::new(),
            login: String::new(),
            expires: view.time.plus_ms(24 * 3600 * 1000),
            behind: None,
        };
        let replaces = former.map(|former| former.revision);
        Command::Bind { node_epoch: self.node.node_epoch(), binding, replaces }
    }

    fn unbind(&mut self, view: &State, contact: &Contact, former: &Binding) -> Command {
        Command::Unbind {
            node_epoch: self.node.node_epoch(),
            tenant: acme(view),
            number: contact.extension.clone(),
            key: contact.key(),
            revision: former.revision,
            reason: UnbindReason::Unregistered,
        }
    }

    /// Creates a call and, if that succeeds, ends it.
    async fn call_operation(&mut self) {
        let (id, view) = (CallId(self.random.id()), self.node.view());
        let party = |number: &str| Party { name: String::new(), number: number.into() };
        let attempt = Attempt {
            number: 1,
            to: party("102"),
            start: view.time,
            answer: None,
            end: None,
            quality: None,
            trunk: String::new(),
            by: None,
            charge: None,
            carriers: Vec::new(),
        };
        let call = NewCall {
            id,
            interaction: InteractionId(id.0),
            tenant: acme(&view),
            owner: self.node.node_id(),
            direction: CallDirection::Internal,
            from: party("101"),
            to: party("102"),
            start: view.time,
            program: Program { flow: String::new(), path: Vec::new(), recordings_done: 0, payer: None },
            change: CallChange { attempts: vec![attempt], ..CallChange::default() },
        };
        let create = Command::CreateCall { node_epoch: self.node.node_epoch(), call, invite: None };
        let Some(Ok(Reply::Created(epoch))) = propose(&self.node, create).await else { return };
        self.clients.record.created(id);
        tokio::time::sleep(Duration::from_millis(self.random.between(10, 800))).await;
        let end = Command::EndCall { call: id, epoch, change: CallChange::default() };
        if let Some(Ok(_)) = propose(&self.node, end).await {
            self.clients.record.ended(id);
        }
    }
}

fn number_response(outcome: Option<Outcome>) -> Option<NumberResponse> {
    match outcome? {
        Ok(_) => Some(NumberResponse::Done),
        Err(Refusal::Taken { .. } | Refusal::NoSuch(_)) => Some(NumberResponse::Refused),
        Err(_) => None,
    }
}

pub(crate) fn destination(view: &State, tenant: &str, number: &str) -> Option<String> {
    let id = view.tenant_by_name(tenant)?.0;
    let NumberTarget::Extension(to) = &view.find::<Number>(id, number)?.to else { return None };
    Some(to.clone())
}

pub(crate) fn find_binding<'a>(view: &'a State, contact: &Contact) -> Option<&'a Binding> {
    view.registrations.bindings().get(&(acme(view), contact.extension.clone(), contact.key()))
}

fn acme(view: &State) -> TenantId {
    view.tenant_by_name("acme").map_or(TenantId(0), |(id, _)| id)
}
