//! Derives the [`traffic`] and [`quality`] reports, the call [`history`], the [`call_metrics`] and the alerts on
//! [`results`] from CDRs, and the reports on [`queues`] from the queue log.
//!
//! This crate decides what a CDR adds to which row. The archive in `tandem-cluster` stores and reads the rows. Start
//! reading at [`traffic`].

pub mod call_metrics;
pub mod endpoints;
pub mod history;
pub mod periods;
pub mod quality;
pub mod queues;
pub mod results;
pub mod traffic;
