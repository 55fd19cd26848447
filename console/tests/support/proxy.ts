// A reverse proxy in front of the cluster's first node, which a test can make fail.

import { type Socket, connect, createServer } from "node:net";
import { TANDEM_URL } from "./environment.ts";

const node = new URL(TANDEM_URL);
const BAD_GATEWAY = "HTTP/1.1 502 Bad Gateway\r\ncontent-type: text/html\r\nconnection: close\r\n\r\nBad Gateway";

/** `silent` accepts connections and never answers, like a firewall that drops packets. */
type Mode = "forward" | "502" | "silent";

export class ReverseProxy {
  /** The method and path of each request that has arrived. */
  readonly requests: string[] = [];
  private readonly sockets = new Set<Socket>();
  private readonly server = createServer((client) => this.serve(client));

  constructor(
    host: string,
    port: number,
    private mode: Mode,
  ) {
    this.server.listen(port, host);
  }

  /** Also drops all connections, as when the node behind the proxy dies. */
  switchTo(mode: Mode) {
    this.mode = mode;
    this.requests.length = 0;
    for (const socket of this.sockets) socket.destroy();
  }

  close() {
    this.switchTo("silent");
    return new Promise((resolve) => this.server.close(resolve));
  }

  private serve(client: Socket) {
    this.sockets.add(client);
    client.on("close", () => this.sockets.delete(client)).on("error", () => {});
    client.on("data", (data) => this.requests.push(...(/^[A-Z]+ \/\S*/.exec(data.toString("latin1")) ?? [])));
    if (this.mode === "502") client.once("data", () => client.end(BAD_GATEWAY));
    if (this.mode !== "forward") return;
    const upstream = connect(Number(node.port), node.hostname).on("error", () => client.destroy());
    client.on("close", () => upstream.destroy());
    client.pipe(upstream).pipe(client);
  }
}
