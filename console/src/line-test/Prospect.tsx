// The public page /line-test/SECRET. It runs in place of the console, under the brand of the link's owner.

import { Alert, Button, Card, Container, Group, List, Loader, Stack, Text, Title } from "@mantine/core";
import { type ReactNode, useEffect, useState } from "react";
import { isNotFound } from "../api";
import { t } from "../i18n";
import { ErrorAlert } from "../kit";
import { Brand } from "../shell/Brand";
import { ErrorBoundary } from "../shell/ErrorBoundary";
import { Theme } from "../shell/theme";
import { useAnswer } from "../signup/visitor";
import { Figures, capacity } from "./Result";
import { NoUdpError } from "./line";
import { type Link, type Run, callsTried, runTest } from "./run";

const path = `/v1/line-test-links/${location.pathname.split("/")[2]}`;

type Stage =
  { is: "ready" } | { is: "running"; calls?: number } | { is: "done"; run: Run } | { is: "failed"; error: unknown };

function Panel({ title, description, children }: { title: string; description?: string; children?: ReactNode }) {
  return (
    <Card component="main" p={{ base: "md", sm: "xl" }} mt={40}>
      <Stack gap="lg">
        <Stack gap={4} aria-live="polite">
          <Title order={1}>{title}</Title>
          <Text size="sm" c="dimmed">
            {description}
          </Text>
        </Stack>
        {children}
      </Stack>
    </Card>
  );
}

function headline(run: Run): string {
  if (!run.calls_fit) return t("Calls would not sound good on this connection");
  return t("Your connection carries {callsFit}{value}", {
    callsFit: capacity(run.calls_fit, run),
    value: run.calls_fit > 1 ? ` ${t("at the same time")}` : "",
  });
}

function Failure({ error }: { error: unknown }) {
  if (!(error instanceof NoUdpError)) return <ErrorAlert error={error} />;
  return (
    <Alert color="red" title={t("No test call got through")}>
      {t(
        "A firewall, a VPN or a browser setting blocks the kind of traffic that calls use (UDP). Turn off the " +
          "VPN, or ask your network's administrator, and try again.",
      )}
    </Alert>
  );
}

function Test({ link }: { link: Link }) {
  const [stage, setStage] = useState<Stage>({ is: "ready" });
  const start = () => {
    setStage({ is: "running" });
    runTest(link, path, (calls) => setStage({ is: "running", calls })).then(
      (run) => setStage({ is: "done", run }),
      (error: unknown) => setStage({ is: "failed", error }),
    );
  };
  if (stage.is === "running") {
    return (
      <Panel title={t("Testing your connection")} description={t("This takes about a minute. Keep this tab in front.")}>
        <Group role="status">
          <Loader size="sm" />
          <Text>
            {stage.calls
              ? t("Trying {count, plural, one {# call} other {# calls}}…", { count: stage.calls })
              : t("Connecting…")}
          </Text>
        </Group>
      </Panel>
    );
  }
  if (stage.is === "done") {
    return (
      <Panel
        title={headline(stage.run)}
        description={t("Your provider has received this result for {name}.", { name: link.name })}
      >
        <Figures run={stage.run} />
        <Button variant="default" w="fit-content" onClick={start}>
          {t("Test again")}
        </Button>
      </Panel>
    );
  }
  return (
    <Panel
      title={t("Is your connection ready for calls?")}
      description={t("A line test for {name}", { name: link.name })}
    >
      {stage.is === "failed" && <Failure error={stage.error} />}
      <List spacing="xs" size="sm">
        <List.Item>{t("Use a computer on the network that your phones will use, by cable if you can.")}</List.Item>
        <List.Item>
          {t(
            "The test makes up to {count, plural, one {# silent call} other {# silent calls}} and takes about a" +
              " minute. It may slow down other calls on this connection meanwhile.",
            { count: callsTried(link) },
          )}
        </List.Item>
        <List.Item>{t("It needs no microphone, and installs nothing.")}</List.Item>
      </List>
      <Button size="md" w="fit-content" onClick={start}>
        {t("Start the test")}
      </Button>
    </Panel>
  );
}

function Unavailable({ error, retry }: { error: unknown; retry: () => void }) {
  if (isNotFound(error)) {
    return (
      <Panel title={t("This link has expired or is incomplete")} description={t("Ask your provider for a new one.")} />
    );
  }
  return (
    <Panel title={t("Line test")}>
      <ErrorAlert error={error} retry={retry} />
    </Panel>
  );
}

export default function Prospect() {
  const { data: link, error, refetch } = useAnswer<Link>(path);
  useEffect(() => void (document.title = t("Line test")), []);
  if (!link && !error) return null;
  return (
    <Theme color={link?.brand?.color}>
      <Container size={860} py="lg">
        <Group component="header">
          <Brand brand={link?.brand} reloads />
        </Group>
        <ErrorBoundary>{link ? <Test link={link} /> : <Unavailable error={error} retry={refetch} />}</ErrorBoundary>
      </Container>
    </Theme>
  );
}
