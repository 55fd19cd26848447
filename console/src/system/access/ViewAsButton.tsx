import { Button } from "@mantine/core";
import { Eye } from "lucide-react";
import { api, reloadAtLiveNode, useAllows, useSession } from "../../api";
import { startViewing } from "../../api/viewAs";
import { t } from "../../i18n";
import { useAction } from "../../kit";

const VIEW = "/v1/tenants/{tenant}/users/{key}/view";

export function ViewAsButton({ tenant, email }: { tenant: string; email: string }) {
  const session = useSession();
  const viewing = useAction(async () => {
    // After the reload, a refusal would only end the view.
    await api.get(VIEW, { path: { tenant, key: email } });
    startViewing(tenant, email);
    await reloadAtLiveNode(session, "/");
  });
  if (!useAllows(`GET ${VIEW}`)) return null;
  return (
    <Button variant="default" leftSection={<Eye size={16} />} loading={viewing.isPending} onClick={() => viewing.run()}>
      {t("View as this user")}
    </Button>
  );
}
