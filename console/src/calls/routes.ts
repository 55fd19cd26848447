import { History, List, Mic, PhoneCall, PhoneMissed, Route, Wifi } from "lucide-react";
import { t } from "../i18n";
import type { PageRoute } from "../shell/route";

const records = {
  load: () => import("./records/CallRecords"),
  nav: { group: "calls", hub: "calls", label: t("Call records"), icon: List, order: 20 },
} as const;
const live = {
  load: () => import("./LiveCalls"),
  nav: {
    group: "calls",
    hub: "calls",
    label: t("Live calls"),
    icon: PhoneCall,
    order: 25,
    when: ({ role }) => role !== "user",
  },
} satisfies Partial<PageRoute>;
const registrations = {
  load: () => import("./Registrations"),
  nav: { group: "calls", label: t("Registrations"), icon: Wifi, order: 40 },
} as const;
const call = { load: () => import("./call/CallPage") };

export const routes: PageRoute[] = [
  { path: "/cdrs", needs: "GET /v1/cdrs", ...records },
  { path: "/calls/:id", needs: "GET /v1/cdrs", ...call },
  { path: "/live-calls", needs: "GET /v1/calls", ...live },
  { path: "/registrations", needs: "GET /v1/registrations", ...registrations },
  {
    path: "/t/:tenant/history",
    needs: "GET /v1/tenants/{tenant}/interactions",
    load: () => import("./history/CallHistory"),
    nav: { group: "calls", hub: "calls", label: t("Call history"), icon: History, order: 5 },
  },
  {
    path: "/t/:tenant/history/:id",
    needs: "GET /v1/tenants/{tenant}/interactions/{id}",
    load: () => import("./history/InteractionPage"),
  },
  {
    path: "/t/:tenant/missed-calls",
    needs: "GET /v1/tenants/{tenant}/reports/missed-calls",
    load: () => import("./history/MissedCalls"),
    nav: { group: "calls", hub: "reports", label: t("Missed calls"), icon: PhoneMissed, order: 46 },
  },
  { path: "/t/:tenant/cdrs", needs: "GET /v1/tenants/{tenant}/cdrs", ...records },
  { path: "/t/:tenant/calls/:id", needs: "GET /v1/tenants/{tenant}/cdrs", ...call },
  { path: "/t/:tenant/live-calls", needs: "GET /v1/tenants/{tenant}/calls", ...live },
  { path: "/t/:tenant/registrations", needs: "GET /v1/tenants/{tenant}/registrations", ...registrations },
  {
    path: "/t/:tenant/recordings",
    needs: "GET /v1/tenants/{tenant}/recordings",
    load: () => import("./Recordings"),
    nav: { group: "calls", label: t("Recordings"), icon: Mic, order: 30 },
  },
  {
    path: "/t/:tenant/route-tester",
    needs: "GET /v1/tenants/{tenant}/explain",
    load: () => import("./RouteTester"),
    nav: { group: "calls", label: t("Route tester"), icon: Route, order: 50 },
  },
];
