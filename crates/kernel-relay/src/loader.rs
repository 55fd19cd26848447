//! The loader: attaches the programs for one node, hands it the maps, and detaches them when its connection ends.
//!
//! It needs `CAP_BPF` and `CAP_NET_ADMIN`, and reads no packet.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::net::IpAddr;
use std::os::fd::{AsFd, BorrowedFd};
use std::os::unix::net::UnixStream;

use aya::maps::Map;
use aya::programs::tc::{NlOptions, SchedClassifierLink, TcAttachOptions, TcHandle, qdisc_add_clsact};
use aya::programs::{Link, LinkOrder, ProgramError, SchedClassifier, TcAttachType};
use aya::util::KernelVersion;
use aya::{Ebpf, EbpfLoader, VerifierLogLevel};
use pnet_datalink::NetworkInterface;

use crate::request::{self, NO_IPV4, NO_IPV6};
use crate::{Request, Unavailable};

static OBJECT: &[u8] = aya::include_bytes_aligned!(concat!(env!("OUT_DIR"), "/relay.o"));
/// The priority of the clsact filters. The operator's own filters, which tc numbers downwards from 49152, come first.
const PRIORITY: u16 = 50_000;

/// How the programs are attached to an interface.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Hook {
    /// A link, which ends with its process. Linux has it since 6.6.
    Tcx,
    /// A filter of the clsact qdisc. If the loader is killed, the filter stays, and forwards nothing once its grants
    /// have expired. The node's next loader replaces it.
    Clsact,
}

impl Hook {
    pub fn of_this_kernel() -> Hook {
        let has_tcx = KernelVersion::current().is_ok_and(|version| version >= KernelVersion::new(6, 6, 0));
        if has_tcx { Hook::Tcx } else { Hook::Clsact }
    }
}

/// Serves the node at the other end, until it closes the connection. The node is told of any other failure.
pub fn serve(mut node: &UnixStream, hook: Hook) -> std::io::Result<()> {
    let programs = Request::read(node).and_then(|request| attach(&request, hook));
    let missing = Unavailable("the programs lack their maps".to_owned());
    request::answer(node, programs.as_ref().and_then(|programs| maps(programs).ok_or(&missing)))?;
    if programs.is_ok() {
        std::io::copy(&mut node, &mut std::io::sink())?;
    }
    Ok(())
}

fn maps(programs: &Ebpf) -> Option<[BorrowedFd<'_>; 2]> {
    let file = |name| match programs.map(name)? {
        Map::Array(data) => Some(data.fd().as_fd()),
        _ => None,
    };
    Some([file("grants")?, file("revoked")?])
}

/// Dropping the result detaches the programs.
fn attach(request: &Request, hook: Hook) -> Result<Ebpf, Unavailable> {
    if OBJECT.is_empty() {
        return Err(Unavailable("this program was built without clang".to_owned()));
    }
    let interfaces: Vec<_> =
        pnet_datalink::interfaces().into_iter().filter(|one| carries(request, one)).collect();
    if interfaces.is_empty() {
        return Err(Unavailable("no Ethernet interface has an address for RTP".to_owned()));
    }
    let (ipv4, ipv6) = (request.ipv4.unwrap_or(NO_IPV4).octets(), request.ipv6.unwrap_or(NO_IPV6).octets());
    let mut programs = EbpfLoader::new()
        .btf(None)
        .verifier_log_level(VerifierLogLevel::DISABLE)
        .override_global("first_slot", &request.first_slot(), true)
        .override_global("local_ipv4", &ipv4, true)
        .override_global("local_ipv6", &ipv6, true)
        .map_max_entries("grants", request.slots())
        .map_max_entries("revoked", request.slots())
        .map_max_entries("paths", request.slots())
        .load(OBJECT)
        .map_err(Unavailable::of("the kernel refuses the maps"))?;
    for (name, side) in [("observe", TcAttachType::Egress), ("forward", TcAttachType::Ingress)] {
        let program = programs.program_mut(name).ok_or(ProgramError::UnexpectedProgramType);
        let program: &mut SchedClassifier =
            program.and_then(TryInto::try_into).map_err(Unavailable::of("a program is missing"))?;
        program.load().map_err(Unavailable::of("the kernel refuses the programs"))?;
        for interface in &interfaces {
            let options = prepare(request, hook, &interface.name, side);
            program
                .attach_with_options(&interface.name, side, options)
                .map_err(Unavailable::of("cannot attach the programs"))?;
        }
    }
    Ok(programs)
}

/// Whether an interface may carry the node's RTP, and has Ethernet headers. A port of a bridge or bond has no address.
fn carries(request: &Request, interface: &NetworkInterface) -> bool {
    if interface.is_loopback() {
        return request.has_loopback;
    }
    let is_public = |address: IpAddr| !address.is_loopback();
    let has_address = interface.ips.iter().any(|network| match network.ip() {
        IpAddr::V4(_) => request.ipv4.is_some_and(|own| is_public(own.into())),
        IpAddr::V6(address) => {
            request.ipv6.is_some_and(|own| is_public(own.into())) && !address.is_unicast_link_local()
        }
    });
    // Linux gives tunnels without an Ethernet header no broadcast address.
    has_address && interface.is_broadcast() && interface.mac.is_some_and(|mac| !mac.is_zero())
}

/// For clsact, adds the qdisc and removes the filter that a killed loader of this node has left.
fn prepare(request: &Request, hook: Hook, interface: &str, side: TcAttachType) -> TcAttachOptions {
    if hook == Hook::Tcx {
        return TcAttachOptions::TcxOrder(LinkOrder::last());
    }
    let mut hasher = DefaultHasher::new();
    request.hash(&mut hasher);
    let handle = TcHandle::from(hasher.finish() as u32 | 1);
    // Both fail if there is nothing to do.
    let _ = qdisc_add_clsact(interface);
    let _ = SchedClassifierLink::attached(interface, side, PRIORITY, handle, None).map(Link::detach);
    TcAttachOptions::Netlink(NlOptions { priority: PRIORITY, handle, classid: None })
}
