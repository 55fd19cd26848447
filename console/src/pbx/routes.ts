import {
  Asterisk,
  Ban,
  CalendarClock,
  CalendarSync,
  Clock,
  Grid3x3,
  Hash,
  Headset,
  Inbox,
  Megaphone,
  Music,
  Phone,
  Presentation,
  Router,
  Split,
  SlidersHorizontal,
  Users,
  UsersRound,
} from "lucide-react";
import type { LucideIcon } from "lucide-react";
import type { Operation, Session } from "../api";
import { t } from "../i18n";
import type { PageRoute } from "../shell/route";
import { NEW } from "./names";

type Load = PageRoute["load"];

const isAdministrator = ({ role }: Session) => role !== "user" && role !== "supervisor";
const isStaff = (session: Session) => session.role !== "user";

const page = (path: string, needs: Operation, load: Load): PageRoute => ({
  path: `/t/:tenant/${path}`,
  needs,
  when: isStaff,
  load,
});

/** A supervisor may follow a link to any of these pages, but by default only administrators have them in the menu. */
const entry = (order: number, label: string, icon: LucideIcon, when = isAdministrator, feature?: string) => ({
  nav: { group: "pbx" as const, order, label, icon, when, feature },
});

type Resource = "flows" | "key-profiles" | "queues" | "ring-groups" | "rooms" | "rotas";

/** The pages that create and show a named resource. */
const named = (path: string, resource: Resource, load: Load) => [
  page(`${path}/${NEW}`, `PUT /v1/tenants/{tenant}/${resource}/{key}`, load),
  page(`${path}/:name`, `GET /v1/tenants/{tenant}/${resource}/{key}`, load),
];

const loadOverrides: Load = () => import("./phones/overrides/OverrideList");

