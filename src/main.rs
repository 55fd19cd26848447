//! The `tandem` binary: the command line, the configuration file, node startup and shutdown, and the demo.
//!
//! It has no call logic. It assembles a node from the other crates, and most other commands call a node's HTTP API.
//! Start reading at `cli`, then `node` and `demo`.

mod cli;
mod client;
mod commands;
mod config;
mod demo;
mod failure;
mod metric_catalogue;
mod node;
mod output;
#[cfg(test)]
mod reference;
#[cfg(test)]
mod testing;
mod text_file;
mod version;

use std::process::ExitCode;

use clap::Parser;

use crate::cli::Cli;

/// With glibc's allocator, a call costs a sixth more CPU time.
#[cfg(not(feature = "faults"))]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

#[cfg(feature = "faults")]
#[global_allocator]
static ALLOCATOR: stats_alloc::StatsAlloc<mimalloc::MiMalloc> =
    stats_alloc::StatsAlloc::new(mimalloc::MiMalloc);

fn main() -> ExitCode {
    let cli = Cli::parse();
    match commands::run(cli) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            output::print_error(&failure::describe(&error));
            ExitCode::from(failure::exit_code(&error))
        }
    }
}
