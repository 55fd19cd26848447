// Creates an API token, and shows its secret once.

import { Button, Code, Modal, Stack, Text } from "@mantine/core";
import { useState } from "react";
import { ApiError, type Schemas, api } from "../../api";
import { t, verbatim } from "../../i18n";
import { CopyField, FormDialog, PickerField, SelectField, TextField, toSlug, useForm } from "../../kit";

const ACCESS = [
  { value: "tenant_admin", label: t("Administrator: change the whole phone system") },
  { value: "supervisor", label: t("Supervisor: see calls and queues") },
  { value: "user", label: t("User: one extension's calls and voicemail") },
];

function Secret({ tenant, token, onClose }: { tenant: string; token: string; onClose: () => void }) {
  const url = `${location.origin}/v1/tenants/${tenant}/cdrs`;
  const example = `curl -H "Authorization: Bearer $TOKEN" \\\n  ${url}`;
  return (
    <Modal opened size="lg" title={t("Copy your API token")} onClose={onClose} closeOnClickOutside={false}>
      <Stack>
        <CopyField
          label={t("API token")}
          description={t("It is shown only now. Store it like a password.")}
          value={token}
        />
        <Text size="sm">{t("A program sends the token with each request:")}</Text>
        <Code block style={{ whiteSpace: "pre-wrap", overflowWrap: "anywhere" }}>
          {example}
        </Code>
        <Button ml="auto" onClick={onClose}>
          {t("Done")}
        </Button>
      </Stack>
    </Modal>
  );
}

async function create(tenant: string, { id, role, extension }: Schemas["TokenBody"]) {
  const body = role === "user" ? { id, extension } : { id, role };
  try {
    return await api.post("/v1/tenants/{tenant}/tokens", { path: { tenant }, body });
  } catch (error) {
    const isTaken = error instanceof ApiError && (error.code === "already_exists" || error.paramsOf("taken"));
    throw isTaken ? ApiError.alreadyInUse("id") : error;
  }
}

export function NewTokenDialog({ tenant, onClose }: { tenant: string; onClose: () => void }) {
  const [token, setToken] = useState<string>();
  const form = useForm<Schemas["TokenBody"], Schemas["NewTokenView"]>({
    initial: { role: "tenant_admin" },
    validate: ({ id }) => ({
      id: !/^[a-z0-9-]+$/.test(toSlug(id)) && t("Use letters without accents, digits and hyphens."),
    }),
    onSubmit: (values) => create(tenant, { ...values, id: toSlug(values.id) }),
    onSuccess: (created) => setToken(created.token),
  });
  if (token) return <Secret tenant={tenant} token={token} onClose={onClose} />;
  return (
    <FormDialog form={form} title={t("Add API token")} submitLabel={t("Create token")} onClose={onClose}>
      <TextField
        name="id"
        label={t("Name")}
        description={t("The audit log shows it.")}
        placeholder={verbatim("crm-sync")}
        required
        data-autofocus
      />
      <SelectField name="role" label={t("Access")} options={ACCESS} required />
      {form.values.role === "user" && <PickerField name="extension" kind="extension" label={t("Extension")} required />}
    </FormDialog>
  );
}
