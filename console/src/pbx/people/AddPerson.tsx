// One form for a person's extension, voicemail, login and desk phone.

import { Alert, Button, Divider, Group, Modal, Stack } from "@mantine/core";
import { type ReactNode, useState } from "react";
import { type Schemas, api, useTenant } from "../../api";
import { DidField, LocationField } from "../../emergency/fields";
import { t } from "../../i18n";
import { FieldRow, FormDialog, LinkButton, ROLE_LABELS, SelectField, SwitchField, TextField } from "../../kit";
import { MultiPickerField, tenantPath, useForm } from "../../kit";
import { PhoneField } from "../../kit/form/PhoneField";
import { Quote } from "../../shop/Quote";
import { useFreeNumber } from "../extensions/NewExtension";
import { digitsError, toNumber } from "../names";
import { ModelFields } from "../phones/ModelFields";
import { InvitationResult, LanguageField, ROLES } from "../users/user";

type Added = Schemas["AddedPersonView"];
type Values = Schemas["NewPerson"] & { welcomes: boolean };

function Details({ onAdded, onClose }: { onAdded: (person: Added) => void; onClose: () => void }): ReactNode {
  const tenant = useTenant();
  const form = useForm<Values, Added>({
    initial: { extension: useFreeNumber(), role: "user", welcomes: true },
    draft: `people/${tenant}/new`,
    validate: ({ extension, mobile }) => ({
      extension: digitsError(extension),
      // The server would add the person without it.
      mobile: !!mobile && !/^\+\d{6,15}$/.test(mobile) && t("Enter the whole number, with + and its country code."),
    }),
    onSubmit: ({ welcomes, extension, ...person }) =>
      api.post("/v1/tenants/{tenant}/people", {
        path: { tenant },
        query: { no_mail: !welcomes },
        body: { ...person, extension: toNumber(extension) },
      }),
    onSuccess: onAdded,
  });
  const roles = ROLES.map(([value]) => ({ value, label: ROLE_LABELS[value] }));
  return (
    <FormDialog form={form} title={t("Add person")} submitLabel={t("Add person")} size="lg" onClose={onClose}>
      <FieldRow>
        <TextField name="name" label={t("Name")} required data-autofocus />
        <TextField name="extension" label={t("Extension number")} inputMode="numeric" required />
      </FieldRow>
      <TextField
        name="email"
        type="email"
        label={t("E-mail address")}
        description={t("The login for the browser phone. It also receives the voicemail.")}
        required
      />
      <FieldRow>
        <SelectField name="role" label={t("Role")} options={roles} required />
        <LanguageField />
        <DidField name="did" label={t("Direct number")} placeholder={t("None")} />
        <LocationField placeholder={t("The default location")} />
        <MultiPickerField name="groups" kind="ringGroup" label={t("Ring groups")} />
        <MultiPickerField name="queues" kind="queue" label={t("Queues")} />
        <PhoneField name="mobile" label={t("Mobile number")} placeholder={t("None")} />
      </FieldRow>
      <SwitchField name="welcomes" label={t("Send a welcome e-mail")} />
      <Divider label={t("Desk phone")} labelPosition="left" />
      <TextField name="mac" label={t("MAC address")} placeholder={t("None")} />
      {form.values.mac && <ModelFields />}
      <Quote change={{ extensions: 1 }} />
    </FormDialog>
  );
}

export default function AddPerson({ onClose }: { onClose: () => void }): ReactNode {
  const tenant = useTenant();
  const [added, setAdded] = useState<Added>();
  if (!added) return <Details onAdded={setAdded} onClose={onClose} />;
  const { name, extension, email, mac, mailed, mail_error } = added;
  return (
    <Modal opened size="lg" title={t("{name} is set up", { name })} closeOnClickOutside={false} onClose={onClose}>
      <Stack>
        <Alert color="green">{t("Extension {extension} is ready, with voicemail.", { extension })}</Alert>
        {(mailed || mail_error) && <InvitationResult email={email} invitation={added} />}
        <Group justify="flex-end" gap="xs">
          {mac && (
            <LinkButton href={tenantPath(tenant, "phones", mac)} variant="default">
              {t("Set up the desk phone")}
            </LinkButton>
          )}
          <Button variant="default" onClick={() => setAdded(undefined)}>
            {t("Add another person")}
          </Button>
          <Button onClick={onClose}>{t("Done")}</Button>
        </Group>
      </Stack>
    </Modal>
  );
}
