import { Gauge } from "lucide-react";
import { t } from "../i18n";
import type { PageRoute } from "../shell/route";

const needs = "GET /v1/line-tests";

export const routes: PageRoute[] = [
  {
    path: "/line-tests",
    needs,
    load: () => import("./LineTestList"),
    nav: { group: "sales", label: t("Line tests"), icon: Gauge, order: 90 },
  },
  { path: "/line-tests/:id", needs, load: () => import("./LineTestPage") },
];
