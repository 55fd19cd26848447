import { Megaphone } from "lucide-react";
import type { ReactNode } from "react";
import { useTenant } from "../../api";
import { t } from "../../i18n";
import { DataTable, Page, StatusBadge, formatPhone, tenantPath } from "../../kit";
import { labelOf, useNames } from "../../kit/names";
import { FeatureHint } from "../../shop/features";
import { numbersOf, useNumbers } from "../routing/numbers";
import { AddButton } from "../routing/RoutedPage";
import { PAGING_GROUP } from "./pagingGroup";

export default function PagingList(): ReactNode {
  const tenant = useTenant();
  const names = useNames();
  const numbers = useNumbers().data;
  return (
    <Page
      title={PAGING_GROUP.title}
      description={t("Speak through several phones at once, ring bells, or play an emergency message.")}
      actions={<AddButton type={PAGING_GROUP} />}
    >
      <FeatureHint feature="room" subject={PAGING_GROUP.title} />
      <DataTable
        list="/v1/tenants/{tenant}/rooms"
        query={{ filter: "pages:true" }}
        label={PAGING_GROUP.title}
        rowKey={({ name }) => name}
        rowHref={({ name }) => tenantPath(tenant, PAGING_GROUP.page, name)}
        search={t("Name")}
        csv={["name", "calls", "moderators"]}
        columns={[
          { header: t("Name"), sort: "name", cell: labelOf },
          {
            header: t("Numbers"),
            cell: ({ name = "" }) => numbersOf(numbers, { room: name }).map(formatPhone).join(", "),
          },
          {
            header: t("Message"),
            cell: ({ plays, emergency }) => (
              <>
                {plays ? names("prompt", plays) : t("The caller's voice")}{" "}
                {emergency && <StatusBadge tone="bad">{t("Emergency page")}</StatusBadge>}
              </>
            ),
          },
          { header: t("Members"), secondary: true, cell: ({ calls }) => calls?.map(formatPhone).join(", ") },
        ]}
        empty={{
          icon: Megaphone,
          title: t("No paging groups yet"),
          description: t("The members' phones answer automatically, and hear only the caller."),
        }}
      />
    </Page>
  );
}
