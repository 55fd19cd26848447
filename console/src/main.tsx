import "@mantine/core/styles.css";
import "./shell/shell.css";
import "./kit/kit.css";
import "./kit/table/table.css";
import { QueryClientProvider } from "@tanstack/react-query";
import { StrictMode, Suspense, lazy } from "react";
import { createRoot } from "react-dom/client";
import { queryClient } from "./api/cache";
import { App } from "./shell/App";

const Signup = lazy(() => import("./signup/Signup"));
const SsoCallback = lazy(() => import("./auth/SsoCallback"));
const isSignup = /^\/signup\/?$/.test(location.pathname);
const isSsoCallback = location.pathname.startsWith("/sso/");

const root = document.getElementById("root");
if (root) {
  createRoot(root).render(
    <StrictMode>
      <QueryClientProvider client={queryClient}>
        {isSignup || isSsoCallback ? <Suspense>{isSignup ? <Signup /> : <SsoCallback />}</Suspense> : <App />}
      </QueryClientProvider>
    </StrictMode>,
  );
}
