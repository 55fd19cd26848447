import { MessageSquare, MessagesSquare } from "lucide-react";
import { lazy } from "react";
import { t } from "../i18n";
import type { PageRoute } from "../shell/route";

const UnreadBadge = lazy(() => import("./UnreadBadge"));

export const routes: PageRoute[] = [
  {
    path: "/t/:tenant/chat",
    needs: "GET /v1/tenants/{tenant}/chat",
    when: (session, tenant) => Boolean(session.phone) && session.tenant === tenant,
    load: () => import("./ChatPage"),
    nav: { group: "desk", label: t("Chat"), icon: MessageSquare, order: 25, badge: UnreadBadge },
  },
  {
    path: "/t/:tenant/chat-groups",
    needs: "PUT /v1/tenants/{tenant}/chat-groups/{key}",
    load: () => import("./ChatGroups"),
    nav: { group: "pbx", label: t("Chat groups"), icon: MessagesSquare, order: 65 },
  },
];
