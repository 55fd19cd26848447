import { tenantOfPath } from "../api/session";
import type { Message } from "../api/types";
import { t } from "../i18n";
import { fetchNames } from "../kit/names";
import { toast } from "../kit/toast";

/** Shows the warnings in the header of a write's response. */
export async function showWarnings(warnings: Message[]): Promise<void> {
  const tenant = tenantOfPath(location.pathname);
  const [messages, names] = await Promise.all([
    import("../i18n/server/messages").catch(() => undefined),
    tenant ? fetchNames(tenant) : (_: string, key: string) => key,
  ]);
  const texts = warnings.map((warning) => messages?.warningText(warning, names) ?? warning.text);
  toast.warning(t("Warning: {detail}", { detail: texts.join(" ") }));
}
