import type { Schemas } from "../../api";
import { t } from "../../i18n";
import { MultiPickerField } from "../../kit";
import { adapterOf, isDect } from "./models";

type Device = Schemas["Device"];

function describe(phone: Device): string {
  const ports = adapterOf(phone)?.ports;
  if (ports === 1) return t("This adapter has only one port.");
  if (ports)
    return t("Port 1 has the extension above. These get the other ports in order, up to port {ports}.", { ports });
  if (!isDect(phone)) return t("The phone also rings for these extensions, and can call as each of them.");
  const handsets = t("Handset 1 has the extension above, and handsets 2, 3 and so on have these.");
  if (phone.vendor !== "gigaset") return handsets;
  return `${handsets} ${t("Register each handset with its number as the PIN: 0001, 0002 and so on.")}`;
}

/** The `lines` of the surrounding form: a desk phone's line keys, a DECT base's handsets or an adapter's ports. */
export function Lines({ phone }: { phone: Device }) {
  if (adapterOf(phone)?.ports === 1 && !phone.lines?.length) return null;
  return <MultiPickerField name="lines" kind="extension" label={t("Further lines")} description={describe(phone)} />;
}
