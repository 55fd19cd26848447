//! Debian's PostgreSQL server on a loopback address, with TLS and SCRAM passwords.

use std::fs;
use std::net::Ipv4Addr;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use super::demo::ChildGuard;
use super::{SOON, eventually, is_root, scratch};

/// The port of a server that the package started may be taken.
pub const PORT: u16 = 15_432;
const ADMIN_PASSWORD: &str = "the administrator's";

pub struct Postgres {
    pub host: Ipv4Addr,
    /// The server's self-signed certificate, in PEM form.
    pub certificate: String,
    programs: PathBuf,
    /// Outside the build directory, which the server's user may be unable to reach.
    dir: PathBuf,
    process: Option<ChildGuard>,
}

fn programs() -> PathBuf {
    let install = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/tools/postgres.sh");
    assert!(Command::new(install).status().expect("the install script").success());
    let versions = fs::read_dir("/usr/lib/postgresql").expect("PostgreSQL is installed").flatten();
    versions
        .map(|version| version.path().join("bin"))
        .find(|bin| bin.join("postgres").exists())
        .expect("a server")
}

impl Postgres {
    pub fn start(host: Ipv4Addr) -> Postgres {
        let dir = std::env::temp_dir().join(format!("tandem-postgres-{host}-{}", std::process::id()));
        fs::create_dir(&dir).expect("a directory");
        let made = rcgen::generate_simple_self_signed([host.to_string()]).expect("a certificate");
        let (certificate, key) = (made.cert.pem(), made.signing_key.serialize_pem());
        for (name, text) in
            [("server.crt", &*certificate), ("server.key", &*key), ("password", ADMIN_PASSWORD)]
        {
            fs::write(dir.join(name), text).expect("a file");
            fs::set_permissions(dir.join(name), fs::Permissions::from_mode(0o600)).expect("a mode");
        }
        if is_root() {
            assert!(
                Command::new("chown").args(["-R", "nobody"]).arg(&dir).status().expect("chown").success()
            );
        }
        let mut server = Postgres { host, certificate, programs: programs(), dir, process: None };
        let options = "-U postgres -A scram-sha-256 --pwfile password -E UTF8 --no-locale --no-sync";
        assert!(server.run("initdb", options), "initdb failed");
        server.resume(true);
        server
    }

    /// The command line of one of the server's programs, which refuse to run as root.
    fn command_line(&self, program: &str, options: &str) -> Vec<String> {
        let user = if is_root() { "setpriv --reuid nobody --regid nogroup --clear-groups " } else { "" };
        let (dir, program) = (self.dir.display(), self.programs.join(program));
        let line = format!("-C {dir} {user}{} -D data {options}", program.display());
        line.split(' ').map(str::to_owned).collect()
    }

    fn run(&self, program: &str, options: &str) -> bool {
        let status =
            Command::new("env").args(self.command_line(program, options)).stdout(Stdio::null()).status();
        status.is_ok_and(|status| status.success())
    }

    /// Starts the server on its data, and waits until it answers.
    pub fn resume(&mut self, offers_tls: bool) {
        let options = format!(
            "-h {} -p {PORT} -c unix_socket_directories= -c fsync=off -c ssl={offers_tls} \
             -c ssl_cert_file=../server.crt -c ssl_key_file=../server.key",
            self.host
        );
        let line = self.command_line("postgres", &options);
        let line: Vec<&str> = line.iter().map(String::as_str).collect();
        let log = fs::File::create(scratch(&format!("postgres-{}", self.host)).join("log")).expect("a log");
        self.process = Some(ChildGuard::start(Path::new("env"), &line, Stdio::null(), log.into()));
        eventually(3 * SOON, "PostgreSQL answers", || self.try_query("SELECT 1").ok());
    }

    /// Stops the server as a crash does.
    pub fn crash(&mut self) {
        if let Some(mut process) = self.process.take() {
            self.run("pg_ctl", "stop -m immediate");
            process.stop();
        }
    }

    /// The rows of a statement that the administrator runs, with `|` between columns.
    pub fn try_query(&self, sql: &str) -> Result<Vec<String>, String> {
        let output = Command::new(self.programs.join("psql"))
            .args([
                "-XAtq",
                "-U",
                "postgres",
                "-h",
                &self.host.to_string(),
                "-p",
                &PORT.to_string(),
                "-c",
                sql,
            ])
            .env("PGPASSWORD", ADMIN_PASSWORD)
            .output()
            .expect("psql");
        match output.status.success() {
            true => Ok(String::from_utf8_lossy(&output.stdout).lines().map(str::to_owned).collect()),
            false => Err(String::from_utf8_lossy(&output.stderr).into_owned()),
        }
    }

    #[track_caller]
    pub fn query(&self, sql: &str) -> Vec<String> {
        self.try_query(sql).expect("the statement succeeds")
    }
}

impl Drop for Postgres {
    fn drop(&mut self) {
        self.crash();
        let _ = fs::remove_dir_all(&self.dir);
    }
}
