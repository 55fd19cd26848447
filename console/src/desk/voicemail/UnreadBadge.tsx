import { Badge } from "@mantine/core";
import type { ReactElement } from "react";
import { useGet, useSession, useTenant } from "../../api";
import { t } from "../../i18n";

/** The number of new messages in the user's own and shared mailboxes. */
export default function UnreadBadge(): ReactElement | null {
  const session = useSession();
  const tenant = useTenant();
  const extension = session.tenant === tenant ? session.phone?.extension : undefined;
  const query = { filter: `readers:${extension},heard:false`, limit: 1 };
  const { data } = useGet("/v1/tenants/{tenant}/messages", { path: { tenant }, query, enabled: Boolean(extension) });
  if (!extension || !data?.total) return null;
  return (
    <Badge size="sm" variant="filled" tt="none">
      {t("{total} new", { total: data.total })}
    </Badge>
  );
}
