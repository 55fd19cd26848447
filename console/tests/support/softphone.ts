// Users with a browser phone, for tests that need real calls.

import type { Locator, Page } from "@playwright/test";
import type { Role } from "../../src/api/types.ts";
import { type Schemas, test as base, expect } from "../fixtures.ts";
import { SIP_PASSWORD, api, makeTenant } from "./cluster.ts";

export class Softphone {
  readonly panel: Locator;

  constructor(readonly page: Page) {
    this.panel = page.getByRole("region", { name: "Phone", exact: true });
  }

  /** Waits for the status in the header. */
  async shows(status: string): Promise<void> {
    await expect(this.page.getByRole("button", { name: `Phone: ${status}`, exact: true })).toBeVisible();
  }

  async open(): Promise<void> {
    if (!(await this.panel.isVisible())) await this.page.getByRole("button", { name: /^Phone: / }).click();
  }

  async press(name: string): Promise<void> {
    await this.panel.getByRole("button", { name, exact: true }).click();
  }

  async dial(number: string): Promise<void> {
    await this.open();
    await this.panel.getByRole("textbox", { name: "Number" }).fill(number);
    await this.press("Call");
  }

  async answer(): Promise<void> {
    await this.press("Answer");
    await this.shows("Connected");
  }
}

interface Office {
  /** A tenant with the extensions 101 (Ann), 102 (Ben) and 103 (Cy). */
  tenant: string;
  /** Logs a user in, in a browser of its own, and waits until the phone is registered. */
  phoneOf: (extension: string, options?: { role?: Role; page?: string }) => Promise<Softphone>;
  /** The two parties of each answered call, such as `101 103`. */
  connected: () => Promise<string[]>;
}

export const test = base.extend<{ office: Office }>({
  office: async ({ browser, logIn }, provide) => {
    const tenant = await makeTenant();
    await api.put(`/v1/tenants/${tenant}/extensions/103`, { name: "Cy", password: SIP_PASSWORD });
    const pages: Page[] = [];
    const calls = async () => (await api.get<Schemas["List_CallView"]>(`/v1/tenants/${tenant}/calls`)).items;
    await provide({
      tenant,
      phoneOf: async (extension, { role = "user", page: name = "voicemail" } = {}) => {
        const page = await browser.newPage();
        pages.push(page);
        await logIn(role, { tenant, extension, page, path: `/t/${tenant}/${name}` });
        const phone = new Softphone(page);
        await phone.shows("Ready");
        return phone;
      },
      connected: async () =>
        (await calls()).filter(({ state }) => state === "answered").map(({ from, to }) => [from, to].sort().join(" ")),
    });
    // Ending one call can end another, which then is no longer found.
    await Promise.allSettled((await calls()).map(({ id }) => api.delete(`/v1/calls/${id}`)));
    await Promise.all(pages.map((page) => page.close()));
  },
});
