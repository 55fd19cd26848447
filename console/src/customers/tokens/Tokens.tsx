// A tenant's API tokens.

import { Button } from "@mantine/core";
import { KeyRound, Plus } from "lucide-react";
import { useState } from "react";
import { type Schemas, api, useIsFrozen, useTenant } from "../../api";
import { t } from "../../i18n";
import { ConfirmButton, DataTable, Page, ROLE_LABELS, formatDate } from "../../kit";
import { useName } from "../../kit/names";
import { NewTokenDialog } from "./NewTokenDialog";

function accessOf({ provisioning, role, user, extension }: Schemas["TokenView"]): string {
  if (provisioning) return t("Phone provisioning only");
  const owner = user ?? (extension && t("extension {extension}", { extension }));
  return owner ? `${ROLE_LABELS[role]}, ${owner}` : ROLE_LABELS[role];
}

function Revoke({ tenant, id }: { tenant: string; id: string }) {
  return (
    <ConfirmButton
      size="xs"
      title={t("Revoke the token {id}?", { id })}
      message={t("Programs and phones that use the token lose access at once.")}
      success={t("Token revoked")}
      onConfirm={() => api.delete("/v1/tenants/{tenant}/tokens/{id}", { path: { tenant, id } })}
    >
      {t("Revoke")}
    </ConfirmButton>
  );
}

export default function Tokens() {
  const tenant = useTenant();
  const who = useName("tenant", tenant);
  const [isOpen, setOpen] = useState(false);
  const isFrozen = useIsFrozen();
  const actions = (
    <>
      <Button component="a" href="/v1/docs" target="_blank" variant="default">
        {t("API reference")}
      </Button>
      <Button leftSection={<Plus size={16} />} disabled={isFrozen} onClick={() => setOpen(true)}>
        {t("Add token")}
      </Button>
    </>
  );
  return (
    <Page
      title={t("API tokens")}
      description={t("A token lets a program use the HTTP API for {tenant}.", { tenant: who })}
      actions={actions}
    >
      <DataTable
        list="/v1/tenants/{tenant}/tokens"
        label={t("API tokens")}
        search={t("Name")}
        defaultSort="-created"
        rowKey={(token) => token.id}
        columns={[
          { header: t("Name"), sort: "id", cell: (token) => token.id },
          { header: t("Access"), sort: "role", cell: accessOf },
          { header: t("Created"), sort: "created", cell: (token) => formatDate(token.created) },
          { header: t("Created by"), secondary: true, cell: (token) => token.creator },
          {
            header: t("Expires"),
            secondary: true,
            cell: (token) => (token.until ? formatDate(token.until) : t("Never")),
          },
          { header: "", cell: (token) => <Revoke tenant={tenant} id={token.id} /> },
        ]}
        empty={{
          icon: KeyRound,
          title: t("No API tokens yet"),
          description: t("Create one token for each program, such as a CRM, so that you can revoke them separately."),
        }}
      />
      {isOpen && <NewTokenDialog tenant={tenant} onClose={() => setOpen(false)} />}
    </Page>
  );
}
