//! The supervisor of a node's long-running tasks: the SIP receive loop, mail, invoicing, CDR feeds and the others.
//!
//! Each service is a child actor that runs one future. After a panic the supervisor makes a new future, with
//! exponential back-off, and never gives up: a service that keeps failing must not take the node's calls with it.

use std::collections::HashMap;
use std::pin::Pin;
use std::sync::Arc;
use std::time::{Duration, Instant};

use ractor::{Actor, ActorId, ActorProcessingErr, ActorRef, SpawnErr, SupervisionEvent};

/// The wait before the first restart. It doubles with each panic in a row.
const BACKOFF_MIN: Duration = Duration::from_millis(10);
const BACKOFF_MAX: Duration = Duration::from_secs(30);
/// A service that has run for this long begins again at the shortest back-off.
const STABLE: Duration = Duration::from_secs(60);

type Work = Pin<Box<dyn Future<Output = ()> + Send>>;

/// A handle of the supervisor.
#[derive(Debug, Clone)]
pub struct Services(ActorRef<SupervisorCommand>);

struct Service {
    name: &'static str,
    backoff_max: Duration,
    work: Box<dyn Fn() -> Work + Send + Sync>,
    #[cfg(feature = "faults")]
    fault: tokio::sync::Notify,
}

enum SupervisorCommand {
    /// Starts a service, given its number of consecutive panics.
    Start(Arc<Service>, u32),
    #[cfg(feature = "faults")]
    Panic(String),
}

impl Services {
    /// Starts the supervisor, with no services yet.
    pub async fn start() -> Result<Services, SpawnErr> {
        Ok(Services(Actor::spawn(None, Supervisor, ()).await?.0))
    }

    /// Runs `work`, and runs it again after each panic. A service that returns is finished.
    pub fn spawn<F>(&self, name: &'static str, work: impl Fn() -> F + Send + Sync + 'static)
    where
        F: Future<Output = ()> + Send + 'static,
    {
        self.add(name, BACKOFF_MAX, Box::new(move || Box::pin(work())));
    }

    /// The same for a service that calls depend on. Its back-off does not grow, so a peer whose messages cause a panic
    /// cannot keep it down.
    pub fn spawn_urgent<F>(&self, name: &'static str, work: impl Fn() -> F + Send + Sync + 'static)
    where
        F: Future<Output = ()> + Send + 'static,
    {
        self.add(name, BACKOFF_MIN, Box::new(move || Box::pin(work())));
    }

    fn add(&self, name: &'static str, backoff_max: Duration, work: Box<dyn Fn() -> Work + Send + Sync>) {
        // The series starts at 0, so that an alert sees the first restart as an increase.
        count_restarts(name, 0);
        let service = Service {
            name,
            backoff_max,
            work,
            #[cfg(feature = "faults")]
            fault: tokio::sync::Notify::new(),
        };
        let _ = self.0.cast(SupervisorCommand::Start(Arc::new(service), 0));
    }

    /// Test builds: makes the service of this name panic.
    #[cfg(feature = "faults")]
    pub fn inject_panic(&self, name: &str) {
        let _ = self.0.cast(SupervisorCommand::Panic(name.to_owned()));
    }
}

fn count_restarts(service: &'static str, restarts: u64) {
    metrics::counter!("tandem_service_restarts_total", "service" => service).increment(restarts);
}

fn backoff(panics_before: u32, longest: Duration) -> Duration {
    BACKOFF_MIN.saturating_mul(1 << panics_before.min(16)).min(longest)
}

struct Supervisor;

struct Running {
    service: Arc<Service>,
    panics: u32,
    since: Instant,
}

impl Actor for Supervisor {
    type Msg = SupervisorCommand;
    type State = HashMap<ActorId, Running>;
    type Arguments = ();

    async fn pre_start(
        &self,
        _: ActorRef<SupervisorCommand>,
        (): (),
    ) -> Result<Self::State, ActorProcessingErr> {
        Ok(HashMap::new())
    }

    async fn handle(
        &self,
        myself: ActorRef<SupervisorCommand>,
        command: SupervisorCommand,
        children: &mut Self::State,
    ) -> Result<(), ActorProcessingErr> {
        match command {
            SupervisorCommand::Start(service, panics) => {
                let runner = Runner(Arc::clone(&service));
                let (child, _) = Actor::spawn_linked(None, runner, (), myself.get_cell()).await?;
                children.insert(child.get_id(), Running { service, panics, since: Instant::now() });
                let _ = child.cast(());
            }
            #[cfg(feature = "faults")]
            SupervisorCommand::Panic(name) => {
                let named = children.values().filter(|child| child.service.name == name);
                named.for_each(|child| child.service.fault.notify_one());
            }
        }
        Ok(())
    }

    async fn handle_supervisor_evt(
        &self,
        myself: ActorRef<SupervisorCommand>,
        event: SupervisionEvent,
        children: &mut Self::State,
    ) -> Result<(), ActorProcessingErr> {
        match event {
            SupervisionEvent::ActorFailed(child, error) => {
                let Some(Running { service, panics, since }) = children.remove(&child.get_id()) else {
                    return Ok(());
                };
                let panics = if since.elapsed() >= STABLE { 0 } else { panics };
                let wait = backoff(panics, service.backoff_max);
                tracing::error!(service = service.name, %error, ?wait, "a service panicked and will be restarted");
                count_restarts(service.name, 1);
                myself.send_after(wait, move || SupervisorCommand::Start(service, panics.saturating_add(1)));
            }
            SupervisionEvent::ActorTerminated(child, ..) => drop(children.remove(&child.get_id())),
            _ => {}
        }
        Ok(())
    }
}

/// Runs a service within the handler of its only message.
struct Runner(Arc<Service>);

impl Actor for Runner {
    type Msg = ();
    type State = ();
    type Arguments = ();

    async fn pre_start(&self, _: ActorRef<()>, (): ()) -> Result<(), ActorProcessingErr> {
        Ok(())
    }

    async fn handle(&self, myself: ActorRef<()>, (): (), (): &mut ()) -> Result<(), ActorProcessingErr> {
        let work = (self.0.work)();
        #[cfg(feature = "faults")]
        let work = async {
            tokio::select! {
                () = work => {}
                () = self.0.fault.notified() => panic!("a test injected this panic"),
            }
        };
        work.await;
        myself.stop(None);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU32, Ordering};

    use super::*;

    #[test]
    fn the_backoff_doubles_up_to_its_limit() {
        let waits = [0, 1, 2, 11, 12, u32::MAX].map(|panics| backoff(panics, BACKOFF_MAX).as_millis());
        assert_eq!(waits, [10, 20, 40, 20_480, 30_000, 30_000]);
        assert_eq!(backoff(u32::MAX, BACKOFF_MIN), BACKOFF_MIN);
    }

    #[tokio::test(start_paused = true)]
    async fn a_service_is_restarted_after_each_panic_and_not_after_it_returns() {
        let (services, runs) = (Services::start().await.unwrap(), Arc::new(AtomicU32::new(0)));
        let counted = Arc::clone(&runs);
        services.spawn("flaky", move || {
            let run = counted.fetch_add(1, Ordering::SeqCst);
            async move { assert!(run >= 20, "the first twenty runs panic") }
        });
        tokio::time::sleep(Duration::from_secs(1)).await;
        assert_eq!(runs.load(Ordering::SeqCst), 7, "after 10, 20, 40, 80, 160 and 320 ms");
        tokio::time::sleep(Duration::from_secs(3_600)).await;
        assert_eq!(runs.load(Ordering::SeqCst), 21);
    }
}
