//! The cluster and its nodes: membership, health, backups, alerts and the audit log.

pub(crate) mod alert_log;
pub(crate) mod alerts;
pub(crate) mod audit;
pub(crate) mod backup;
pub(crate) mod certificates;
pub(crate) mod cluster;
pub(crate) mod cluster_time;
pub(crate) mod cluster_version;
pub(crate) mod drill;
pub(crate) mod health;
pub(crate) mod holidays;
pub(crate) mod members;
pub(crate) mod phone_failover;
pub(crate) mod salvage;
pub(crate) mod survival;
pub(crate) mod tasks;
pub(crate) mod trace;

use tandem_api_core::route_table::RouteTable;

pub(super) fn add_to(table: &mut RouteTable) {
    alert_log::add_to(table);
    phone_failover::add_to(table);
    alerts::add_to(table);
    audit::add_to(table);
    backup::add_to(table);
    certificates::add_to(table);
    cluster::add_to(table);
    cluster_time::add_to(table);
    cluster_version::add_to(table);
    drill::add_to(table);
    survival::add_to(table);
    health::add_to(table);
    members::add_to(table);
    salvage::add_to(table);
    tasks::add_to(table);
    trace::add_to(table);
}
