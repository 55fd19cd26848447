//! Orders a certificate from an ACME server (RFC 8555), with the HTTP-01 challenge. `instant-acme` speaks the protocol.

mod keys;
mod transport;

use std::ops::Range;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use instant_acme::{
    Account, AuthorizationStatus, CertificateIdentifier, ChallengeStatus, ChallengeType, Error, Identifier,
    NewAccount, NewOrder, Order, OrderStatus, RetryPolicy,
};
use rustls_pki_types::PrivatePkcs8KeyDer;
use tandem_state::ClusterTime;
use tandem_state::certificates::{AcmeAccount, AcmeSettings, IssuedCertificate};
use tandem_state::config::Secret;

pub use self::keys::{check_ca, check_rsa_key, generate_rsa_key, is_for_servers_only};
use self::transport::Transport;
use crate::{Egress, RemoteError};

/// The path below which the CA fetches the answer to a challenge.
pub const CHALLENGE_PATH: &str = "/.well-known/acme-challenge/";

/// How long the CA may take to validate a name, and then to sign.
const POLLING: RetryPolicy = RetryPolicy::new().backoff(1.5).timeout(Duration::from_secs(90));

/// An account that the CA has confirmed.
pub struct Session {
    account: Account,
    stored: AcmeAccount,
    directory: String,
    transport: Transport,
}

impl Session {
    /// Opens the known account. Creates one if there is none, or if the CA has forgotten or deactivated it.
    pub async fn open(
        egress: &Egress,
        settings: &AcmeSettings,
        known: Option<&AcmeAccount>,
    ) -> Result<Session, RemoteError> {
        let transport = Transport::new(egress, &settings.directory_ca)?;
        let opened = open_account(&transport, settings, known).await;
        let (account, stored) =
            opened.map_err(|error| transport.explain(error).context("the ACME account"))?;
        Ok(Session { account, stored, directory: settings.directory.clone(), transport })
    }

    /// The account, which the nodes need before they can answer a challenge.
    pub fn account(&self) -> &AcmeAccount {
        &self.stored
    }

    /// Orders a certificate for one name, with this RSA key or a new ECDSA key.
    pub async fn order(
        &self,
        name: &str,
        rsa_key: Option<&Secret>,
        replaces: Option<&IssuedCertificate>,
    ) -> Result<IssuedCertificate, RemoteError> {
        let (key, request) = keys::signing_request(name, rsa_key)
            .map_err(|error| format!("cannot make the signing request: {error}"))?;
        let replaces = replaces
            .filter(|old| old.directory == self.directory)
            .and_then(|old| keys::identifier(&old.chain));
        let chain =
            self.issue(name, &request, replaces).await.map_err(|error| self.transport.explain(error))?;
        let (not_before, not_after) = keys::validity(&chain, &key, name)?;
        let (directory, is_rsa) = (self.directory.clone(), rsa_key.is_some());
        Ok(IssuedCertificate { chain, key, not_before, not_after, directory, is_rsa })
    }

    async fn issue(
        &self,
        name: &str,
        request: &[u8],
        replaces: Option<CertificateIdentifier<'_>>,
    ) -> Result<String, Error> {
        let identifiers = [Identifier::Dns(name.to_owned())];
        // A replacement is exempt from rate limits. A CA refuses one that it does not know, or has had already.
        let replacement = match replaces {
            Some(old) => self.account.new_order(&NewOrder::new(&identifiers).replaces(old)).await.ok(),
            None => None,
        };
        let mut order = match replacement {
            Some(order) => order,
            None => self.account.new_order(&NewOrder::new(&identifiers)).await?,
        };
        start_validation(&mut order).await?;
        match order.poll_ready(&POLLING).await {
            Ok(OrderStatus::Ready) => {}
            Ok(_) => return Err(validation_error(&mut order).await.unwrap_or(Error::Str(INVALID))),
            Err(error) => return Err(error),
        }
        order.finalize_csr(request).await?;
        order.poll_certificate(&POLLING).await
    }
}

