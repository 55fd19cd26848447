import { Radar } from "lucide-react";
import type { PageRoute } from "../shell/route";

export const routes: PageRoute[] = [
  {
    path: "/hep-collectors",
    needs: "GET /v1/hep-collectors",
    load: () => import("./HepCollectors"),
    nav: { group: "integrations", label: "HEP collectors", icon: Radar, order: 90 },
  },
];
