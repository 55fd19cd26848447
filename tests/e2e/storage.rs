//! Durability and consistency: acknowledged writes survive process and disk failures, and all nodes agree on them.

mod avalanche;
mod backup;
mod damage;
mod disks;
mod drill;
mod kill;
mod linearizability;
mod move_data;
