//! A real SMTP server that stores the mail it accepts.

use std::path::{Path, PathBuf};
use std::process::Stdio;

use super::demo::ChildGuard;
use super::{SOON, eventually, scratch};

pub struct MailServer {
    pub port: u16,
    /// Files named `refuse`, `forget`, `reply` and `login` here change its behaviour: see `tests/data/mail_server.py`.
    pub folder: PathBuf,
    _process: ChildGuard,
}

impl MailServer {
    /// `name` names its scratch directory.
    pub fn start(name: &str) -> MailServer {
        let folder = scratch(name);
        let free = std::net::TcpListener::bind("127.0.0.1:0").and_then(|free| free.local_addr());
        let port = free.expect("a port").port();
        let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/mail_server.py");
        let arguments =
            [script.to_string_lossy().into_owned(), port.to_string(), folder.to_string_lossy().into_owned()];
        let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
        let process =
            ChildGuard::start(Path::new("/usr/bin/python3"), &arguments, Stdio::null(), Stdio::inherit());
        eventually(SOON * 2, "the mail server listens", || {
            std::net::TcpStream::connect(("127.0.0.1", port)).ok()
        });
        MailServer { port, folder, _process: process }
    }

    /// The accepted messages, in order.
    pub fn mails(&self) -> Vec<String> {
        let names = (1..).map(|number| self.folder.join(format!("{number}.eml")));
        names.map_while(|path| std::fs::read_to_string(path).ok()).collect()
    }
}

pub fn header<'a>(mail: &'a str, name: &str) -> &'a str {
    let prefix = format!("{name}: ");
    mail.lines().find_map(|line| line.strip_prefix(&prefix)).expect(name)
}
