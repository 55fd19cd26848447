// A company signs up in the demo's sandbox shop. Its mail goes through a real SMTP server, and SIPp is the carrier.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, readFile, readdir } from "node:fs/promises";
import { type AddressInfo, connect, createServer } from "node:net";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { TANDEM_URL, test as base, expect, unique } from "../fixtures";
import { shot } from "../support/shot";
import { LOOPBACK, freePort, startSipp } from "./sipp";

const MAIL_SERVER = fileURLToPath(new URL("../../../tests/data/mail_server.py", import.meta.url));
const LIMIT_S = 60;

async function freeTcpPort(): Promise<number> {
  const server = createServer().listen(0, LOOPBACK);
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  await once(server.close(), "close");
  return port;
}

async function isListening(port: number): Promise<boolean> {
  const socket = connect(port, LOOPBACK);
  const isOpen = await once(socket, "connect").then(Boolean, () => false);
  socket.destroy();
  return isOpen;
}

/** The accepted mails as one text, without the quoted-printable encoding of ASCII. */
async function readMails(folder: string): Promise<string> {
  const names = (await readdir(folder)).filter((name) => name.endsWith(".eml"));
  const mails = await Promise.all(names.map((name) => readFile(join(folder, name), "utf8")));
  return mails.join("\n").replaceAll("=\r\n", "").replaceAll("=3D", "=");
}

const test = base.extend<{ mails: () => Promise<string>; callFromOutside: (number: string) => Promise<void> }>({
  mails: async ({ api }, provide, { outputDir }) => {
    const [folder, port] = [join(outputDir, "mails"), await freeTcpPort()];
    await mkdir(folder, { recursive: true });
    const server = spawn("/usr/bin/python3", [MAIL_SERVER, `${port}`, folder], { stdio: "ignore" });
    // Relays are tried in name order, so this one comes before the sandbox's.
    const relay = `/v1/mail-relays/${unique("a")}`;
    try {
      await expect.poll(() => isListening(port)).toBe(true);
      await api.put(relay, { server: `smtp://${LOOPBACK}:${port}`, from: "service@provider.example" });
      await provide(() => readMails(folder));
      await api.delete(relay);
    } finally {
      server.kill("SIGKILL");
    }
  },
  callFromOutside: async ({ api }, provide) => {
    const [trunk, port] = [`/v1/trunks/${unique("inbound")}`, await freePort()];
    await api.put(trunk, { proxy: `sip:${LOOPBACK}:${port}`, from: [LOOPBACK] });
    let caller: Awaited<ReturnType<typeof startSipp>> | undefined;
    await provide(async (number) => {
      caller = await startSipp(port, ["-sn", "uac", "-m", "1", "-s", number, new URL(TANDEM_URL).hostname]);
    });
    caller?.kill("SIGKILL");
    await api.delete(trunk);
  },
});

test("a company goes from /signup to a ringing phone", async ({ page, mails, callFromOutside }) => {
  const [company, started] = [unique("baker"), performance.now()];
  const press = (name: string | RegExp) => page.getByRole("button", { name }).click();
  const fill = (name: string, text: string) => page.getByRole("textbox", { name }).fill(text);
  await page.goto("/");
  await page.getByRole("link", { name: "Sign up" }).click();
  await page.getByRole("radio", { name: /Team/ }).click();
  await press("Continue");

  await page.getByLabel("Search numbers").fill("+44 20 7946 01");
  const offer = page.getByRole("radio", { name: /\+44 20 7946 01/ }).first();
  await offer.click();
  const [number = ""] = /\+44 20 7946 \d{4}/.exec(await offer.innerText()) ?? [];
  await expect(page.getByRole("region", { name: "Your order" })).toContainText("Due today£37.50");
  await press("Continue");

  await fill("Your name", "Ann Baker");
  await fill("E-mail address", `ann@${company}.example`);
  await fill("Legal name", company);
  await fill("Street", "2 Main Street");
  await fill("City", "London");
  await expect(page.getByRole("combobox", { name: "Country" })).toHaveValue("United Kingdom");
  await press("Send confirmation link");
  await expect(page.getByRole("heading", { name: "Check your e-mail" })).toBeVisible();

  const [link = ""] = /\/signup#confirm=\S+/.exec(await mails()) ?? [];
  await page.goto(link);
  await page.getByLabel(/^Password/).fill("a-long-one-please");
  await press("Continue to payment");

  // The customer leaves the payment page once, and resumes the payment.
  await press("Cancel");
  await expect(page.getByText("Finish your payment")).toBeVisible();
  await press("Pay £37.50");
  await page.getByRole("button", { name: "Pay", exact: true }).click();

  await expect(page.getByText("Your phone is ready")).toBeVisible();
  await expect(page.getByRole("main")).toContainText(number);
  await callFromOutside(number.replaceAll(" ", ""));
  await expect(page.getByRole("button", { name: "Phone: Incoming call" })).toBeVisible();

  const seconds = (performance.now() - started) / 1000;
  process.stdout.write(`From /signup to a ringing phone: ${seconds.toFixed(1)} s\n`);
  if (process.env.TANDEM_EXACT_TIMING === "1") expect(seconds).toBeLessThan(LIMIT_S);
  // `tests/end-to-end` looks for this line.
  else process.stdout.write("the time limits have slack\n");
  await expect.poll(mails).toContain("Subject: Payment of GBP 37.50 received");

  await test.step("a mailbox's unconfirmed address gets a link", async () => {
    const [note, address] = [page.getByRole("note"), `office@${company}.example`];
    await page.goto(`/t/${company}/mailboxes/~new`);
    await page
      .getByRole("combobox", { name: "E-mail addresses" })
      .pressSequentially(`ann@${company}.example\n${address}\n`);
    await expect(note.getByText("is not confirmed yet")).toHaveText([`${address} is not confirmed yet.`]);
    await shot(page, "probation");
    await note.getByRole("button", { name: "Send link" }).press("Enter");
    await page.getByRole("dialog").getByRole("button", { name: "Send link" }).click();
    await expect(page.getByText("Link sent")).toBeVisible();
    await expect.poll(mails).toContain(address);
  });
});
