//! Certificates, revocation lists and a repository for the tests.

use std::collections::HashMap;
use std::sync::Mutex;
use std::time::Duration;

use rcgen::{
    BasicConstraints, CertificateParams, CrlDistributionPoint, CustomExtension, DnType, IsCa, Issuer,
    KeyPair, SigningKey as _,
};
use tandem_state::config::{Secret, StirShaken};

use crate::stir::cache::Fetch;
use crate::stir::certificate::{parse, read_pem};
use crate::stir::fetch::{Document, Source};

pub(super) const CRL_URL: &str = "https://pa.example/crl";
/// The time that each download takes.
pub(super) const LATENCY: Duration = Duration::from_secs(1);

/// One DER element.
pub(super) fn der(tag: u8, parts: &[&[u8]]) -> Vec<u8> {
    let content = parts.concat();
    let length = match u16::try_from(content.len()).unwrap().to_be_bytes() {
        [0, low @ ..=0x7f] => vec![low],
        [0, low] => vec![0x81, low],
        [high, low] => vec![0x82, high, low],
    };
    [vec![tag], length, content].concat()
}

/// The `TNAuthList` entry of a service provider.
pub(super) fn provider_code() -> Vec<u8> {
    der(0xa0, &[&der(0x16, &[b"1234"])])
}

fn named(name: &str) -> CertificateParams {
    let mut params = CertificateParams::default();
    params.distinguished_name.push(DnType::CommonName, name);
    params
}

/// The parameters of a signer's certificate. Without `entry`, it has no `TNAuthList`.
pub(super) fn signer_params(serial: u8, entry: Option<Vec<u8>>) -> CertificateParams {
    let mut params = named("SHAKEN 1234");
    let extension = |entry: Vec<u8>| {
        CustomExtension::from_oid_content(&[1, 3, 6, 1, 5, 5, 7, 1, 26], der(0x30, &[&entry]))
    };
    params.custom_extensions.extend(entry.map(extension));
    params.serial_number = Some(vec![serial].into());
    params.crl_distribution_points = vec![CrlDistributionPoint { uris: vec![CRL_URL.into()] }];
    params
}

pub(super) struct Ca {
    pub(super) pem: String,
    issuer: Issuer<'static, KeyPair>,
}

impl Ca {
    pub(super) fn new(name: &str, parent: Option<&Ca>) -> Ca {
        Ca::with_params(named(name), parent)
    }

    /// A CA below this one, whose `TNAuthList` has this entry. Its `pem` includes this CA.
    pub(super) fn delegate(&self, entry: Vec<u8>) -> Ca {
        let mut params = named("Delegate");
        params.custom_extensions = signer_params(1, Some(entry)).custom_extensions;
        let Ca { pem, issuer } = Ca::with_params(params, Some(self));
        Ca { pem: pem + &self.pem, issuer }
    }

    fn with_params(mut params: CertificateParams, parent: Option<&Ca>) -> Ca {
        let key = KeyPair::generate().unwrap();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let certificate = match parent {
            Some(parent) => params.signed_by(&key, &parent.issuer),
            None => params.self_signed(&key),
        };
        Ca { pem: certificate.unwrap().pem(), issuer: Issuer::new(params, key) }
    }

    /// A profile with a new certificate, whose chain includes this CA.
    pub(super) fn issue(&self, url: &str, params: &CertificateParams) -> StirShaken {
        let key = KeyPair::generate().unwrap();
        StirShaken {
            certificate: params.signed_by(&key, &self.issuer).unwrap().pem() + &self.pem,
            private_key: Secret(key.serialize_pem()),
            certificate_url: url.into(),
            ..StirShaken::default()
        }
    }

    fn name(&self) -> Vec<u8> {
        let chain = read_pem(&self.pem).unwrap();
        parse(&chain[0]).unwrap().subject().as_raw().to_vec()
    }

    /// A list by this CA that revokes a certificate of the CA `of`, as in an indirect CRL.
    pub(super) fn revoke(&self, serial: u8, of: &Ca) -> Vec<u8> {
        let ecdsa_sha256 = der(0x30, &[&der(6, &[&[0x2a, 0x86, 0x48, 0xce, 0x3d, 4, 3, 2]])]);
        let time = der(0x17, &[b"260101000000Z"]);
        let names = der(0x30, &[&der(0xa4, &[&of.name()])]);
        let extension = der(0x30, &[&der(6, &[&[0x55, 29, 29]]), &der(4, &[&names])]);
        let entry = der(0x30, &[&der(2, &[&[serial]]), &time, &der(0x30, &[&extension])]);
        let list = der(0x30, &[&der(2, &[&[1]]), &ecdsa_sha256, &self.name(), &time, &der(0x30, &[&entry])]);
        der(0x30, &[&list, &ecdsa_sha256, &der(3, &[&[0], &self.issuer.key().sign(&list).unwrap()])])
    }
}

/// Serves documents by URL, and remembers the requests and the last report.
#[derive(Default)]
pub(super) struct Repository {
    pub(super) documents: Mutex<HashMap<String, Vec<u8>>>,
    pub(super) requests: Mutex<Vec<String>>,
    pub(super) last_error: Mutex<Option<String>>,
}

impl Repository {
    pub(super) fn put(&self, url: &str, body: impl Into<Vec<u8>>) {
        self.documents.lock().unwrap().insert(url.into(), body.into());
    }

    pub(super) fn fetches(&self, url: &str) -> usize {
        self.requests.lock().unwrap().iter().filter(|one| *one == url).count()
    }
}

impl Source for Repository {
    fn download(&self, _: Document, url: String) -> Fetch<Result<Vec<u8>, crate::RemoteError>> {
        let body = self
            .documents
            .lock()
            .unwrap()
            .get(&url)
            .cloned()
            .ok_or_else(|| crate::RemoteError::of_status(404, "404"));
        self.requests.lock().unwrap().push(url);
        Box::pin(async move {
            tokio::time::sleep(LATENCY).await;
            Some(body)
        })
    }

    fn report(&self, _: &str, error: Option<&str>) {
        *self.last_error.lock().unwrap() = error.map(str::to_owned);
    }

    fn has_error(&self, _: &str) -> bool {
        self.last_error.lock().unwrap().is_some()
    }
}
