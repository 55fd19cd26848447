import { ChartPie } from "lucide-react";
import type { PageRoute } from "../shell/route";

export const routes: PageRoute[] = [
  {
    path: "/shares",
    needs: "GET /v1/shares",
    load: () => import("./DefaultShares"),
    nav: { group: "system", label: "Shares", icon: ChartPie, order: 36 },
  },
];
