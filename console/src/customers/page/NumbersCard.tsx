import { Text } from "@mantine/core";
import { type Schemas, useGet } from "../../api";
import { t } from "../../i18n";
import { LinkButton, Loaded, Section, SimpleTable, formatPhone, tenantPath } from "../../kit";
import { type Names, useNames } from "../../kit/names";

const SHOWN = 5;
const TARGETS: Record<string, string> = {
  extension: t("Extension"),
  flow: t("Call flow"),
  queue: t("Queue"),
  ring_group: t("Ring group"),
  rota: t("On-call rota"),
  room: t("Conference"),
  mailbox: t("Mailbox"),
};

const targetOf = ({ to }: Schemas["Number"], names: Names) =>
  Object.entries<string>(to ?? {}).map(([kind, key]) => `${TARGETS[kind]} ${names(kind, key)}`)[0];

/** The customer's first DIDs. Internal numbers have no plus sign. */
export function NumbersCard({ tenant }: { tenant: string }) {
  const dids = useGet("/v1/tenants/{tenant}/numbers", { path: { tenant }, query: { q: "+", limit: SHOWN } });
  const names = useNames();
  const manage = (
    <LinkButton href={tenantPath(tenant, "numbers")} size="xs" variant="default">
      {t("Manage numbers")}
    </LinkButton>
  );
  const total = dids.data?.total;
  return (
    <Section
      title={t("Phone numbers")}
      description={
        total ? t("{count, plural, one {# phone number} other {# phone numbers}}", { count: total }) : undefined
      }
      actions={manage}
    >
      <Loaded query={dids}>
        {({ items }) =>
          items.length === 0 ? (
            <Text size="sm" c="dimmed">
              {t(
                "There is no phone number yet. Without one, nobody can call in, and many carriers reject " +
                  "outbound calls.",
              )}
            </Text>
          ) : (
            <SimpleTable
              label={t("Phone numbers")}
              rows={items}
              rowKey={(one) => one.number}
              rowHref={(one) => tenantPath(tenant, "numbers", one.number)}
              columns={[
                { header: t("Number"), cell: (one) => formatPhone(one.number) },
                { header: t("Destination"), cell: (one) => targetOf(one, names) },
              ]}
            />
          )
        }
      </Loaded>
    </Section>
  );
}
