import { BellRing } from "lucide-react";
import type { PageRoute } from "../shell/route";

export const routes: PageRoute[] = [
  {
    path: "/push-services",
    needs: "GET /v1/push-services",
    load: () => import("./PushServices"),
    nav: { group: "integrations", label: "Push services", icon: BellRing, order: 70 },
  },
];
