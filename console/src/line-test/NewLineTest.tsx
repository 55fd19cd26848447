import { Button, Group, Modal, Stack, Text } from "@mantine/core";
import { useState } from "react";
import { type Schemas, api, publicLink } from "../api";
import { t, verbatim } from "../i18n";
import { CopyField, FieldRow, FormDialog, NumberField, TextField, formatDateTime, useForm } from "../kit";

type LineTest = Schemas["LineTestView"];

const DAY_S = 86_400;
const DAYS_MAX = 30;

function Created({ test: { name, url, expires_at }, onClose }: { test: LineTest; onClose: () => void }) {
  const link = publicLink(url ?? "");
  return (
    <Modal opened title={t("Line test for {name}", { name })} size="lg" onClose={onClose} closeOnClickOutside={false}>
      <Stack>
        <Text size="sm">
          {t("Copy the link now: it is shown only once. It works until {expiresAt}.", {
            expiresAt: formatDateTime(expires_at),
          })}
        </Text>
        <CopyField
          label={t("Link")}
          description={t("The prospect opens it in a browser, without a login.")}
          value={link}
        />
        <CopyField
          label={t("Command for a long probe")}
          description={t("Run it on a Linux computer at the prospect's site.")}
          value={verbatim(`tandem line-test ${link} --duration 8h`)}
        />
        <Group justify="flex-end">
          <Button onClick={onClose}>{t("Done")}</Button>
        </Group>
      </Stack>
    </Modal>
  );
}

export function NewLineTest({ onClose }: { onClose: () => void }) {
  const [created, setCreated] = useState<LineTest>();
  const form = useForm({
    initial: { name: "", calls: 20, days: 7 },
    validate: ({ days }) => ({
      days: !(days >= 1 && days <= DAYS_MAX) && t("Enter 1 to {daysMax} days.", { daysMax: DAYS_MAX }),
    }),
    onSubmit: ({ days, ...body }) =>
      api.post("/v1/line-tests", { body: { ...body, valid_s: Math.round(days * DAY_S) } }),
    onSuccess: (test) => setCreated(test),
  });
  if (created) return <Created test={created} onClose={onClose} />;
  return (
    <FormDialog form={form} title={t("New line test")} submitLabel={t("Create link")} onClose={onClose}>
      <TextField
        name="name"
        label={t("Prospect")}
        description={t("The company or site. The prospect sees this name.")}
        required
      />
      <FieldRow>
        <NumberField name="calls" label={t("Calls to try")} description={t("At the same time, up to 100")} required />
        <NumberField
          name="days"
          label={t("Days valid")}
          description={t("Up to {daysMax}", { daysMax: DAYS_MAX })}
          required
        />
      </FieldRow>
    </FormDialog>
  );
}
