import { t } from "../../i18n";
import { Section } from "../../kit";
import { CalendarField } from "../calendar/CalendarField";
import { branchError } from "../routing/branch";
import { BranchFields } from "../routing/BranchFields";
import { FlowPage, type FlowProps } from "../routing/flowViews";
import { RoutedForm, useRoutedForm } from "../routing/RoutedPage";
import { HOURS, type Hours, OUTCOMES, periodsError, readHours, takesNightMode, writeHours } from "./hours";
import { NightModeField } from "./SharedFields";

function HoursForm(saved: FlowProps) {
  const flow = saved.flow.name;
  const before = readHours(saved);
  const form = useRoutedForm<Hours>(HOURS, {
    initial: flow
      ? before
      : { ...before, open: { action: "extension" }, closed: { action: "play", greeting: "not-available" } },
    validate: (hours) => ({
      "schedule.open": periodsError(hours.schedule.open),
      "night.target": Boolean(hours.nightMode) && branchError(hours.night, before.night),
      ...Object.fromEntries(
        OUTCOMES.map((outcome) => [`${outcome}.target`, branchError(hours[outcome], before[outcome])]),
      ),
    }),
    toBody: (hours) => writeHours(saved, hours),
  });
  return (
    <RoutedForm type={HOURS} form={form}>
      <Section>
        <CalendarField
          name="schedule"
          kind="opening"
          label={t("Opening hours")}
          onHolidays={t("The opening hours do not apply on these days.")}
        />
      </Section>
      <Section title={t("Open|state")}>
        <BranchFields name="open" label={t("During opening hours")} saved={before.open} flow={flow} offersIntro />
      </Section>
      <Section title={t("Closed")}>
        <BranchFields name="closed" label={t("Outside opening hours")} saved={before.closed} flow={flow} />
      </Section>
      <Section title={t("Holidays")}>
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
