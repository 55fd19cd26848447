import type { PageRoute } from "../shell/route";

// The public page /signup needs no session, so main.tsx loads it.
export const routes: PageRoute[] = [
  {
    path: "/signup/welcome",
    needs: "GET /v1/tenants/{tenant}/orders",
    when: (session) => Boolean(session.tenant),
    load: () => import("./Welcome"),
  },
];
