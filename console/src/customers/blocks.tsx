// The extensions that fraud detection has blocked.

import { Stack, Text } from "@mantine/core";
import { type Schemas, api } from "../api";
import { rich, t } from "../i18n";
import { type Column, ConfirmButton, TextLink, formatDateTime, formatPhone, humanize, tenantPath } from "../kit";

type Block = Schemas["BlockView"];

const REASONS: Record<string, string> = {
  many_calls: t("Too many calls in a minute"),
  calls_at_once: t("Too many concurrent calls"),
  high_cost: t("Too high a cost in an hour"),
  new_countries: t("Too many new countries in a day"),
  barred_numbers: t("Repeated calls to barred numbers"),
};

function Unblock({ block: { tenant, extension, forwards = [] } }: { block: Block }) {
  const message = (
    <Stack gap="xs">
      <Text size="sm">
        {rich(
          "The extension can make outbound calls again. Its SIP password may have been stolen, so " +
            "<link>change the password</link> first.",
          { link: (text) => <TextLink href={tenantPath(tenant, "extensions", extension)}>{text}</TextLink> },
        )}
      </Text>
      {forwards.length > 0 && (
        <Text size="sm">
          {t("Also check that its user forwards calls to {forwards}.", {
            forwards: forwards.map(formatPhone).join(", "),
          })}
        </Text>
      )}
    </Stack>
  );
  return (
    <ConfirmButton
      needs="DELETE /v1/tenants/{tenant}/blocks/{extension}"
      size="xs"
      danger={false}
      title={t("Unblock extension {extension}?", { extension })}
      message={message}
      success={t("Extension {extension} unblocked", { extension })}
      onConfirm={() => api.delete("/v1/tenants/{tenant}/blocks/{extension}", { path: { tenant, extension } })}
    >
      {t("Unblock")}
    </ConfirmButton>
  );
}

export const BLOCK_COLUMNS: Column<Block>[] = [
  { header: t("Extension"), sort: "extension", cell: (block) => block.extension },
  { header: t("Reason"), sort: "why", cell: (block) => REASONS[block.why] ?? humanize(block.why) },
  { header: t("Blocked since"), sort: "since", cell: (block) => formatDateTime(block.since) },
  { header: t("Forwards to"), cell: (block) => block.forwards?.map(formatPhone).join(", ") },
  { header: "", cell: (block) => <Unblock block={block} /> },
];
