//! `tandem-phones`: the command line of the load generator. Each command prints its result as one line of JSON.

use clap::{Args, Parser, Subcommand, ValueEnum};
use rustls::pki_types::{CertificateDer, pem::PemObject as _};
use std::io::Write as _;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::num::{NonZeroU32, NonZeroUsize};
use std::path::PathBuf;
use std::time::{Duration, Instant};
use tandem_test_phones::digest::Algorithm;
use tandem_test_phones::register::Phones;
use tandem_test_phones::{calls, measure, provider, register};

#[derive(Parser)]
#[command(
    name = "tandem-phones",
    version,
    about = "SIP load generator: registers, places calls, and measures the server's load"
)]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Register many phones at a fixed rate
    #[command(
        after_help = "Example: tandem-phones register --target 127.0.0.1:5060 --domain acme.example --first 1000 \
            --count 500"
    )]
    Register(RegisterArgs),
    /// Place calls between registered phones
    #[command(
        after_help = "Example: tandem-phones calls --target 127.0.0.1:5060 --callee-target 127.0.0.2:5060 --domain \
            acme.example \
                            --first 1000 --count 100 --calls 100 --plateau --rtp --hold 30"
    )]
    Calls(CallArgs),
    /// Run the phones of many tenants: registrations, subscriptions and calls with RTP
    ///
    /// Prints one line of JSON per second. A line on standard input holds the active calls and resets the audio
    /// statistics. The end of the input ends the calls, and prints the totals. tests/bench/provider/run.py creates the
    /// tenants.
    Provider(ProviderArgs),
    /// Measure the CPU time and memory of process trees over an interval
    #[command(after_help = "Example: tandem-phones measure --pid 4711 --seconds 10")]
    Measure(MeasureArgs),
}

#[derive(Args)]
struct PhoneArgs {
    /// Local address of the phones
    #[arg(long, default_value = "127.0.0.1:0")]
    local: SocketAddrV4,
    /// SIP server; repeat the flag to spread the phones over several
    #[arg(long, required = true)]
    target: Vec<SocketAddrV4>,
    /// Digest realm and domain of the addresses of record
    #[arg(long)]
    domain: String,
    /// Number of the first phone
    #[arg(long, default_value_t = 1000)]
    first: u64,
    /// Number of phones (for `calls`, of pairs)
    #[arg(long, default_value_t = 100)]
    count: usize,
    /// Environment variable that holds the password of all phones
    #[arg(long, default_value = "PHONES_PASSWORD")]
    password_env: String,
    /// Digest algorithm; `first` answers the first supported challenge
    #[arg(long, value_enum, default_value_t = Hash::First)]
    algorithm: Hash,
    /// Root of a process tree to measure; may be repeated
    #[arg(long = "pid")]
    pids: Vec<u32>,
}

#[derive(Clone, Copy, ValueEnum)]
enum Hash {
    First,
    Md5,
    Sha256,
}

#[derive(Args)]
struct RegisterArgs {
    #[command(flatten)]
    phones: PhoneArgs,
    /// REGISTERs per second
    #[arg(long, default_value_t = 100.0)]
    rate: f64,
    /// Number of measured rounds; every phone registers once per round
    #[arg(long, default_value_t = 1)]
    rounds: u32,
    /// Create new bindings in each round, instead of refreshing those of an unmeasured first round
    #[arg(long)]
    fresh: bool,
    /// Start with a registration avalanche: all phones register at once and retry until they succeed, honouring
    /// Retry-After
    #[arg(long)]
    avalanche: bool,
    /// Time limit of the avalanche, in seconds
    #[arg(long, default_value_t = 300)]
    patience: u64,
    /// Reuse the last nonce instead of waiting for a challenge
    #[arg(long)]
    keep_nonce: bool,
    /// Unregister at the end
    #[arg(long)]
    unregister: bool,
    /// Requested Expires, in seconds
    #[arg(long, default_value_t = 3600)]
    expires: u32,
}

