import { useTenant } from "../api";
import { causeOf } from "../calls/causes";
import { Section, SimpleTable, StatusBadge, formatPhone, formatTime, tenantPath } from "../kit";
import { fullAddress } from "./address";
import type { Emergency } from "./queries";

/** The API reports only failures, so a call without one may still be ringing. */
function Result({ failure }: { failure?: string | null }) {
  if (!failure) return <StatusBadge>Placed</StatusBadge>;
  return (
    <>
      <StatusBadge tone="bad">Failed</StatusBadge> {causeOf(failure).label}
    </>
  );
}

export function RecentCalls({ calls }: Pick<Emergency, "calls">) {
  const tenant = useTenant();
  if (calls.length === 0) return <Section title="Calls in the last hour" description="No emergency calls." />;
  return (
    <Section title="Calls in the last hour">
      <SimpleTable
        label="Emergency calls"
        rows={calls}
        rowKey={({ call }) => call}
        rowHref={({ call }) => tenantPath(tenant, "calls", call)}
        columns={[
          { header: "Time", cell: ({ at }) => formatTime(at) },
          { header: "Extension", cell: ({ extension }) => extension },
          { header: "Dialled", cell: ({ dialled }) => dialled },
          { header: "Presented number", cell: ({ callback }) => formatPhone(callback) },
          { header: "Location", cell: ({ location }) => location },
          { header: "Address", cell: ({ address }) => fullAddress(address) },
          { header: "Result", cell: ({ failure }) => <Result failure={failure} /> },
        ]}
      />
    </Section>
  );
}
