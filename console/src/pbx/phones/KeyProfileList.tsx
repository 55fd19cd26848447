import { LayoutGrid, Plus } from "lucide-react";
import { useAll, useTenant } from "../../api";
import { t } from "../../i18n";
import { DataTable, LinkButton, Page, tenantPath } from "../../kit";
import { May } from "../../kit/rights";
import { NEW } from "../names";
import { KEY_PROFILES } from "./models";

export default function KeyProfileList() {
  const tenant = useTenant();
  const phones = useAll("/v1/tenants/{tenant}/devices", { path: { tenant } }).data;
  const add = (
    <May to="PUT /v1/tenants/{tenant}/key-profiles/{key}">
      <LinkButton href={tenantPath(tenant, "key-profiles", NEW)} leftSection={<Plus size={16} />}>
        {t("Add key profile")}
      </LinkButton>
    </May>
  );
  return (
    <Page title={t("Key profiles")} description={t("Keys that several desk phones share.")} actions={add}>
      <DataTable
        list={KEY_PROFILES}
        label={t("Key profiles")}
        rowKey={({ name }) => name}
        rowHref={({ name }) => tenantPath(tenant, "key-profiles", name)}
        columns={[
          { header: t("Name"), sort: "name", cell: ({ name, display_name }) => display_name || name },
          { header: t("Keys"), align: "right", cell: ({ keys = [] }) => keys.length },
          {
            header: t("Desk phones"),
            align: "right",
            cell: ({ name }) => phones?.filter(({ key_profile }) => key_profile === name).length,
          },
        ]}
        empty={{
          icon: LayoutGrid,
          title: t("No key profiles yet"),
          description: t("Set the keys once, and choose the profile on each phone's page."),
        }}
      />
    </Page>
  );
}
