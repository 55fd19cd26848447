import type { PageRoute } from "../shell/route";

export const routes: PageRoute[] = [
  { path: "/account", when: ({ viewed }) => !viewed, load: () => import("./Account") },
];
