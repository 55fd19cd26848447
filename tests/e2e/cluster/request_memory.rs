//! A node under a memory cap, and a tenant whose small requests would expand to hundreds of megabytes.

use crate::support::demo::Demo;
use serde_json::{Value, json};
use std::io::{Read as _, Write as _};
use std::net::{SocketAddrV4, TcpStream};
use std::process::Command;
use std::time::{Duration, Instant};

/// Writes a ZIP archive whose one file has 100 MiB of spaces.
const ZIP_BOMB: &str = "import io, sys, zipfile
out = io.BytesIO()
with zipfile.ZipFile(out, 'w', zipfile.ZIP_DEFLATED) as archive: archive.writestr(sys.argv[1], b' ' * (100 << 20))
sys.stdout.buffer.write(out.getvalue())";

fn zip_bomb(name: &str) -> Vec<u8> {
    Command::new("/usr/bin/python3").args(["-c", ZIP_BOMB, name]).output().unwrap().stdout
}

fn tiny_objects(count: usize) -> Vec<u8> {
    format!("{{\"a\":[{}0]}}", "{\"\":0},".repeat(count)).into_bytes()
}

fn status_mb(pid: u32, field: &str) -> u64 {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).expect("the node runs");
    let line = status.lines().find_map(|line| line.strip_prefix(field)).unwrap();
    line.trim().trim_end_matches(" kB").parse::<u64>().unwrap() / 1_000
}

/// Runs `load`, and kills node 1 as soon as it has grown by more than `cap_mb`. A resource limit cannot do that,
/// because the allocator reserves its address space in advance.
fn under_cap(demo: &Demo, cap_mb: u64, load: impl FnOnce() + Send) {
    let pid = demo.pid(1);
    // This resets the peak.
    std::fs::write(format!("/proc/{pid}/clear_refs"), "5").unwrap();
    let before = status_mb(pid, "VmRSS:");
    std::thread::scope(|scope| {
        let (running, mut is_finished) = (scope.spawn(load), false);
        while !is_finished {
            is_finished = running.is_finished();
            let growth = status_mb(pid, "VmHWM:").saturating_sub(before);
            if growth > cap_mb {
                demo.kill(1);
                panic!("the node grew by {growth} MB; the cap is {cap_mb} MB");
            }
            std::thread::sleep(Duration::from_millis(10));
        }
    });
}

/// Returns the whole response.
fn send(node: SocketAddrV4, token: &str, (method, path): (&str, &str), body: &[u8]) -> String {
    let head = format!(
        "{method} /v1/tenants/acme/{path} HTTP/1.1\r\nHost: {node}\r\nAuthorization: Bearer {token}\r\n\
         Content-Type: application/json\r\nContent-Length: {}\r\nConnection: close\r\n\r\n",
        body.len()
    );
    let (mut stream, mut response) = (TcpStream::connect(node).unwrap(), String::new());
    stream.write_all(&[head.as_bytes(), body].concat()).unwrap();
    stream.read_to_string(&mut response).unwrap();
    response
}

#[test]
fn a_tenants_requests_stay_within_its_share_of_memory() {
    let demo = Demo::start();
    let (_, created) = demo.request(1, "POST", "/v1/tokens", &json!({"tenant": "acme"}).to_string()).unwrap();
    let created: Value = serde_json::from_str(&created).unwrap();
    let (node, token) = (SocketAddrV4::new(*demo.sip(1).ip(), 8080), created["token"].as_str().unwrap());
    let contact = ("PUT", "contacts/x");
    for (request, body, status, limit) in [
        (contact, tiny_objects(1_100_000), 413, "limit of 2 MiB"),
        (contact, tiny_objects(250_000), 413, "limit of 32 MB"),
        (("POST", "devices"), zip_bomb("phones.csv"), 422, "limit of 4 MiB"),
        (("POST", "phone-book"), zip_bomb("xl/workbook.xml"), 422, "limit of 4 MiB"),
    ] {
        // 32 MB for the request, and as much for the pages of the program that it touches first.
        under_cap(&demo, 64, || {
            let began = Instant::now();
            let response = send(node, token, request, &body);
            assert!(
                response.starts_with(&format!("HTTP/1.1 {status}")) && response.contains(limit),
                "{response}"
            );
            assert!(began.elapsed() < Duration::from_secs(5), "{request:?} took {:?}", began.elapsed());
        });
    }

    // Each of these is just within the limit, and is parsed.
    let densest = tiny_objects(25_000);
    under_cap(&demo, 150, || {
        std::thread::scope(|scope| {
            for _ in 0..50 {
                scope.spawn(|| {
                    let response = send(node, token, contact, &densest);
                    assert!(response.starts_with("HTTP/1.1 422"), "{response}");
                });
            }
        });
    });
    assert_eq!(demo.get(1, "/readyz").unwrap().0, 200);
}
