import { api, apiUrl, useTenant } from "../api";
import { t } from "../i18n";
import { Page } from "../kit";
import { TrashTable } from "./TrashTable";

export default function TenantTrash() {
  const tenant = useTenant();
  const url = apiUrl("/v1/tenants/{tenant}/trash", { path: { tenant } });
  const actions = {
    restore: (id: number, skip_conflicts: boolean) =>
      api.post("/v1/tenants/{tenant}/trash/{id}/restore", { path: { tenant, id }, query: { skip_conflicts } }),
    purge: (id: number) => api.delete("/v1/tenants/{tenant}/trash/{id}", { path: { tenant, id } }),
  };
  return (
    <Page
      title={t("Trash")}
      description={t("Restore an extension, a call flow or another item that was deleted recently.")}
    >
      <TrashTable key={url} url={url} actions={actions} />
    </Page>
  );
}
