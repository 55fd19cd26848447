import { isProvider } from "../api";
import type { PageRoute } from "./route";

export const routes: PageRoute[] = [
  { path: "/t/:tenant/all-settings", load: () => import("./SettingsPage") },
  { path: "/more", when: isProvider, load: () => import("./SettingsPage") },
];
