import type { PageRoute } from "../shell/route";

export const routes: PageRoute[] = [{ path: "/account", load: () => import("./Account") }];
