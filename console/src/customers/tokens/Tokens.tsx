// A tenant's API tokens.

import { Button } from "@mantine/core";
import { KeyRound, Plus } from "lucide-react";
import { useState } from "react";
import { type Schemas, api, useIsFrozen, useTenant } from "../../api";
import { ConfirmButton, DataTable, Page, ROLE_LABELS, formatDate } from "../../kit";
import { NewTokenDialog } from "./NewTokenDialog";

function accessOf({ provisioning, role, user, extension }: Schemas["TokenView"]): string {
  if (provisioning) return "Phone provisioning only";
  const owner = user ?? (extension && `extension ${extension}`);
  return owner ? `${ROLE_LABELS[role]}, ${owner}` : ROLE_LABELS[role];
}

function Revoke({ tenant, id }: { tenant: string; id: string }) {
  return (
    <ConfirmButton
      size="xs"
      title={`Revoke the token ${id}?`}
      message="Programs and phones that use the token lose access at once."
      success="Token revoked"
      onConfirm={() => api.delete("/v1/tenants/{tenant}/tokens/{id}", { path: { tenant, id } })}
    >
      Revoke
    </ConfirmButton>
  );
}

export default function Tokens() {
  const tenant = useTenant();
  const [isOpen, setOpen] = useState(false);
  const isFrozen = useIsFrozen();
  const actions = (
    <>
      <Button component="a" href="/v1/docs" target="_blank" variant="default">
        API reference
      </Button>
      <Button leftSection={<Plus size={16} />} disabled={isFrozen} onClick={() => setOpen(true)}>
        Add token
      </Button>
    </>
  );
  return (
    <Page title="API tokens" description={`A token lets a program use the HTTP API for ${tenant}.`} actions={actions}>
      <DataTable
        list="/v1/tenants/{tenant}/tokens"
        label="API tokens"
        search="Name"
        defaultSort="-created"
        rowKey={(token) => token.id}
        columns={[
          { header: "Name", sort: "id", cell: (token) => token.id },
          { header: "Access", sort: "role", cell: accessOf },
          { header: "Created", sort: "created", cell: (token) => formatDate(token.created) },
          { header: "Created by", secondary: true, cell: (token) => token.creator },
          { header: "Expires", secondary: true, cell: (token) => (token.until ? formatDate(token.until) : "Never") },
          { header: "", cell: (token) => <Revoke tenant={tenant} id={token.id} /> },
        ]}
        empty={{
          icon: KeyRound,
          title: "No API tokens yet",
          description: "Create one token for each program, such as a CRM, so that you can revoke them separately.",
        }}
      />
      {isOpen && <NewTokenDialog tenant={tenant} onClose={() => setOpen(false)} />}
    </Page>
  );
}
