import { CalendarClock } from "lucide-react";
import type { PageRoute } from "../shell/route";

export const routes: PageRoute[] = [
  {
    path: "/t/:tenant/microsoft",
    needs: "GET /v1/tenants/{tenant}/microsoft-apps",
    load: () => import("./MicrosoftPage"),
    nav: { group: "integrations", label: "Microsoft 365", icon: CalendarClock, order: 70 },
  },
];
