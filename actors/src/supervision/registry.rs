//! The machines of a node, of every kind alike: found by what names them, and run by supervisors that know no kind.
//!
//! A new kind of machine needs its [`Ports`], and a [`Registry`] in `Supervision::registries`.

use std::borrow::Borrow;
use std::collections::HashMap;
use std::hash::Hash;
use std::pin::Pin;
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};

use ractor::{Actor, ActorCell, ActorId, SpawnErr};
use tandem_state::TenantId;
use tandem_switching::Machine;

use crate::supervision::machine_actor::{MachineActor, Ports};
use crate::supervision::slot::Slot;

/// A machine with its way to the world.
pub(crate) struct Member<P: Ports> {
    pub(crate) slot: Arc<Slot<P::Machine>>,
    pub(crate) ports: Arc<P>,
}

impl<P: Ports> Member<P> {
    pub(crate) fn new(machine: P::Machine, ports: P) -> Self {
        Member { slot: Arc::new(Slot::new(machine)), ports: Arc::new(ports) }
    }
}

impl<P: Ports> Clone for Member<P> {
    fn clone(&self) -> Self {
        Member { slot: Arc::clone(&self.slot), ports: Arc::clone(&self.ports) }
    }
}

/// A member to its supervisor, which does not ask what kind it is.
pub(crate) trait Child: Send + Sync {
    /// Its supervisor is this tenant's.
    fn tenant(&self) -> TenantId;
    /// As a label.
    fn kind(&self) -> &'static str;
    /// For logs, and for the name of a fixture.
    fn name(&self) -> String;
    /// Starts an actor that goes on from the machine's last finished step.
    fn start(&self, supervisor: ActorCell) -> Starting<'_>;
    /// The input whose step never finished, as text.
    fn take_poison(&self) -> Option<String>;
    /// Its machine is finished.
    fn ended(&self);
    /// Its machine panics again and again.
    fn given_up(&self);
}

/// An actor that is about to start.
pub(crate) type Starting<'a> = Pin<Box<dyn Future<Output = Result<ActorId, SpawnErr>> + Send + 'a>>;

impl<P: Ports> Child for Member<P> {
    fn tenant(&self) -> TenantId {
        self.ports.tenant()
    }

    fn kind(&self) -> &'static str {
        P::KIND
    }

    fn name(&self) -> String {
        self.ports.name()
    }

    fn start(&self, supervisor: ActorCell) -> Starting<'_> {
        let member = self.clone();
        Box::pin(async move {
            let (actor, _) = Actor::spawn_linked(None, MachineActor::new(), member, supervisor).await?;
            Ok(actor.get_id())
        })
    }

    fn take_poison(&self) -> Option<String> {
        self.slot.take_poison().map(|input| format!("{input:#?}"))
    }

    fn ended(&self) {
        P::ended(self);
    }

    fn given_up(&self) {
        P::given_up(self);
    }
}

/// All machines of one kind.
pub(crate) struct Registry<K, P: Ports>(RwLock<HashMap<K, Member<P>>>);

impl<K, P: Ports> Default for Registry<K, P> {
    fn default() -> Self {
        Registry(RwLock::default())
    }
}

impl<K: Clone + Eq + Hash, P: Ports> Registry<K, P> {
    pub(crate) fn get<Q: Eq + Hash>(&self, id: &Q) -> Option<Member<P>>
    where
        K: Borrow<Q>,
    {
        self.read().get(id).cloned()
    }

    pub(crate) fn ids(&self) -> Vec<K> {
        self.read().keys().cloned().collect()
    }

    /// The first member of which `is_it` holds.
    pub(crate) fn find(&self, is_it: impl Fn(&Member<P>) -> bool) -> Option<Member<P>> {
        self.read().values().find(|member| is_it(member)).cloned()
    }

    pub(crate) fn insert(&self, id: K, member: Member<P>) {
        self.write().insert(id, member);
    }

    /// The member of this name; where there is none, or a finished one, what `make` makes is it. True for a new one.
    pub(crate) fn obtain(&self, id: &K, make: impl FnOnce() -> Member<P>) -> (Member<P>, bool) {
        let mut members = self.write();
        let present = members.get(id).filter(|member| !member.slot.with(P::Machine::is_finished));
        if let Some(member) = present {
            return (member.clone(), false);
        }
        let member = make();
        members.insert(id.clone(), member.clone());
        (member, true)
    }

    /// Whether this is the present machine of that name, and not a former one that is just ending.
    pub(crate) fn is_present(&self, id: &K, slot: &Arc<Slot<P::Machine>>) -> bool {
        self.read().get(id).is_some_and(|member| Arc::ptr_eq(&member.slot, slot))
    }

    /// Takes a machine out; one that has taken its place stays.
    pub(crate) fn remove(&self, id: &K, slot: &Arc<Slot<P::Machine>>) -> Option<Member<P>> {
        let mut members = self.write();
        members.get(id).filter(|member| Arc::ptr_eq(&member.slot, slot))?;
        members.remove(id)
    }

    /// Registries are whole after a panic elsewhere: each change of them is one insert or remove.
    fn read(&self) -> RwLockReadGuard<'_, HashMap<K, Member<P>>> {
        self.0.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn write(&self) -> RwLockWriteGuard<'_, HashMap<K, Member<P>>> {
        self.0.write().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A registry to whoever does not ask what kind it holds.
pub(crate) trait Children: Send + Sync {
    /// As a label.
    fn kind(&self) -> &'static str;
    /// How many there are.
    fn len(&self) -> usize;
    /// All of them.
    fn all(&self) -> Vec<Arc<dyn Child>>;
}

impl<K: Clone + Eq + Hash + Send + Sync, P: Ports> Children for Registry<K, P> {
    fn kind(&self) -> &'static str {
        P::KIND
    }

    fn len(&self) -> usize {
        self.read().len()
    }

    fn all(&self) -> Vec<Arc<dyn Child>> {
        self.read().values().map(|member| Arc::new(member.clone()) as Arc<dyn Child>).collect()
    }
}

/// A registry for readers that do not know its ports.
pub(crate) trait Machines<Id, M: Machine>: Children {
    fn slot(&self, id: &Id) -> Option<Arc<Slot<M>>>;
}

impl<Id: Eq + Hash, K: Borrow<Id> + Clone + Eq + Hash + Send + Sync, P: Ports> Machines<Id, P::Machine>
    for Registry<K, P>
{
    fn slot(&self, id: &Id) -> Option<Arc<Slot<P::Machine>>> {
        self.get(id).map(|member| member.slot)
    }
}
