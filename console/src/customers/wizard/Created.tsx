// The wizard's last page: the invitation and the SIP credentials.

import { Button, Code, Group, Text } from "@mantine/core";
import { Download } from "lucide-react";
import { api, publicLink, errorText, saveFile, useSession } from "../../api";
import { t } from "../../i18n";
import { CopyButton, CopyField, DescriptionList, Section, SimpleTable, useAction } from "../../kit";
import { type Provisioned, invite } from "./provision";

function Invitation({ tenant, admin = "", invitation: first }: Provisioned) {
  const again = useAction(() => invite(tenant, admin));
  const invitation = again.data ?? first;
  if (!invitation) {
    const retry = (
      <Button loading={again.isPending} onClick={() => again.run()}>
        {t("Send invitation")}
      </Button>
    );
    return (
      <Section
        title={t("Invitation")}
        description={t("{admin} exists, but the invitation failed.", { admin })}
        actions={retry}
      />
    );
  }
  const why = errorText(invitation.mail_error ?? "");
  return (
    <Section title={t("Invitation")}>
      <Text size="sm">
        {invitation.mailed
          ? t("The invitation was sent to {admin}.", { admin })
          : t("No e-mail was sent. {why} Pass this link on to {admin}.", { why, admin })}
      </Text>
      <CopyField
        label={t("Invitation link")}
        description={t("It works once, within a week.")}
        value={invitation.link}
      />
    </Section>
  );
}

function SoftphoneLink({ tenant, extension }: { tenant: string; extension: string }) {
  const link = useAction(() =>
    api.post("/v1/tenants/{tenant}/tokens", { path: { tenant }, body: { extension, once: true } }),
  );
  if (link.data?.url)
    return <CopyField label={t("Softphone link for {extension}", { extension })} value={publicLink(link.data.url)} />;
  return (
    <Button size="xs" variant="default" loading={link.isPending} onClick={() => link.run()}>
      {t("Get softphone link")}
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
      title={t("SIP credentials")}
      description={t("The passwords are shown only now. A softphone link opens the extension in a browser, once.")}
      actions={
        <Button variant="default" leftSection={<Download size={15} />} onClick={() => saveCredentials(result)}>
          {t("Download CSV")}
        </Button>
      }
    >
      <DescriptionList
        items={[
          { label: t("SIP domain"), value: domain },
          { label: t("Outbound proxy"), value: [...hosts].join(" or ") },
        ]}
      />
      <SimpleTable
        label={t("SIP credentials")}
        rows={phones}
        rowKey={(phone) => phone.number}
        columns={[
          { header: t("Extension"), cell: (phone) => phone.number },
          { header: t("Name"), cell: (phone) => phone.name },
          {
            header: t("SIP password"),
            cell: ({ number, password }) => (
              <Group gap="xs" wrap="nowrap">
                <Code>{password}</Code>
                <CopyButton value={password} label={t("Copy the password of {number}", { number })} />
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