#[derive(Args)]
struct CallArgs {
    #[command(flatten)]
    phones: PhoneArgs,
    /// SIP server of the called phones; may be repeated. Default: the same as --target
    #[arg(long)]
    callee_target: Vec<SocketAddrV4>,
    /// Number of the first called phone. Default: the number after the last caller's
    #[arg(long)]
    callee_first: Option<u64>,
    /// Total number of calls (with --plateau: concurrent calls)
    #[arg(long, default_value_t = 100)]
    calls: usize,
    /// New calls per second
    #[arg(long, default_value_t = 20.0)]
    rate: f64,
    /// Duration of each call, or of the plateau, in seconds
    #[arg(long, default_value_t = 5.0)]
    hold: f64,
    /// Set up all calls, hold them while measuring, then end them all
    #[arg(long)]
    plateau: bool,
    /// End the plateau early, when standard input ends
    #[arg(long, requires = "plateau")]
    until_eof: bool,
    /// Send and receive RTP
    #[arg(long)]
    rtp: bool,
    /// Callers use WebRTC: ICE and DTLS-SRTP (requires --rtp)
    #[arg(long, requires = "rtp")]
    browsers: bool,
    /// First RTP port of the phones
    #[arg(long, default_value_t = 30_000)]
    rtp_port: u16,
    /// Ring time before the called phone answers, in milliseconds
    #[arg(long, default_value_t = 0)]
    ring_ms: u64,
    /// Side that sends BYE; `both` alternates
    #[arg(long, value_enum, default_value_t = HangupSideArg::Both)]
    ends: HangupSideArg,
    /// Do not register the called phones: they are already registered at --local
    #[arg(long)]
    no_register: bool,
    /// Timeout for a final response, in seconds
    #[arg(long, default_value_t = 32.0)]
    patience: f64,
}

#[derive(Clone, Copy, ValueEnum)]
enum HangupSideArg {
    Caller,
    Callee,
    Both,
}

#[derive(Args)]
struct ProviderArgs {
    /// Local address of the calls; the phones that take no calls use another port
    #[arg(long)]
    local: SocketAddrV4,
    /// SIP server; repeat the flag to spread the tenants over several. The first gets all calls
    #[arg(long, required = true)]
    target: Vec<SocketAddrV4>,
    /// Number of tenants, with the domains t0.example and up
    #[arg(long, default_value = "1000")]
    tenants: NonZeroUsize,
    /// Phones of each tenant, with the numbers 1000 and up
    #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u16).range(2..))]
    phones: u16,
    /// Subscriptions of each phone, at most --phones: one for MWI, and the others for BLF of the next extensions
    #[arg(long, default_value_t = 3)]
    subscriptions: u16,
    /// Concurrent calls; a tenant has at most one
    #[arg(long, default_value = "100")]
    calls: NonZeroUsize,
    /// Every second tenant dials +1555 and its index. A trunk must send those calls to --local, which answers them
    #[arg(long)]
    paid: bool,
    /// Duration of each call, in seconds
    #[arg(long, default_value_t = 60)]
    hold: u64,
    /// First REGISTERs and SUBSCRIBEs per second
    #[arg(long, default_value = "1000")]
    rate: NonZeroU32,
    /// Place no calls until the first line on standard input
    #[arg(long)]
    wait: bool,
    /// Environment variable that holds the password of all phones
    #[arg(long, default_value = "PHONES_PASSWORD")]
    password_env: String,
    #[command(flatten)]
    tls: TlsArgs,
}

#[derive(Args)]
struct TlsArgs {
    /// Number of phones that use TLS: the tenants' last extensions, but never 1000 or 1001
    #[arg(long, default_value_t = 0, requires = "tls_ca")]
    tls_phones: usize,
    /// PEM file with the trust anchors of the servers' certificates, which must name the --target addresses
    #[arg(long)]
    tls_ca: Option<PathBuf>,
    /// TLS port of the servers
    #[arg(long, default_value_t = 5061)]
    tls_port: u16,
    /// Local address of TLS connections; repeat the flag to spread them over several. Default: that of --local
    #[arg(long)]
    tls_source: Vec<Ipv4Addr>,
    /// Phones of a tenant that share one TLS connection
    #[arg(long, default_value = "1")]
    phones_per_connection: NonZeroUsize,
}

#[derive(Args)]
struct MeasureArgs {
    /// Root of a process tree to measure; may be repeated
    #[arg(long = "pid", required = true)]
    pids: Vec<u32>,
    /// Length of the interval, in seconds
    #[arg(long, default_value_t = 10.0)]
    seconds: f64,
}

