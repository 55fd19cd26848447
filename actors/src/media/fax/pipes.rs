//! The messages between the node and `tandem-fax`; `fax/terminal.c` describes them.

use std::io;

use tandem_media::external::{Samples, T38};
use tandem_media::processor::FRAME;
use tandem_media::udptl;
use tokio::io::{AsyncReadExt, AsyncWriteExt, BufReader, BufWriter};
use tokio::process::{ChildStdin, ChildStdout};

use super::frames::{Datagram, Frame, Frames};
use super::turn::Turn;

const AUDIO: u8 = b'S';
const TICK: u8 = b'T';
const PACKET: u8 = b'P';
const DELIVERED: u16 = 1;
const NEGOTIATED: u16 = 2;
/// The process adds the number of received pages to this.
const RECEIVED: u16 = 256;
/// The maximum number of copies sent of one datagram.
const COPIES_MAX: u16 = 3;

/// The standard input and output of a fax process. Closing them signals the end of the call.
pub(super) struct Pipes {
    input: BufWriter<ChildStdin>,
    output: BufReader<ChildStdout>,
    sender: udptl::Sender,
    receiver: udptl::Receiver,
    /// Whether the fax used T.38 at any point.
    pub(super) had_t38: bool,
    /// The page count of a fax whose PDF is complete, until [`Pipes::exchange`] has returned it.
    received_pages: Option<u32>,
}

impl Pipes {
    pub(super) fn new(input: ChildStdin, output: ChildStdout) -> Pipes {
        let (input, output) = (BufWriter::new(input), BufReader::new(output));
        let (sender, receiver) = Default::default();
        Pipes { input, output, sender, receiver, had_t38: false, received_pages: None }
    }

    /// Passes every queued frame to the process, and queues its responses. Fails if the process has exited.
    ///
    /// Stops early and returns the page count when a received fax is complete. The next call makes the process confirm
    /// that fax to its sender.
    pub(super) async fn exchange(&mut self, wire: &Frames) -> io::Result<Option<u32>> {
        while let Some(frame) = wire.inbound.pop() {
            match frame {
                Frame::Audio(inbound) => self.exchange_audio(wire, &inbound).await?,
                Frame::Tick(agreed) => self.tick(wire, agreed).await?,
            }
            if self.received_pages.is_some() {
                break;
            }
        }
        Ok(self.received_pages.take())
    }

    /// Shows the queued frames to `turn`, and keeps them from the process.
    pub(super) fn skip(&mut self, wire: &Frames, turn: &mut Turn) {
        while let Some(frame) = wire.inbound.pop() {
            match frame {
                Frame::Audio(inbound) => turn.on_audio(&inbound),
                Frame::Tick(_) => turn.on_tick(),
            }
        }
        for datagram in (0..wire.datagrams_in.len()).map_while(|_| wire.datagrams_in.pop()) {
            for (_, packet) in self.receiver.take(datagram.octets()) {
                turn.on_packet(packet);
            }
        }
    }

    async fn exchange_audio(&mut self, wire: &Frames, inbound: &Samples) -> io::Result<()> {
        self.write(AUDIO, 0, inbound.map(i16::to_ne_bytes).as_flattened()).await?;
        let (_, _, octets) = self.read(wire).await?;
        let outbound: [[u8; 2]; FRAME] = octets.as_chunks().0.try_into().map_err(io::Error::other)?;
        wire.outbound.force_push(outbound.map(i16::from_ne_bytes));
        Ok(())
    }

    async fn tick(&mut self, wire: &Frames, agreed: T38) -> io::Result<()> {
        self.had_t38 = true;
        self.write(TICK, agreed.bit_rate, &[]).await?;
        // Read only what is queued now: a flood must not stall the fax's clock.
        for datagram in (0..wire.datagrams_in.len()).map_while(|_| wire.datagrams_in.pop()) {
            for (sequence, packet) in self.receiver.take(datagram.octets()) {
                self.write(PACKET, sequence, packet).await?;
            }
        }
        while let (PACKET, copies, packet) = self.read(wire).await? {
            let datagram = self.sender.wrap(&packet, agreed.datagram_max.into());
            (0..copies.clamp(1, COPIES_MAX)).for_each(|_| Datagram::put(&wire.datagrams_out, &datagram));
        }
        Ok(())
    }

    async fn write(&mut self, kind: u8, number: u16, body: &[u8]) -> io::Result<()> {
        self.input.write_u8(kind).await?;
        self.input.write_u16(number).await?;
        self.input.write_u16(body.len().try_into().map_err(io::Error::other)?).await?;
        self.input.write_all(body).await
    }

    async fn read(&mut self, wire: &Frames) -> io::Result<(u8, u16, Vec<u8>)> {
        self.input.flush().await?;
        let (kind, number) = (self.output.read_u8().await?, self.output.read_u16().await?);
        let mut body = vec![0; self.output.read_u16().await?.into()];
        self.output.read_exact(&mut body).await?;
        match (kind, number) {
            (AUDIO | TICK, DELIVERED) => wire.delivered.notify_one(),
            (AUDIO, NEGOTIATED) => wire.negotiated.notify_one(),
            (AUDIO | TICK, RECEIVED..) => self.received_pages = Some(u32::from(number - RECEIVED)),
            _ => {}
        }
        Ok((kind, number, body))
    }
}
