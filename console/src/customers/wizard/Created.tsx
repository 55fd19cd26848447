// The wizard's last page: the invitation and the SIP credentials.

import { Button, Code, Group, Text } from "@mantine/core";
import { Download } from "lucide-react";
import { api, errorText, saveFile, useSession } from "../../api";
import { CopyButton, CopyField, DescriptionList, Section, SimpleTable, useAction } from "../../kit";
import { type Provisioned, invite } from "./provision";

function Invitation({ tenant, admin = "", invitation: first }: Provisioned) {
  const again = useAction(() => invite(tenant, admin));
  const invitation = again.data ?? first;
  if (!invitation) {
    const retry = (
      <Button loading={again.isPending} onClick={() => again.run()}>
        Send invitation
      </Button>
    );
    return <Section title="Invitation" description={`${admin} exists, but the invitation failed.`} actions={retry} />;
  }
  const why = errorText(invitation.mail_error ?? "");
  return (
    <Section title="Invitation">
      <Text size="sm">
        {invitation.mailed
          ? `The invitation was sent to ${admin}.`
          : `No e-mail was sent. ${why} Pass this link on to ${admin}.`}
      </Text>
      <CopyField label="Invitation link" description="It works once, within a week." value={invitation.link} />
    </Section>
  );
}

function SoftphoneLink({ tenant, extension }: { tenant: string; extension: string }) {
  const link = useAction(() =>
    api.post("/v1/tenants/{tenant}/tokens", { path: { tenant }, body: { extension, once: true } }),
  );
  if (link.data?.url) return <CopyField label={`Softphone link for ${extension}`} value={link.data.url} />;
  return (
    <Button size="xs" variant="default" loading={link.isPending} onClick={() => link.run()}>
      Get softphone link
    </Button>
  );
}

function saveCredentials({ tenant, domain, phones }: Provisioned) {
  const rows = phones.map(({ number, password }) => [number, domain, password].join(","));
  saveFile(new Blob([["extension,domain,password", ...rows, ""].join("\r\n")]), `${tenant}-sip-credentials.csv`);
}

function Credentials(result: Provisioned) {
  const { tenant, domain, phones } = result;
  const hosts = new Set(useSession().sip_proxies);
  return (
    <Section
      title="SIP credentials"
      description="The passwords are shown only now. A softphone link opens the extension in a browser, once."
      actions={
        <Button variant="default" leftSection={<Download size={15} />} onClick={() => saveCredentials(result)}>
          Download CSV
        </Button>
      }
    >
      <DescriptionList
        items={[
          { label: "SIP domain", value: domain },
          { label: "Outbound proxy", value: [...hosts].join(" or ") },
        ]}
      />
      <SimpleTable
        label="SIP credentials"
        rows={phones}
        rowKey={(phone) => phone.number}
        columns={[
          { header: "Extension", cell: (phone) => phone.number },
          { header: "Name", cell: (phone) => phone.name },
          {
            header: "SIP password",
            cell: ({ number, password }) => (
              <Group gap="xs" wrap="nowrap">
                <Code>{password}</Code>
                <CopyButton value={password} label={`Copy the password of ${number}`} />
              </Group>
            ),
          },
          { header: "", cell: (phone) => <SoftphoneLink tenant={tenant} extension={phone.number} /> },
        ]}
      />
    </Section>
  );
}

export function Created({ result }: { result: Provisioned }) {
  return (
    <>
      {result.admin && <Invitation {...result} />}
      {result.phones.length > 0 && <Credentials {...result} />}
    </>
  );
}
