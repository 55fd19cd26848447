//! The section `[acme]`.

use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};

use tandem_state::certificates::{NODE_NAMES_MAX, is_certificate_name, normalize_name};
use tandem_state::config::check_email;

use super::file::AcmeTable;

const LETS_ENCRYPT: &str = "https://acme-v02.api.letsencrypt.org/directory";
/// A public CA fetches a challenge only from this port (RFC 8555 section 8.3).
const CHALLENGE_PORT: u16 = 80;

/// How the cluster orders this node's certificates. Only the node reads the files, at its start.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Acme {
    pub(crate) directory: String,
    pub(crate) email: String,
    /// A client that sends no known name gets the certificate of the first.
    pub(crate) names: Vec<String>,
    pub(crate) listen: Vec<SocketAddr>,
    pub(crate) ca_file: Option<PathBuf>,
    pub(crate) rsa_key: Option<PathBuf>,
    pub(crate) wants_rsa: bool,
}

/// A DNS name as certificates have it: in lower case, without a final dot. The error says why no CA issues one for it.
pub(crate) fn certificate_name(text: &str) -> Result<String, String> {
    let name = normalize_name(text);
    if is_certificate_name(&name) {
        return Ok(name);
    }
    let why = if name.parse::<IpAddr>().is_ok() {
        "is an IP address; give a DNS name that points to it"
    } else if name.contains('*') {
        "is a wildcard, which an HTTP-01 challenge cannot validate; give each name"
    } else if !name.is_ascii() {
        "is an international name; give its ASCII form (Punycode, with xn--)"
    } else if !name.contains('.') {
        "has no domain; give a full DNS name, such as n1.example.net"
    } else {
        "is not a DNS name, such as n1.example.net"
    };
    Err(format!("{text:?} {why}"))
}

impl AcmeTable {
    /// The error is the offending key and the reason.
    pub(super) fn complete(
        self,
        folder: &Path,
        api: SocketAddr,
        sip_host: &str,
    ) -> Result<Acme, (&'static str, String)> {
        let names: Result<Vec<String>, String> =
            self.names.iter().map(|name| certificate_name(name)).collect();
        let mut names = names.map_err(|why| ("acme.names", why))?;
        if !(1..=NODE_NAMES_MAX).contains(&names.len()) {
            return Err(("acme.names", format!("must have 1 to {NODE_NAMES_MAX} names")));
        }
        // It is mostly desk phones that send no name.
        names.sort_by_key(|name| !name.eq_ignore_ascii_case(sip_host));
        let directory = self.directory.unwrap_or_else(|| LETS_ENCRYPT.to_owned());
        if !reqwest::Url::parse(&directory).is_ok_and(|url| url.scheme() == "https") {
            return Err(("acme.directory", "must be an https:// URL".to_owned()));
        }
        let email = self.email.unwrap_or_default();
        if !email.is_empty() && check_email("email", &email).is_err() {
            return Err(("acme.email", "is not an e-mail address".to_owned()));
        }
        let mut listen = self.listen.unwrap_or_else(|| vec![SocketAddr::new(api.ip(), CHALLENGE_PORT)]);
        // The API's port answers challenges too.
        listen.retain(|address| *address != api);
        let [ca_file, rsa_key] = [self.ca_file, self.rsa_key].map(|file| file.map(|file| folder.join(file)));
        Ok(Acme { directory, email, names, listen, ca_file, rsa_key, wants_rsa: self.rsa.unwrap_or(false) })
    }
}

#[cfg(test)]
mod tests {
    use crate::config::Config;

    fn parse(acme: &str) -> Result<Config, String> {
        let node =
            "[node]\nname = 'n1'\n[sip]\nadvertise = 'sip.example.net'\n[api]\nlisten = '192.0.2.1:443'\n";
        Config::parse(&format!("{node}[acme]\n{acme}"), "/etc/tandem/tandem.toml".into())
            .map_err(|error| error.to_string())
    }

    #[test]
    fn names_are_enough_for_https() {
        let config = parse("names = ['N1.example.net', 'sip.example.net']").unwrap();
        assert_eq!(config.api_url(), "https://sip.example.net:443");
        let acme = config.acme.unwrap();
        assert_eq!(acme.names, ["sip.example.net", "n1.example.net"]);
        assert_eq!(acme.listen, [std::net::SocketAddr::from(([192, 0, 2, 1], 80))]);
        assert_eq!(acme.directory, super::LETS_ENCRYPT);
    }

    #[test]
    fn a_wrong_value_is_named() {
        for (acme, key) in [
            ("names = []", "acme.names"),
            ("names = ['*.example.net']", "acme.names"),
            ("names = ['192.0.2.1']", "acme.names"),
            ("names = ['n1']", "acme.names"),
            ("names = ['a.example']\ndirectory = 'http://ca.example'", "acme.directory"),
            ("names = ['a.example']\nemail = 'ops'", "acme.email"),
        ] {
            let error = parse(acme).unwrap_err();
            assert!(error.contains(key), "{acme}: {error}");
        }
    }

    #[test]
    fn a_name_is_normalised_or_refused_with_its_own_reason() {
        assert_eq!(super::certificate_name("ACME.example.com.").unwrap(), "acme.example.com");
        for (name, reason) in [
            ("bücher.example.net", "Punycode"),
            ("localhost", "has no domain"),
            ("198.51.100.1", "is an IP address"),
            ("*.example.net", "is a wildcard"),
            ("https://example.net", "is not a DNS name"),
        ] {
            let error = super::certificate_name(name).unwrap_err();
            assert!(error.contains(reason), "{error}");
        }
    }
}
