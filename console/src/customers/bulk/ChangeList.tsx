import { ListChecks } from "lucide-react";
import type { ReactNode } from "react";
import { type Schemas, useSession } from "../../api";
import { t } from "../../i18n";
import { DataTable, formatDateTime, formatNumber } from "../../kit";
import { tenantName } from "../../kit/names";
import { Detail } from "../../shop/Detail";
import { StateBadge, TermList, UndoButton, changePath, startText } from "./change";

const status = ({ state, failed_count: count }: Schemas["CustomerChangeView"]) => (
  <>
    <StateBadge state={state} />
    <Detail>{count > 0 && t("Except for {count, plural, one {# customer} other {# customers}}", { count })}</Detail>
  </>
);

export default function ChangeList(): ReactNode {
  const isOperator = useSession().role === "operator";
  return (
    <DataTable
      id="changes"
      list="/v1/customer-changes"
      label={t("Bulk changes")}
      search={false}
      csv={false}
      rowKey={({ id }) => id ?? undefined}
      rowHref={({ id }) => changePath(id)}
      columns={[
        { header: t("Created"), cell: ({ created }) => formatDateTime(created) },
        { header: t("Change|noun"), cell: ({ set }) => <TermList terms={set} /> },
        { header: t("Customers"), align: "right", cell: (change) => formatNumber(change.customer_count) },
        isOperator && { header: t("Reseller"), secondary: true, cell: ({ reseller }) => tenantName(reseller) },
        { header: t("First day"), cell: startText },
        { header: t("Status"), cell: status },
        { header: "", cell: (change) => <UndoButton change={change} size="xs" /> },
      ]}
      empty={{
        icon: ListChecks,
        title: t("No bulk changes yet"),
        description: t("Select customers in the list to change their plans, rate deck or limits at once."),
      }}
    />
  );
}
