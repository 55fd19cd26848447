//! The torture messages in `tests/data/sip`, modelled on RFC 4475 and RFC 5118. Each is sent in one datagram, and over
//! TCP one octet at a time.

use crate::support::SOON;
use crate::support::demo::Demo;
use std::collections::BTreeMap;
use std::io::{Read, Write};
use std::net::{SocketAddrV4, TcpStream, UdpSocket};
use std::path::Path;
use std::time::Duration;

/// No response is expected: the message cannot be answered, or is itself a stray response.
const SILENCE: u16 = 0;

/// The expected status for each message. A request is answered if its headers identify the sender and the transaction.
const OUTCOMES: &[(u16, &[&str])] = &[
    (200, &["branch_is_only_the_cookie", "no_space_after_display_name", "semicolon_in_user"]),
    (200, &["trailing_space_in_start_line", "unusual_transports"]),
    (400, &["content_length_negative", "content_length_twice", "cseq_of_another_method", "cseq_too_large"]),
    (400, &["cseq_of_another_unknown_method", "cseq_without_method", "display_name_with_comma"]),
    (
        400,
        &["empty_call_id", "no_call_id", "no_from", "no_to", "quote_not_closed", "request_uri_in_brackets"],
    ),
    (400, &["request_uri_with_space", "space_in_address", "two_call_ids", "two_from"]),
    (400, &["two_spaces_in_start_line", "ipv6_without_brackets_in_request_uri", "empty_via_parameters"]),
    (401, &["escaped_headers_in_contact", "escaped_nul_in_uri", "instance_in_contact", "ipv4_mapped_ipv6"]),
    (401, &["ipv6_port_that_reads_as_address", "ipv6_received_with_brackets", "ipv6_reference"]),
    (401, &["ipv6_received_without_brackets", "ipv6_with_port", "long_values"]),
    (401, &["second_request_in_the_datagram", "zero_max_forwards_and_unknown_authorization"]),
    (403, &["escapes_in_uris"]),
    (401, &["binary_body"]),
    (416, &["unknown_scheme_in_request_uri"]),
    (420, &["broken_date_and_unknown_extensions", "options_requires_extensions"]),
    (481, &["odd_white_space_and_folding"]),
    (501, &["every_token_character", "percent_in_tokens", "escaped_control_characters"]),
    (505, &["unknown_version", "unknown_version_in_via"]),
    (SILENCE, &["no_reason", "utf8_reason", "status_code_of_no_class", "status_code_too_big"]),
    (SILENCE, &["status_line_without_code", "no_via", "separators_in_via", "via_ipv6_without_brackets"]),
    (SILENCE, &["via_port_too_large", "no_cseq", "no_version", "bare_cr_in_header", "nul_in_header"]),
    (SILENCE, &["fold_before_any_header", "header_without_colon", "header_without_name"]),
    (SILENCE, &["headers_without_end", "line_too_long", "space_in_header_name", "too_many_headers"]),
];
/// These messages are answered only over UDP. A datagram delimits a message, but a stream relies on Content-Length.
const UDP_ONLY: [(u16, &str); 2] = [(401, "invite_of_rfc_2543"), (400, "content_length_too_long")];

/// The time to wait for a response that must not arrive.
const WAIT: Duration = Duration::from_millis(700);

#[test]
fn each_torture_message_has_its_right_outcome_in_a_datagram_and_octet_by_octet() {
    let demo = Demo::start();
    let files: BTreeMap<String, Vec<u8>> = ["valid", "invalid"].into_iter().flat_map(files).collect();
    let expected = |more: &[(u16, &str)]| -> BTreeMap<String, u16> {
        let all = OUTCOMES.iter().flat_map(|(status, names)| names.iter().map(|name| (*status, *name)));
        all.chain(more.iter().copied()).map(|(status, name)| (name.to_owned(), status)).collect()
    };
    let (by_udp, by_tcp) = (expected(&UDP_ONLY), expected(&UDP_ONLY.map(|(_, name)| (SILENCE, name))));
    let (udp, tcp) = std::thread::scope(|scope| {
        let senders: Vec<_> = files
            .iter()
            .zip(10..)
            .map(|((name, message), host)| {
                let [a, b, c, _] = demo.host().octets();
                let (from, to) = (SocketAddrV4::new([a, b, c, host].into(), 5060), demo.sip(1));
                let [by_udp, by_tcp] =
                    [&by_udp, &by_tcp].map(|wanted| if wanted[name] == SILENCE { WAIT } else { SOON });
                let sender = scope.spawn(move || {
                    (in_a_datagram(message, from, to, by_udp), octet_by_octet(message, to, by_tcp))
                });
                (name.clone(), sender)
            })
            .collect();
        let answers =
            senders.into_iter().map(|(name, sender)| (name, sender.join().expect("the sender thread")));
        let (mut udp, mut tcp) = (BTreeMap::new(), BTreeMap::new());
        for (name, answer) in answers {
            udp.insert(name.clone(), answer.0);
            tcp.insert(name, answer.1);
        }
        (udp, tcp)
    });
    assert_eq!(udp, by_udp, "in a datagram");
    assert_eq!(tcp, by_tcp, "octet by octet");
    assert_request_before_garbage_is_answered(&files["branch_is_only_the_cookie"], demo.sip(1));
}

fn assert_request_before_garbage_is_answered(request: &[u8], to: SocketAddrV4) {
    let mut connection = TcpStream::connect(to).expect("the node listens");
    connection.write_all(&[request, b"\x00\x01garbage\r\n\r\n\r\n"].concat()).expect("written");
    assert_eq!(status(&all(&mut connection, SOON)), 200);
}

fn files(kind: &str) -> Vec<(String, Vec<u8>)> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/sip").join(kind);
    let paths = std::fs::read_dir(folder).expect("a folder").map(|entry| entry.expect("a file").path());
    let name = |path: &Path| path.file_stem().expect("a name").to_string_lossy().into_owned();
    paths.map(|path| (name(&path), std::fs::read(&path).expect("read"))).collect()
}

/// Sends from port 5060, which receives the response whatever host the Via names.
fn in_a_datagram(message: &[u8], from: SocketAddrV4, to: SocketAddrV4, wait: Duration) -> u16 {
    let socket = UdpSocket::bind(from).expect("a free port");
    socket.set_read_timeout(Some(wait)).expect("a socket");
    socket.send_to(message, to).expect("sent");
    let mut answer = [0; 4_096];
    socket.recv(&mut answer).map_or(SILENCE, |len| status(&answer[..len]))
}

fn octet_by_octet(message: &[u8], to: SocketAddrV4, wait: Duration) -> u16 {
    let mut connection = TcpStream::connect(to).expect("the node listens");
    connection.set_nodelay(true).expect("a socket");
    for octet in message {
        // The node may close the connection when a message is too long.
        if connection.write_all(&[*octet]).is_err() {
            break;
        }
    }
    status(&all(&mut connection, wait))
}

/// Waits up to `wait` for the first octets, and then reads until no more come.
fn all(connection: &mut TcpStream, wait: Duration) -> Vec<u8> {
    connection.set_read_timeout(Some(wait)).expect("a socket");
    let (mut answer, mut buffer) = (Vec::new(), [0; 4_096]);
    while let Ok(len @ 1..) = connection.read(&mut buffer) {
        answer.extend_from_slice(&buffer[..len]);
        connection.set_read_timeout(Some(WAIT)).expect("a socket");
    }
    answer
}

fn status(answer: &[u8]) -> u16 {
    let text = String::from_utf8_lossy(answer);
    text.split(' ').nth(1).map_or(SILENCE, |code| code.parse().expect("a status"))
}
