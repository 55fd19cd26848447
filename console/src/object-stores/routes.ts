import { Archive } from "lucide-react";
import type { PageRoute } from "../shell/route";

export const routes: PageRoute[] = [
  {
    path: "/object-stores",
    needs: "GET /v1/object-stores",
    load: () => import("./StoreList"),
    nav: { group: "system", label: "Object stores", icon: Archive, order: 15 },
  },
];
