import { SimpleGrid } from "@mantine/core";
import { dateText, stepsOf, usePeriod } from "../dashboard/period";
import { t } from "../i18n";
import { Loaded, Section, TimeChart, formatPercent, useUrlState } from "../kit";
import { useReport } from "./report";

/** Calls and service level by day. A single day, and the tab "Hour", have them by the hour of the day. */
export default function Charts() {
  const [period, [tab]] = [usePeriod(), useUrlState("tab")];
  const days = stepsOf({ ...period, step: "day" });
  const isHourly = tab === "hour" || days.length === 1;
  // 1 January has all 24 hours in every time zone.
  const times = isHourly ? Array.from({ length: 24 }, (_, hour) => new Date(2030, 0, 1, hour).getTime()) : days;
  const keys = times.map((time, hour) => (isHourly ? String(hour).padStart(2, "0") : dateText(new Date(time))));
  const chart = { times, height: 170, isTimeOfDay: isHourly };
  return (
    <Loaded query={useReport(isHourly ? "hour" : "day")}>
      {(found) => {
        const rows = keys.map((key) => found.find((row) => row.key === key));
        const counts = (field: "offered" | "answered" | "abandoned") => rows.map((row) => row?.[field] ?? 0);
        const levels = rows.map((row) => row?.service_level_percent ?? null);
        return (
          <SimpleGrid cols={{ base: 1, lg: 2 }} spacing="lg">
            <Section title={t("Calls")}>
              <TimeChart
                {...chart}
                label={t("Calls")}
                series={[
                  { label: t("Offered"), kind: "bars", color: "gray", values: counts("offered") },
                  { label: t("Answered"), kind: "bars", color: "teal", values: counts("answered") },
                  { label: t("Abandoned"), kind: "line", color: "red", values: counts("abandoned") },
                ]}
              />
            </Section>
            <Section title={t("Service level")}>
              <TimeChart
                {...chart}
                label={t("Service level")}
                format={formatPercent}
                series={[{ label: t("Service level"), kind: "bars", values: levels }]}
              />
            </Section>
          </SimpleGrid>
        );
      }}
    </Loaded>
  );
}
