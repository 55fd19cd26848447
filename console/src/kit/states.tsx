// A page's loading, error and empty states.

import { Alert, Button, Skeleton, Stack, Text, ThemeIcon } from "@mantine/core";
import { CircleAlert, Inbox, type LucideIcon, SearchX } from "lucide-react";
import type { ReactNode } from "react";
import { ApiError, detailText, errorText, isNotFound } from "../api/error";
import { t } from "../i18n";
import { retryUnreported, useReportedError, useUnreportedError } from "./failures";

export interface EmptyStateProps {
  icon?: LucideIcon;
  title: string;
  description?: ReactNode;
  action?: ReactNode;
}

export function EmptyState({ icon: Icon = Inbox, title, description, action }: EmptyStateProps) {
  return (
    <Stack align="center" gap={6} py={40} px="md" ta="center" style={{ textWrap: "balance" }}>
      <ThemeIcon variant="light" size={44} radius="xl" mb={6}>
        <Icon size={22} />
      </ThemeIcon>
      <Text fw={600}>{title}</Text>
      {description && (
        <Text component="div" c="dimmed" size="sm" maw={440} mb={action ? "xs" : 0}>
          {description}
        </Text>
      )}
      {action}
    </Stack>
  );
}

export function Loading({ rows = 4 }: { rows?: number }) {
  return (
    <Stack gap="sm" py="xs" role="status" aria-label={t("Loading")} aria-busy>
      {Array.from({ length: rows }, (_, row) => (
        <Skeleton key={row} height={22} width={`${100 - (row % 3) * 12}%`} />
      ))}
    </Stack>
  );
}

const LISTED_ERRORS = 8;

interface ErrorProps {
  error: unknown;
  title?: string;
  retry?: () => void;
}

export function ErrorAlert(props: ErrorProps) {
  useReportedError(props.error);
  return <ErrorBox {...props} />;
}

/** Reports the failed reads whose errors no `ErrorAlert` shows. Each page and each form dialog has it. */
export function FailedReads() {
  const title = t("Some data could not be loaded, so lists and counts may be incomplete");
  return <ErrorBox error={useUnreportedError()} title={title} retry={retryUnreported} />;
}

function ErrorBox({ error, title, retry }: ErrorProps) {
  if (!error) return null;
  const details = error instanceof ApiError && error.errors.length > 1 ? error.messages : [];
  return (
    <Alert color="red" icon={<CircleAlert size={18} />} title={title} data-error>
      {details.length === 0 && errorText(error)}
      {details.slice(0, LISTED_ERRORS).map((detail, index) => (
        <div key={index}>{detailText(detail)}</div>
      ))}
      {details.length > LISTED_ERRORS && (
        <div>{t("There are {count} more errors.", { count: details.length - LISTED_ERRORS })}</div>
      )}
      {retry && (
        <Button display="block" mt="xs" size="xs" variant="default" onClick={() => retry()}>
          {t("Try again")}
        </Button>
      )}
    </Alert>
  );
}

interface LoadedProps<T> {
  query: { data: T | undefined; error: unknown; refetch: () => unknown };
  children: (data: T) => ReactNode;
}

/** Renders a query's data, or its loading or error state. Data stays visible when a later reload fails. */
export function Loaded<T>({ query: { data, error, refetch }, children }: LoadedProps<T>) {
  if (data !== undefined) return children(data);
  if (isNotFound(error)) {
    return (
      <EmptyState icon={SearchX} title={t("Not found")} description={t("This item does not exist, or was deleted.")} />
    );
  }
  return error ? <ErrorAlert error={error} title={t("The data could not be loaded")} retry={refetch} /> : <Loading />;
}
