import { Button } from "@mantine/core";
import { Plus, Router, Upload } from "lucide-react";
import { useState } from "react";
import { useAll, useMay, useTenant } from "../../api";
import { rich, t } from "../../i18n";
import { DataTable, LinkButton, Page, Section, StatusBadge, TextLink, formatMac, tenantPath } from "../../kit";
import { LinkCreator } from "../LinkCreator";
import { useExtensionLabel } from "../useExtensionLabel";
import { KEY_PROFILES, VENDOR_OPTIONS, modelLabel } from "./models";
import { NewPhone } from "./NewPhone";

function OfficeLink() {
  const tenant = useTenant();
  return (
    <Section
      title={t("Set up a whole office")}
      description={
        <>
          {rich(
            "The office link works once for each new phone, and lasts until you revoke it under <link>API " +
              "tokens</link>. Anyone who has it and a new phone's MAC address can fetch that phone's password, " +
              "so add phones shortly before you connect them.",
            { link: (text) => <TextLink href={tenantPath(tenant, "tokens")}>{text}</TextLink> },
          )}
        </>
      }
    >
      <LinkCreator
        label={t("Office link")}
        action={t("Create office link")}
        token={{ provisioning: true }}
        description={t("Put it into DHCP option 66 of the office's network. It is not shown again.")}
      />
    </Section>
  );
}

export default function PhoneList() {
  const tenant = useTenant();
  const labelOf = useExtensionLabel();
  const profiles = useAll(KEY_PROFILES, { path: { tenant } }).data;
  const [isAdding, setAdding] = useState(false);
  const actions = useMay()("POST /v1/tenants/{tenant}/devices") && (
    <>
      <LinkButton href={tenantPath(tenant, "phones", "import")} variant="default" leftSection={<Upload size={15} />}>
        {t("Import list")}
      </LinkButton>
      <LinkButton href={tenantPath(tenant, "key-profiles")} variant="default">
        {t("Key profiles")}
      </LinkButton>
      <Button leftSection={<Plus size={16} />} onClick={() => setAdding(true)}>
        {t("Add desk phone")}
      </Button>
    </>
  );
  return (
    <Page
      title={t("Desk phones")}
      description={t("Phones that fetch their SIP settings and keys automatically.")}
      actions={actions}
    >
      <DataTable
        list="/v1/tenants/{tenant}/devices"
        label={t("Desk phones")}
        rowKey={({ mac }) => mac}
        rowHref={({ mac }) => tenantPath(tenant, "phones", mac)}
        search={t("MAC address, model or extension")}
        filters={[{ field: "vendor", label: t("Vendor"), options: VENDOR_OPTIONS }]}
        csv={["mac", "vendor", "model", "extension"]}
        columns={[
          { header: t("MAC address"), sort: "mac", cell: ({ mac }) => formatMac(mac) },
          { header: t("Model"), sort: "model", cell: ({ vendor, model }) => modelLabel(vendor, model) },
          {
            header: t("Extension"),
            sort: "extension",
            cell: ({ extension }) => labelOf(extension) || <StatusBadge>{t("In stock")}</StatusBadge>,
          },
          {
            header: t("Keys"),
            align: "right",
            secondary: true,
            cell: ({ keys = [], function_keys, key_profile, surplus_keys }) => {
              const shared = profiles?.find(({ name }) => name === key_profile)?.keys ?? [];
              const count = shared.length + keys.length + (function_keys?.length ?? 0);
              return surplus_keys ? t("{count} ({surplusKeys} too many)", { count, surplusKeys: surplus_keys }) : count;
            },
          },
        ]}
        empty={{
          icon: Router,
          title: t("No desk phones yet"),
          description: t("Add a desk phone or a DECT base by its MAC address, or import a list."),
        }}
      />
      <OfficeLink />
      {isAdding && <NewPhone onClose={() => setAdding(false)} />}
    </Page>
  );
}
