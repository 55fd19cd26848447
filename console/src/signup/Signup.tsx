// The public page /signup. It runs in place of the console, under the brand of the host's sign-up page.

import { Anchor, Group, Text } from "@mantine/core";
import { isNotFound } from "../api";
import { t } from "../i18n";
import { LanguageSelect } from "../i18n/LanguageSelect";
import { ErrorAlert } from "../kit";
import { Toasts } from "../kit/toast";
import { Brand } from "../shell/Brand";
import { ErrorBoundary } from "../shell/ErrorBoundary";
import { Theme } from "../shell/theme";
import { Confirm } from "./Confirm";
import { Frame } from "./Frame";
import { Wizard } from "./Wizard";
import classes from "./signup.module.css";
import { useOffer } from "./visitor";

const token = new URLSearchParams(location.hash.slice(1)).get("confirm");

// A link that is opened in the tab of the sign-up changes only the fragment, which does not load the page.
addEventListener("hashchange", () => location.reload());

function Unavailable({ error, retry }: { error: unknown; retry: () => void }) {
  if (isNotFound(error)) {
    return (
      <Frame title={t("Sign-up is not available")} description={t("Ask your provider to open an account for you.")} />
    );
  }
  return (
    <Frame title={t("Sign up")}>
      <ErrorAlert error={error} retry={retry} />
    </Frame>
  );
}

export default function Signup() {
  const { data: offer, error, refetch } = useOffer();
  if (!offer && !error) return null;
  return (
    <Theme color={offer?.brand?.color}>
      <div className={classes.page}>
        <Group component="header" justify="space-between" wrap="nowrap">
          <Brand brand={offer?.brand} reloads />
          <Text size="sm" c="dimmed" flex="none">
            <Text span inherit visibleFrom="xs">
              {t("Already a customer?")}{" "}
            </Text>
            <Anchor href="/" inherit underline="always">
              {t("Log in")}
            </Anchor>
          </Text>
        </Group>
        <ErrorBoundary>
          {!offer && <Unavailable error={error} retry={refetch} />}
          {offer && (token ? <Confirm offer={offer} token={token} /> : <Wizard offer={offer} />)}
        </ErrorBoundary>
        <Group component="footer" justify="center" mt="lg">
          <LanguageSelect />
        </Group>
      </div>
      <Toasts />
    </Theme>
  );
}
