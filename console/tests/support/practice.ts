// A new customer's starting point: a tenant with only three DIDs, a carrier and a mail relay.

import { spawn } from "node:child_process";
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, readFileSync, readdirSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { test as base } from "../fixtures.ts";
import { api, unique } from "./cluster.ts";
import { type Account, SipAgent } from "./sipAgent.ts";

const MAIL_SERVER = fileURLToPath(new URL("../../../tests/data/mail_server.py", import.meta.url));
export const ZONE = "Europe/London";

export interface Practice {
  tenant: string;
  dids: Record<"main" | "patients" | "leeds", string>;
  carrier: SipAgent;
  /** Starts a phone, and registers it. */
  plugIn: (account: Account) => Promise<SipAgent>;
  /** The e-mails that this address has got. */
  mailsTo: (address: string) => string[];
}

async function freeTcpPort(): Promise<number> {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  await once(server.close(), "close");
  return port;
}

export const test = base.extend<{ practice: Practice }>({
  // eslint-disable-next-line no-empty-pattern -- Playwright reads the dependencies from this pattern.
  practice: async ({}, provide, info) => {
    const [tenant, digits, folder] = [unique("dental"), randomInt(100_000, 1_000_000), info.outputPath("mails")];
    const dids = { main: `+44207${digits}0`, patients: `+44207${digits}1`, leeds: `+44113${digits}0` };
    const [carrier, port] = [await SipAgent.start(200), await freeTcpPort()];
    const agents = [carrier];
    mkdirSync(folder);
    const mailServer = spawn("/usr/bin/python3", [MAIL_SERVER, String(port), folder], { stdio: "ignore" });
    try {
      await api.put(`/v1/mail-relays/${tenant}`, { server: `smtp://127.0.0.1:${port}`, from: "pbx@provider.example" });
      await api.put(`/v1/trunks/${tenant}`, { proxy: `sip:${carrier.address}`, from: [carrier.host], prefixes: ["+"] });
      const british = { timezone: ZONE, dial_rules: { country: "44", national: "0" } };
      await api.put(`/v1/tenants/${tenant}`, { domain: `${tenant}.example.com`, ...british });
      // A DID needs a destination, so the tenant has the one extension that a sign-up makes.
      await api.put(`/v1/tenants/${tenant}/extensions/201`, { password: unique("plum-kettle") });
      for (const did of Object.values(dids)) {
        await api.put(`/v1/tenants/${tenant}/numbers/${did}`, { to: { extension: "201" } });
      }
      const plugIn = async (account: Account) => {
        const phone = await SipAgent.start(200 + agents.length, account);
        agents.push(phone);
        await phone.register();
        return phone;
      };
      const mailsTo = (address: string) =>
        readdirSync(folder)
          .filter((name) => name.endsWith(".eml"))
          .map((name) => readFileSync(join(folder, name), "utf8"))
          .filter((mail) => /^To: .*/m.exec(mail)?.[0].includes(address));
      await provide({ tenant, dids, carrier, plugIn, mailsTo });
      await api.delete(`/v1/trunks/${tenant}`);
      await api.delete(`/v1/mail-relays/${tenant}`);
    } finally {
      mailServer.kill();
      for (const agent of agents) agent.stop();
    }
  },
});
