// A carrier that sends each call back to the cluster, as the trunk test needs. It relays SIP, and leaves the SDP alone.

import { createSocket } from "node:dgram";
import { once } from "node:events";

/** A host that no other peer of the tests has, because a trunk's source address has one owner. */
export const LOOP_HOST = "127.0.0.97";
/** The start of the Call-ID of a call that the carrier has sent back. */
const BACK = "back-";

interface Peer {
  address: string;
  port: number;
}

const header = (message: string, name: string): string =>
  new RegExp(`^${name}: *(.*)`, "im").exec(message)?.[1] ?? "";
const otherCall = (id: string): string => (id.startsWith(BACK) ? id.slice(BACK.length) : BACK + id);

export async function startLoopCarrier(): Promise<{ proxy: string; stop: () => void }> {
  const socket = createSocket("udp4").bind(0, LOOP_HOST);
  await once(socket, "listening");
  const local = `${LOOP_HOST}:${socket.unref().address().port}`;
  /** By Call-ID: the node that has last sent an INVITE, and its Contact. */
  const dialogs = new Map<string, { node: Peer; contact: string }>();
  /** By the carrier's own Via: the node that has sent the request, and its Via. */
  const requests = new Map<string, { node: Peer; via: string }>();

  function relay(message: string, via: string, { address, port }: Peer): void {
    const relayed = message
      .replace(/^Via:.*/im, `Via: ${via}`)
      .replace(/^Call-ID:.*/im, `Call-ID: ${otherCall(header(message, "Call-ID"))}`)
      .replace(/^Contact:.*/im, `Contact: <sip:${local}>`);
    socket.send(relayed, port, address);
  }

  socket.on("message", (bytes, node) => {
    const message = bytes.toString();
    const [id, via] = [header(message, "Call-ID"), header(message, "Via")];
    const contact = /<(.*?)>/.exec(header(message, "Contact"))?.[1];
    if (contact) dialogs.set(id, { node, contact });
    const ownVia = `SIP/2.0/UDP ${local};branch=${/branch=([^;]+)/.exec(via)?.[1]}`;
    if (message.startsWith("SIP/2.0 ")) {
      const request = requests.get(ownVia);
      return request && relay(message, request.via, request.node);
    }
    requests.set(`${ownVia}.loop`, { node, via });
    const other = header(message, "To").includes(";tag=") ? dialogs.get(otherCall(id)) : undefined;
    const retarget = (uri: string): string => other?.contact ?? uri.replace(local, node.address);
    relay(message.replace(/sip:\S+/, retarget), `${ownVia}.loop`, other?.node ?? node);
  });
  return { proxy: `sip:${local}`, stop: () => socket.close() };
}
