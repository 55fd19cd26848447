import { Button } from "@mantine/core";
import { KeyRound, Plus } from "lucide-react";
import { useState } from "react";
import { t } from "../i18n";
import { Page, StatusBadge, UrlTable, useNavigate } from "../kit";
import { type Provider, ProviderDialog, useProviders } from "./provider";

export function ProviderBadge({ provider }: { provider: Provider }) {
  if (provider.last_error) return <StatusBadge tone="bad">{t("Failing")}</StatusBadge>;
  return <StatusBadge tone="good">{provider.disable_passwords ? t("Required") : t("Active")}</StatusBadge>;
}

export const domainsText = ({ domains = [] }: Provider) => domains.join(", ") || t("All");

export default function ProviderList() {
  const { tenant, url, pageOf } = useProviders();
  const [isAdding, setAdding] = useState(false);
  const navigate = useNavigate();
  const scope = tenant
    ? ""
    : ` ${t("An identity provider on this page can log in your staff and any customer's users.")}`;
  return (
    <Page
      title={t("Single sign-on")}
      description={t("Users log in with their account at Microsoft, Google or another OpenID Connect server.{scope}", {
        scope,
      })}
      actions={
        <Button leftSection={<Plus size={16} />} onClick={() => setAdding(true)}>
          {t("Add identity provider")}
        </Button>
      }
    >
      <UrlTable<Provider>
        url={url}
        label={t("Identity providers")}
        search={false}
        csv={false}
        rowKey={({ name }) => name}
        rowHref={({ name }) => pageOf(name)}
        columns={[
          { header: t("Name"), cell: ({ name, label }) => label || name },
          { header: t("Issuer"), secondary: true, cell: ({ issuer = "" }) => issuer.split("/")[2] },
          { header: t("E-mail domains"), secondary: true, cell: domainsText },
          { header: t("Status"), cell: (provider) => <ProviderBadge provider={provider} /> },
        ]}
        empty={{
          icon: KeyRound,
          title: t("No identity providers yet"),
          description: t("Until you add one, users log in with a password."),
        }}
      />
      {isAdding && <ProviderDialog onSaved={(name) => navigate(pageOf(name))} onClose={() => setAdding(false)} />}
    </Page>
  );
}
