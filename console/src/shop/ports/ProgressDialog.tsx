import { Text } from "@mantine/core";
import { type Schemas, api } from "../../api";
import { FormDialog, MultiSelectField, SelectField, TextField, formatPhone, useForm } from "../../kit";
import { PORT_STATES, stateOptions } from "../states";
import { PORT, type Port } from "./portForm";

type State = Schemas["PortState"];

export const isInProgress = ({ state }: { state: State }) =>
  ["action_required", "submitted", "scheduled"].includes(state);
const needsReason = (state?: State) => state === "action_required" || state === "rejected";

function consequence(state: State | undefined, isIn: boolean) {
  if (state === "completed")
    return `This is final. The numbers are ${isIn ? "charged from now on" : "removed from the customer"}.`;
  return (state === "rejected" || state === "cancelled") && "This is final.";
}

/** Records the other carrier's news about some or all numbers. */
export function ProgressDialog({ port, onClose }: { port: Port; onClose: () => void }) {
  const { tenant, id, direction } = port;
  const open = port.numbers.filter(isInProgress).map(({ number }) => ({ value: number, label: formatPhone(number) }));
  const form = useForm<Partial<Schemas["PortProgressBody"]>>({
    initial: {},
    onSubmit: ({ state = "submitted", numbers, foc, reason }) => {
      const time = state === "scheduled" && foc ? new Date(foc).toISOString() : undefined;
      const body = { state, numbers, foc: time, reason: needsReason(state) ? reason : undefined };
      return api.post(`${PORT}/progress`, { path: { tenant, id }, body });
    },
    success: "Progress recorded",
    onSuccess: onClose,
  });
  const { state, numbers } = form.values;
  const states = stateOptions(PORT_STATES).filter(({ value }) => value !== "draft");
  return (
    <FormDialog form={form} title="Record progress" submitLabel="Record" onClose={onClose}>
      {port.numbers.some(({ supplier_ref }) => supplier_ref) && (
        <Text size="sm">The supplier reports on this order. Its next report replaces a status that is not final.</Text>
      )}
      {open.length > 1 && (
        <MultiSelectField
          name="numbers"
          label="Numbers"
          placeholder={numbers?.length ? undefined : "All open numbers"}
          options={open}
        />
      )}
      <SelectField
        name="state"
        label="New status"
        options={states}
        description={consequence(state, direction === "in")}
        required
      />
      {state === "scheduled" && (
        <TextField
          name="foc"
          type="datetime-local"
          label="FOC date"
          description="The confirmed cut-over, in your time zone."
          required
        />
      )}
      {needsReason(state) && <TextField name="reason" label="Reason" description="The customer reads it." required />}
    </FormDialog>
  );
}
