//! Validates `[shares]`, and fills in its defaults.

use std::num::NonZeroU16;

use tandem_api::{PoolSizes, Sizes};

use super::file::{Pool, SharesTable};

const KIB_PER_MIB: u32 = 1024;

/// How a node divides its own capacity among tenants.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct NodeShares {
    pub(crate) call_reserve_percent: u8,
    pub(crate) pools: PoolSizes,
}

/// The offending key and the reason.
type Wrong = (String, &'static str);

impl SharesTable {
    pub(super) fn complete(self) -> Result<NodeShares, Wrong> {
        let call_reserve_percent = self.call_reserve_percent.unwrap_or(10);
        if call_reserve_percent > 50 {
            return Err(("shares.call_reserve_percent".to_owned(), "must be from 0 to 50"));
        }
        let usual = PoolSizes::default();
        let pools = PoolSizes {
            body_memory: sizes("body_memory", self.body_memory, KIB_PER_MIB)?.unwrap_or(usual.body_memory),
            large_json: sizes("large_json", self.large_json, 1)?.unwrap_or(usual.large_json),
            list_pages: sizes("list_pages", self.list_pages, 1)?.unwrap_or(usual.list_pages),
            list_searches: sizes("list_searches", self.list_searches, 1)?.unwrap_or(usual.list_searches),
            workers: sizes("workers", self.workers, 1)?.unwrap_or(usual.workers),
            speech: sizes("speech", self.speech, 1)?.unwrap_or(usual.speech),
            suppliers: sizes("suppliers", self.suppliers, 1)?.unwrap_or(usual.suppliers),
            personal_data: sizes("personal_data", self.personal_data, 1)?.unwrap_or(usual.personal_data),
        };
        Ok(NodeShares { call_reserve_percent, pools })
    }
}

fn sizes(name: &str, pool: Option<Pool>, unit: u32) -> Result<Option<Sizes>, Wrong> {
    let Some(Pool { each_tenant, all_tenants, operators }) = pool else { return Ok(None) };
    if each_tenant > all_tenants {
        return Err((format!("shares.{name}.each_tenant"), "must be at most all_tenants"));
    }
    let scaled = |size: NonZeroU16| u32::from(size.get()) * unit;
    Ok(Some(Sizes {
        each_tenant: scaled(each_tenant),
        all_tenants: scaled(all_tenants),
        operators: scaled(operators),
    }))
}
