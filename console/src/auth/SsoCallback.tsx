import { Button, Center, Loader } from "@mantine/core";
import { useEffect, useState } from "react";
import { t } from "../i18n";
import { ErrorAlert } from "../kit";
import { AuthCard } from "./AuthCard";
import { finishSso } from "./sso";

// This runs once for each page load, outside React, because an authorization code works only once.
const failure = finishSso().catch((error: unknown) => error);

/** The page to which the identity provider sends the browser back. */
export default function SsoCallback() {
  const [error, setError] = useState<unknown>();
  useEffect(() => void failure.then(setError), []);
  if (!error) {
    return (
      <AuthCard title={t("Logging in")}>
        <Center>
          <Loader role="status" aria-label={t("Logging in")} />
        </Center>
      </AuthCard>
    );
  }
  return (
    <AuthCard title={t("Single sign-on failed")}>
      <ErrorAlert error={error} />
      <Button component="a" href="/">
        {t("Back to login")}
      </Button>
    </AuthCard>
  );
}
