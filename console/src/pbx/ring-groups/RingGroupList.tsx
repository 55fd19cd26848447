import { UsersRound } from "lucide-react";
import { t } from "../../i18n";
import { Page } from "../../kit";
import { FeatureHint } from "../../shop/features";
import { branchLabel } from "../routing/branch";
import { FlowTable } from "../routing/flowViews";
import { AddButton } from "../routing/RoutedPage";
import { RING_GROUP, STRATEGIES, readGroup } from "./ringGroup";

export default function RingGroupList() {
  return (
    <Page
      title={t("Ring groups")}
      description={t("One number rings several extensions.")}
      actions={<AddButton type={RING_GROUP} />}
    >
      <FeatureHint feature="dial" subject={t("Ring groups")} />
      <FlowTable
        type={RING_GROUP}
        columns={[
          { header: t("Members"), cell: (row) => readGroup(row).members.join(", ") },
          { header: t("Strategy"), secondary: true, cell: (row) => STRATEGIES[readGroup(row).strategy] },
          {
            header: t("If nobody answers"),
            secondary: true,
            cell: (row) => branchLabel(readGroup(row).unanswered, row.numbers),
          },
        ]}
        empty={{
          icon: UsersRound,
          title: t("No ring groups yet"),
          description: t("Add a group to ring a team's phones together or in turn, with voicemail if nobody answers."),
        }}
      />
    </Page>
  );
}