export const routes: PageRoute[] = [
  {
    ...page("extensions", "GET /v1/tenants/{tenant}/extensions", () => import("./extensions/ExtensionList")),
    ...entry(10, t("Extensions"), Phone),
  },
  page("import-people", "POST /v1/tenants/{tenant}/people/import", () => import("./people/ImportPeople")),
  page("extensions/:number", "GET /v1/tenants/{tenant}/extensions/{key}", () => import("./extensions/ExtensionPage")),
  {
    ...page("numbers", "GET /v1/tenants/{tenant}/numbers", () => import("./numbers/NumberList")),
    ...entry(15, t("Numbers"), Hash),
  },
  page("numbers/:number", "GET /v1/tenants/{tenant}/numbers/{key}", () => import("./numbers/NumberPage")),
  {
    ...page("ring-groups", "GET /v1/tenants/{tenant}/ring-groups", () => import("./ring-groups/RingGroupList")),
    ...entry(20, t("Ring groups"), UsersRound, isAdministrator, "dial"),
  },
  ...named("ring-groups", "ring-groups", () => import("./ring-groups/RingGroupPage")),
  {
    ...page("rotas", "GET /v1/tenants/{tenant}/rotas", () => import("./rotas/RotaList")),
    ...entry(21, t("On-call rotas"), CalendarSync, isStaff, "dial"),
  },
  ...named("rotas", "rotas", () => import("./rotas/RotaPage")),
  {
    ...page("queues", "GET /v1/tenants/{tenant}/queues", () => import("./queues/QueueList")),
    ...entry(22, t("Queues"), Headset, isStaff, "queue"),
  },
  ...named("queues", "queues", () => import("./queues/QueuePage")),
  {
    ...page("conferences", "GET /v1/tenants/{tenant}/rooms", () => import("./conferences/ConferenceList")),
    ...entry(23, t("Conferences"), Presentation, isStaff, "room"),
  },
  ...named("conferences", "rooms", () => import("./conferences/ConferencePage")),
  {
    ...page("paging-groups", "GET /v1/tenants/{tenant}/rooms", () => import("./paging/PagingList")),
    ...entry(23, t("Paging groups"), Megaphone, isStaff, "room"),
  },
  ...named("paging-groups", "rooms", () => import("./paging/PagingPage")),
  {
    ...page("hours", "GET /v1/tenants/{tenant}/flows", () => import("./hours/HoursList")),
    ...entry(24, t("Business hours"), Clock, isAdministrator, "schedule"),
  },
  ...named("hours", "flows", () => import("./hours/HoursPage")),
  {
    ...page("menus", "GET /v1/tenants/{tenant}/flows", () => import("./menus/MenuList")),
    ...entry(25, t("IVR menus"), Grid3x3, isAdministrator, "menu"),
  },
  ...named("menus", "flows", () => import("./menus/MenuPage")),
  {
    ...page("callers", "GET /v1/tenants/{tenant}/flows", () => import("./callers/CallersList")),
    ...entry(25, t("Routing by caller"), Split, isAdministrator, "caller"),
  },
  ...named("callers", "flows", () => import("./callers/CallersPage")),
  {
    ...page("mailboxes", "GET /v1/tenants/{tenant}/mailboxes", () => import("./mailboxes/MailboxList")),
    ...entry(26, t("Shared mailboxes"), Inbox, isAdministrator, "voicemail"),
  },
  page(`mailboxes/${NEW}`, "PUT /v1/tenants/{tenant}/mailboxes/{key}", () => import("./mailboxes/MailboxPage")),
  page("mailboxes/:number", "GET /v1/tenants/{tenant}/mailboxes/{key}", () => import("./mailboxes/MailboxPage")),
  {
    ...page("greetings", "GET /v1/tenants/{tenant}/objects", () => import("./greetings/GreetingList")),
    ...entry(70, t("Greetings and music"), Music),
  },
  {
    ...page("phones", "GET /v1/tenants/{tenant}/devices", () => import("./phones/PhoneList")),
    ...entry(75, t("Desk phones"), Router),
  },
  page("phones/import", "POST /v1/tenants/{tenant}/devices", () => import("./phones/ImportPage")),
  page("phones/:mac", "GET /v1/tenants/{tenant}/devices/{key}", () => import("./phones/PhonePage")),
  page("key-profiles", "GET /v1/tenants/{tenant}/key-profiles", () => import("./phones/KeyProfileList")),
  ...named("key-profiles", "key-profiles", () => import("./phones/KeyProfilePage")),
  {
    ...page("phone-overrides", "GET /v1/tenants/{tenant}/phone-overrides", loadOverrides),
    ...entry(76, t("Phone overrides"), SlidersHorizontal),
  },
  {
    path: "/phone-overrides",
    needs: "GET /v1/phone-overrides",
    load: loadOverrides,
    nav: { group: "system", order: 36, label: t("Phone overrides"), icon: SlidersHorizontal },
  },
  {
    path: "/firmware",
    needs: "GET /v1/firmware",
    load: () => import("./phones/firmware/FirmwareList"),
    nav: { group: "system", order: 37, label: t("Phone firmware"), icon: Router },
  },
  {
    ...page("blocklist", "GET /v1/tenants/{tenant}/blocklist", () => import("./blocklist/BlocklistPage")),
    ...entry(80, t("Blocklist"), Ban),
  },
  {
    path: "/t/:tenant/feature-codes",
    needs: "GET /v1/tenants/{tenant}/feature-codes",
    load: () => import("./codes/FeatureCodesPage"),
    nav: { group: "pbx", order: 85, label: t("Feature codes"), icon: Asterisk },
  },
  {
    ...page("scheduled-calls", "GET /v1/tenants/{tenant}/appointments", () => import("./scheduled/ScheduledList")),
    nav: { group: "calls", order: 80, label: t("Scheduled calls"), icon: CalendarClock },
  },
  {
    ...page("users", "GET /v1/tenants/{tenant}/users", () => import("./users/UserList")),
    nav: { group: "system", order: 10, label: t("Users"), icon: Users },
  },
  page("users/:email", "GET /v1/tenants/{tenant}/users/{key}", () => import("./users/UserPage")),
];
