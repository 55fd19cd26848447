//! An OpenID Connect server (npm `oidc-provider`), and a browser's way through its redirects.

use std::collections::BTreeMap;
use std::io::{Read as _, Write as _};
use std::net::{SocketAddrV4, TcpStream};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use super::demo::{ChildGuard, Demo};
use super::eventually;

pub const CLIENT_SECRET: &str = "a secret: 100% + more";

pub struct OidcServer {
    address: SocketAddrV4,
    redirect_uris: Vec<String>,
    process: ChildGuard,
}

impl OidcServer {
    /// Starts the server, and lets the tenants reach it.
    pub fn start(demo: &Demo, redirect_uris: &[String]) -> OidcServer {
        let host = demo.host();
        demo.apply(&serde_json::json!({"inner_networks": [{"network": format!("{host}/32")}]}));
        OidcServer::at(SocketAddrV4::new(host, 9400), redirect_uris)
    }

    pub fn stop(&mut self) {
        self.process.stop();
    }

    /// Starts the server again, with new signing keys.
    pub fn restart(&mut self) {
        self.stop();
        *self = OidcServer::at(self.address, &self.redirect_uris);
    }

    /// Installs the server if it is missing.
    fn at(address: SocketAddrV4, redirect_uris: &[String]) -> OidcServer {
        let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("../oidc");
        let install = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/tools/npm-server.sh");
        assert!(Command::new(install).arg("oidc").arg(&folder).status().expect("a shell").success());
        let (server, host) = (folder.join("server.mjs").display().to_string(), address.ip().to_string());
        let arguments =
            [server.as_str(), &host, "9400"].into_iter().chain(redirect_uris.iter().map(String::as_str));
        let arguments: Vec<&str> = arguments.collect();
        let process = ChildGuard::start(Path::new("node"), &arguments, Stdio::null(), Stdio::inherit());
        eventually(Duration::from_secs(60), "the OIDC server listens", || TcpStream::connect(address).ok());
        OidcServer { address, redirect_uris: redirect_uris.to_vec(), process }
    }

    pub fn issuer(&self) -> String {
        format!("http://{}", self.address)
    }

    /// Logs in at an authorization URL as `SUBJECT,EMAIL,VERIFIED`, and returns the callback URL.
    pub fn authorize(&self, url: &str, account: &str) -> String {
        let (mut url, mut cookies) = (format!("{url}&login_hint={account}"), BTreeMap::new());
        while let Some(path) =
            url.strip_prefix(&self.issuer()).or(url.starts_with('/').then_some(url.as_str()))
        {
            url = self.redirect(path, &mut cookies);
        }
        url
    }

    fn redirect(&self, path: &str, cookies: &mut BTreeMap<String, String>) -> String {
        let sent: Vec<String> = cookies.iter().map(|(name, value)| format!("{name}={value}")).collect();
        let (mut stream, mut response) =
            (TcpStream::connect(self.address).expect("the server"), String::new());
        let headers = format!("Host: {}\r\nCookie: {}\r\nConnection: close", self.address, sent.join("; "));
        write!(stream, "GET {path} HTTP/1.1\r\n{headers}\r\n\r\n").expect("a request");
        stream.read_to_string(&mut response).expect("a response");
        let values = |wanted: &'static str| {
            let fields = response.lines().filter_map(|line| line.split_once(": "));
            fields.filter(move |(name, _)| name.eq_ignore_ascii_case(wanted)).map(|(_, value)| value)
        };
        let set = values("set-cookie").filter_map(|cookie| cookie.split(';').next()?.split_once('='));
        cookies.extend(set.map(|(name, value)| (name.to_owned(), value.to_owned())));
        let location = values("location").next().map(str::to_owned);
        location.unwrap_or_else(|| panic!("no redirect: {response}"))
    }
}
