import { Alert } from "@mantine/core";
import type { ReactElement } from "react";
import { api, useGet, useMay, useTenant } from "../../api";
import { t } from "../../i18n";
import { FieldRow, Form, Loaded, MultiPickerField, Page, SecretField, Section, TagsField, TextField } from "../../kit";
import { tenantPath, useForm, useNavigate, useParam } from "../../kit";
import { DeleteButton } from "../DeleteButton";
import { pinError } from "../fields";
import { NEW, digitsError, toNumber } from "../names";
import { refuseUsedNumber } from "../routing/numbers";
import { NumbersSection } from "../routing/NumbersSection";
import { AccessFields } from "./AccessFields";
import { Greetings } from "./Greetings";
import { MAILBOX, type SharedMailbox, labelOf } from "./mailbox";
import { ProbationNote } from "./ProbationNote";

const BLANK: SharedMailbox = {};

function MailboxForm({ mailbox }: { mailbox: SharedMailbox }): ReactElement {
  const [tenant, navigate, saved] = [useTenant(), useNavigate(), mailbox.number];
  const form = useForm<SharedMailbox, string>({
    initial: mailbox,
    draft: `mailboxes/${tenant}/${saved ?? NEW}`,
    validate: ({ number, pin }) => ({ number: !saved && digitsError(number), pin: pinError(pin) }),
    onSubmit: async (values) => {
      const key = saved ?? toNumber(values.number);
      const body = { ...values, number: key, reception: toNumber(values.reception) };
      const request = { path: { tenant, key }, body };
      if (!saved) await refuseUsedNumber(tenant, key);
      await (saved ? api.put(MAILBOX, request) : api.create(MAILBOX, request, "number"));
      return key;
    },
    success: t("Mailbox saved"),
    onSuccess: (key) => saved ?? navigate(tenantPath(tenant, "mailboxes", key), { replace: true }),
  });
  const creation = { submitLabel: t("Create mailbox"), onCancel: () => navigate(tenantPath(tenant, "mailboxes")) };
  return (
    <Form form={form} readOnly={!useMay()(`PUT ${MAILBOX}`)} {...(saved ? {} : creation)}>
      <Section title={t("General")}>
        <FieldRow>
          <TextField name="name" label={t("Name")} />
          {!saved && <TextField name="number" label={t("Mailbox number")} inputMode="numeric" required />}
        </FieldRow>
        <MultiPickerField
          name="members"
          kind="extension"
          label={t("Members")}
          description={t("Their phones signal new messages. They play them like their own voicemail.")}
        />
        <TagsField
          name="emails"
          label={t("E-mail addresses")}
          description={t("Each address gets every message.")}
          placeholder={t("Add an address")}
        />
        <ProbationNote addresses={form.values.emails ?? []} />
      </Section>
      <Section title={t("Access")}>
        <SecretField
          name="pin"
          label={saved ? t("New PIN") : t("PIN")}
          description={t("Opens the mailbox from any phone.")}
          placeholder={t("4 to 12 digits")}
          inputMode="numeric"
        />
        <AccessFields />
      </Section>
    </Form>
  );
}

function Saved({ mailbox, number }: { mailbox: SharedMailbox; number: string }): ReactElement {
  const mayEdit = useMay()(`PUT ${MAILBOX}`);
  return (
    <>
      {Boolean(mailbox.pin_locked) && (
        <Alert color="yellow" title={t("Locked after too many wrong PINs")}>
          {t("The PIN is refused for up to 30 minutes. A new PIN ends the lockout.")}
        </Alert>
      )}
      <NumbersSection to={{ mailbox: number }} empty={t("No phone number routes directly to this mailbox.")} />
      {mayEdit && <Greetings mailbox={number} />}
      <MailboxForm mailbox={mailbox} />
    </>
  );
}

export default function MailboxPage(): ReactElement {
  const [tenant, number] = [useTenant(), useParam("number")];
  const path = { tenant, key: number };
  const query = useGet(MAILBOX, { path, enabled: Boolean(number) });
  const deletion = useMay()(`DELETE ${MAILBOX}`) && query.data && (
    <DeleteButton
      what={t("mailbox {number}", { number })}
      message={t("Its messages and greetings are deleted too. You can restore all from the trash.")}
      page="mailboxes"
      remove={() => api.delete(MAILBOX, { path })}
    />
  );
  return (
    <Page
      width="narrow"
      history={{ kind: "mailbox", key: number }}
      title={number ? labelOf(query.data ?? { number }) : t("New shared mailbox")}
      breadcrumbs={[{ label: t("Shared mailboxes"), href: tenantPath(tenant, "mailboxes") }]}
      actions={deletion}
    >
      {number ? (
        <Loaded query={query}>{(mailbox) => <Saved mailbox={mailbox} number={number} />}</Loaded>
      ) : (
        <MailboxForm mailbox={BLANK} />
      )}
    </Page>
  );
}
