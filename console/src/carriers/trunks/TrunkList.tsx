import { Button, Group, Text } from "@mantine/core";
import { Cable, Plus } from "lucide-react";
import { Link } from "wouter";
import { formatPdd } from "../../dashboard/traffic";
import { type Column, DataTable, Page, TextLink, formatPercent } from "../../kit";
import { deckPath, trunkPath } from "../paths";
import type { Trunk } from "./model";
import {
  HealthBadge,
  RegistrationBadge,
  STATUS_POLL_MS,
  channelUse,
  figure,
  formatMos,
  outboundPrefixes,
} from "./status";

const COLUMNS: Column<Trunk>[] = [
  { header: "Name", sort: "name", cell: (trunk) => trunk.name },
  {
    header: "Status",
    cell: (trunk) => (
      <Group gap={4}>
        <RegistrationBadge trunk={trunk} />
        <HealthBadge trunk={trunk} />
      </Group>
    ),
  },
  {
    header: "Outbound",
    secondary: true,
    cell: (trunk) => (
      <Text inherit truncate maw={180}>
        {outboundPrefixes(trunk)}
      </Text>
    ),
  },
  {
    header: "Rate deck",
    secondary: true,
    cell: ({ rate_deck }) => rate_deck && <TextLink href={deckPath(rate_deck)}>{rate_deck}</TextLink>,
  },
  { header: "Active calls", sort: "calls", align: "right", cell: channelUse },
  { header: "ASR", sort: "asr_percent", align: "right", cell: (trunk) => formatPercent(figure(trunk.asr_percent)) },
  { header: "PDD", sort: "pdd_ms", align: "right", secondary: true, cell: (trunk) => formatPdd(figure(trunk.pdd_ms)) },
  { header: "MOS", sort: "mos_x100", align: "right", secondary: true, cell: (trunk) => formatMos(trunk.mos_x100) },
];

export default function TrunkList() {
  const add = (
    <Button component={Link} href="/trunks/new" leftSection={<Plus size={16} />}>
      Add trunk
    </Button>
  );
  return (
    <Page
      title="Trunks"
      description="SIP trunks to your carriers. ASR, PDD and MOS are those of each trunk's recent outbound calls."
      actions={add}
    >
      <DataTable
        list="/v1/trunks"
        label="Trunks"
        search="Name, proxy or prefix"
        every={STATUS_POLL_MS}
        columns={COLUMNS}
        rowKey={(trunk) => trunk.name}
        rowHref={(trunk) => trunkPath(trunk.name)}
        empty={{
          icon: Cable,
          title: "No trunks yet",
          description: "A trunk connects Tandem to a carrier, so that your customers can reach the PSTN.",
          action: add,
        }}
      />
    </Page>
  );
}
