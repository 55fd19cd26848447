import { Clock } from "lucide-react";
import { Page } from "../../kit";
import { FeatureHint } from "../../shop/features";
import { branchLabel } from "../routing/branch";
import { FlowTable } from "../routing/flowViews";
import { AddButton } from "../routing/RoutedPage";
import { HOURS, readHours } from "./hours";

export default function HoursList() {
  return (
    <Page title="Business hours" description="Route a number by the time of day." actions={<AddButton type={HOURS} />}>
      <FeatureHint feature="schedule" subject="Business hours" />
      <FlowTable
        type={HOURS}
        columns={[
          { header: "Opening hours", cell: (row) => readHours(row).periods.join(", ").replaceAll("-", "–") },
          { header: "When open", secondary: true, cell: (row) => branchLabel(readHours(row).open, row.numbers) },
          { header: "When closed", secondary: true, cell: (row) => branchLabel(readHours(row).closed, row.numbers) },
        ]}
        empty={{
          icon: Clock,
          title: "No business hours yet",
          description:
            "Add a schedule to ring your team by day, and send callers to voicemail at night and on holidays.",
        }}
      />
    </Page>
  );
}
