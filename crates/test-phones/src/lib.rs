//! A SIP load generator: many phones in one process, for end-to-end tests and for benchmarks of Tandem and other
//! servers. The phones send and measure RTP, and read the CPU and memory use of a process tree from /proc.
//!
//! They have their own SIP stack, so that a bug in Tandem's cannot cancel out on both sides. They must work with any
//! SIP server. Start reading at `calls.rs`.

mod arrival;
pub mod calls;
pub mod carrier;
pub mod digest;
pub mod endpoint;
pub mod histogram;
pub mod lag;
pub mod leg;
pub mod measure;
pub mod media;
pub mod message;
pub mod monitor;
pub mod provider;
pub mod register;
pub mod signal;
pub mod voice_phone;
