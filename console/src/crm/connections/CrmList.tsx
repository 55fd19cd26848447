import { Button, SimpleGrid, Text } from "@mantine/core";
import { Contact, Plus } from "lucide-react";
import { useState } from "react";
import { useAll, useTenant } from "../../api";
import { t } from "../../i18n";
import { Loaded, NO_VALUE, Page, Section, SimpleTable, TextLink, tenantPath } from "../../kit";
import { ConnectDialog } from "./ConnectDialog";
import { type Crm, CrmStatus, type Offer, sentence, useOffers } from "./crm";

const usesOf = ({ lookup, log_calls }: Crm) =>
  [lookup && t("Caller lookup"), log_calls && t("Call logging")].filter(Boolean).join(", ") || NO_VALUE;

function Connections({ tenant, crms, offers }: { tenant: string; crms: Crm[]; offers: Offer[] }) {
  const offerOf = (crm: Crm) => offers.find(({ name }) => name === crm.template);
  const link = (crm: Crm) => (
    <>
      <TextLink href={tenantPath(tenant, "crms", crm.name)}>{offerOf(crm)?.title ?? crm.name}</TextLink>
      <Text size="xs" c="dimmed" style={{ overflowWrap: "anywhere" }}>
        {crm.url || offerOf(crm)?.url}
      </Text>
    </>
  );
  return (
    <SimpleTable<Crm>
      rows={crms}
      label={t("Connected CRMs")}
      rowKey={(crm) => crm.name}
      columns={[
        { header: "CRM", cell: link },
        { header: t("Used for"), secondary: true, cell: usesOf },
        { header: t("Status"), cell: (crm) => <CrmStatus crm={crm} /> },
        {
          header: t("Last error"),
          secondary: true,
          cell: ({ last_error }) => (last_error ? sentence(String(last_error)) : NO_VALUE),
        },
      ]}
      empty={{ icon: Contact, title: t("No CRM is connected yet"), description: t("Choose yours below.") }}
    />
  );
}

export default function CrmList() {
  const tenant = useTenant();
  const crms = useAll("/v1/tenants/{tenant}/crms", { path: { tenant } });
  const offers = useOffers(tenant);
  const [chosen, setChosen] = useState<Offer>();
  return (
    <Page
      title="CRMs"
      description={t(
        "A connected CRM names your callers, pops up their records and logs each call. Only a call or a " +
          "test shows whether its key works.",
      )}
    >
      <Loaded query={crms}>{(rows) => <Connections tenant={tenant} crms={rows} offers={offers.data ?? []} />}</Loaded>
      <Section
        title={t("Connect a CRM")}
        description={t("If yours is missing, ask your provider to add a template for it.")}
      >
        <Loaded query={offers}>
          {(all) => (
            <SimpleGrid cols={{ base: 2, sm: 4 }}>
              {all.map((offer) => (
                <Button
                  key={offer.name}
                  variant="default"
                  size="md"
                  fz="sm"
                  leftSection={<Plus size={16} />}
                  aria-label={t("Connect {title}", { title: offer.title })}
                  onClick={() => setChosen(offer)}
                >
                  {offer.title}
                </Button>
              ))}
            </SimpleGrid>
          )}
        </Loaded>
      </Section>
      {chosen && (
        <ConnectDialog tenant={tenant} offer={chosen} existing={crms.data ?? []} onClose={() => setChosen(undefined)} />
      )}
    </Page>
  );
}
