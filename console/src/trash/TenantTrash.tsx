import { api, useSession, useTenant } from "../api";
import { DataTable, Page } from "../kit";
import { columns, empty } from "./columns";

export default function TenantTrash() {
  const tenant = useTenant();
  const isOperator = useSession().role === "operator";
  const actions = {
    restore: (id: number, skip_conflicts: boolean) =>
      api.post("/v1/tenants/{tenant}/trash/{id}/restore", { path: { tenant, id }, query: { skip_conflicts } }),
    purge: (id: number) => api.delete("/v1/tenants/{tenant}/trash/{id}", { path: { tenant, id } }),
  };
  return (
    <Page title="Trash" description="Restore an extension, a call flow or another item within 14 days of its deletion.">
      <DataTable
        list="/v1/tenants/{tenant}/trash"
        label="Deleted items"
        search="Name or type"
        rowKey={({ id }) => String(id)}
        columns={columns(actions, isOperator)}
        empty={empty}
      />
    </Page>
  );
}
