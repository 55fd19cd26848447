import { Button } from "@mantine/core";
import { Users } from "lucide-react";
import { useState } from "react";
import { useTenant } from "../../api";
import { t } from "../../i18n";
import { DataTable, Page, ROLE_LABELS, StatusBadge, tenantPath } from "../../kit";
import { May } from "../../kit/rights";
import { PeopleButtons } from "../people/PeopleButtons";
import { InviteDialog } from "./InviteDialog";
import { ROLES } from "./user";

export default function UserList() {
  const tenant = useTenant();
  const [isInviting, setInviting] = useState(false);
  const add = (
    <>
      <May to="PUT /v1/tenants/{tenant}/users/{key}">
        <Button variant="default" onClick={() => setInviting(true)}>
          {t("Invite user")}
        </Button>
      </May>
      <PeopleButtons />
    </>
  );
  return (
    <Page title={t("Users")} description={t("The people who log in to this console.")} actions={add}>
      <DataTable
        list="/v1/tenants/{tenant}/users"
        label={t("Users")}
        rowKey={({ email }) => email}
        rowHref={({ email }) => tenantPath(tenant, "users", email)}
        search={t("Name or e-mail")}
        filters={[
          { field: "role", label: t("Role"), options: ROLES.map(([value]) => ({ value, label: ROLE_LABELS[value] })) },
        ]}
        csv={["email", "name", "role", "extension"]}
        columns={[
          {
            header: t("E-mail address"),
            sort: "email",
            cell: ({ email, unconfirmed }) => (unconfirmed ? t("{email} (unconfirmed)", { email }) : email),
          },
          { header: t("Name"), sort: "name", cell: ({ name }) => name },
          { header: t("Role"), sort: "role", cell: ({ role = "user" }) => ROLE_LABELS[role] },
          { header: t("Extension"), sort: "extension", secondary: true, cell: ({ extension }) => extension },
          {
            header: t("Two-factor"),
            secondary: true,
            cell: ({ second_factors }) =>
              second_factors ? <StatusBadge tone="good">{t("On")}</StatusBadge> : <StatusBadge>{t("Off")}</StatusBadge>,
          },
        ]}
        empty={{
          icon: Users,
          title: t("No users yet"),
          description: t("Invite people to use the browser phone, or to manage the phone system."),
        }}
      />
      {isInviting && <InviteDialog onClose={() => setInviting(false)} />}
    </Page>
  );
}
