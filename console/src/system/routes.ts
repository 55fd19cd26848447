import { KeyRound, ScrollText, Server, Settings, ShieldBan, UserCog, Zap } from "lucide-react";
import type { PageRoute } from "../shell/route";

/** `tandem demo` creates this user. */
const DEMO_VISITOR = "you@demo.example";

export const routes: PageRoute[] = [
  {
    path: "/demo",
    needs: "GET /v1/cluster",
    when: ({ email }) => email === DEMO_VISITOR,
    load: () => import("./demo/DemoPage"),
    nav: { group: "overview", label: "Failover demo", icon: Zap, order: 40 },
  },
  {
    path: "/cluster",
    needs: "GET /v1/cluster",
    load: () => import("./cluster/ClusterPage"),
    nav: { group: "system", label: "Cluster", icon: Server, order: 10 },
  },
  {
    path: "/staff",
    needs: "GET /v1/users",
    load: () => import("./access/Staff"),
    nav: { group: "system", label: "Staff", icon: UserCog, order: 20 },
  },
  {
    path: "/tokens",
    needs: "GET /v1/tokens",
    load: () => import("./access/Tokens"),
    nav: { group: "system", label: "API tokens", icon: KeyRound, order: 25 },
  },
  {
    path: "/bans",
    needs: "GET /v1/bans",
    load: () => import("./access/Bans"),
    nav: { group: "system", label: "IP bans", icon: ShieldBan, order: 30 },
  },
  {
    path: "/audit",
    needs: "GET /v1/audit",
    load: () => import("./access/AuditLog"),
    nav: { group: "system", label: "Audit log", icon: ScrollText, order: 35 },
  },
  {
    path: "/settings",
    needs: "GET /v1/mail-relays",
    load: () => import("./settings/Settings"),
    nav: { group: "system", label: "Settings", icon: Settings, order: 40 },
  },
];
