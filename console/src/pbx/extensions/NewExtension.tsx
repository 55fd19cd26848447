import { Button, Group, Modal, Stack } from "@mantine/core";
import { useState } from "react";
import { api, useTenant } from "../../api";
import { LocationField } from "../../emergency/fields";
import { t } from "../../i18n";
import { FieldRow, FormDialog, LinkButton, SwitchField, TextField, tenantPath, useForm } from "../../kit";
import { Quote } from "../../shop/Quote";
import { digitsError, toNumber } from "../names";
import { refuseUsedNumber, useNumbers } from "../routing/numbers";
import { useExtensionNames } from "../useExtensionLabel";
import { EXTENSION, type Extension, TO_VOICEMAIL } from "./extension";
import { generatePassword } from "./password";
import { SipSettings } from "./SipSettings";

interface Credentials {
  number: string;
  password: string;
}

type Values = Pick<Extension, "number" | "name" | "email" | "location"> & { voicemail: boolean };

/** The first free number after the lowest extension. */
export function useFreeNumber(): string | undefined {
  const [names, numbers] = [useExtensionNames(), useNumbers().data];
  if (!names || !numbers) return undefined;
  const used = new Set([...names.keys(), ...numbers.map(({ number }) => number)]);
  let free = [...names.keys()].map(Number).sort((a, b) => a - b)[0] ?? 101;
  while (used.has(String(free))) free++;
  return String(free);
}

function Details({ onCreated, onClose }: { onCreated: (credentials: Credentials) => void; onClose: () => void }) {
  const tenant = useTenant();
  const form = useForm<Values, Credentials>({
    initial: { number: useFreeNumber(), voicemail: true },
    draft: `extensions/${tenant}/new`,
    validate: ({ number }) => ({ number: digitsError(number) }),
    onSubmit: async ({ voicemail, name, email, location, ...values }) => {
      const [number, password] = [toNumber(values.number), generatePassword()];
      await refuseUsedNumber(tenant, number);
      const body = { name, email: email?.trim(), location, password, forward: voicemail ? TO_VOICEMAIL : undefined };
      await api.create(EXTENSION, { path: { tenant, key: number }, body }, "number");
      return { number, password };
    },
    onSuccess: onCreated,
  });
  return (
    <FormDialog form={form} title={t("Add extension")} submitLabel={t("Create extension")} size="lg" onClose={onClose}>
      <FieldRow>
        <TextField name="number" label={t("Extension number")} inputMode="numeric" required />
        <TextField name="name" label={t("Display name")} data-autofocus />
      </FieldRow>
      <TextField
        name="email"
        type="email"
        label={t("E-mail address")}
        description={t("Receives the extension's voicemail and faxes.")}
      />
      <LocationField
        description={t("Where its phones are, for emergency calls.")}
        placeholder={t("The default location")}
      />
      <SwitchField name="voicemail" label={t("Send missed calls to voicemail")} />
      <Quote change={{ extensions: 1 }} />
    </FormDialog>
  );
}

export function ExtensionReady({ onClose, ...created }: Credentials & { onClose: () => void }) {
  const tenant = useTenant();
  return (
    <Modal
      opened
      size="lg"
      title={t("Extension {number} is ready", { number: created.number })}
      closeOnClickOutside={false}
      onClose={onClose}
    >
      <Stack>
        <SipSettings {...created} />
        <Group justify="flex-end" gap="xs">
          <LinkButton href={tenantPath(tenant, "extensions", created.number)} variant="default">
            {t("Open extension")}
          </LinkButton>
          <Button onClick={onClose}>{t("Done")}</Button>
        </Group>
      </Stack>
    </Modal>
  );
}

export function NewExtension({ onClose }: { onClose: () => void }) {
  const [created, setCreated] = useState<Credentials>();
  if (!created) return <Details onCreated={setCreated} onClose={onClose} />;
  return <ExtensionReady {...created} onClose={onClose} />;
}