impl PhoneArgs {
    fn phones(&self) -> Phones {
        Phones {
            local: self.local,
            targets: self.target.clone(),
            domain: self.domain.clone(),
            first: self.first,
            count: self.count,
            password: std::env::var(&self.password_env).unwrap_or_default(),
            algorithm: match self.algorithm {
                Hash::First => Algorithm::First,
                Hash::Md5 => Algorithm::Md5,
                Hash::Sha256 => Algorithm::Sha256,
            },
        }
    }
}

fn main() -> std::io::Result<()> {
    let result = match Cli::parse().command {
        Command::Register(args) => register::run(&register::Options {
            phones: args.phones.phones(),
            rate: args.rate,
            rounds: args.rounds,
            fresh: args.fresh,
            avalanche: args.avalanche.then_some(Duration::from_secs(args.patience)),
            keep_nonce: args.keep_nonce,
            unregister: args.unregister,
            expires: args.expires,
            pids: args.phones.pids,
        })?,
        Command::Calls(args) if args.until_eof => {
            let reader = std::thread::spawn(|| std::io::copy(&mut std::io::stdin(), &mut std::io::sink()));
            calls::run_until_stopped(&call_options(&args), &|| reader.is_finished())?
        }
        Command::Calls(args) => calls::run(&call_options(&args))?,
        Command::Provider(args) => provider::run(&provider_options(args)?)?,
        Command::Measure(args) => run_measure(&args),
    };
    writeln!(std::io::stdout(), "{result}")
}

fn call_options(args: &CallArgs) -> calls::Options {
    let callers = args.phones.phones();
    let mut callees = callers.clone();
    callees.first = args.callee_first.unwrap_or(callers.first + callers.count as u64);
    if !args.callee_target.is_empty() {
        callees.targets.clone_from(&args.callee_target);
    }
    if callees.local.port() == 0 {
        callees.local.set_port(5099);
    }
    calls::Options {
        prefix: String::new(),
        callers,
        callees,
        calls: args.calls,
        rate: args.rate,
        hold: Duration::from_secs_f64(args.hold),
        plateau: args.plateau,
        rtp: args.rtp,
        browsers: args.browsers,
        rtp_port: args.rtp_port,
        ring: Duration::from_millis(args.ring_ms),
        hangup_side: match args.ends {
            HangupSideArg::Caller => calls::HangupSide::Caller,
            HangupSideArg::Callee => calls::HangupSide::Callee,
            HangupSideArg::Both => calls::HangupSide::Both,
        },
        register: !args.no_register,
        pids: args.phones.pids.clone(),
        timeout: Duration::from_secs_f64(args.patience),
        monitor: None,
    }
}

fn tls_options(args: TlsArgs) -> std::io::Result<Option<provider::TlsOptions>> {
    let Some(file) = &args.tls_ca else { return Ok(None) };
    let anchors = CertificateDer::pem_file_iter(file).and_then(Iterator::collect);
    Ok(Some(provider::TlsOptions {
        phones: args.tls_phones,
        phones_per_connection: args.phones_per_connection.get(),
        port: args.tls_port,
        sources: args.tls_source,
        anchors: anchors.map_err(|error| std::io::Error::other(format!("{}: {error}", file.display())))?,
    }))
}

fn provider_options(args: ProviderArgs) -> std::io::Result<provider::Options> {
    Ok(provider::Options {
        tls: tls_options(args.tls)?,
        local: args.local,
        targets: args.target,
        tenants: args.tenants.get(),
        phones: usize::from(args.phones),
        subscriptions: usize::from(args.subscriptions.min(args.phones)),
        calls: args.calls.min(args.tenants).get(),
        paid: args.paid,
        hold: Duration::from_secs(args.hold),
        rate: args.rate.get(),
        wait: args.wait,
        password: std::env::var(&args.password_env).unwrap_or_default(),
    })
}

fn run_measure(args: &MeasureArgs) -> serde_json::Value {
    let (start, began) = (measure::usage(&args.pids), Instant::now());
    std::thread::sleep(Duration::from_secs_f64(args.seconds));
    let end = measure::usage(&args.pids);
    serde_json::json!({
        "tool": "measure", "seconds": began.elapsed().as_secs_f64(),
        "cpu_s": end.cpu_s - start.cpu_s, "rss_kb_before": start.rss_kb, "rss_kb_after": end.rss_kb,
    })
}
