//! A real CalDAV server, Debian's Radicale, with one calendar for the user `ann`.

use std::net::{Ipv4Addr, SocketAddrV4, TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use super::demo::ChildGuard;
use super::{SOON, eventually, scratch};

pub struct Radicale {
    at: SocketAddrV4,
    calendar_dir: PathBuf,
    _process: ChildGuard,
}

impl Radicale {
    pub fn start(host: Ipv4Addr) -> Radicale {
        let folder = scratch(&format!("radicale-{host}"));
        let free = TcpListener::bind((host, 0)).and_then(|free| free.local_addr()).expect("a port");
        let at = SocketAddrV4::new(host, free.port());
        let calendar_dir = folder.join("collection-root/ann/meetings");
        std::fs::create_dir_all(&calendar_dir).expect("a folder");
        let write = |path: PathBuf, text: &str| std::fs::write(path, text).expect("the file is written");
        write(calendar_dir.join(".Radicale.props"), r#"{"tag": "VCALENDAR"}"#);
        write(folder.join("users"), "ann:secret\n");
        let config = format!(
            "[server]\nhosts = {at}\n[auth]\ntype = htpasswd\nhtpasswd_filename = {0}/users\n\
             htpasswd_encryption = plain\n\
             [storage]\nfilesystem_folder = {0}\n",
            folder.display()
        );
        write(folder.join("config"), &config);
        let config = folder.join("config").to_string_lossy().into_owned();
        let process = ChildGuard::start(
            Path::new("/usr/bin/radicale"),
            &["--config", &config],
            Stdio::null(),
            Stdio::null(),
        );
        eventually(SOON, "radicale listens", || TcpStream::connect(at).ok());
        Radicale { at, calendar_dir, _process: process }
    }

    /// The calendar's URL.
    pub fn url(&self) -> String {
        format!("http://{}/ann/meetings/", self.at)
    }

    /// Adds a daily meeting that has recurred for a week. Today's began `ago_s` seconds ago.
    pub fn add_daily_meeting(&self, ago_s: u64, minutes: u64) {
        let before = format!("{} seconds ago", 7 * 24 * 3_600 + ago_s);
        let date =
            Command::new("date").args(["-u", "-d", &before, "+%Y%m%dT%H%M%SZ"]).output().expect("date");
        let begins = String::from_utf8_lossy(&date.stdout).trim().to_owned();
        let event = format!(
            "BEGIN:VCALENDAR\r\nVERSION:2.0\r\nPRODID:-//test//test//EN\r\nBEGIN:VEVENT\r\nUID:1\r\n\
             DTSTAMP:{begins}\r\n\
             DTSTART:{begins}\r\nDURATION:PT{minutes}M\r\nRRULE:FREQ=DAILY\r\nSUMMARY:Board\r\nEND:VEVENT\r\n\
             END:VCALENDAR\r\n"
        );
        std::fs::write(self.calendar_dir.join("1.ics"), event).expect("the file is written");
    }
}
