import { PhoneOff } from "lucide-react";
import { useAll, useTenant } from "../../api";
import { t } from "../../i18n";
import { Loaded, Section, SimpleTable, StatusBadge, type Tone } from "../../kit";

const STATES: Record<string, [string, Tone]> = {
  ok: [t("Online"), "good"],
  asleep: [t("Asleep, wakes for calls"), "info"],
  unproven: [t("Reconnecting"), "warning"],
  unreachable: [t("Unreachable"), "bad"],
};

function State({ state }: { state: string }) {
  const [label, tone] = STATES[state] ?? [t("Unknown"), "neutral"];
  return <StatusBadge tone={tone}>{label}</StatusBadge>;
}

/** The phones that are registered for an extension. */
export function Registrations({ number }: { number: string }) {
  const query = useAll("/v1/tenants/{tenant}/registrations", {
    path: { tenant: useTenant() },
    query: { filter: `number:${number}` },
  });
  return (
    <Section title={t("Registered phones of extension {number}", { number })}>
      <Loaded query={query}>
        {(rows) => (
          <SimpleTable
            label={t("Registered phones")}
            rows={rows}
            rowKey={({ contact, node }) => contact + node}
            columns={[
              { header: t("Phone"), cell: ({ user_agent }) => user_agent },
              { header: t("Status"), cell: ({ state }) => <State state={state} /> },
              { header: t("Address"), secondary: true, cell: ({ received }) => received },
              { header: t("Transport"), secondary: true, cell: ({ transport }) => transport.toUpperCase() },
            ]}
            empty={{
              icon: PhoneOff,
              title: t("No phone is registered"),
              description: t("A phone appears here once it has connected."),
            }}
          />
        )}
      </Loaded>
    </Section>
  );
}
