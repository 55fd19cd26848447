// The phones of each site that would keep their calls without it, and the DNS records for the others.

import { Code, Group } from "@mantine/core";
import { useState } from "react";
import { useGet } from "../../api";
import { CopyButton, ErrorAlert, Picker, Section, SimpleTable, formatNumber } from "../../kit";

const PATH = "/v1/cluster/phone-failover";

function Records({ tenant }: { tenant: string }) {
  const domain = useGet("/v1/tenants/{tenant}", { path: { tenant }, live: false }).data?.domain;
  const { data, error } = useGet(PATH, { query: { domain }, enabled: Boolean(domain), live: false });
  if (error) return <ErrorAlert error={error} />;
  if (!domain || !data) return null;
  const zone = data.dns_records.join("\n");
  return (
    <Group gap="xs" align="flex-start" wrap="nowrap">
      <Code block flex={1} miw={0} tabIndex={0}>
        {zone}
      </Code>
      <CopyButton value={zone} label="Copy the DNS records" />
    </Group>
  );
}

export function PhoneFailover() {
  const { data } = useGet(PATH, { live: false });
  const [tenant, setTenant] = useState<string>();
  if (!data || data.sites.length < 2) return null;
  return (
    <Section
      title="Phones when a site is lost"
      description="Behind NAT, only a phone that is registered at two sites keeps its audio."
    >
      <SimpleTable
        label="Phones by site"
        rows={data.sites}
        rowKey={({ site }) => site}
        columns={[
          { header: "Site", cell: ({ site }) => site },
          { header: "Phones", align: "right", cell: ({ phones }) => formatNumber(phones) },
          { header: "Also at another site", align: "right", cell: (site) => formatNumber(site.with_second_flow) },
        ]}
      />
      <Picker
        kind="tenant"
        label="DNS records of a customer"
        description="Phones that are set up by hand find the nodes by these records. Nodes that are down come last."
        value={tenant}
        onChange={setTenant}
      />
      {tenant && <Records tenant={tenant} />}
    </Section>
  );
}
