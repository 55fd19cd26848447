import { SIP_PASSWORD, TANDEM_URL, choose, expect, test, unique } from "../fixtures";
import { placeCall, startCarrier } from "../support/sipPeers.ts";

test("an administrator finds the call with a media fault", async ({ page, api, makeTenant, logIn }) => {
  const [tenant, trunk, number] = [await makeTenant(), unique("carrier"), `+3545${String(Math.random()).slice(2, 8)}`];
  const carrier = await startCarrier("488 Not Acceptable Here");
  await api.put(`/v1/trunks/${trunk}`, { proxy: carrier.proxy, prefixes: [number] });
  const node = new URL(TANDEM_URL).hostname;
  const phone = { node, domain: `${tenant}.example.com`, number: "101", password: SIP_PASSWORD };
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/cdrs` });
  await placeCall(phone, "102");
  await placeCall(phone, number);
  carrier.stop();
  await api.delete(`/v1/trunks/${trunk}`);

  const [healthy, faulty] = [
    page.getByRole("row", { name: "Not registered" }),
    page.getByRole("row", { name: "Codec mismatch" }),
  ];
  await expect(faulty).toBeVisible();
  await expect(healthy).toBeVisible();
  await choose(page, "Media fault", "Any fault");
  await expect(healthy).toBeHidden();
  await faulty.getByRole("link").first().click();
  const fault = page.getByRole("region", { name: "Media fault" });
  await expect(fault).toContainText("The callee's carrier rejected the offered codecs (");
  await expect(fault).toContainText("Enable G.711");
});
