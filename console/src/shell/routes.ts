import type { PageRoute } from "./route";

export const routes: PageRoute[] = [{ path: "/t/:tenant/all-settings", load: () => import("./SettingsPage") }];
