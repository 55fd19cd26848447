import { api } from "../api";
import { Page } from "../kit";
import { TrashTable } from "./TrashTable";

const actions = {
  restore: (id: number, skip_conflicts: boolean) =>
    api.post("/v1/trash/{id}/restore", { path: { id }, query: { skip_conflicts } }),
  purge: (id: number) => api.delete("/v1/trash/{id}", { path: { id } }),
};

export default function AllTrash() {
  return (
    <Page title="All deleted items" description="Restore a tenant or any resource that was deleted recently.">
      <TrashTable url="/v1/trash" actions={actions} showsTenant />
    </Page>
  );
}
