import { Button, Text } from "@mantine/core";
import { useState } from "react";
import { type Schemas, api, useAll } from "../api";
import { FieldRow, FormDialog, Loaded, NumberField, SimpleTable, useForm } from "../kit";
import { titleOf } from "./alerts";

type Threshold = Schemas["AlertThresholdView"];

const COUNTED: Partial<Record<Threshold["kind"], string>> = {
  calls_failing: "Recent calls that failed on the provider's side",
  calls_silent: "Recent answered calls without audio",
  registrations_falling: "Extensions that lost their registrations",
};

const rangeError = (value: number) => (value < 1 || value > 100) && "Enter a number from 1 to 100.";

function ThresholdDialog({ threshold, onClose }: { threshold: Threshold; onClose: () => void }) {
  const form = useForm({
    initial: threshold,
    validate: ({ count, percent }) => ({ count: rangeError(count), percent: rangeError(percent) }),
    onSubmit: ({ kind, ...body }) => api.put("/v1/alerts/thresholds/{kind}", { path: { kind }, body }),
    success: "Threshold saved",
    onSuccess: onClose,
  });
  return (
    <FormDialog form={form} title={`Threshold of “${titleOf(threshold)}”`} onClose={onClose}>
      <Text size="sm">{COUNTED[threshold.kind]}</Text>
      <FieldRow>
        <NumberField name="count" label="Minimum count" required data-autofocus />
        <NumberField name="percent" label="Minimum share" suffix="%" required />
      </FieldRow>
    </FormDialog>
  );
}

export function AlertThresholds() {
  const query = useAll("/v1/alerts/thresholds");
  const [editedKind, setEditedKind] = useState<string>();
  const edited = query.data?.find(({ kind }) => kind === editedKind);
  const editButton = ({ kind }: Threshold) => (
    <Button size="xs" variant="default" onClick={() => setEditedKind(kind)}>
      Edit
    </Button>
  );
  return (
    <>
      <Text size="sm">Each of these alerts is raised when both its count and its share are reached.</Text>
      <Loaded query={query}>
        {(thresholds) => (
          <SimpleTable
            label="Thresholds"
            rows={thresholds}
            rowKey={({ kind }) => kind}
            columns={[
              { header: "Alert", cell: titleOf },
              { header: "Counts", cell: ({ kind }) => COUNTED[kind] },
              { header: "Minimum count", align: "right", cell: ({ count }) => count },
              { header: "Minimum share", align: "right", cell: ({ percent }) => `${percent}%` },
              { header: "", cell: editButton },
            ]}
          />
        )}
      </Loaded>
      {edited && <ThresholdDialog threshold={edited} onClose={() => setEditedKind(undefined)} />}
    </>
  );
}
