import { ConciergeBell, Gauge, House, PhoneForwarded, Voicemail } from "lucide-react";
import { lazy } from "react";
import { type Session, ownExtension } from "../api";
import { t } from "../i18n";
import type { PageRoute } from "../shell/route";

const hasExtension = (session: Session, tenant?: string): boolean =>
  Boolean(session.phone) && session.tenant === tenant;
const hasOrManagesExtension = (session: Session, tenant?: string): boolean =>
  Boolean(ownExtension(session, tenant)) || session.may.includes("PUT /v1/tenants/{tenant}/extensions/{key}");
const UnreadBadge = lazy(() => import("./voicemail/UnreadBadge"));

export const routes: PageRoute[] = [
  {
    path: "/t/:tenant/start",
    when: (session, tenant) => session.role === "user" && Boolean(ownExtension(session, tenant)),
    load: () => import("./StartPage"),
    nav: { group: "overview", label: t("My phone"), icon: House },
  },
  {
    path: "/t/:tenant/reception",
    needs: "GET /v1/tenants/{tenant}/busy",
    load: () => import("./reception/ReceptionPage"),
    nav: { group: "desk", label: t("Reception"), icon: ConciergeBell, order: 10 },
  },
  {
    path: "/t/:tenant/wallboard",
    needs: "GET /v1/tenants/{tenant}/agents",
    load: () => import("./wallboard/WallboardPage"),
    nav: { group: "desk", label: t("Wallboard"), icon: Gauge, order: 20, feature: "queue" },
  },
  {
    path: "/t/:tenant/voicemail",
    needs: "GET /v1/tenants/{tenant}/messages",
    when: hasOrManagesExtension,
    load: () => import("./voicemail/VoicemailPage"),
    nav: { group: "desk", label: t("Voicemail"), icon: Voicemail, order: 30, feature: "voicemail", badge: UnreadBadge },
  },
  {
    path: "/t/:tenant/voicemail/greetings",
    needs: "GET /v1/tenants/{tenant}/greetings/{mailbox}",
    when: hasExtension,
    load: () => import("./voicemail/GreetingsPage"),
  },
  {
    path: "/t/:tenant/call-handling",
    needs: "GET /v1/tenants/{tenant}/reach/{extension}",
    when: hasOrManagesExtension,
    load: () => import("./handling/CallHandlingPage"),
    nav: { group: "desk", label: t("Call handling"), icon: PhoneForwarded, order: 40 },
  },
];
