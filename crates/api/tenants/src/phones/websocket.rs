//! SIP over WebSocket (RFC 7118), for WebRTC browser phones.

use axum::body::Body;
use axum::extract::Request;
use axum::http::{HeaderValue, header};
use axum::response::Response;
use hyper::upgrade::Upgraded;
use hyper_util::rt::TokioIo;
use tandem_api_core::api::Shared;
use tandem_api_core::connections::ConnectionSlot;
use tandem_api_core::problem::Problem;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::switch::PhoneSocket;
use tokio::net::TcpStream;
use tokio_rustls::server::TlsStream;
use tungstenite::handshake::server::create_response_with_body;

/// The subprotocol's name (RFC 7118 section 4.1).
const SUBPROTOCOL: &str = "sip";

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(connect), Access::Public, BodyLimit::None, ListKind::No);
}

/// Open a SIP WebSocket
///
/// Upgrades to a WebSocket with the subprotocol `sip` (RFC 7118). A WebRTC client registers and calls over it like any
/// other phone, with SIP digest authentication instead of a token.
#[utoipa::path(get, path = "/sip", tag = "phones", security(()),
    responses((status = 101, description = "The WebSocket is open and carries SIP")))]
pub(crate) async fn connect(api: Shared, mut request: Request) -> Result<Response, Problem> {
    let offered = request.headers().get_all(header::SEC_WEBSOCKET_PROTOCOL).iter();
    let mut offered = offered.filter_map(|value| value.to_str().ok()).flat_map(|value| value.split(','));
    let is_sip = offered.any(|one| one.trim().eq_ignore_ascii_case(SUBPROTOCOL));
    let mut answer = create_response_with_body(&request, Body::empty)
        .map_err(|error| Problem::bad_request(format!("this path requires a WebSocket upgrade: {error}")))?;
    if !is_sip {
        return Err(Problem::bad_request("this path requires the WebSocket subprotocol sip (RFC 7118)"));
    }
    api.switch.readiness().map_err(Problem::unavailable)?;
    answer.headers_mut().insert(header::SEC_WEBSOCKET_PROTOCOL, HeaderValue::from_static(SUBPROTOCOL));
    let (upgrade, switch) = (hyper::upgrade::on(&mut request), std::sync::Arc::clone(&api.switch));
    let client = request.extensions().get::<ConnectionSlot>().and_then(ConnectionSlot::forwarded_for);
    let client = client.map(|address| (address, tandem_api_core::proxies::says_https(request.headers())));
    tokio::spawn(async move {
        if let Some(socket) = upgrade.await.ok().and_then(socket) {
            switch.serve_phone(socket, client);
        }
    });
    Ok(answer)
}

/// Recovers the TCP or TLS stream from the upgraded HTTP connection.
fn socket(upgraded: Upgraded) -> Option<PhoneSocket> {
    match upgraded.downcast::<TokioIo<TcpStream>>() {
        Ok(plain) => Some(PhoneSocket::Plain(plain.io.into_inner(), plain.read_buf.into())),
        Err(upgraded) => {
            let secure = upgraded.downcast::<TokioIo<Box<TlsStream<TcpStream>>>>().ok()?;
            Some(PhoneSocket::Secure(secure.io.into_inner(), secure.read_buf.into()))
        }
    }
}
