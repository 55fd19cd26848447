//! The conversation between a node and its loader: one request, and one answer with the maps or a reason.

use std::io::{IoSlice, IoSliceMut, Read, Write};
use std::mem::MaybeUninit;
use std::net::{Ipv4Addr, Ipv6Addr};
use std::ops::RangeInclusive;
use std::os::fd::BorrowedFd;
use std::os::unix::net::UnixStream;

use rustix::net::{
    RecvAncillaryBuffer, RecvAncillaryMessage, RecvFlags, ReturnFlags, SendAncillaryBuffer,
    SendAncillaryMessage, SendFlags, recvmsg, sendmsg,
};

use crate::{Maps, Unavailable};

/// Changes with the request or the layout of a map. After an upgrade, a node may meet a newer loader.
const VERSION: u8 = 1;
const LOWEST_PORT: u16 = 1024;
const ANSWER_MAX: usize = 512;

/// The RTP sockets of a node.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Request {
    pub ports: RangeInclusive<u16>,
    /// The address of the IPv4 sockets, which may be unspecified.
    pub ipv4: Option<Ipv4Addr>,
    pub ipv6: Option<Ipv6Addr>,
    /// Whether the loopback interface gets the programs too.
    pub has_loopback: bool,
}

/// No socket has these addresses.
pub(crate) const NO_IPV4: Ipv4Addr = Ipv4Addr::BROADCAST;
pub(crate) const NO_IPV6: Ipv6Addr = Ipv6Addr::from_bits(u128::MAX);

impl Request {
    /// Asks the loader at the other end for its maps. The programs stay attached while the connection is open.
    pub fn ask(&self, mut loader: &UnixStream) -> Result<Maps, Unavailable> {
        let request: [&[u8]; 5] = [
            &[VERSION, self.has_loopback.into()],
            &self.ports.start().to_be_bytes(),
            &self.ports.end().to_be_bytes(),
            &self.ipv4.unwrap_or(NO_IPV4).octets(),
            &self.ipv6.unwrap_or(NO_IPV6).octets(),
        ];
        loader.write_all(&request.concat()).map_err(Unavailable::of("cannot write to the loader"))?;
        let (mut text, mut space) =
            ([0; ANSWER_MAX], [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(2))]);
        let mut control = RecvAncillaryBuffer::new(&mut space);
        let answer =
            recvmsg(loader, &mut [IoSliceMut::new(&mut text)], &mut control, RecvFlags::CMSG_CLOEXEC)
                .map_err(Unavailable::of("the loader does not answer"))?;
        if let Some(RecvAncillaryMessage::ScmRights(mut maps)) = control.drain().next()
            && let (Some(grants), Some(revoked)) = (maps.next(), maps.next())
        {
            return Maps::open(grants, revoked, self.first_slot());
        }
        Err(Unavailable(match text.get(..answer.bytes).unwrap_or_default() {
            _ if answer.flags.contains(ReturnFlags::CTRUNC) => {
                "this process may not receive the maps".to_owned()
            }
            [] => "the loader has ended without an answer".to_owned(),
            reason => String::from_utf8_lossy(reason).into_owned(),
        }))
    }

    pub(crate) fn read(mut node: &UnixStream) -> Result<Request, Unavailable> {
        let mut octets = [0; 26];
        node.read_exact(&mut octets).map_err(Unavailable::of("cannot read the request"))?;
        let [version, has_loopback, first_high, first_low, last_high, last_low, a, b, c, d, ipv6 @ ..] =
            octets;
        let ports = u16::from_be_bytes([first_high, first_low])..=u16::from_be_bytes([last_high, last_low]);
        if version != VERSION {
            return Err(Unavailable("the loader is of another release than the node".to_owned()));
        }
        if ports.is_empty() || *ports.start() < LOWEST_PORT {
            return Err(Unavailable(format!("{ports:?} is no range of RTP ports")));
        }
        let ipv4 = Some(Ipv4Addr::new(a, b, c, d)).filter(|address| *address != NO_IPV4);
        let ipv6 = Some(Ipv6Addr::from(ipv6)).filter(|address| *address != NO_IPV6);
        Ok(Request { ports, ipv4, ipv6, has_loopback: has_loopback != 0 })
    }

    /// Half of the first port. A map has a slot for each even port from there.
    pub(crate) fn first_slot(&self) -> u32 {
        u32::from(*self.ports.start()) / 2
    }

    pub(crate) fn slots(&self) -> u32 {
        u32::from(*self.ports.end()) / 2 - self.first_slot() + 1
    }
}

/// Sends the maps, or else the reason why there are none.
pub(crate) fn answer(
    node: &UnixStream,
    maps: Result<[BorrowedFd<'_>; 2], &Unavailable>,
) -> std::io::Result<()> {
    let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(2))];
    let mut control = SendAncillaryBuffer::new(&mut space);
    let text = match &maps {
        Ok(maps) => {
            control.push(SendAncillaryMessage::ScmRights(maps));
            "ok"
        }
        Err(Unavailable(reason)) => reason,
    };
    sendmsg(node, &[IoSlice::new(text.as_bytes())], &mut control, SendFlags::NOSIGNAL)?;
    Ok(())
}
