import { Text } from "@mantine/core";
import { ChevronRight } from "lucide-react";
import { Link } from "wouter";
import { t } from "../i18n";
import { ErrorAlert, Section, TextLink, formatRelative, useNow, withCode } from "../kit";
import { Severity, causePath, keyOf, useTopAlerts } from "./alerts";
import classes from "./dashboard.module.css";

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
          <Link key={keyOf(alert)} href={causePath(alert)} className={classes.row}>
            <span className={classes.severity}>
              <Severity alert={alert} />
            </span>
            <Text span size="sm" flex={1}>
              {withCode(alert.message)}
            </Text>
            <Text span size="xs" c="dimmed" visibleFrom="sm">
              {alert.since && formatRelative(alert.since, now)}
            </Text>
            <ChevronRight size={16} />
          </Link>
        ))}
      </div>
    </Section>
  );
}
