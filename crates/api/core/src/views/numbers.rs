//! DIDs: the inventory, porting and emergency settings.

pub mod emergency;
pub mod inventory;
pub mod port;
