import { Badge } from "@mantine/core";
import { useGet, useTenant } from "../api";
import { t } from "../i18n";

/** The number of unread messages in the user's conversations. */
export default function UnreadBadge() {
  const { data } = useGet("/v1/tenants/{tenant}/chat", { path: { tenant: useTenant() } });
  if (!data?.unread) return null;
  return (
    <Badge size="sm" variant="filled" tt="none">
      {t("{unread} new", { unread: data.unread })}
    </Badge>
  );
}
