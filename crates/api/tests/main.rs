//! The API's tests over HTTP. They are one binary, because each binary takes seconds to compile and link.
//!
//! Some of the API's limits apply to the whole process, so each test needs a process of its own, as nextest gives it.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, clippy::panic, reason = "tests")]

mod accounting;
mod adding_people;
mod backups;
mod bank;
mod call_handling;
mod certificates;
mod changes;
mod chat;
mod commerce;
mod conditional;
mod crm;
mod events;
mod feature_codes;
mod guards;
mod history;
mod hours;
mod http;
mod idempotency;
mod imports;
mod isolation;
mod ivr;
mod ledger;
mod limits;
mod line_tests;
mod lists;
mod logins;
mod mailboxes;
mod migration;
mod moves;
mod node;
mod objects;
mod password_links;
mod payments;
mod people;
mod provision;
mod provision_adapters;
mod quality_reports;
mod queue_reports;
mod reconciliation;
mod references;
mod removing_people;
mod reports;
mod resellers;
mod ring_groups;
mod search;
mod signup;
mod skipped;
mod speech;
mod staff;
mod tenant_archive;
mod tenant_tokens;
mod trash;
