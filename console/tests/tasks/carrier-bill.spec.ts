import { expect, test, unique } from "../fixtures";
import { LOOPBACK } from "./sipp";

/** Either column can have the called numbers. The trunk has carried no calls. */
const BILL = `Connect time,Anschluss,Nummer,Duration,Cost
2026-11-22 13:00:05,441614960000,442079460000,65,0.50
2026-11-22 13:10:00,441614960001,493012345678,120,1.25
`;

test("an operator finds the calls that only the carrier's bill has", async ({ page, api, logIn }) => {
  const trunk = unique("trunk");
  await api.put(`/v1/trunks/${trunk}`, { proxy: `sip:${LOOPBACK}:9` });
  try {
    await logIn("operator", { path: `/trunks/${trunk}` });
    await page.getByRole("link", { name: "Check a bill" }).click();
    const file = { name: "november.csv", mimeType: "text/csv", buffer: Buffer.from(BILL) };
    await page.locator("input[type=file]").setInputFiles(file);
    await page.getByRole("button", { name: "Compare" }).click();
    await expect(page.getByText("Use the setting “Called number”.")).toBeVisible();

    await page.getByRole("textbox", { name: "Called number" }).fill("Nummer");
    await page.getByRole("checkbox", { name: "Remember these settings" }).check();
    await page.getByRole("button", { name: "Compare" }).click();
    await expect(page.getByRole("group", { name: "Only at the carrier" })).toContainText("2");
    await expect(page.getByRole("group", { name: "Billed above the rates" })).toContainText("1.75");
    await expect(page.getByRole("table", { name: "Destinations" })).toContainText("+49");

    const saved = page.waitForEvent("download");
    await page.getByRole("button", { name: "Download CSV" }).click();
    expect((await saved).suggestedFilename()).toBe(`${trunk}-differences.csv`);

    await page.reload();
    await page.locator("input[type=file]").setInputFiles(file);
    await page.getByRole("button", { name: "Compare" }).click();
    await expect(page.getByText("The saved mapping applies")).toBeVisible();
  } finally {
    await api.delete(`/v1/trunks/${trunk}`);
  }
});
