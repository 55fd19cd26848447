import { PhoneOff } from "lucide-react";
import { useAll, useTenant } from "../../api";
import { Loaded, Section, SimpleTable, StatusBadge, type Tone } from "../../kit";

const STATES: Record<string, [string, Tone]> = {
  ok: ["Online", "good"],
  asleep: ["Asleep, wakes for calls", "info"],
  unproven: ["Reconnecting", "warning"],
  unreachable: ["Unreachable", "bad"],
};

function State({ state }: { state: string }) {
  const [label, tone] = STATES[state] ?? ["Unknown", "neutral"];
  return <StatusBadge tone={tone}>{label}</StatusBadge>;
}

/** The phones that are registered for an extension. */
export function Registrations({ number }: { number: string }) {
  const query = useAll("/v1/tenants/{tenant}/registrations", {
    path: { tenant: useTenant() },
    query: { filter: `number:${number}` },
  });
  return (
    <Section title={`Registered phones of extension ${number}`}>
      <Loaded query={query}>
        {(rows) => (
          <SimpleTable
            label="Registered phones"
            rows={rows}
            rowKey={({ contact, node }) => contact + node}
            columns={[
              { header: "Phone", cell: ({ user_agent }) => user_agent },
              { header: "Status", cell: ({ state }) => <State state={state} /> },
              { header: "Address", secondary: true, cell: ({ received }) => received },
              { header: "Transport", secondary: true, cell: ({ transport }) => transport.toUpperCase() },
            ]}
            empty={{
              icon: PhoneOff,
              title: "No phone is registered",
              description: "A phone appears here once it has connected.",
            }}
          />
        )}
      </Loaded>
    </Section>
  );
}
