import { Megaphone } from "lucide-react";
import type { PageRoute } from "../shell/route";

export const routes: PageRoute[] = [
  {
    path: "/announcements",
    needs: "GET /v1/announcements",
    load: () => import("./AnnouncementList"),
    nav: { group: "customers", label: "Announcements", icon: Megaphone, order: 45 },
  },
];
