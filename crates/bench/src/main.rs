//! The benchmarks of `make bench` that link Tandem's libraries. They are one program, because each link of those takes
//! minutes. Each module names its arguments.

mod age;
mod commits;
mod etcd_commits;
mod failover;
mod reconciliation;
mod reports;
mod sessions;
mod storage;
mod streams;
mod support;

/// The allocator of a node.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

const USAGE: &str =
    "usage: tandem-bench age|commits|etcd_commits|failover|reconciliation|reports|sessions|storage|streams";

/// The arguments after the benchmark's name.
fn arguments() -> impl Iterator<Item = String> {
    std::env::args().skip(2)
}

fn main() -> Result<(), support::Failed> {
    match std::env::args().nth(1).ok_or(USAGE)?.as_str() {
        "age" => age::main()?,
        "commits" => commits::main()?,
        "etcd_commits" => etcd_commits::main()?,
        "failover" => failover::main()?,
        "reconciliation" => reconciliation::main()?,
        "reports" => reports::main(),
        "sessions" => sessions::main(),
        "storage" => storage::main()?,
        "streams" => streams::main(),
        _ => return Err(USAGE.into()),
    }
    Ok(())
}
