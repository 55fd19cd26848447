import { Button, Group, Text } from "@mantine/core";
import { useState } from "react";
import { api, useAll, useMayAdminister, useTenant } from "../../api";
import { t } from "../../i18n";
import { FormDialog, SecretField, Section, TextLink, formatMac, tenantPath, useForm } from "../../kit";
import { May } from "../../kit/rights";
import { LinkCreator } from "../LinkCreator";
import { AppCode } from "../phones/MobileApp";
import { isMobileApp, modelLabel } from "../phones/models";
import { NewPhone } from "../phones/NewPhone";
import { EXTENSION, type Extension } from "./extension";
import { generatePassword } from "./password";
import { Registrations } from "./Registrations";
import { SipSettings } from "./SipSettings";

function PasswordDialog(props: { extension: Extension; onSet: (password: string) => void; onClose: () => void }) {
  const { extension, onSet, onClose } = props;
  const path = { tenant: useTenant(), key: extension.number ?? "" };
  const form = useForm<{ password?: string }, string>({
    initial: {},
    onSubmit: async ({ password = generatePassword() }) => {
      await api.put(EXTENSION, { path, body: { ...extension, password } });
      return password;
    },
    onSuccess: (password) => {
      onSet(password);
      onClose();
    },
  });
  return (
    <FormDialog form={form} title={t("Reset the SIP password?")} submitLabel={t("Reset password")} onClose={onClose}>
      <Text size="sm">{t("Phones that use the current password stop working until you enter the new one.")}</Text>
      <SecretField
        name="password"
        label={t("New password")}
        description={t("Leave it empty to generate a strong one.")}
      />
    </FormDialog>
  );
}

function DeskPhones({ number }: { number: string }) {
  const tenant = useTenant();
  const devices = useAll("/v1/tenants/{tenant}/devices", { path: { tenant } }).data ?? [];
  const links = (isApp: boolean) =>
    devices
      .filter(({ extension, lines }) => extension === number || lines?.includes(number))
      .filter(({ vendor }) => isMobileApp(vendor) === isApp)
      .map(({ mac, vendor, model }) => (
        <Group key={mac} fz="sm">
          <TextLink href={tenantPath(tenant, "phones", mac)}>{modelLabel(vendor, model)}</TextLink>
          {formatMac(mac)}
        </Group>
      ));
  const [isAdding, setAdding] = useState(false);
  const add = (
    <Button variant="default" size="xs" onClick={() => setAdding(true)}>
      {t("Add desk phone")}
    </Button>
  );
  return (
    <>
      <Section
        title={t("Desk phones")}
        description={t("A provisioned phone fetches its settings, and needs no SIP password.")}
        actions={add}
      >
        {links(false)}
        {isAdding && <NewPhone extension={number} onClose={() => setAdding(false)} />}
      </Section>
      <Section title={t("Mobile app")} description={t("A QR code sets up this extension on a mobile phone.")}>
        {links(true)}
        <AppCode key={number} device={{ extension: number }} />
      </Section>
    </>
  );
}

export function PhoneSetup({ extension }: { extension: Extension }) {
  const number = extension.number ?? "";
  const mayEdit = useMayAdminister(`PUT ${EXTENSION}`);
  const [password, setPassword] = useState<string>();
  const [isResetting, setResetting] = useState(false);
  const reset = mayEdit && (
    <Button variant="default" size="xs" onClick={() => setResetting(true)}>
      {t("Reset SIP password")}
    </Button>
  );
  return (
    <>
      <Section
        title={t("SIP settings")}
        description={t("Enter these in a softphone or a manually configured phone.")}
        actions={reset}
      >
        <SipSettings number={number} password={password} />
      </Section>
      {mayEdit && (
        <Section
          title={t("Browser phone")}
          description={t("A link opens this extension's phone in a browser, without a user account.")}
        >
          <LinkCreator
            label={t("Login link")}
            action={t("Create login link")}
            token={{ extension: number, once: true }}
            description={t("It works once, within a day.")}
          />
        </Section>
      )}
      {mayEdit && <DeskPhones number={number} />}
      <May to="GET /v1/tenants/{tenant}/registrations">
        <Registrations number={number} />
      </May>
      {isResetting && <PasswordDialog extension={extension} onSet={setPassword} onClose={() => setResetting(false)} />}
    </>
  );
}
