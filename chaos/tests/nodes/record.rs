//! Records the clients' operations and responses in simulated time.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};

use tandem_chaos::oracle::{
    Binding, BindingOp, BindingResponse, Model, Number, NumberOp, NumberResponse, Operation,
};
use tandem_cluster::sim::Network;
use tandem_state::{BindingKey, CallId, State};

use crate::clients::{TENANTS, destination, find_binding};

/// A phone at an extension of the first tenant.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Contact {
    pub(crate) extension: String,
    pub(crate) phone: u64,
}

impl Contact {
    pub(crate) fn key(&self) -> BindingKey {
        BindingKey::Contact(format!("sip:{}@phone{}.example", self.extension, self.phone))
    }
}

type Operations<M> = Vec<Option<Operation<<M as Model>::Op, <M as Model>::Response>>>;

/// Histories by key.
pub(crate) type Histories<K, M> = BTreeMap<K, Operations<M>>;

/// A shared handle to the recorded histories.
#[derive(Clone)]
pub(crate) struct Recorder {
    network: Network,
    recorded: Arc<Mutex<Recorded>>,
}

#[derive(Default)]
pub(crate) struct Recorded {
    pub(crate) numbers: Histories<String, Number>,
    pub(crate) bindings: Histories<Contact, Binding>,
    /// Calls whose creation was acknowledged. `ended` has those whose end was acknowledged.
    pub(crate) created: BTreeSet<CallId>,
    pub(crate) ended: BTreeSet<CallId>,
}

/// An invoked operation. If it is dropped without a response, its outcome is unknown.
pub(crate) struct Invocation<K, M: Model> {
    record: Recorder,
    key: K,
    at: usize,
    histories: fn(&mut Recorded) -> &mut Histories<K, M>,
}

impl Recorder {
    pub(crate) fn new(network: &Network) -> Recorder {
        Recorder { network: network.clone(), recorded: Arc::default() }
    }

    pub(crate) fn recorded(&self) -> MutexGuard<'_, Recorded> {
        self.recorded.lock().unwrap()
    }

    pub(crate) fn invoke_number(&self, number: &str, op: NumberOp) -> Invocation<String, Number> {
        self.call(number.to_owned(), op, |recorded| &mut recorded.numbers)
    }

    pub(crate) fn invoke_binding(&self, contact: &Contact, op: BindingOp) -> Invocation<Contact, Binding> {
        self.call(contact.clone(), op, |recorded| &mut recorded.bindings)
    }

    fn call<K: Ord + Clone, M: Model>(
        &self,
        key: K,
        op: M::Op,
        histories: fn(&mut Recorded) -> &mut Histories<K, M>,
    ) -> Invocation<K, M> {
        let operation = Operation { invoked_at: self.network.now_us(), response: None, op };
        let mut recorded = self.recorded();
        let history = histories(&mut recorded).entry(key.clone()).or_default();
        history.push(Some(operation));
        Invocation { record: self.clone(), key, at: history.len() - 1, histories }
    }

    /// Records a final read of every key. No other operation may be in flight.
    pub(crate) fn read_all(&self, view: &State) {
        let numbers: Vec<String> = self.recorded().numbers.keys().cloned().collect();
        for (number, tenant) in numbers.iter().flat_map(|number| TENANTS.map(|tenant| (number, tenant))) {
            let invocation = self.invoke_number(number, NumberOp::Read(tenant.into()));
            invocation.answer(Some(NumberResponse::Destination(destination(view, tenant, number))));
        }
        let contacts: Vec<Contact> = self.recorded().bindings.keys().cloned().collect();
        for contact in &contacts {
            let invocation = self.invoke_binding(contact, BindingOp::Read);
            invocation.answer(Some(BindingResponse::Exists(find_binding(view, contact).is_some())));
        }
    }

    pub(crate) fn created(&self, call: CallId) {
        self.recorded().created.insert(call);
    }

    pub(crate) fn ended(&self, call: CallId) {
        self.recorded().ended.insert(call);
    }
}

impl<K: Ord, M: Model> Invocation<K, M> {
    /// Records the response. `None` means that the outcome is unknown.
    pub(crate) fn answer(self, response: Option<M::Response>) {
        let now_us = self.record.network.now_us();
        self.change(|operation| {
            if let Some(operation) = operation {
                operation.response = response.map(|response| (now_us, response));
            }
        });
    }

    /// Removes an operation that had no effect and returned nothing.
    pub(crate) fn forget(self) {
        self.change(|operation| *operation = None);
    }

    fn change(&self, change: impl FnOnce(&mut Option<Operation<M::Op, M::Response>>)) {
        let mut recorded = self.record.recorded();
        let history = (self.histories)(&mut recorded).get_mut(&self.key);
        change(&mut history.expect("the operation was not recorded")[self.at]);
    }
}
