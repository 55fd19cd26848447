// The routes of all areas of the console.

import { load } from "./modules.mjs";
import { sourceFiles } from "./sources.mjs";

/** Each route has its `area`, the folder whose routes.ts lists it. */
export const PAGES = sourceFiles()
  .filter((path) => /^[^/]+\/routes\.ts$/.test(path))
  .flatMap((path) => load(path.slice(0, -3)).routes.map((route) => ({ ...route, area: path.split("/")[0] })));

/** The route's path for a page of shell/tasks or shell/purposes. A page without a leading "/" is a tenant's. */
export const routePath = (page) => (page.startsWith("/") ? page : `/t/:tenant/${page}`.replace(/\/$/, ""));
