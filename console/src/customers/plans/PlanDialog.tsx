import { api } from "../../api";
import { FieldRow, FormDialog, MoneyField, MultiSelectField, NumberField, PickerField, TextField } from "../../kit";
import { useForm } from "../../kit";
import { CLASS_OPTIONS, type Plan, amountError } from "../account";

/** The kinds of call-flow step. */
export const FEATURES = Object.entries({
  voicemail: "Voicemail",
  mailbox: "Voicemail by phone",
  menu: "IVR menus",
  dial: "Ring groups",
  queue: "Queues",
  room: "Conferences",
  follow: "Follow-me",
  supervise: "Call monitoring",
  fax: "Fax",
  schedule: "Business hours",
  transfer: "Transfer step",
  http: "Webhook step",
  collect: "Collect digits step",
  say: "Say step",
  play: "Play step",
  hold: "Hold step",
  set: "Change setting step",
  hangup: "Hang up step",
}).map(([value, label]) => ({ value, label }));

export const NEW_PLAN: Plan = { free_classes: ["domestic"] };

export function PlanDialog({ plan, onClose }: { plan: Plan; onClose: () => void }) {
  const isNew = plan.name === undefined;
  const form = useForm({
    initial: plan,
    validate: ({ name = "", monthly }) => ({
      name: isNew && !/^[a-z0-9-]{1,63}$/.test(name) && "Use up to 63 lower-case letters, digits and hyphens.",
      monthly: amountError(monthly),
    }),
    onSubmit: (body) => (isNew ? api.create : api.put)("/v1/plans/{key}", { path: { key: body.name ?? "" }, body }),
    success: "Plan saved",
    onSuccess: onClose,
  });
  return (
    <FormDialog form={form} size="lg" title={isNew ? "Add plan" : `Plan ${plan.name}`} onClose={onClose}>
      <FieldRow>
        <TextField name="name" label="Name" placeholder="business" disabled={!isNew} required data-autofocus />
        <PickerField name="currency" kind="currency" label="Currency" required />
        <MoneyField name="monthly" label="Monthly fee" currency={form.values.currency} required />
        <NumberField name="free_minutes" label="Free minutes per month" placeholder="None" />
      </FieldRow>
      <MultiSelectField name="free_classes" label="Free minutes apply to" options={CLASS_OPTIONS} />
      <MultiSelectField
        name="features"
        label="Paid features"
        description="Once any plan lists a feature, every customer without such a plan loses that feature."
        options={FEATURES}
      />
    </FormDialog>
  );
}
