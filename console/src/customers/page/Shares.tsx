// How much a customer holds of each table that all customers use, and how much it may hold.

import { Code } from "@mantine/core";
import { useGet } from "../../api";
import { Loaded, Section, SimpleTable, StatusBadge, formatNumber } from "../../kit";

const DESCRIPTION = "At its share, a customer keeps what it has but can add no more. The provider can change a share.";

export function Shares({ tenant }: { tenant: string }) {
  const query = useGet("/v1/tenants/{tenant}/shares", { path: { tenant } });
  return (
    <Section title="Shares" description={DESCRIPTION}>
      <Loaded query={query}>
        {({ shares }) => (
          <SimpleTable
            label="Shares"
            rows={shares}
            rowKey={(share) => share.name}
            columns={[
              { header: "Subject", cell: (share) => share.description },
              { header: "Key", cell: (share) => <Code>{share.name}</Code> },
              { header: "Used", cell: (share) => formatNumber(share.used) },
              { header: "Share", cell: (share) => formatNumber(share.limit) },
              {
                header: "Status",
                cell: ({ used, limit }) => used >= limit && <StatusBadge tone="bad">Full</StatusBadge>,
              },
            ]}
          />
        )}
      </Loaded>
    </Section>
  );
}
