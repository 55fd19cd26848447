import { Text } from "@mantine/core";
import { ChevronRight } from "lucide-react";
import { t } from "../i18n";
import { ErrorAlert, Section, TextLink, formatRelative, useCanOpen, useNow, withCode } from "../kit";
import { PageLink } from "../kit/links";
import { type Alert, Severity, causePath, keyOf, useTopAlerts } from "./alerts";
import classes from "./dashboard.module.css";

function AlertRow({ alert, now }: { alert: Alert; now: number }) {
  const canOpen = useCanOpen();
  const href = causePath(alert);
  const content = (
    <>
      <span className={classes.severity}>
        <Severity alert={alert} />
      </span>
      <Text span size="sm" flex={1}>
        {withCode(alert.message)}
      </Text>
      <Text span size="xs" c="dimmed" visibleFrom="sm">
        {alert.since && formatRelative(alert.since, now)}
      </Text>
    </>
  );
  return (
    <PageLink href={href} className={classes.row}>
      {content}
      {canOpen(href) && <ChevronRight size={16} />}
    </PageLink>
  );
}

export function TopAlerts() {
  const { data, error } = useTopAlerts();
  const now = useNow(10_000);
  if (!data?.items.length) return <ErrorAlert error={error} title={t("The alerts could not be loaded")} />;
  const all = (
    <Text size="sm">
      <TextLink href="/alerts">
        {data.next_cursor ? t("All {total} alerts", { total: data.total }) : t("All alerts")}
      </TextLink>
    </Text>
  );
  return (
    <Section title={t("Alerts")} actions={all}>
      <div>
        {data.items.map((alert) => (
          <AlertRow key={keyOf(alert)} alert={alert} now={now} />
        ))}
      </div>
    </Section>
  );
}
