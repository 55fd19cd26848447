import { Clock } from "lucide-react";
import { t } from "../../i18n";
import { Page, describeHours } from "../../kit";
import { useNames } from "../../kit/names";
import { FeatureHint } from "../../shop/features";
import { branchLabel } from "../routing/branch";
import { FlowTable } from "../routing/flowViews";
import { AddButton } from "../routing/RoutedPage";
import { HOURS, readHours } from "./hours";
import { HolidayLists, NightModes } from "./SharedSections";

export default function HoursList() {
  const names = useNames();
  return (
    <Page
      title={t("Business hours")}
      description={t("Route a number by the time of day.")}
      actions={<AddButton type={HOURS} />}
    >
      <FeatureHint feature="schedule" subject={t("Business hours")} />
      <FlowTable
        type={HOURS}
        columns={[
          { header: t("Opening hours"), cell: (row) => describeHours(readHours(row).schedule.open ?? []) },
          { header: t("When open"), secondary: true, cell: (row) => branchLabel(readHours(row).open, names) },
          { header: t("When closed"), secondary: true, cell: (row) => branchLabel(readHours(row).closed, names) },
        ]}
        empty={{
          icon: Clock,
          title: t("No business hours yet"),
          description: t(
            "Add a schedule to ring your team by day, and send callers to voicemail at night and on holidays.",
          ),
        }}
      />
      <NightModes />
      <HolidayLists />
    </Page>
  );
}
