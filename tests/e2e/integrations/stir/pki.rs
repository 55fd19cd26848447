//! The other providers' side: certificates from OpenSSL, their repository, and `secsipidx`.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::{TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Arc, Mutex};

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::{Value, json};

use crate::integrations::crm::fake::Gate;
use crate::support::demo::Demo;

pub(super) struct Pki {
    pub(super) dir: PathBuf,
    /// The repository serves the folder's files. It holds those under `/slow/` until `gate` opens, and redirects those
    /// under `/moved/`.
    pub(super) url: String,
    pub(super) gate: Gate,
    requests: Arc<Mutex<Vec<String>>>,
}

impl Pki {
    pub(super) fn start(demo: &Demo) -> Pki {
        let listener = TcpListener::bind((demo.host(), 0)).expect("a port");
        let url = format!("http://{}", listener.local_addr().expect("an address"));
        let pki = Pki { dir: demo.dir.join("pki"), url, gate: Gate::default(), requests: Arc::default() };
        std::fs::create_dir_all(&pki.dir).expect("a folder");
        let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/e2e/integrations/stir/pki.sh");
        let made =
            Command::new(script).arg(&pki.dir).arg(format!("{}/crl.der", pki.url)).output().expect("a shell");
        assert!(made.status.success(), "{}", String::from_utf8_lossy(&made.stderr));
        let (dir, gate, requests) = (pki.dir.clone(), pki.gate.clone(), Arc::clone(&pki.requests));
        std::thread::spawn(move || {
            for stream in listener.incoming().map_while(Result::ok) {
                let (dir, gate, requests) = (dir.clone(), gate.clone(), Arc::clone(&requests));
                std::thread::spawn(move || serve(stream, &dir, &gate, &requests));
            }
        });
        pki
    }

    pub(super) fn read(&self, file: &str) -> String {
        std::fs::read_to_string(self.dir.join(file)).expect("a file of the PKI")
    }

    pub(super) fn fetches(&self, path: &str) -> usize {
        self.requests.lock().expect("the log").iter().filter(|one| *one == path).count()
    }

    fn secsipidx(&self, arguments: &[&str]) -> (bool, String) {
        let output = Command::new("secsipidx").current_dir(&self.dir).args(arguments).output();
        let output = output.expect("secsipidx, which tests/tools/secsipid.sh installs");
        (output.status.success(), String::from_utf8_lossy(&output.stdout).trim().to_owned())
    }

    /// An `Identity` with attestation A, by the key of `signer`, whose certificate is at this path.
    pub(super) fn sign(&self, signer: &str, path: &str, (orig, dest): (&str, &str)) -> String {
        let (x5u, key) = (format!("{}{path}", self.url), format!("{signer}.key"));
        let numbers = ["-orig-tn", &orig[1..], "-dest-tn", &dest[1..]];
        let (is_ok, identity) = self
            .secsipidx(&[&["-sign-full", "-attest", "A", "-x5u", &x5u, "-k", &key], &numbers[..]].concat());
        assert!(is_ok, "{identity}");
        identity
    }

    /// The same PASSporT with another `iat`, signed again by `other`.
    pub(super) fn with_iat(&self, identity: &str, offset_s: i64) -> String {
        let mut claims = part(identity, 1);
        claims["iat"] = json!(claims["iat"].as_i64().expect("a number") + offset_s);
        let (header, claims) = (part(identity, 0).to_string(), claims.to_string());
        let (is_ok, token) =
            self.secsipidx(&["-sign", "-header", &header, "-payload", &claims, "-k", "other.key"]);
        assert!(is_ok, "{token}");
        format!("{token};{}", identity.split_once(';').expect("parameters").1)
    }

    /// Whether `secsipidx` accepts an `Identity` under this certificate.
    pub(super) fn is_valid(&self, identity: &str, certificate: &str) -> bool {
        let trust = ["-expire", "60", "-cert-verify", "5", "-ca-file", "root.pem"];
        self.secsipidx(&[&["-check", "-identity", identity, "-p", certificate], &trust[..]].concat()).0
    }
}

/// A PASSporT's header (0) or claims (1).
pub(super) fn part(identity: &str, nth: usize) -> Value {
    let bytes =
        URL_SAFE_NO_PAD.decode(identity.split('.').nth(nth).expect("three parts")).expect("base64url");
    serde_json::from_slice(&bytes).expect("JSON")
}

fn serve(mut stream: TcpStream, dir: &Path, gate: &Gate, requests: &Mutex<Vec<String>>) {
    let lines = BufReader::new(&stream).lines().map_while(Result::ok);
    let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
    let Some(path) = head.first().and_then(|line| line.split(' ').nth(1)) else { return };
    requests.lock().expect("the log").push(path.to_owned());
    let (folder, file) = path.rsplit_once('/').expect("a path");
    if folder == "/slow" {
        gate.wait();
    }
    let (status, body) = match std::fs::read(dir.join(file)) {
        _ if folder == "/moved" => (format!("307 Moved\r\nlocation: /target/{file}"), Vec::new()),
        Ok(body) => ("200 OK".to_owned(), body),
        Err(_) => ("404 Not Found".to_owned(), Vec::new()),
    };
    let head = format!("HTTP/1.1 {status}\r\ncontent-length: {}\r\nconnection: close\r\n\r\n", body.len());
    // The node may have given up.
    let _ = stream.write_all(&[head.into_bytes(), body].concat());
}
