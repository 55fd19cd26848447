//! Sockets and clocks: Tandem's SIP, RTP, DNS, outbound HTTP and SMTP traffic, and its time source.
//!
//! [`sip`] moves whole SIP messages between a bounded channel and a [`sip::Path`] over UDP, TCP, TLS or WebSocket, and
//! parses no more than framing needs. [`rtp`] owns the media sockets on dedicated threads and drives one `tandem_media`
//! relay per session; packets never pass through an actor's mailbox. [`clock`] provides monotonic and wall-clock time.
//! [`dns`] locates SIP servers, [`http`] calls tenants' servers, and [`smtp`] submits e-mail.
//!
//! The crate knows nothing about tenants, calls or dialogs, and decides only whether a message can be carried. Every
//! queue and table has a limit, a refusal when it is full, and a counter.
//!
//! Start reading at [`sip::SipTransport`] and [`rtp::Engine`].

pub mod clock;
pub mod dns;
pub mod dscp;
pub mod http;
pub mod outside;
pub mod redirect;
pub mod rtp;
pub mod sip;
pub mod smtp;
mod system_ca;
pub mod tls_client;
pub mod websocket;
