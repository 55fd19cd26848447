// A reseller's customer with one item in each list, so that the lists have detail pages.

import { api, makeTenant, unique } from "./cluster.ts";

/** Puts the ten numbers that start with `block` on sale, and orders the first. */
async function sellNumber(tenant: string, block: string) {
  const [first, last] = [`${block}0`, `${block}9`];
  await api.put(`/v1/number-ranges/${tenant}`, { first, last, monthly_cost: "0.10", currency: "USD" });
  await api.put(`/v1/products/${tenant}`, { currency: "USD", setup: "2.00", monthly: "1.00", prefixes: [block] });
  await api.post(`/v1/tenants/${tenant}/orders`, { items: [{ number: first, to: { extension: "101" } }] });
}

export async function makeSampleTenant() {
  const name = unique("walk");
  const rates = [{ prefix: "+1", per_minute: "0.01" }];
  await api.put(`/v1/rate-decks/${name}`, { currency: "USD", rates });
  await api.put(`/v1/plans/${name}`, { currency: "USD", monthly: "10.00" });
  // Without prefixes, registration or pings, the trunk sends nothing.
  await api.put(`/v1/trunks/${name}`, { proxy: "sip:127.0.0.1" });
  const account = { rate_deck: name, balance: "25.00" };
  const reseller = await makeTenant({ account });
  const tenant = await makeTenant({ name, account, reseller, dial_rules: { country: "1" }, recording: {} });
  const digits = String(Number.parseInt(name.slice(-6), 16))
    .padStart(8, "0")
    .slice(-7);
  const resources = {
    "queues/support": { agents: ["101"] },
    "rooms/board": {},
    "rooms/hall": { pages: true, calls: ["102"] },
    "flows/front-desk": { start: "goodbye", steps: { goodbye: { hangup: {} } } },
    [`numbers/+1555${digits}`]: { to: { extension: "101" } },
    [`devices/001565${name.slice(-6)}`]: { vendor: "yealink", model: "t54w", extension: "101" },
  };
  for (const [path, body] of Object.entries(resources)) await api.put(`/v1/tenants/${tenant}/${path}`, body);
  await sellNumber(tenant, `+1556${digits.slice(1)}`);
  return { tenant, reseller };
}
