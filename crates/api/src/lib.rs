//! A node's HTTP (REST) API, for operators, tenant administrators and programs. It also serves the web console, phone
//! provisioning and SIP over WebSocket.
//!
//! This crate puts the API together, and has its tests. `tandem_api_core` has all that routes share, and the crates
//! `admin`, `calls`, `money` and `tenants` have the routes. No crate of routes uses another.
//!
//! None of them may depend on SIP messages, RTP, actors or Raft internals. They reach call control through [`Switch`],
//! and the mail relays through [`Mailer`].

use futures_util::future::BoxFuture;
use tandem_api_core::route_table::RouteTable;
use tokio::net::TcpListener;

pub use tandem_api_admin::{BACKUP_FAILED, PASSPHRASE_MIN, PhoneFailoverView, SitePhonesView};
pub use tandem_api_core::api::{Api, Limits};
pub use tandem_api_core::challenges::serve_challenges;
pub use tandem_api_core::config_edge::HostEnv;
pub use tandem_api_core::console::has_console;
pub use tandem_api_core::impact::{Trial, Viewer};
pub use tandem_api_core::importer::{Exchange, ImportError, ImportOptions, ImportView, Importer};
pub use tandem_api_core::mailer::{LinkMail, MailFuture, Mailer};
pub use tandem_api_core::metrics_access::MetricsAccess;
pub use tandem_api_core::page::List;
pub use tandem_api_core::password_link::invitation_mail;
pub use tandem_api_core::problem::{Awaited, ErrorCode, Problem, Subject};
pub use tandem_api_core::shares::{PoolSizes, Sizes};
pub use tandem_api_core::side_port::serve_side_port;
pub use tandem_api_core::suppliers::{NoSuppliers, SupplierFuture, Suppliers};
pub use tandem_api_core::switch::{
    BindingStatus, BindingsFuture, ControlError, ControlFuture, HangupError, HangupFuture, NoSwitch,
    PhoneSocket, Switch, TraceFuture, TraceSelection, TracedMessage,
};
pub use tandem_api_core::tls::Certificate;
pub use tandem_api_core::{media_file, time, token, views};
pub use tandem_callflow::ReasonCode;

fn install_routes() {
    RouteTable::install(|table| {
        tandem_api_admin::add_to(table);
        tandem_api_calls::add_to(table);
        tandem_api_money::add_to(table);
        tandem_api_tenants::add_to(table);
    });
}

/// Serves the API until [`Api::stop`]. With a certificate it requires HTTPS, except from this host and from trusted
/// proxies.
pub fn serve(api: Api, listener: TcpListener, certificate: Option<Certificate>) -> BoxFuture<'static, ()> {
    install_routes();
    tandem_api_core::server::serve(api, listener, certificate)
}

/// The routes and schemas of this API.
pub fn openapi() -> &'static utoipa::openapi::OpenApi {
    install_routes();
    tandem_api_core::openapi::openapi()
}

/// The OpenAPI 3.1 document as `/v1/openapi.json` serves it.
pub fn published_openapi() -> &'static serde_json::Value {
    install_routes();
    tandem_api_core::openapi::published()
}
