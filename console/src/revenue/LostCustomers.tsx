import { UserMinus } from "lucide-react";
import type { ReactNode } from "react";
import { t } from "../i18n";
import { DataTable, Page } from "../kit";
import { amountColumn, customerCell, customerHref, monthText } from "./columns";

export default function LostCustomers(): ReactNode {
  return (
    <Page
      title={t("Lost customers")}
      description={t("The customers that have left in the last 24 months, with their last monthly fees.")}
    >
      <DataTable
        list="/v1/reports/lost-customers"
        label={t("Lost customers")}
        search={t("Customer")}
        live={false}
        rowKey={({ month, tenant }) => `${month} ${tenant}`}
        rowHref={customerHref}
        columns={[
          { header: t("Customer"), sort: "tenant", cell: customerCell },
          { header: t("Month"), sort: "month", cell: ({ month }) => monthText(month) },
          amountColumn(t("Monthly fees"), "recurring"),
        ]}
        empty={{ icon: UserMinus, title: t("No customer has left") }}
      />
    </Page>
  );
}
