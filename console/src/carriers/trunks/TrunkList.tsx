import { Group, Text } from "@mantine/core";
import { Cable, Plus } from "lucide-react";
import { PeriodSwitch, usePeriod } from "../../dashboard/period";
import { type Totals, formatPdd, sum, useTraffic } from "../../dashboard/traffic";
import { type Column, DataTable, LinkButton, Page, TextLink, formatDuration, formatPercent } from "../../kit";
import { May } from "../../kit/rights";
import { deckPath, trunkPath } from "../paths";
import type { Trunk } from "./model";
import { HealthBadge, RegistrationBadge, STATUS_POLL_MS, channelUse, outboundPrefixes } from "./status";

const columns = (traffic: (trunk: Trunk) => Totals): Column<Trunk>[] => [
  { header: "Name", sort: "name", cell: (trunk) => trunk.name },
  {
    header: "Status",
    cell: (trunk) => (
      <Group gap={4}>
        <RegistrationBadge trunk={trunk} />
        {(!trunk.auth?.register || trunk.accepted_percent !== null) && <HealthBadge trunk={trunk} />}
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
  { header: "ASR", align: "right", cell: (trunk) => formatPercent(traffic(trunk).asr) },
  { header: "ACD", align: "right", cell: (trunk) => formatDuration(traffic(trunk).acd) },
  { header: "PDD", align: "right", secondary: true, cell: (trunk) => formatPdd(traffic(trunk).pdd) },
];

export default function TrunkList() {
  const rows = useTraffic("trunk", usePeriod()).data ?? [];
  const add = (
    <May to="PUT /v1/trunks/{key}">
      <LinkButton href="/trunks/new" leftSection={<Plus size={16} />}>
        Add trunk
      </LinkButton>
    </May>
  );
  return (
    <Page
      title="Trunks"
      description="Your connections to carriers, with their live status and their quality in the chosen period."
      actions={
        <>
          <PeriodSwitch />
          {add}
        </>
      }
    >
      <DataTable
        list="/v1/trunks"
        label="Trunks"
        search="Name, proxy or prefix"
        every={STATUS_POLL_MS}
        columns={columns(({ name }) => sum(rows.filter(({ key }) => key === name)))}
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
