import { Presentation } from "lucide-react";
import { useTenant } from "../../api";
import { DataTable, Page, tenantPath } from "../../kit";
import { FeatureHint } from "../../shop/features";
import { numbersOf, useNumbers } from "../routing/numbers";
import { AddButton } from "../routing/RoutedPage";
import { CONFERENCE } from "./conference";

export default function ConferenceList() {
  const tenant = useTenant();
  const numbers = useNumbers().data;
  return (
    <Page
      title="Conferences"
      description="Conference rooms and paging groups."
      actions={<AddButton type={CONFERENCE} />}
    >
      <FeatureHint feature="room" subject="Conferences" />
      <DataTable
        list="/v1/tenants/{tenant}/rooms"
        label="Conferences"
        rowKey={({ name }) => name}
        rowHref={({ name }) => tenantPath(tenant, "conferences", name)}
        search="Name"
        csv={["name", "moderators", "members", "pages"]}
        columns={[
          { header: "Name", sort: "name", cell: ({ name }) => name },
          { header: "Numbers", cell: ({ name = "" }) => numbersOf(numbers, { room: name }).join(", ") },
          { header: "Type", cell: ({ pages }) => (pages ? "Paging group" : "Conference") },
          { header: "Moderators", secondary: true, cell: ({ moderators }) => moderators?.join(", ") },
          { header: "Capacity", sort: "members", align: "right", secondary: true, cell: ({ members }) => members },
        ]}
        empty={{
          icon: Presentation,
          title: "No conferences yet",
          description: "A conference has a number that participants dial, and can ask for a PIN.",
        }}
      />
    </Page>
  );
}
