import { Button } from "@mantine/core";
import { UserPlus, Users } from "lucide-react";
import { useState } from "react";
import { useTenant } from "../../api";
import { DataTable, Page, ROLE_LABELS, StatusBadge, tenantPath } from "../../kit";
import { InviteDialog } from "./InviteDialog";
import { ROLES } from "./user";

export default function UserList() {
  const tenant = useTenant();
  const [isInviting, setInviting] = useState(false);
  const add = (
    <Button leftSection={<UserPlus size={16} />} onClick={() => setInviting(true)}>
      Invite user
    </Button>
  );
  return (
    <Page title="Users" description="The people who log in to this console." actions={add}>
      <DataTable
        list="/v1/tenants/{tenant}/users"
        label="Users"
        rowKey={({ email }) => email}
        rowHref={({ email }) => tenantPath(tenant, "users", email)}
        search="Name or e-mail"
        filters={[
          { field: "role", label: "Role", options: ROLES.map(([value]) => ({ value, label: ROLE_LABELS[value] })) },
        ]}
        csv={["email", "name", "role", "extension"]}
        columns={[
          {
            header: "E-mail address",
            sort: "email",
            cell: ({ email, unconfirmed }) => (unconfirmed ? `${email} (unconfirmed)` : email),
          },
          { header: "Name", sort: "name", cell: ({ name }) => name },
          { header: "Role", sort: "role", cell: ({ role = "user" }) => ROLE_LABELS[role] },
          { header: "Extension", sort: "extension", secondary: true, cell: ({ extension }) => extension },
          {
            header: "Two-factor",
            secondary: true,
            cell: ({ second_factors }) =>
              second_factors ? <StatusBadge tone="good">On</StatusBadge> : <StatusBadge>Off</StatusBadge>,
          },
        ]}
        empty={{
          icon: Users,
          title: "No users yet",
          description: "Invite people to use the browser phone, or to manage the phone system.",
        }}
      />
      {isInviting && <InviteDialog onClose={() => setInviting(false)} />}
    </Page>
  );
}
