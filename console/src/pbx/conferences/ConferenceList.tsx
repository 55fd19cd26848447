import { Presentation } from "lucide-react";
import { useTenant } from "../../api";
import { t } from "../../i18n";
import { DataTable, Page, formatPhone, tenantPath } from "../../kit";
import { labelOf } from "../../kit/names";
import { FeatureHint } from "../../shop/features";
import { numbersOf, useNumbers } from "../routing/numbers";
import { AddButton } from "../routing/RoutedPage";
import { CONFERENCE } from "./conference";

export default function ConferenceList() {
  const tenant = useTenant();
  const numbers = useNumbers().data;
  return (
    <Page
      title={t("Conferences")}
      description={t("Rooms in which several callers talk to each other.")}
      actions={<AddButton type={CONFERENCE} />}
    >
      <FeatureHint feature="room" subject={t("Conferences")} />
      <DataTable
        list="/v1/tenants/{tenant}/rooms"
        // The API omits `pages` unless it is true.
        query={{ filter: "pages:" }}
        label={t("Conferences")}
        rowKey={({ name }) => name}
        rowHref={({ name }) => tenantPath(tenant, "conferences", name)}
        search={t("Name")}
        csv={["name", "moderators", "members"]}
        columns={[
          { header: t("Name"), sort: "name", cell: labelOf },
          {
            header: t("Numbers"),
            cell: ({ name = "" }) => numbersOf(numbers, { room: name }).map(formatPhone).join(", "),
          },
          { header: t("Moderators"), secondary: true, cell: ({ moderators }) => moderators?.join(", ") },
          { header: t("Capacity"), sort: "members", align: "right", secondary: true, cell: ({ members }) => members },
        ]}
        empty={{
          icon: Presentation,
          title: t("No conferences yet"),
          description: t("A conference has a number that participants dial, and can ask for a PIN."),
        }}
      />
    </Page>
  );
}
