import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { SIP_PASSWORD, type Schemas, TANDEM_URL, choose, expect, test as base, unique } from "../fixtures";
import { LOOPBACK, freePort, startSipp } from "./sipp";

/** No other test uses this currency or this prefix. */
const [CURRENCY, PREFIX] = ["NZD", "+6499902"];

const test = base.extend<{ name: string }>({
  // A customer, a trunk and one answered call. The call costs the provider 0.20, and the customer all 0.50 of credit.
  name: async ({ api, makeTenant }, provide) => {
    const [name, carrierPort, pbxPort] = [unique("kiwi"), await freePort(), await freePort()];
    const deck = (connect: string) => ({ currency: CURRENCY, rates: [{ prefix: PREFIX, per_minute: "0", connect }] });
    await api.put(`/v1/rate-decks/${name}-buy`, deck("0.20"));
    await api.put(`/v1/rate-decks/${name}-sell`, deck("0.50"));
    const proxy = `sip:${LOOPBACK}:${carrierPort}`;
    await api.put(`/v1/trunks/${name}`, { proxy, prefixes: [PREFIX], rate_deck: `${name}-buy` });
    await makeTenant({ name, currency: CURRENCY, account: { balance: "0.50", rate_deck: `${name}-sell` } });
    const pbx = { address: `${LOOPBACK}:${pbxPort}` };
    await api.put(`/v1/tenants/${name}/extensions/900`, { password: SIP_PASSWORD, pbx });
    const carrier = await startSipp(carrierPort, ["-sn", "uas", "-m", "1"]);
    try {
      const node = new URL(TANDEM_URL).hostname;
      const caller = await startSipp(pbxPort, ["-sn", "uac", "-m", "1", "-d", "1500", "-s", `${PREFIX}123`, node]);
      expect((await once(caller, "exit"))[0], "SIPp's exit code").toBe(0);
      const cdrs = () => api.get<{ items: Schemas["CdrView"][] }>(`/v1/tenants/${name}/cdrs`);
      await expect.poll(cdrs).toMatchObject({ items: [{ status: "answered", cost: "0.50" }] });
      await provide(name);
    } finally {
      carrier.kill("SIGKILL");
      await api.delete(`/v1/trunks/${name}`);
    }
  },
});

test("the dashboard shows a call's revenue and margin, and an alert leads to its cause", async ({
  page,
  api,
  logIn,
  name,
}) => {
  const { items } = await api.get<{ items: Schemas["TrafficView"][] }>("/v1/reports/traffic?by=destination");
  const total = items.find(({ key, currency }) => key === "+64" && currency === CURRENCY);
  const region = (name: string) => page.getByRole("region", { name, exact: true });
  const stat = (name: string) => page.getByRole("group", { name, exact: true });
  await api.post(`/v1/tenants/${name}/ledger`, { kind: "top_up", amount: "7.00", reason: "For the installation" });
  await api.post(`/v1/tenants/${name}/charges`, { amount: "7.00", text: "Installation" });
  const sales = await api.get<{ items: Schemas["SalesView"][] }>("/v1/reports/sales");
  const sold = sales.items.filter(({ currency }) => currency === CURRENCY).map((day) => Number(day.one_off));
  const revenue = sold.reduce((sum, amount) => sum + amount, Number(total?.revenue));
  expect(revenue).toBeGreaterThan(7);
  await logIn("operator");
  await expect(stat("Revenue")).toContainText(`NZ$${revenue.toFixed(2)}`);
  await expect(stat("Margin")).toContainText(`NZ$${total?.margin}`);
  await expect(page.getByRole("img", { name: "Calls per day" })).toBeVisible();
  await expect(region("Cluster").getByRole("group", { name: "Node n1" })).toContainText("Up");

  await region("Carriers").getByRole("link", { name: "Full report" }).click();
  await choose(page, "Customer", name);
  const rows = page.getByRole("table", { name: "Traffic by trunk" }).getByRole("row");
  await expect(rows).toHaveText([/ASR.*ACD/, new RegExp(`${name}1100%0:0.*0\\.50.*0\\.20.*0\\.30`)]);
  const download = page.waitForEvent("download");
  await page.getByRole("button", { name: "Export CSV" }).click();
  expect(await readFile(await (await download).path(), "utf8")).toMatch(new RegExp(`${name},.*0\\.30`));

  await page.getByRole("link", { name: "Dashboard" }).click();
  await region("Alerts")
    .getByRole("link", { name: /^All .*alerts/ })
    .click();
  await page.getByRole("row", { name }).getByRole("link", { name: "Low balance" }).click();
  await expect(page).toHaveURL(new RegExp(`/t/${name}`));
});

test("an alert of an unknown kind is listed, and a failing integration leads to its page", async ({ page, logIn }) => {
  const items = [
    { kind: "fan_stopped", subject: "n1", message: "Run `tandem doctor`.", runbook: "fans" },
    { kind: "integration_failing", tenant: "acme", resource: "webhook", subject: "crm", message: "It fails." },
  ].map((alert) => ({ severity: "warning", ...alert }));
  await page.route("**/v1/alerts*", (route) => route.fulfill({ json: { items } }));
  await logIn("operator", { path: "/alerts" });
  const link = (name: string) => page.getByRole("link", { name });
  await expect(link("Fan stopped")).toHaveAttribute("href", "/cluster");
  await expect(page.getByRole("row", { name: "Fan stopped" })).toContainText("Run tandem doctor.tandem runbook fans");
  await expect(link("Integration failing")).toHaveAttribute("href", "/t/acme/webhooks/crm");
});
