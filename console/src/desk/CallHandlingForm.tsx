import { Alert, Button, Switch } from "@mantine/core";
import { type ReactElement, Suspense, lazy, useState } from "react";
import { useAllows, useGet, useIsLimited } from "../api";
import { refreshed } from "../api/cache";
import { t } from "../i18n";
import { FieldRow, Form, HoursField, SecretField, SwitchField, TextField } from "../kit";
import { Loaded, Section, useAction, useField, useForm } from "../kit";
import { PhoneField, PhoneListField } from "../kit/form/PhoneField";
import { AdminFields, May } from "../kit/rights";
import { hoursError } from "../pbx/calendar/calendar";
import { GroupLogins } from "../pbx/ring-groups/logins";
import { useFeatureCodes } from "../pbx/codes/useFeatureCodes";
import { Forwarding } from "./handling/Forwarding";
import { QuietHoursFields } from "./handling/QuietHours";
import { CALL_HANDLING, type CallHandling, type ExtensionRef } from "./handling/save";
import { changesOf, fromValues, saveChanges, toValues } from "./handling/save";
import { SpeedDials, speedDialErrors } from "./handling/SpeedDials";
import { WakeUpCall } from "./handling/WakeUpCall";

const BulkChange = lazy(() => import("../pbx/extensions/BulkChange"));

type Props = ExtensionRef & { saved: CallHandling };

export function DoNotDisturb({ saved, ...path }: Props): ReactElement {
  const toggle = useAction((isOn: boolean) => saveChanges(path, { do_not_disturb: isOn }).then(refreshed));
  return (
    <Section>
      <Switch
        size="md"
        label={t("Do not disturb")}
        description={t("No phone rings, and calls are handled as when busy. The switch applies at once.")}
        checked={saved.do_not_disturb ?? false}
        disabled={!useAllows(`PUT ${CALL_HANDLING}`)}
        aria-busy={toggle.isPending}
        onChange={(event) => toggle.run(event.currentTarget.checked)}
      />
    </Section>
  );
}

function Calendar({ error }: { error?: string | null }): ReactElement {
  const { value: calendar } = useField<CallHandling["calendar"]>("calendar");
  return (
    <Section title={t("Calendar")} description={t("Do not disturb turns on while this calendar shows a busy event.")}>
      {error && (
        <Alert color="yellow" title={t("The calendar cannot be read")}>
          {error}
        </Alert>
      )}
      {!calendar?.mailbox && (
        <TextField name="calendar.url" label={t("Calendar address")} placeholder={t("https:// or webcal://")} />
      )}
      {!calendar?.url && (
        <TextField
          name="calendar.mailbox"
          type="email"
          label={t("Outlook mailbox")}
          description={t("In place of a calendar address, if your administrator has connected Microsoft 365.")}
        />
      )}
      {calendar?.url && (
        <FieldRow>
          <TextField
            name="calendar.auth.username"
            label={t("Calendar user name")}
            placeholder={t("If the calendar needs one")}
          />
          <SecretField name="calendar.auth.password" label={t("Calendar password")} placeholder={t("Unchanged")} />
        </FieldRow>
      )}
      {(calendar?.url || calendar?.mailbox) && (
        <PhoneListField
          name="calendar.except"
          label={t("Callers who always ring through")}
          placeholder={t("Add a number")}
        />
      )}
    </Section>
  );
}

function QuietHours({ value }: { value: CallHandling["quiet_hours"] }): ReactElement {
  const [isCopying, setCopying] = useState(false);
  const copy = Boolean(value?.hours?.open?.length) && (
    <May to="POST /v1/tenants/{tenant}/extension-changes">
      <Button size="xs" variant="default" onClick={() => setCopying(true)}>
        {t("Give to several extensions")}
      </Button>
    </May>
  );
  const initial = { setting: "quiet_hours", quiet_hours: value } as const;
  return (
    <Section
      title={t("Quiet hours")}
      description={t("Do not disturb by the clock, such as during lessons. Pages and bells still play.")}
      actions={copy}
    >
      <QuietHoursFields />
      <Suspense>{isCopying && <BulkChange initial={initial} onClose={() => setCopying(false)} />}</Suspense>
    </Section>
  );
}

function Settings({ saved, ...path }: Props): ReactElement {
  const codes = useFeatureCodes(path.tenant);
  const [pull, hotDesk] = [codes.of("call_pull"), codes.of("hot_desk")];
  const isLimited = useIsLimited();
  const initial = toValues(saved);
  const form = useForm({
    initial,
    draft: `call-handling/${path.tenant}/${path.extension}`,
    validate: ({ pin, speed_dials, quiet_hours }) => ({
      "quiet_hours.hours.open": hoursError(quiet_hours?.hours?.open),
      pin: Boolean(pin) && !/^\d{4,12}$/.test(pin ?? "") && t("Use 4 to 12 digits."),
      ...speedDialErrors(speed_dials),
    }),
    onSubmit: (values) => saveChanges(path, changesOf(fromValues(initial), fromValues(values))),
    success: t("Call handling saved"),
  });
  return (
    <Form needs={`PUT ${CALL_HANDLING}`} form={form}>
      <Forwarding {...path} />
      <QuietHours value={form.values.quiet_hours} />
      <AdminFields>
        <Section
          title={t("Mobile phone")}
          description={
            pull &&
            t("Press *40 during a call to move it to your mobile. Dial {pull} on a phone to move it back.", { pull })
          }
        >
          <PhoneField name="mobile" label={t("Mobile number")} placeholder="+44 7700 900123" maw={260} />
          <SwitchField
            name="ring_mobile"
            label={t("Also ring my mobile")}
            description={t(
              "Answer and press 1 to take the call. It costs the same as a forwarded call. The mobile shows your " +
                "company's number, unless your provider passes on the caller's.",
            )}
            disabled={!form.values.mobile}
          />
          {form.values.mobile && form.values.ring_mobile && (
            <HoursField
              name="mobile_hours"
              label={t("Mobile hours")}
              description={t("In the account's time zone. Without hours, the mobile always rings.")}
            />
          )}
        </Section>
      </AdminFields>
      <Section title={t("Blocked callers")}>
        <PhoneListField
          name="refuses"
          label={t("Reject calls from")}
          description={t("Add “anonymous” to reject callers who withhold their number.")}
          placeholder={t("Add a number")}
          suggestions={["anonymous"]}
        />
      </Section>
      <SpeedDials />
      {!isLimited && <Calendar error={saved.calendar_error} />}
      <AdminFields>
        <Section
          title={t("Hot desking")}
          description={
            hotDesk &&
            t("Dial {code} at any phone and enter the PIN to take calls there.", { code: hotDesk + path.extension })
          }
        >
          <SecretField
            name="pin"
            label={t("New PIN")}
            placeholder={t("4 to 12 digits")}
            inputMode="numeric"
            maw={260}
          />
        </Section>
      </AdminFields>
    </Form>
  );
}

/** What a user may set for an extension: DND, forwarding, blocked callers, speed dials, calendar, PIN, wake-up call. */
export function CallHandlingForm(path: ExtensionRef): ReactElement {
  const query = useGet(CALL_HANDLING, { path });
  return (
    <Loaded query={query}>
      {(saved) => (
        <>
          <DoNotDisturb {...path} saved={saved} />
          <GroupLogins {...path} />
          <Settings key={path.extension} {...path} saved={saved} />
          <May to="PUT /v1/tenants/{tenant}/appointments/{id}">
            <WakeUpCall {...path} />
          </May>
        </>
      )}
    </Loaded>
  );
}
