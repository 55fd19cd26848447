// The target of `tel:` links and of links in CRMs. Any site can link here, so the page never dials by itself.

import { Alert, Button, Group, Text } from "@mantine/core";
import { useMutation } from "@tanstack/react-query";
import { Headset, Phone, PhoneOff } from "lucide-react";
import { useSearch } from "wouter";
import { api, useSession } from "../../api";
import { t } from "../../i18n";
import { EmptyState, ErrorAlert, Page, Section, formatPhone } from "../../kit";
import { May } from "../../kit/rights";
import { usePhone } from "../../phone";
import { numberIn } from "./links";

function Choice({ tenant, from, to }: { tenant: string; from: string; to: string }) {
  const phone = usePhone();
  const call = useMutation({
    mutationFn: () => api.post("/v1/tenants/{tenant}/calls", { path: { tenant }, body: { from, to } }),
  });
  return (
    <Section title={t("Call {number}?", { number: formatPhone(to) })}>
      <Text size="sm" c="dimmed">
        {t(
          "With “Ring my phone”, the phones of extension {from} ring first. Tandem dials the number when " +
            "you answer.",
          { from },
        )}
      </Text>
      <Group gap="xs">
        <May to="POST /v1/tenants/{tenant}/calls">
          <Button leftSection={<Phone size={16} />} loading={call.isPending} onClick={() => call.mutate()}>
            {t("Ring my phone")}
          </Button>
        </May>
        <Button
          variant="default"
          leftSection={<Headset size={16} />}
          disabled={phone.phase !== "ready"}
          onClick={() => phone.dial(to)}
        >
          {t("Call in this browser")}
        </Button>
      </Group>
      <ErrorAlert error={call.error} />
      {call.isSuccess && <Alert role="status">{t("Answer your phone to start the call.")}</Alert>}
    </Section>
  );
}

export default function DialPage() {
  const { tenant, phone } = useSession();
  useSearch();
  const to = numberIn(location.search);
  const obstacle = phone
    ? { title: t("The link has no phone number"), description: t("Check the number in the page that you came from.") }
    : { title: t("You have no extension"), description: t("Ask your administrator to give your user one.") };
  return (
    <Page title={t("Make a call")} width="narrow">
      {tenant && phone && to ? (
        <Choice key={to} tenant={tenant} from={phone.extension} to={to} />
      ) : (
        <EmptyState icon={PhoneOff} {...obstacle} />
      )}
    </Page>
  );
}
