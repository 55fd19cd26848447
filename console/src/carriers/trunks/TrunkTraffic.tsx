// A trunk's past calls.

import { Phone } from "lucide-react";
import { Outcome } from "../../calls/display";
import { sipStatus } from "../../calls/sipCodes";
import { Amounts } from "../../dashboard/Amounts";
import { PeriodSwitch, usePeriod } from "../../dashboard/period";
import { formatPdd, sum, useTraffic } from "../../dashboard/traffic";
import { DataTable, LinkButton, Loaded, Section, Stat, StatGrid, formatDateTime, formatDuration } from "../../kit";
import { formatNumber, formatPercent, formatPhone, humanize } from "../../kit";
import { tenantName } from "../../kit/names";

export function TrunkTraffic({ name }: { name: string }) {
  const report = useTraffic("trunk", usePeriod());
  return (
    <Section title="Traffic" actions={<PeriodSwitch />}>
      <Loaded query={report}>
        {(rows) => {
          const total = sum(rows.filter(({ key }) => key === name));
          return (
            <StatGrid>
              <Stat label="Calls" value={formatNumber(total.attempts)} />
              <Stat label="ASR" value={formatPercent(total.asr)} />
              <Stat label="ACD" value={formatDuration(total.acd)} />
              <Stat label="PDD" value={formatPdd(total.pdd)} />
              <Stat label="Carrier cost" value={<Amounts amounts={total.cost} />} />
            </StatGrid>
          );
        }}
      </Loaded>
    </Section>
  );
}

export function RecentCalls({ name }: { name: string }) {
  const all = (
    <LinkButton href={`/cdrs?trunk=${encodeURIComponent(name)}`} variant="default" size="xs">
      Search all calls
    </LinkButton>
  );
  return (
    <Section title="Recent calls" actions={all}>
      <DataTable
        list="/v1/cdrs"
        label="Recent calls"
        query={{ trunk: name }}
        search={false}
        csv={false}
        live={false}
        pageSize={10}
        rowKey={(cdr) => `${cdr.tenant}/${cdr.id}`}
        rowHref={(cdr) => `/calls/${cdr.call}`}
        columns={[
          { header: "Time", cell: (cdr) => formatDateTime(cdr.start) },
          { header: "Customer", secondary: true, cell: (cdr) => tenantName(cdr.tenant) },
          { header: "Direction", secondary: true, cell: (cdr) => humanize(cdr.direction) },
          { header: "From", cell: (cdr) => formatPhone(cdr.from) },
          { header: "To", cell: (cdr) => formatPhone(cdr.to) },
          { header: "Result", cell: (cdr) => <Outcome cdr={cdr} /> },
          { header: "SIP response", secondary: true, cell: ({ sip_code }) => (sip_code ? sipStatus(sip_code) : null) },
          { header: "Talk time", align: "right", cell: (cdr) => cdr.answer && formatDuration(cdr.billed_s) },
        ]}
        empty={{ icon: Phone, title: "No calls yet", description: "A call appears here after it has ended." }}
      />
    </Section>
  );
}
