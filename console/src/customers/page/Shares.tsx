// How much a customer holds of each table that all customers use, and how much it may hold.

import { Code } from "@mantine/core";
import { isProvider, useGet, useSession } from "../../api";
import { t } from "../../i18n";
import { Loaded, Section, SimpleTable, StatusBadge, formatNumber } from "../../kit";

const DESCRIPTION = t(
  "At its share, a customer keeps what it has but can add no more. The provider can change a share.",
);

export function Shares({ tenant }: { tenant: string }) {
  const query = useGet("/v1/tenants/{tenant}/shares", { path: { tenant } });
  const isStaff = isProvider(useSession());
  return (
    <Section title={isStaff ? t("Shares") : t("Limits")} description={isStaff && DESCRIPTION}>
      <Loaded query={query}>
        {({ shares }) => (
          <SimpleTable
            label={t("Shares")}
            rows={shares}
            rowKey={(share) => share.name}
            columns={[
              { header: t("Subject"), cell: (share) => share.description },
              isStaff && { header: t("Key|identifier"), cell: (share) => <Code>{share.name}</Code> },
              { header: t("Used"), cell: (share) => formatNumber(share.used) },
              { header: isStaff ? t("Share") : t("Limit"), cell: (share) => formatNumber(share.limit) },
              {
                header: t("Status"),
                cell: ({ used, limit }) => used >= limit && <StatusBadge tone="bad">{t("Full|share")}</StatusBadge>,
              },
            ]}
          />
        )}
      </Loaded>
    </Section>
  );
}
