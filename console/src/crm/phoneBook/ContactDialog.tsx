import { ActionIcon, Box, Button, Group } from "@mantine/core";
import { Plus, X } from "lucide-react";
import { useState } from "react";
import { api, randomHex, useCurrent, useMay } from "../../api";
import { t, verbatim } from "../../i18n";
import { ConfirmButton, FieldRow, FormDialog, type FormErrors, SelectField, TextField, useForm } from "../../kit";
import { CONTACT, CONTACTS, type Contact, LABELS, nameOf } from "./contact";

const NUMBERS_MAX = 10;
const OPTIONS = Object.entries(LABELS).map(([value, label]) => ({ value, label }));

function errorsOf(contact: Contact): FormErrors {
  const numbers = (contact.numbers ?? []).map(({ number }, index) => [
    `numbers.${index}.number`,
    Boolean(number) &&
      !/^\+?[\d*#]+$/.test(number?.replace(/[\s()./\p{Cf}\p{Pd}]/gu, "") ?? "") &&
      t("Enter a phone number."),
  ]);
  return { name: !nameOf(contact).trim() && t("Enter a name or a company."), ...Object.fromEntries(numbers) };
}

interface Props {
  tenant: string;
  contact?: Contact;
  /** The first number of a new contact. */
  number?: string;
  onClose: () => void;
  onDeleted?: () => void;
}

export function ContactDialog({ tenant, contact, number, onClose, onDeleted = onClose }: Props) {
  const [key] = useState(() => contact?.id ?? randomHex(8));
  const mayEdit = useMay()(`PUT ${CONTACT}`);
  const form = useForm<Contact>({
    initial: useCurrent(CONTACT, { tenant, key }, contact) ?? { numbers: [{ number, label: verbatim("work") }] },
    validate: errorsOf,
    onSubmit: (body) =>
      mayEdit ? api.put(CONTACT, { path: { tenant, key }, body }) : api.post(CONTACTS, { path: { tenant }, body }),
    success: t("Contact saved"),
    onSuccess: onClose,
  });
  const { numbers = [] } = form.values;
  const without = (index: number) => numbers.filter((_, other) => other !== index);
  return (
    <FormDialog
      form={form}
      history={{ kind: "contact", key: contact && key }}
      title={contact ? nameOf(contact) : t("Add contact")}
      size="lg"
      onClose={onClose}
    >
      <FieldRow>
        <TextField name="name" label={t("Name")} data-autofocus />
        <TextField name="company" label={t("Company")} />
      </FieldRow>
      {numbers.map((_, index) => (
        <Group key={index} align="flex-start" gap="xs" wrap="nowrap">
          <TextField
            name={`numbers.${index}.number`}
            label={index === 0 ? t("Phone number") : t("Phone number {index}", { index: index + 1 })}
            type="tel"
            placeholder="+44 20 7946 0321"
            required
            flex={1}
          />
          <Box w={110}>
            <SelectField name={`numbers.${index}.label`} label={t("Kind")} options={OPTIONS} />
          </Box>
          {numbers.length > 1 && (
            <ActionIcon
              variant="subtle"
              color="gray"
              mt={29}
              aria-label={t("Remove number {index}", { index: index + 1 })}
              onClick={() => form.set("numbers", without(index))}
            >
              <X size={16} />
            </ActionIcon>
          )}
        </Group>
      ))}
      <Group>
        <Button
          variant="default"
          size="xs"
          leftSection={<Plus size={14} />}
          disabled={numbers.length >= NUMBERS_MAX}
          onClick={() => form.set("numbers", [...numbers, { label: verbatim("mobile") }])}
        >
          {t("Add a number")}
        </Button>
      </Group>
      <TextField name="email" label={t("E-mail address")} type="email" />
      {contact && (
        <Group>
          <ConfirmButton
            size="xs"
            title={t("Delete {contact}?", { contact: nameOf(contact) })}
            message={t("The contact disappears from all phones.")}
            success={t("Contact deleted")}
            onConfirm={() => api.delete(CONTACT, { path: { tenant, key } }).then(onDeleted)}
          >
            {t("Delete contact")}
          </ConfirmButton>
        </Group>
      )}
    </FormDialog>
  );
}
