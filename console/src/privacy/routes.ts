import { Eraser, Hourglass } from "lucide-react";
import type { PageRoute } from "../shell/route";

export const routes: PageRoute[] = [
  {
    path: "/retention",
    needs: "GET /v1/retention",
    load: () => import("./Retention"),
    nav: { group: "system", label: "Data retention", icon: Hourglass, order: 37 },
  },
  {
    path: "/t/:tenant/personal-data",
    needs: "POST /v1/tenants/{tenant}/erasures",
    load: () => import("./PersonalData"),
    nav: { group: "system", label: "Personal data", icon: Eraser, order: 80 },
  },
];
