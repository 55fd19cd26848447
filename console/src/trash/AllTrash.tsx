import { api } from "../api";
import { DataTable, Page } from "../kit";
import { columns, empty } from "./columns";

const actions = {
  restore: (id: number, skip_conflicts: boolean) =>
    api.post("/v1/trash/{id}/restore", { path: { id }, query: { skip_conflicts } }),
  purge: (id: number) => api.delete("/v1/trash/{id}", { path: { id } }),
};

export default function AllTrash() {
  return (
    <Page title="All deleted items" description="Restore a tenant or any resource within 14 days of its deletion.">
      <DataTable
        list="/v1/trash"
        label="Deleted items"
        search="Name, type or tenant"
        rowKey={({ id }) => String(id)}
        columns={[{ header: "Tenant", cell: (entry) => entry.tenant ?? "Provider" }, ...columns(actions)]}
        empty={empty}
      />
    </Page>
  );
}
