import { QueryClientProvider } from "@tanstack/react-query";
import { StrictMode, Suspense, lazy } from "react";
import { createRoot } from "react-dom/client";
import { queryClient } from "../api/cache";
import { App } from "./App";

const Signup = lazy(() => import("../signup/Signup"));
const SsoCallback = lazy(() => import("../auth/SsoCallback"));
const LineTest = lazy(() => import("../line-test/Prospect"));
const PublicDisplay = lazy(() => import("../desk/display/PublicDisplay"));
/** The pages that run in place of the console. */
const PUBLIC_PAGES = [
  [/^\/signup\/?$/, Signup],
  [/^\/sso\//, SsoCallback],
  [/^\/line-test\//, LineTest],
  [/^\/display\//, PublicDisplay],
] as const;
const PublicPage = PUBLIC_PAGES.find(([path]) => path.test(location.pathname))?.[1];

export function start(root: HTMLElement) {
  createRoot(root).render(
    <StrictMode>
      <QueryClientProvider client={queryClient}>
        <Suspense>{PublicPage ? <PublicPage /> : <App />}</Suspense>
      </QueryClientProvider>
    </StrictMode>,
  );
}
