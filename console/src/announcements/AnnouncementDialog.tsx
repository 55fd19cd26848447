import type { ReactNode } from "react";
import { type Schemas, api, randomHex, useCurrent } from "../api";
import { FieldRow, FormDialog, MultiPickerField, NumberField, SwitchField, TextAreaField, TextField } from "../kit";
import { toSlug, useForm } from "../kit";
import { TimeField } from "../kit/form/TimeField";

export type Announcement = Schemas["Announcement"];

export const ANNOUNCEMENT = "/v1/announcements/{key}";

const SLUG_MAX = 40;

/** Titles repeat from one maintenance to the next. */
const newName = (title = "") => [toSlug(title.slice(0, SLUG_MAX)), randomHex(2)].filter(Boolean).join("-");

export function AnnouncementDialog({ row, onClose }: { row: Announcement; onClose: () => void }): ReactNode {
  const saved = useCurrent(ANNOUNCEMENT, { key: row.name }, row);
  const form = useForm({
    initial: saved,
    validate: ({ starts = "", ends = "" }) => ({
      ends: Date.parse(ends) <= Date.parse(starts) && "The end must be after the start.",
    }),
    onSubmit: (body) =>
      (row.name ? api.put : api.create)(ANNOUNCEMENT, { path: { key: row.name ?? newName(body.title) }, body }),
    success: "Announcement saved",
    onSuccess: onClose,
  });
  return (
    <FormDialog
      form={form}
      needs={`PUT ${ANNOUNCEMENT}`}
      size="lg"
      title={row.title ?? "Announce maintenance"}
      submitLabel={row.name ? "Save" : "Announce"}
      onClose={onClose}
    >
      <TextField name="title" label="Title" placeholder="Network maintenance" required data-autofocus />
      <TextAreaField name="text" label="Text" description="Each reader also sees the period, in local time." />
      <FieldRow>
        <TimeField name="starts" label="Starts" description="In your browser's time zone." required />
        <TimeField name="ends" label="Ends" description="The banner disappears then." required />
      </FieldRow>
      <NumberField name="banner_days" label="Days of banner before the start" placeholder="From now on" />
      <MultiPickerField
        name="tenants"
        kind="tenant"
        label="Customers"
        placeholder={form.values.tenants?.length ? undefined : "All customers"}
      />
      <SwitchField name="direct_only" label="Leave out the customers of resellers" />
      <SwitchField name="admins_only" label="Show the banner only to administrators" />
      <SwitchField
        name="mail"
        label="Send an e-mail to each customer"
        description="It goes out now, and again if you change the period. It needs a mail relay."
      />
    </FormDialog>
  );
}
