//! The handles for requests that this node sends outside of calls: NOTIFY, MESSAGE, OPTIONS and REGISTER.

use std::sync::Arc;

use crate::environment::Environment;
use crate::node::LocalNode;
use crate::sip::mailboxes::Endpoints;
use crate::sip::sockets::Sockets;

#[derive(Clone)]
pub(crate) struct Client {
    pub(crate) node: Arc<LocalNode>,
    pub(crate) env: Arc<Environment>,
    /// For a request without a transaction.
    pub(crate) sockets: Arc<Sockets>,
    /// For a request in a client transaction.
    pub(crate) endpoints: Arc<Endpoints>,
    /// The `User-Agent`.
    pub(crate) product: String,
}
