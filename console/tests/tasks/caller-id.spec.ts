import { expect, phoneText, unique } from "../fixtures.ts";
import { startCarrier } from "../support/sipPeers.ts";
import { test } from "../support/softphone.ts";

const [MAIN, SALES, CUSTOMER] = ["+3545550100", "+3545550101", "+3545550199"];

test("the keypad presents the chosen caller ID, and the recent calls name the contact", async ({ office, api }) => {
  const [at, carrier] = [`/v1/tenants/${office.tenant}`, await startCarrier("486 Busy Here")];
  await api.put(`/v1/trunks/${unique("carrier")}`, { proxy: carrier.proxy, prefixes: [CUSTOMER] });
  for (const did of [MAIN, SALES]) await api.put(`${at}/numbers/${did}`, { to: { extension: "102" } });
  await api.put(`${at}/feature-codes`, { caller_ids: { "1": MAIN, "2": SALES } });
  await api.put(`${at}/contacts/dana`, { name: "Dana Reyes", numbers: [{ number: CUSTOMER }] });
  const ann = await office.phoneOf("101", { page: "start" });
  await ann.open();
  const choice = ann.panel.getByLabel("Caller ID");
  await choice.selectOption({ label: phoneText(SALES) });
  await ann.dial(CUSTOMER);
  await expect.poll(() => carrier.invites.join()).toContain(SALES.slice(1));
  await expect(ann.panel.getByRole("button", { name: "Redial" })).toHaveAttribute("title", `Call ${CUSTOMER} again`);
  await expect(choice).toHaveValue("*652*");
  await expect(ann.page.getByRole("region", { name: "Recent calls" })).toContainText("Dana Reyes");
  carrier.stop();
});
