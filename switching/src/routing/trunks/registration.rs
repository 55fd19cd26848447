//! Trunk registration: Tandem sends REGISTER to a carrier that requires it (RFC 3261 section 10). One node does so at a
//! time.

use std::net::SocketAddr;

use tandem_sip::build::RequestBuilder;
use tandem_sip::digest::{Algorithm, ClientCredentials, ServerChallenge, ha1_md5, ha1_sha256};
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::name_addr::NameAddr;
use tandem_state::Flow;
use tandem_state::config::{Login, Trunk};

use super::{flow, hops};
use crate::context::NodeContext;
use crate::endpoint::dialog::DialogId;
use crate::endpoint::transport::to_sip;
use crate::routing;

/// The client state of a registration at one carrier.
#[derive(Debug, Clone)]
pub struct TrunkRegistration {
    /// Identifies the responses.
    pub dialog: DialogId,
    cseq: u32,
    challenge: Option<(String, bool)>,
    /// Challenges answered since the last response that was not a challenge.
    auth_attempts: u32,
    /// Addresses that have not responded or have returned 5xx, most recent last. Other addresses are tried first.
    failed_addresses: Vec<SocketAddr>,
    /// The address of the last request. The registration stays there while it responds.
    last_address: Option<SocketAddr>,
}

/// The carrier's final response to a REGISTER.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RegisterResult {
    /// Send the request again with credentials.
    Authenticate,
    /// The granted expiry in seconds.
    Registered(u64),
    /// The SIP status.
    Refused(u16),
}

/// The requested expiry. If the registering node fails, another node takes over before it ends.
const EXPIRES_S: u64 = 300;

impl TrunkRegistration {
    pub fn begin(known: &NodeContext<'_>) -> TrunkRegistration {
        TrunkRegistration {
            dialog: DialogId::from(known.generate_leg_id()),
            cseq: 0,
            challenge: None,
            auth_attempts: 0,
            failed_addresses: Vec::new(),
            last_address: None,
        }
    }

    /// Builds the next REGISTER. `is_end` unregisters.
    pub fn request(
        &mut self,
        known: &NodeContext<'_>,
        trunk: &Trunk,
        is_end: bool,
        product: &str,
    ) -> Option<(Message, Flow)> {
        let (auth, mut addresses) = (trunk.auth.as_ref()?, hops(known, trunk));
        let failed = |address| self.failed_addresses.iter().position(|one| *one == address);
        addresses.sort_by_key(|(_, hop)| {
            (failed(hop.address), self.last_address != Some(hop.address), known.local.is_avoided(hop.address))
        });
        let (host, flow) = addresses
            .iter()
            .find_map(|(proxy, hop)| Some((proxy.uri_host(), flow(known, *hop, proxy.host)?)))?;
        self.failed_addresses
            .retain(|one| *one != flow.remote && addresses.iter().any(|(_, hop)| hop.address == *one));
        self.failed_addresses.push(flow.remote);
        self.last_address = Some(flow.remote);
        let (sent_by, uri, user) =
            (routing::sent_by(known.view, &flow), format!("sip:{host}"), &auth.username);
        self.cseq += 1;
        let address_of_record = format!("<sip:{user}@{host}>");
        let authorization = self.authorization(auth, &uri);
        let expires_s = if is_end { 0 } else { EXPIRES_S };
        let message = RequestBuilder::new(Method::Register, &uri)
            .via(to_sip(flow.transport).name(), &sent_by, &self.dialog.branch(self.cseq, ""))
            .max_forwards(70)
            .dialog_headers(
                &format!("{address_of_record};tag={}", self.dialog),
                &address_of_record,
                &self.dialog.to_string(),
                self.cseq,
            )
            .header(Header::Contact, &format!("<sip:{user}@{sent_by}>"))
            .header(Header::Expires, &expires_s.to_string())
            .header(Header::UserAgent, product);
        let message = match &authorization {
            Some((header, value)) => message.header(*header, value),
            None => message,
        };
        Some((message.build().ok()?, flow))
    }

    /// Whether the last address has not responded successfully and another has not failed yet, so that a retry can come
    /// soon.
    pub fn has_backup(&self, known: &NodeContext<'_>, trunk: &Trunk) -> bool {
        let is_open = self.last_address.is_some_and(|last_tried| self.failed_addresses.contains(&last_tried));
        is_open && hops(known, trunk).iter().any(|(_, hop)| !self.failed_addresses.contains(&hop.address))
    }

    fn authorization(&mut self, auth: &Login, uri: &str) -> Option<(Header<'static>, String)> {
        let (value, by_proxy) = self.challenge.as_ref()?;
        let challenge = ServerChallenge::parse(value).ok()?;
        let ha1 = match challenge.algorithm {
            Algorithm::Md5 => ha1_md5,
            Algorithm::Sha256 => ha1_sha256,
        };
        let ha1 = ha1(&auth.username, challenge.realm, &auth.password.0);
        let (cnonce, nc) = (format!("{:08x}", self.cseq), 1);
        let client = ClientCredentials { username: &auth.username, ha1: &ha1, cnonce: &cnonce, nc };
        let header = if *by_proxy { Header::ProxyAuthorization } else { Header::Authorization };
        let answer = challenge.authorization(client, Method::Register.as_str(), uri);
        // Each nonce is used once; the next request is challenged again.
        self.challenge = None;
        Some((header, answer))
    }

    /// Handles a response. `None` if it is provisional or belongs to an earlier request.
    pub fn on_response(&mut self, answer: &Message) -> Option<RegisterResult> {
        let status = answer.status().filter(|status| *status >= 200)?;
        if answer.cseq().number != self.cseq {
            return None;
        }
        if status < 500 {
            self.failed_addresses.retain(|one| Some(*one) != self.last_address);
        }
        let by_proxy = status == 407;
        let last_tried = if by_proxy { Header::ProxyAuthenticate } else { Header::WwwAuthenticate };
        let known = |value: &&str| ServerChallenge::parse(value).is_ok();
        let challenge = answer.headers(last_tried).find(known).filter(|_| matches!(status, 401 | 407));
        if let Some(challenge) = challenge.filter(|_| self.auth_attempts == 0) {
            self.challenge = Some((challenge.to_owned(), by_proxy));
            self.auth_attempts = 1;
            return Some(RegisterResult::Authenticate);
        }
        self.auth_attempts = 0;
        if status >= 300 {
            return Some(RegisterResult::Refused(status));
        }
        let expires = answer.header(Header::Expires).and_then(|expires| expires.trim().parse().ok());
        let of_contact = answer
            .headers(Header::Contact)
            .filter_map(|contact| NameAddr::parse(contact).ok()?.param("expires")?.parse::<u64>().ok());
        Some(RegisterResult::Registered(of_contact.min().or(expires).unwrap_or(EXPIRES_S)))
    }
}
