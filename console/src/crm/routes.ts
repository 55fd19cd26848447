import { BookUser, Contact, MousePointerClick } from "lucide-react";
import type { Session } from "../api";
import { t } from "../i18n";
import type { PageRoute } from "../shell/route";

const CRMS = "GET /v1/tenants/{tenant}/crms";
const hasExtension = (session: Session, tenant?: string) => Boolean(session.phone) && session.tenant === tenant;

export const routes: PageRoute[] = [
  {
    path: "/t/:tenant/crms",
    needs: CRMS,
    load: () => import("./connections/CrmList"),
    nav: { group: "integrations", label: "CRMs", icon: Contact, order: 5 },
  },
  { path: "/t/:tenant/crms/:name", needs: CRMS, load: () => import("./connections/CrmPage") },
  {
    path: "/crm-templates",
    needs: "GET /v1/crm-templates",
    load: () => import("./connections/TemplateList"),
    nav: { group: "integrations", label: t("CRM templates"), icon: Contact, order: 15 },
  },
  {
    path: "/t/:tenant/phone-book",
    needs: "GET /v1/tenants/{tenant}/contacts",
    load: () => import("./phoneBook/PhoneBookPage"),
    nav: { group: "desk", label: t("Phone book"), icon: BookUser, order: 35 },
  },
  {
    path: "/t/:tenant/phone-book/:key",
    needs: "GET /v1/tenants/{tenant}/contacts/{key}",
    load: () => import("./contact/ContactPage"),
  },
  {
    path: "/t/:tenant/click-to-call",
    when: hasExtension,
    load: () => import("./calling/CallingSettings"),
    nav: { group: "desk", label: t("Click to call"), icon: MousePointerClick, order: 45 },
  },
  { path: "/dial", load: () => import("./calling/DialPage") },
];
