// The form and the details of a trunk to Microsoft Teams, which has none of a carrier's settings.

import { Alert } from "@mantine/core";
import { Info, TriangleAlert } from "lucide-react";
import { DescriptionList, FieldRow, PickerField, Section, TagsField, TextField, TextLink, tenantPath } from "../../kit";
import { sentence, useField } from "../../kit";
import { tenantName } from "../../kit/names";
import { NationalCloud } from "../../microsoft/NationalCloud";
import { NameField } from "../fields";
import { ClientCertificateField } from "./ClientCertificateField";
import type { Trunk } from "./model";

function HostFields({ isNew }: { isNew?: boolean }) {
  return (
    <>
      <TextField
        name="proxy"
        label="SIP proxy"
        required={!isNew}
        placeholder="sip:sip.pstnhub.microsoft.com:5061;transport=tls"
        description={isNew && "Empty fields get the values of Microsoft's global service."}
      />
      <TagsField name="backup_proxies" label="Backup proxies" description="Tried in order if the proxy fails." />
      <TagsField name="from" label="Source addresses" description="The networks from which Microsoft sends SIP." />
    </>
  );
}

export function TeamsSection({ isNew }: { isNew?: boolean }) {
  // Values that were entered under another preset are sent too, so they must be visible.
  const proxy = useField<string>("proxy").value;
  const from = useField<string[]>("from").value;
  return (
    <Section title="Microsoft Teams" description="Tandem sets Microsoft's hosts and addresses, TLS, SRTP and pings.">
      <Alert role="note" icon={<Info size={18} />}>
        Tandem is not a certified SBC, so Microsoft gives no support for this connection.
      </Alert>
      <FieldRow>
        {isNew && (
          <NameField label="Name" required placeholder="teams-acme" description="Shown in the list of trunks." />
        )}
        <PickerField
          name="teams.tenant"
          kind="tenant"
          label="Customer"
          required
          description="Pays for its Teams users' calls."
        />
      </FieldRow>
      <TextField
        name="teams.fqdn"
        label="SBC name"
        required
        placeholder="acme.sbc.example.com"
        description="The FQDN in the customer's Teams admin center. It must resolve to the nodes, and their certificate must cover it."
      />
      {isNew ? (
        <NationalCloud isUsed={Boolean(proxy || from?.length)}>
          <HostFields isNew />
        </NationalCloud>
      ) : (
        <>
          <HostFields />
          <ClientCertificateField isAlwaysTls />
        </>
      )}
    </Section>
  );
}

export function TeamsDetails({ trunk: { teams, proxy, backup_proxies = [], from, last_error } }: { trunk: Trunk }) {
  const tenant = teams?.tenant ?? "";
  const hosts = [proxy, ...backup_proxies].map((address) => address?.replace(/^sips?:|;.*$/g, ""));
  return (
    <Section title="Microsoft Teams" description="The calls of Teams users are in the customer's call records.">
      {Boolean(last_error) && (
        <Alert color="red" icon={<TriangleAlert size={18} />} title="The connection to Teams fails">
          {sentence(last_error)}
        </Alert>
      )}
      <DescriptionList
        items={[
          {
            label: "Customer",
            value: <TextLink href={tenantPath(tenant, "microsoft")}>{tenantName(tenant)}</TextLink>,
          },
          { label: "SBC name", value: teams?.fqdn },
          { label: "Hosts", value: hosts.join(", ") },
          { label: "Source addresses", value: from?.join(", ") },
        ]}
      />
    </Section>
  );
}
