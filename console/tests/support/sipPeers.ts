// A minimal SIP phone and carrier over UDP, so that the tests of call records have real calls to look at.

import { createHash, randomUUID } from "node:crypto";
import { createSocket, type Socket } from "node:dgram";
import { on, once } from "node:events";

const LOOPBACK = "127.0.0.1";
const SIP_PORT = 5060;

const md5 = (text: string) => createHash("md5").update(text).digest("hex");
const headerLines = (message: string, names: string) => message.match(new RegExp(`^(?:${names}):.*`, "gim")) ?? [];

async function bind(): Promise<Socket> {
  const socket = createSocket("udp4").bind(0, LOOPBACK);
  await once(socket, "listening");
  return socket.unref();
}

function sdp(media: Socket): string {
  const session = ["v=0", `o=- 1 1 IN IP4 ${LOOPBACK}`, "s=-", `c=IN IP4 ${LOOPBACK}`, "t=0 0"];
  return [...session, `m=audio ${media.address().port} RTP/AVP 8`, ""].join("\r\n");
}

/** Sends PCMA to the address in a message's SDP, until the returned function is called. */
function sendAudio(media: Socket, message: string) {
  const [host, port] = [/^c=IN IP4 (\S+)/m.exec(message)?.[1], Number(/^m=audio (\d+)/m.exec(message)?.[1])];
  let sequence = 0;
  const timer = setInterval(() => {
    const packet = Buffer.alloc(172, 0x55).fill(Buffer.from([0x80, 8]), 0, 2);
    packet.writeUInt16BE(++sequence % 65_536, 2);
    packet.writeUInt32BE(sequence * 160, 4);
    media.send(packet, port, host);
  }, 20).unref();
  return () => clearInterval(timer);
}

/** A carrier that responds to every INVITE with `status`, such as "503 No circuit" or "200 OK". */
export async function startCarrier(status: string): Promise<{ proxy: string; invites: string[]; stop: () => void }> {
  const invites: string[] = [];
  const [socket, media] = [await bind(), await bind()];
  const proxy = `sip:${LOOPBACK}:${socket.address().port}`;
  socket.on("message", (bytes, peer) => {
    const request = bytes.toString();
    if (request.startsWith("ACK ")) return;
    const isInvite = request.startsWith("INVITE ");
    if (isInvite) invites.push(request);
    const body = isInvite && status.startsWith("200") ? sdp(media) : "";
    const lines = [
      `SIP/2.0 ${isInvite ? status : "200 OK"}`,
      ...headerLines(request, "Via|From|Call-ID|CSeq"),
      `${headerLines(request, "To")[0]?.replace(/;tag=.*/, "")};tag=carrier`,
      ...(body ? [`Contact: <${proxy}>`, "Content-Type: application/sdp"] : []),
    ];
    socket.send([...lines, `Content-Length: ${body.length}`, "", body].join("\r\n"), peer.port, peer.address);
  });
  return { proxy, invites, stop: () => [socket, media].forEach((one) => one.close()) };
}

export interface Phone {
  /** The IP address of a node. */
  node: string;
  domain: string;
  number: string;
  password: string;
}

function authorization({ number, domain, password }: Phone, uri: string, challenge: string): string {
  const offer = headerLines(challenge, "(?:Proxy|WWW)-Authenticate").find((line) => !line.includes("SHA-256")) ?? "";
  const nonce = /nonce="([^"]*)"/.exec(offer)?.[1];
  const response = md5(`${md5(`${number}:${domain}:${password}`)}:${nonce}:00000001:test:auth:${md5(`INVITE:${uri}`)}`);
  return (
    `${offer.startsWith("Proxy") ? "Proxy-" : ""}Authorization: Digest username="${number}", realm="${domain}", ` +
    `nonce="${nonce}", uri="${uri}", response="${response}", algorithm=MD5, qop=auth, nc=00000001, cnonce="test"`
  );
}

/** Places a call and returns its final SIP status. An answered call sends audio until the switch ends it. */
export async function placeCall(phone: Phone, dialled: string): Promise<number> {
  const [socket, media] = [await bind(), await bind()];
  const responses = on(socket, "message");
  const [id, uri, local] = [randomUUID(), `sip:${dialled}@${phone.domain}`, `${LOOPBACK}:${socket.address().port}`];
  const send = (method: string, sequence: number, headers: string[], body = "") => {
    const lines = [
      `${method} ${uri} SIP/2.0`,
      `Via: SIP/2.0/UDP ${local};branch=z9hG4bK-${id}-${sequence};rport`,
      "Max-Forwards: 70",
      `From: <sip:${phone.number}@${phone.domain}>;tag=phone`,
      `Call-ID: ${id}`,
      `CSeq: ${sequence} ${method}`,
      `Contact: <sip:${phone.number}@${local}>`,
    ];
    const message = [...lines, ...headers, `Content-Length: ${body.length}`, "", body].join("\r\n");
    return new Promise((sent) => socket.send(message, SIP_PORT, phone.node, sent));
  };
  const invite = async (sequence: number, headers: string[]): Promise<string> => {
    await send("INVITE", sequence, [`To: <${uri}>`, "Content-Type: application/sdp", ...headers], sdp(media));
    for (;;) {
      const response = String((await responses.next()).value?.[0]);
      if (response.startsWith("SIP/2.0 1") || !response.includes(`CSeq: ${sequence} INVITE`)) continue;
      await send("ACK", sequence, headerLines(response, "To"));
      return response;
    }
  };
  const close = () => [socket, media].forEach((one) => one.close());
  const response = await invite(2, [authorization(phone, uri, await invite(1, []))]);
  const status = Number(response.split(" ")[1]);
  if (status === 200) {
    const stopAudio = sendAudio(media, response);
    void (async () => {
      for await (const [request] of responses) if (String(request).startsWith("BYE ")) break;
      stopAudio();
      close();
    })();
  } else {
    close();
  }
  return status;
}