/// The time in which the CA wants a certificate renewed (RFC 9773). `None` if the CA does not say.
pub async fn renewal_window(
    egress: &Egress,
    (settings, account): (&AcmeSettings, &AcmeAccount),
    issued: &IssuedCertificate,
) -> Result<Option<Range<ClusterTime>>, RemoteError> {
    let Some(identifier) = keys::identifier(&issued.chain) else { return Ok(None) };
    let transport = Transport::new(egress, &settings.directory_ca)?;
    let asked = async { known_account(&transport, settings, account).await?.renewal_info(&identifier).await };
    let window = match asked.await {
        Ok((info, _)) => info.suggested_window,
        Err(Error::Unsupported(_)) => return Ok(None),
        Err(error) => return Err(transport.explain(error)),
    };
    let [start, end] = [window.start, window.end].map(|at| keys::cluster_time(at.unix_timestamp()));
    Ok(Some(start..end))
}

const INVALID: &str = "the CA could not validate the name";

async fn known_account(
    transport: &Transport,
    settings: &AcmeSettings,
    known: &AcmeAccount,
) -> Result<Account, Error> {
    let key = PrivatePkcs8KeyDer::from(STANDARD.decode(&known.key.0).map_err(|_| Error::KeyRejected)?);
    let builder = Account::builder_with_http(Box::new(transport.clone()));
    builder.from_parts(known.url.clone(), key, settings.directory.clone()).await
}

async fn open_account(
    transport: &Transport,
    settings: &AcmeSettings,
    known: Option<&AcmeAccount>,
) -> Result<(Account, AcmeAccount), Error> {
    let (mailto, email) = (format!("mailto:{}", settings.email), settings.email.clone());
    let contact: Vec<&str> = if email.is_empty() { Vec::new() } else { vec![mailto.as_str()] };
    if let Some(known) = known {
        let account = known_account(transport, settings, known).await?;
        match account.update_contacts(&contact).await {
            Ok(()) => return Ok((account, AcmeAccount { email, ..known.clone() })),
            Err(error) if is_account_gone(&error) => {}
            Err(error) => return Err(error),
        }
    }
    let wanted = NewAccount { contact: &contact, terms_of_service_agreed: true, only_return_existing: false };
    let builder = Account::builder_with_http(Box::new(transport.clone()));
    let (account, credentials) = builder.create(&wanted, settings.directory.clone(), None).await?;
    let key = Secret(STANDARD.encode(credentials.private_key().secret_pkcs8_der()));
    let (url, thumbprint) = (account.id().to_owned(), account.key_thumbprint().to_owned());
    Ok((account, AcmeAccount { url, key, thumbprint, email }))
}

/// A deactivated account gets `unauthorized` (RFC 8555 section 7.3.6).
fn is_account_gone(error: &Error) -> bool {
    let Error::Api(problem) = error else { return false };
    let kind = problem.r#type.as_deref().and_then(|kind| kind.strip_prefix("urn:ietf:params:acme:error:"));
    matches!(kind, Some("accountDoesNotExist" | "unauthorized"))
}

/// Asks the CA to fetch the challenge, unless it still has a valid authorization for the name.
async fn start_validation(order: &mut Order) -> Result<(), Error> {
    let mut authorizations = order.authorizations();
    while let Some(next) = authorizations.next().await {
        let mut authorization = next?;
        if !matches!(authorization.status, AuthorizationStatus::Pending) {
            continue;
        }
        let Some(mut challenge) = authorization.challenge(ChallengeType::Http01) else {
            return Err(Error::Str("the CA offers no HTTP-01 challenge"));
        };
        // After a change of leader, the CA can return the order that it is already validating.
        if matches!(challenge.status, ChallengeStatus::Pending) {
            challenge.set_ready().await?;
        }
    }
    Ok(())
}

/// The reason for an invalid order is in its challenge.
async fn validation_error(order: &mut Order) -> Option<Error> {
    let mut authorizations = order.authorizations();
    let mut authorization = authorizations.next().await?.ok()?;
    let state = authorization.refresh().await.ok()?;
    state.challenges.iter().find_map(|challenge| challenge.error.clone()).map(Error::Api)
}
