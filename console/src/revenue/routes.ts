import { ChartColumn } from "lucide-react";
import { t } from "../i18n";
import type { PageRoute } from "../shell/route";

const tab = (label: string, order: number): PageRoute["nav"] => ({
  group: "overview",
  hub: "reports",
  label,
  icon: ChartColumn,
  order,
});

export const routes: PageRoute[] = [
  {
    path: "/reports/margins",
    needs: "GET /v1/reports/margins",
    load: () => import("./Margins"),
    nav: tab(t("Margin by customer"), 21),
  },
  {
    path: "/reports/recurring-revenue",
    needs: "GET /v1/reports/recurring-revenue",
    load: () => import("./RecurringRevenue"),
    nav: tab(t("Recurring revenue"), 22),
  },
  {
    path: "/reports/lost-customers",
    needs: "GET /v1/reports/lost-customers",
    load: () => import("./LostCustomers"),
    nav: tab(t("Lost customers"), 23),
  },
  {
    path: "/reports/below-cost",
    needs: "GET /v1/reports/below-cost",
    load: () => import("./BelowCost"),
    nav: tab(t("Sold below cost"), 24),
  },
];
