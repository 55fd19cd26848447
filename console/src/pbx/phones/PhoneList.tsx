import { Button } from "@mantine/core";
import { Plus, Router, Upload } from "lucide-react";
import { useState } from "react";
import { Link } from "wouter";
import { useMay, useTenant } from "../../api";
import { DataTable, Page, Section, StatusBadge, TextLink, formatMac, tenantPath } from "../../kit";
import { LinkCreator } from "../LinkCreator";
import { useExtensionLabel } from "../useExtensionLabel";
import { VENDOR_OPTIONS, modelLabel } from "./models";
import { NewPhone } from "./NewPhone";

function OfficeLink() {
  const tenant = useTenant();
  return (
    <Section
      title="Set up a whole office"
      description={
        <>
          The office link works once for each new phone, and lasts until you revoke it under{" "}
          <TextLink href={tenantPath(tenant, "tokens")}>API tokens</TextLink>. Anyone who has it and a new phone's MAC
          address can fetch that phone's password, so add phones shortly before you connect them.
        </>
      }
    >
      <LinkCreator
        label="Office link"
        action="Create office link"
        token={{ provisioning: true }}
        description="Put it into DHCP option 66 of the office's network. It is not shown again."
      />
    </Section>
  );
}

export default function PhoneList() {
  const tenant = useTenant();
  const labelOf = useExtensionLabel();
  const [isAdding, setAdding] = useState(false);
  const actions = useMay()("POST /v1/tenants/{tenant}/devices") && (
    <>
      <Button
        component={Link}
        href={tenantPath(tenant, "phones", "import")}
        variant="default"
        leftSection={<Upload size={15} />}
      >
        Import list
      </Button>
      <Button leftSection={<Plus size={16} />} onClick={() => setAdding(true)}>
        Add desk phone
      </Button>
    </>
  );
  return (
    <Page
      title="Desk phones"
      description="Phones that fetch their SIP settings and keys automatically."
      actions={actions}
    >
      <DataTable
        list="/v1/tenants/{tenant}/devices"
        label="Desk phones"
        rowKey={({ mac }) => mac}
        rowHref={({ mac }) => tenantPath(tenant, "phones", mac)}
        search="MAC address, model or extension"
        filters={[{ field: "vendor", label: "Vendor", options: VENDOR_OPTIONS }]}
        csv={["mac", "vendor", "model", "extension"]}
        columns={[
          { header: "MAC address", sort: "mac", cell: ({ mac }) => formatMac(mac) },
          { header: "Model", sort: "model", cell: ({ vendor, model }) => modelLabel(vendor, model) },
          {
            header: "Extension",
            sort: "extension",
            cell: ({ extension }) => labelOf(extension) || <StatusBadge>In stock</StatusBadge>,
          },
          {
            header: "Keys",
            align: "right",
            secondary: true,
            cell: ({ keys = [], surplus_keys }) =>
              surplus_keys ? `${keys.length} (${surplus_keys} too many)` : keys.length,
          },
        ]}
        empty={{
          icon: Router,
          title: "No desk phones yet",
          description: "Add a Yealink, Grandstream, Snom, Poly or Cisco phone by its MAC address, or import a list.",
        }}
      />
      <OfficeLink />
      {isAdding && <NewPhone onClose={() => setAdding(false)} />}
    </Page>
  );
}
