import { Grid3x3 } from "lucide-react";
import { t } from "../../i18n";
import { Page } from "../../kit";
import { type Names, useNames } from "../../kit/names";
import { FeatureHint } from "../../shop/features";
import { branchLabel } from "../routing/branch";
import { type FlowProps, FlowTable } from "../routing/flowViews";
import { AddButton } from "../routing/RoutedPage";
import { MENU, readMenu } from "./menu";

const choicesText = (row: FlowProps, names: Names) =>
  readMenu(row)
    .choices.map(({ key, branch }) => `${key}: ${branchLabel(branch, names)}`)
    .join(", ");

export default function MenuList() {
  const names = useNames();
  return (
    <Page
      title={MENU.title}
      description={t("Callers choose with their keypad where their call goes.")}
      actions={<AddButton type={MENU} />}
    >
      <FeatureHint feature="menu" subject={MENU.title} />
      <FlowTable
        type={MENU}
        columns={[{ header: t("Choices"), cell: (row) => choicesText(row, names) }]}
        empty={{
          icon: Grid3x3,
          title: t("No menus yet"),
          description: t("Offer your departments on keys, or let callers find a person by name or extension."),
        }}
      />
    </Page>
  );
}
