// Adds a delivery of handsets from a pasted list.

import { ApiError, type Schemas, api, errorText } from "../../api";
import { FormDialog, SelectField, TextAreaField, formatMac, plural, toast, useForm } from "../../kit";
import { macKey } from "../../pbx/phones/models";

const PATH = "/v1/handsets/{key}";

function parse(list = "") {
  const lines = list.split("\n").map((text, index) => ({ text: text.trim(), line: index + 1 }));
  return lines
    .filter(({ text }) => text !== "")
    .map(({ text, line }) => {
      const [mac = "", ...serials] = text.split(/[\s,;]+/).filter(Boolean);
      return { text, line, mac: macKey(mac), serials };
    });
}

function listError(list?: string): string | undefined {
  const seen = new Set<string>();
  for (const { line, mac, serials } of parse(list)) {
    if (!/^[\da-f]{12}$/.test(mac)) return `Line ${line} does not start with a MAC address of 12 hexadecimal digits.`;
    if (serials.length > 1) return `Line ${line} has more than a MAC address and a serial number.`;
    if (seen.has(mac)) return `Line ${line} repeats ${formatMac(mac)}.`;
    seen.add(mac);
  }
}

/** Adds each handset, and returns the lines that were refused. */
async function addAll(rows: ReturnType<typeof parse>, product?: string) {
  const refused: { text: string; why: string }[] = [];
  for (const { text, mac, serials } of rows) {
    await api
      .create(PATH, { path: { key: mac }, body: { product, serial: serials[0] } }, "mac")
      .catch((error: unknown) => refused.push({ text, why: errorText(error, formatMac(mac)) }));
  }
  return refused;
}

export function AddHandsets({ products, onClose }: { products: Schemas["Product"][]; onClose: () => void }) {
  const form = useForm<{ product?: string; list?: string }>({
    initial: { product: products.length === 1 ? products[0]?.name : undefined },
    validate: ({ list }) => ({ list: listError(list) }),
    onSubmit: async ({ product, list }): Promise<void> => {
      const rows = parse(list);
      const refused = await addAll(rows, product);
      if (refused.length < rows.length) toast.success(`${plural(rows.length - refused.length, "handset")} added`);
      if (!refused[0]) return;
      form.set("list", refused.map(({ text }) => text).join("\n"));
      throw new ApiError(422, `The handsets that remain in the list were not added. ${refused[0].why}`, "list");
    },
    onSuccess: onClose,
  });
  const count = parse(form.values.list).length;
  const options = products.map(({ name = "", title }) => ({ value: name, label: title || name }));
  return (
    <FormDialog
      form={form}
      size="lg"
      title="Add handsets"
      submitLabel={count ? `Add ${plural(count, "handset")}` : "Add"}
      onClose={onClose}
    >
      <SelectField name="product" label="Product" options={options} required />
      <TextAreaField
        name="list"
        label="MAC addresses and serial numbers"
        placeholder={"00:15:65:AA:BB:01  8146119120001234\n00:15:65:AA:BB:02  8146119120001235"}
        description="One handset per line, as in two columns of a spreadsheet. Redirect services need the serial."
        required
      />
    </FormDialog>
  );
}
