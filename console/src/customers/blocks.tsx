// The extensions that fraud detection has blocked.

import { Stack, Text } from "@mantine/core";
import { type Schemas, api } from "../api";
import { type Column, ConfirmButton, TextLink, formatDateTime, humanize, tenantPath } from "../kit";

type Block = Schemas["BlockView"];

const REASONS: Record<string, string> = {
  many_calls: "Too many calls in a minute",
  calls_at_once: "Too many concurrent calls",
  high_cost: "Too high a cost in an hour",
  new_countries: "Too many new countries in a day",
  barred_numbers: "Repeated calls to barred numbers",
};

function Unblock({ block: { tenant, extension, forwards = [] } }: { block: Block }) {
  const message = (
    <Stack gap="xs">
      <Text size="sm">
        The extension can make outbound calls again. Its SIP password may have been stolen, so{" "}
        <TextLink href={tenantPath(tenant, "extensions", extension)}>change the password</TextLink> first.
      </Text>
      {forwards.length > 0 && <Text size="sm">Also check that its user forwards calls to {forwards.join(", ")}.</Text>}
    </Stack>
  );
  return (
    <ConfirmButton
      size="xs"
      danger={false}
      title={`Unblock extension ${extension}?`}
      message={message}
      success={`Extension ${extension} unblocked`}
      onConfirm={() => api.delete("/v1/tenants/{tenant}/blocks/{extension}", { path: { tenant, extension } })}
    >
      Unblock
    </ConfirmButton>
  );
}

export const BLOCK_COLUMNS: Column<Block>[] = [
  { header: "Extension", sort: "extension", cell: (block) => block.extension },
  { header: "Reason", sort: "why", cell: (block) => REASONS[block.why] ?? humanize(block.why) },
  { header: "Blocked since", sort: "since", cell: (block) => formatDateTime(block.since) },
  { header: "Forwards to", cell: (block) => block.forwards?.join(", ") },
  { header: "", cell: (block) => <Unblock block={block} /> },
];
