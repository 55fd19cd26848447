import { ShieldCheck } from "lucide-react";
import type { PageRoute } from "../shell/route";

export const routes: PageRoute[] = [
  {
    path: "/stir-shaken",
    needs: "GET /v1/stir-shaken",
    load: () => import("./Profiles"),
    nav: { group: "carriers", label: "STIR/SHAKEN", icon: ShieldCheck, order: 40 },
  },
];
