import { Button, Group } from "@mantine/core";
import { LockKeyhole } from "lucide-react";
import { type Schemas, api, useIsFrozen } from "../api";
import { t } from "../i18n";
import { type Column, ConfirmButton, NO_VALUE, StatusBadge, UrlTable, formatDateTime, useAction } from "../kit";
import { tenantName } from "../kit/names";

type Certificate = Schemas["CertificateView"];

const renew = ({ tenant, name }: Certificate) =>
  tenant
    ? api.post("/v1/tenants/{tenant}/certificates/{name}/renew", { path: { tenant, name } })
    : api.post("/v1/certificates/{name}/renew", { path: { name } });

const request = ({ tenant, name }: Certificate) =>
  tenant
    ? api.put("/v1/tenants/{tenant}/certificates/{name}", { path: { tenant, name } })
    : api.put("/v1/certificates/{name}", { path: { name } });

const remove = ({ tenant, name }: Certificate) =>
  tenant
    ? api.delete("/v1/tenants/{tenant}/certificates/{name}", { path: { tenant, name } })
    : api.delete("/v1/certificates/{name}", { path: { name } });

function badge({ state, last_error }: Certificate) {
  switch (state) {
    case "not_requested":
      return <StatusBadge>{t("Not requested")}</StatusBadge>;
    case "pending":
      return <StatusBadge tone="info">{t("Pending")}</StatusBadge>;
    case "failed":
      return <StatusBadge tone="bad">{t("Failed")}</StatusBadge>;
    case "valid":
      return <StatusBadge tone={last_error ? "warning" : "good"}>{t("Valid")}</StatusBadge>;
    case "expired":
      return <StatusBadge tone="bad">{t("Expired")}</StatusBadge>;
  }
}

function Buttons({ certificate }: { certificate: Certificate }) {
  const isRequested = certificate.state !== "not_requested";
  const order = useAction(() => (isRequested ? renew : request)(certificate), { success: t("Certificate requested") });
  return (
    <Group gap="xs" justify="flex-end" wrap="nowrap">
      <Button size="xs" variant="default" loading={order.isPending} onClick={() => order.run()}>
        {isRequested ? t("Renew now") : t("Request certificate")}
      </Button>
      {isRequested && certificate.nodes.length === 0 && (
        <ConfirmButton
          size="xs"
          title={t("Remove the certificate for {name}?", { name: certificate.name })}
          message={t("Phones and browsers that verify this name can then no longer connect over TLS.")}
          success={t("Removed")}
          onConfirm={() => remove(certificate)}
        >
          {t("Remove")}
        </ConfirmButton>
      )}
    </Group>
  );
}

const time = (at?: string | null) => (at ? formatDateTime(at) : NO_VALUE);
const owner = ({ tenant, nodes }: Certificate) => (tenant ? tenantName(tenant) : nodes.join(", ") || t("Provider"));

interface Props {
  url: string;
  showsOwner?: boolean;
  /** What to do about an empty list. */
  hint?: string;
}

export function CertificateTable({ url, showsOwner = false, hint }: Props) {
  const isFrozen = useIsFrozen();
  const columns: (Column<Certificate> | false)[] = [
    { header: t("Name"), sort: "name", cell: ({ name }) => name },
    showsOwner && { header: t("Tenant or nodes"), secondary: true, cell: owner },
    { header: t("Status"), sort: "state", cell: badge },
    { header: t("Expires"), sort: "expires_at", secondary: true, cell: ({ expires_at }) => time(expires_at) },
    { header: t("Next renewal"), secondary: true, cell: ({ next_order_at }) => time(next_order_at) },
    { header: t("Last error"), secondary: true, cell: ({ last_error }) => last_error ?? NO_VALUE },
    !isFrozen && { header: "", cell: (certificate) => <Buttons certificate={certificate} /> },
  ];
  return (
    <UrlTable<Certificate>
      url={url}
      label={t("Certificates")}
      search={t("Name")}
      every={5_000}
      rowKey={({ name }) => name}
      columns={columns}
      empty={{ icon: LockKeyhole, title: t("No certificates"), description: hint }}
    />
  );
}
