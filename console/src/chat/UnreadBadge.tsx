import { Badge } from "@mantine/core";
import { useGet, useTenant } from "../api";

/** The number of unread messages in the user's conversations. */
export default function UnreadBadge() {
  const { data } = useGet("/v1/tenants/{tenant}/chat", { path: { tenant: useTenant() } });
  if (!data?.unread) return null;
  return (
    <Badge size="sm" variant="filled" tt="none">
      {data.unread} new
    </Badge>
  );
}
