// Small components that show values.

import { ActionIcon, Card, Code, Group, Text, TextInput, Tooltip } from "@mantine/core";
import { useClipboard } from "@mantine/hooks";
import { Check, Copy } from "lucide-react";
import type { ReactNode } from "react";
import { t } from "../i18n";
import { NO_VALUE } from "./format";
import { toast } from "./toast";

export type Tone = "good" | "warning" | "bad" | "info" | "neutral";

export function StatusBadge({ tone = "neutral", children }: { tone?: Tone; children: ReactNode }) {
  return (
    <span className="status-badge" data-tone={tone}>
      {children}
    </span>
  );
}

export const orDash = (value: ReactNode) => (value === null || value === undefined || value === "" ? NO_VALUE : value);

/** A text of the server, with its commands between backticks and its names of settings shown as code. */
export const withCode = (text: string) =>
  text
    .split(/(`[^`]*`|(?<![^\s(])[a-z]+(?:_[a-z0-9]+)+(?![\w@-]))/)
    .map((part, index) => (index % 2 ? <Code key={index}>{part.replaceAll("`", "")}</Code> : part));

interface StatProps {
  label: string;
  value: ReactNode;
  hint?: ReactNode;
  tone?: Tone;
}

export function Stat({ label, value, hint, tone }: StatProps) {
  return (
    <Card padding="md" role="group" aria-label={label}>
      <Text size="sm" c="dimmed" fw={500}>
        {label}
      </Text>
      <div className="stat-value" data-tone={tone}>
        {orDash(value)}
      </div>
      {hint && (
        <Text component="div" size="xs" c="dimmed">
          {hint}
        </Text>
      )}
    </Card>
  );
}

export const StatGrid = ({ children }: { children: ReactNode }) => <div className="stat-grid">{children}</div>;

/** Labels with their values. A `false` entry is skipped. */
export function DescriptionList({ items }: { items: ({ label: string; value: ReactNode } | false)[] }) {
  return (
    <dl className="description-list">
      {items
        .filter((item) => item !== false)
        .map(({ label, value }) => (
          <div key={label}>
            <dt>{label}</dt>
            <dd>{orDash(value)}</dd>
          </div>
        ))}
    </dl>
  );
}

export function CopyButton({ value, label }: { value: string; label: string }) {
  const { copy, copied } = useClipboard();
  const onClick = () =>
    window.isSecureContext ? copy(value) : toast.info(t("Copying needs HTTPS. Select the text and copy it by hand."));
  return (
    <Tooltip label={copied ? t("Copied") : t("Copy")}>
      <ActionIcon variant="default" size="input-sm" aria-label={label} onClick={onClick}>
        {copied ? <Check size={16} /> : <Copy size={16} />}
      </ActionIcon>
    </Tooltip>
  );
}

/** A read-only value, such as a URL or a token, with a button that copies it. */
export function CopyField({ label, value, description }: { label: string; value: string; description?: ReactNode }) {
  return (
    <Group gap="xs" align="flex-end" wrap="nowrap">
      <TextInput
        readOnly
        flex={1}
        label={label}
        description={description}
        value={value}
        inputWrapperOrder={["label", "description", "input"]}
        styles={{ input: { fontFamily: "var(--mantine-font-family-monospace)" }, description: { marginBottom: 4 } }}
        onFocus={(event) => event.currentTarget.select()}
      />
      <CopyButton value={value} label={t("Copy")} />
    </Group>
  );
}
