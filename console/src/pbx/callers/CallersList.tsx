import { Split } from "lucide-react";
import { t } from "../../i18n";
import { Page } from "../../kit";
import { useNames } from "../../kit/names";
import { FeatureHint } from "../../shop/features";
import { branchLabel } from "../routing/branch";
import { FlowTable, type FlowProps } from "../routing/flowViews";
import { AddButton } from "../routing/RoutedPage";
import { CALLERS, readCallers } from "./callers";

const groupsText = (row: FlowProps) =>
  readCallers(row)
    .groups.map(({ name }) => name)
    .join(", ");

export default function CallersList() {
  const names = useNames();
  return (
    <Page
      title={CALLERS.title}
      description={t("Route a number by who is calling.")}
      actions={<AddButton type={CALLERS} />}
    >
      <FeatureHint feature="caller" subject={CALLERS.title} />
      <FlowTable
        type={CALLERS}
        columns={[
          { header: t("Groups of callers"), cell: groupsText },
          { header: t("Other callers"), secondary: true, cell: (row) => branchLabel(readCallers(row).other, names) },
        ]}
        empty={{
          icon: Split,
          title: t("No caller routing yet"),
          description: t("Send important customers straight to their contact, or each area to its own branch."),
        }}
      />
    </Page>
  );
}
