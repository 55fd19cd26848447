import { tenantOfPath } from "../api/session";
import { t } from "../i18n";
import { fetchNames } from "../kit/names";
import { toast } from "../kit/toast";

/** Shows the warnings in the header of a write's response. */
export async function showWarnings(header: string): Promise<void> {
  const tenant = tenantOfPath(location.pathname);
  const [messages, names] = await Promise.all([
    import("../i18n/server/messages").catch(() => undefined),
    tenant ? fetchNames(tenant) : (_: string, key: string) => key,
  ]);
  toast.warning(t("Warning: {detail}", { detail: messages?.warningsText(header, names) ?? header }));
}
