import { Text } from "@mantine/core";
import { useGet, useTenant } from "../../api";
import { t } from "../../i18n";
import { HoursField, Section } from "../../kit";
import { branchError } from "../routing/branch";
import { BranchFields } from "../routing/BranchFields";
import { FlowPage, type FlowProps } from "../routing/flowViews";
import { RoutedForm, useRoutedForm } from "../routing/RoutedPage";
import { Holidays, type PendingHoliday, withPending } from "./Holidays";
import { HOURS, type Hours, OUTCOMES, periodsError, readHours, takesNightMode, writeHours } from "./hours";
import { HolidayListsField, NightModeField } from "./SharedFields";

function HoursForm(saved: FlowProps) {
  const zone = useGet("/v1/tenants/{tenant}", { path: { tenant: useTenant() }, live: false }).data?.timezone;
  const flow = saved.flow.name;
  const before = readHours(saved);
  const form = useRoutedForm<Hours & { pending?: PendingHoliday }>(HOURS, {
    initial: flow
      ? before
      : { ...before, open: { action: "extension" }, closed: { action: "play", greeting: "not-available" } },
    validate: (hours) => ({
      periods: periodsError(hours.periods),
      "night.target": Boolean(hours.nightMode) && branchError(hours.night, before.night),
      ...Object.fromEntries(
        OUTCOMES.map((outcome) => [`${outcome}.target`, branchError(hours[outcome], before[outcome])]),
      ),
    }),
    toBody: (hours) => writeHours(saved, { ...hours, holidays: withPending(hours.holidays, hours.pending) }),
  });
  return (
    <RoutedForm type={HOURS} form={form}>
      <Section
        title={t("Open|state")}
        description={zone && t("Times are in the time zone {zone}.", { zone: zone.replaceAll("_", " ") })}
      >
        <HoursField name="periods" label={t("Opening hours")} />
        <BranchFields name="open" label={t("During opening hours")} saved={before.open} flow={flow} offersIntro />
      </Section>
      <Section title={t("Closed")}>
        <BranchFields name="closed" label={t("Outside opening hours")} saved={before.closed} flow={flow} />
      </Section>
      <Section title={t("Holidays")} description={t("The opening hours do not apply on these days.")}>
        <Text size="sm" c="dimmed">
          {t("Holiday lists hold public holidays, and schedules share them. A single holiday applies only here.")}
        </Text>
        <HolidayListsField name="lists" />
        <Holidays />
        <BranchFields
          name="holiday"
          label={t("On holidays")}
          noneLabel={t("Same as when closed")}
          saved={before.holiday}
          flow={flow}
        />
      </Section>
      {takesNightMode(saved) && (
        <Section
          title={t("Night mode")}
          description={t("Close by hand at any time, with a phone's key or a button on Reception.")}
        >
          <NightModeField name="nightMode" saved={before.nightMode} />
          {form.values.nightMode && (
            <BranchFields
              name="night"
              label={t("While it is on")}
              noneLabel={t("Same as when closed")}
              saved={before.night}
              flow={flow}
            />
          )}
        </Section>
      )}
    </RoutedForm>
  );
}

export default function HoursPage() {
  return <FlowPage type={HOURS}>{(saved) => <HoursForm {...saved} />}</FlowPage>;
}
