import { useGet, useTenant } from "../../api";
import { t } from "../../i18n";
import { DescriptionList, Section, formatDateTime, humanize } from "../../kit";

const CAUSES: Record<string, string> = {
  unregistered: t("The phone unregistered."),
  expired: t("The phone did not renew it. Check its power and network."),
  removed: t("The registration was removed."),
  connection_lost: t("The connection was lost."),
};

export function EndedRegistration({ number }: { number: string }) {
  const path = { tenant: useTenant(), number };
  const { at, cause, registration } = useGet("/v1/tenants/{tenant}/registrations/ended/{number}", { path }).data ?? {};
  if (!cause) return null;
  return (
    <Section title={t("Last ended registration")}>
      <DescriptionList
        items={[
          { label: t("Time"), value: formatDateTime(at) },
          { label: t("Reason"), value: CAUSES[cause] ?? humanize(cause) },
          { label: t("Phone"), value: registration?.user_agent },
          { label: t("Address"), value: registration?.received },
        ]}
      />
    </Section>
  );
}
