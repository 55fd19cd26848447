//! Stateful fakes of the systems that commerce talks to, for the tests and the demo.
//!
//! One [`Sandbox`] serves them all on a loopback address. Their state is in memory.
//!
//! | Path | Fake |
//! |---|---|
//! | `/telnyx/v2`, `/twilio` | number suppliers and SMS gateways |
//! | `/yealink`, `/grandstream` | redirect services |
//! | `/stripe` | the payment gateway |
//! | `/mail`, `/mail.json` | the mails that the SMTP sink received |
//! | `/suppliers/telnyx`, `/suppliers/twilio` | `GET` a [`SupplierAccount`], or `POST` a [`SupplierEvent`] |
//! | `/ports` | a page that answers ports as the losing carrier |
//! | `/faults`, `/requests` | [`Fault`]s for the next requests, and the log of all requests |

mod fakes;
mod faults;
pub mod grandstream;
mod mail;
mod pages;
pub mod redirect;
pub mod sms;
pub mod stripe;
pub mod supplier;
pub mod telnyx;
pub mod twilio;
mod wire;
mod yealink;

use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::JoinHandle;

use tokio::net::TcpListener;
use tokio::sync::oneshot;

use crate::fakes::Fakes;
use crate::faults::{Connection, Faults};
pub use crate::faults::{Effect, Fault, LoggedRequest};
pub use crate::mail::Mail;
use crate::redirect::RedirectedPhone;
use crate::supplier::{Supplier, SupplierAccount, SupplierEvent};

/// The running fakes. They have their own thread, so synchronous code can use them, and they stop on drop.
pub struct Sandbox {
    address: SocketAddr,
    smtp_address: SocketAddr,
    fakes: Arc<Fakes>,
    faults: Arc<Faults>,
    stop: Option<oneshot::Sender<()>>,
    thread: Option<JoinHandle<()>>,
}

impl Sandbox {
    /// Starts the fakes at a loopback address, and the SMTP sink at the next port. Port 0 picks free ports.
    pub fn start(address: SocketAddr) -> io::Result<Self> {
        let smtp_port = if address.port() == 0 { 0 } else { address.port().wrapping_add(1) };
        let (http, smtp) = (bind(address)?, bind(SocketAddr::new(address.ip(), smtp_port))?);
        let (address, smtp_address) = (http.local_addr()?, smtp.local_addr()?);
        let (fakes, faults) = (Arc::new(Fakes::default()), Arc::new(Faults::default()));
        let (stop, stopped) = oneshot::channel();
        let served = serve(http, smtp, fakes.clone(), faults.clone());
        let thread = std::thread::Builder::new().name("sandbox".into()).spawn(|| run(served, stopped))?;
        Ok(Self { address, smtp_address, fakes, faults, stop: Some(stop), thread: Some(thread) })
    }

    pub fn smtp_address(&self) -> SocketAddr {
        self.smtp_address
    }

    /// The mails that the SMTP sink received, newest first.
    pub fn mails(&self) -> Vec<Mail> {
        self.fakes.mails()
    }

    /// The provider's account at a supplier.
    pub fn account(&self, supplier: Supplier) -> SupplierAccount {
        self.fakes.account(supplier)
    }

    /// Makes something happen at a supplier. Fails if the event does not fit the account's state.
    pub fn cause(&self, supplier: Supplier, event: SupplierEvent) -> Result<(), String> {
        self.fakes.cause(supplier, event)
    }

    /// The phones at Yealink's redirect service, by MAC address as 12 lower-case digits.
    pub fn yealink_phones(&self) -> BTreeMap<String, RedirectedPhone> {
        lock(&self.fakes.yealink).phones.clone()
    }

    /// The phones at Grandstream's redirect service, by MAC address as 12 lower-case digits.
    pub fn grandstream_phones(&self) -> BTreeMap<String, RedirectedPhone> {
        lock(&self.fakes.grandstream).phones.clone()
    }

    /// The URL of a path such as `/stripe`.
    pub fn url(&self, path: &str) -> String {
        format!("http://{}{path}", self.address)
    }

    /// Adds a fault. A request suffers the oldest fault that matches it.
    pub fn inject(&self, fault: Fault) {
        self.faults.add(fault);
    }

    /// The number of requests that wait at an [`Effect::Hold`].
    pub fn held(&self) -> usize {
        self.faults.held()
    }

    /// Lets the held requests continue, even those whose client is gone.
    pub fn release(&self) {
        self.faults.release();
    }

    /// Removes the faults that are left, and returns them.
    pub fn clear_faults(&self) -> Vec<Fault> {
        self.faults.clear()
    }

    /// The requests to the fakes, oldest first.
    pub fn requests(&self) -> Vec<LoggedRequest> {
        self.faults.requests()
    }
}

impl Drop for Sandbox {
    fn drop(&mut self) {
        drop(self.stop.take());
        let _ = self.thread.take().map(JoinHandle::join);
    }
}

fn bind(address: SocketAddr) -> io::Result<std::net::TcpListener> {
    if !address.ip().is_loopback() {
        return Err(io::Error::other("the sandbox listens only on loopback addresses"));
    }
    let listener = std::net::TcpListener::bind(address)?;
    listener.set_nonblocking(true)?;
    Ok(listener)
}

fn run(served: impl Future<Output = io::Result<()>>, stopped: oneshot::Receiver<()>) {
    let until_stopped = async {
        tokio::select! {
            failed = served => failed,
            _ = stopped => Ok(()),
        }
    };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    if let Err(error) = runtime.and_then(|runtime| runtime.block_on(until_stopped)) {
        eprintln!("the sandbox stopped: {error}");
    }
}

async fn serve(
    http: std::net::TcpListener,
    smtp: std::net::TcpListener,
    fakes: Arc<Fakes>,
    faults: Arc<Faults>,
) -> io::Result<()> {
    let apis = faults.around(fakes.router(&format!("http://{}", http.local_addr()?)));
    let service =
        apis.merge(pages::router(fakes.clone())).into_make_service_with_connect_info::<Connection>();
    let served = axum::serve(TcpListener::from_std(http)?, service).into_future();
    tokio::try_join!(served, mail::receive(TcpListener::from_std(smtp)?, fakes.mailbox.clone())).map(drop)
}

/// Locks the state of a fake.
fn lock<T>(state: &Mutex<T>) -> MutexGuard<'_, T> {
    state.lock().unwrap_or_else(PoisonError::into_inner)
}
