import { Button, Group, Modal, Stack, Text } from "@mantine/core";
import { useState } from "react";
import { type Schemas, api } from "../api";
import { CopyField, FieldRow, FormDialog, NumberField, TextField, formatDateTime, useForm } from "../kit";

type LineTest = Schemas["LineTestView"];

const DAY_S = 86_400;
const DAYS_MAX = 30;

function Created({ test: { name, url, expires_at }, onClose }: { test: LineTest; onClose: () => void }) {
  return (
    <Modal opened title={`Line test for ${name}`} size="lg" onClose={onClose} closeOnClickOutside={false}>
      <Stack>
        <Text size="sm">Copy the link now: it is shown only once. It works until {formatDateTime(expires_at)}.</Text>
        <CopyField label="Link" description="The prospect opens it in a browser, without a login." value={url ?? ""} />
        <CopyField
          label="Command for a long probe"
          description="Run it on a Linux computer at the prospect's site."
          value={`tandem line-test ${url} --duration 8h`}
        />
        <Group justify="flex-end">
          <Button onClick={onClose}>Done</Button>
        </Group>
      </Stack>
    </Modal>
  );
}

export function NewLineTest({ onClose }: { onClose: () => void }) {
  const [created, setCreated] = useState<LineTest>();
  const form = useForm({
    initial: { name: "", calls: 20, days: 7 },
    validate: ({ days }) => ({ days: !(days >= 1 && days <= DAYS_MAX) && `Enter 1 to ${DAYS_MAX} days.` }),
    onSubmit: ({ days, ...body }) =>
      api.post("/v1/line-tests", { body: { ...body, valid_s: Math.round(days * DAY_S) } }),
    onSuccess: (test) => setCreated(test),
  });
  if (created) return <Created test={created} onClose={onClose} />;
  return (
    <FormDialog form={form} title="New line test" submitLabel="Create link" onClose={onClose}>
      <TextField
        name="name"
        label="Prospect"
        description="The company or site. The prospect sees this name."
        required
      />
      <FieldRow>
        <NumberField name="calls" label="Calls to try" description="At the same time, up to 100" required />
        <NumberField name="days" label="Days valid" description={`Up to ${DAYS_MAX}`} required />
      </FieldRow>
    </FormDialog>
  );
}
