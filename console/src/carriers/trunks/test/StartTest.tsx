// The form that starts a trunk test: in a dialog, or on the page as the last step of adding a trunk.

import { Button, Group, Text } from "@mantine/core";
import type { ReactNode } from "react";
import { type Schemas, api } from "../../../api";
import { Form, FormDialog, type FormState, SwitchField, useForm } from "../../../kit";
import { DidFields } from "./DidFields";

type Order = Partial<Schemas["NewTrunkTestView"]>;

interface StartProps {
  trunk: string;
  initial: Order;
  onStart: () => void;
  onClose: () => void;
}

function useStartForm({ trunk, initial, onStart }: StartProps): FormState<Order> {
  return useForm({
    initial,
    onSubmit: ({ did = "", ...order }) =>
      api.post("/v1/trunks/{key}/tests", { path: { key: trunk }, body: { did, ...order } }),
    onSuccess: onStart,
  });
}

function Fields({ columns }: { columns: number }): ReactNode {
  return (
    <>
      <DidFields columns={columns} />
      <SwitchField name="quick" label="Quick test" description="Skips the session refresh, which takes 50 s." />
      <Text size="sm">The test takes up to two minutes. The carrier may charge for its calls.</Text>
    </>
  );
}

export function StartDialog(props: StartProps): ReactNode {
  const form = useStartForm(props);
  return (
    <FormDialog form={form} title={`Test trunk ${props.trunk}`} submitLabel="Start test" onClose={props.onClose}>
      <Fields columns={1} />
    </FormDialog>
  );
}

export function StartForm(props: StartProps): ReactNode {
  const form = useStartForm(props);
  return (
    <Form form={form} submitLabel={false}>
      <Fields columns={2} />
      <Group justify="flex-end" gap="xs">
        <Button variant="default" onClick={props.onClose}>
          Test later
        </Button>
        <Button type="submit" loading={form.isSubmitting}>
          Start test
        </Button>
      </Group>
    </Form>
  );
}
