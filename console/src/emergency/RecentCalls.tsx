import { useTenant } from "../api";
import { causeOf } from "../calls/causes";
import { t } from "../i18n";
import { Section, SimpleTable, StatusBadge, formatPhone, formatTime, tenantPath } from "../kit";
import { NameOf } from "../kit/names";
import { fullAddress } from "./address";
import type { Emergency } from "./queries";

/** The API reports only failures, so a call without one may still be ringing. */
function Result({ failure }: { failure?: string | null }) {
  if (!failure) return <StatusBadge>{t("Placed")}</StatusBadge>;
  return (
    <>
      <StatusBadge tone="bad">{t("Failed")}</StatusBadge> {causeOf(failure).label}
    </>
  );
}

export function RecentCalls({ calls }: Pick<Emergency, "calls">) {
  const tenant = useTenant();
  if (calls.length === 0) return <Section title={t("Calls in the last hour")} description={t("No emergency calls.")} />;
  return (
    <Section title={t("Calls in the last hour")}>
      <SimpleTable
        label={t("Emergency calls")}
        rows={calls}
        rowKey={({ call }) => call}
        rowHref={({ call }) => tenantPath(tenant, "calls", call)}
        columns={[
          { header: t("Time"), cell: ({ at }) => formatTime(at) },
          { header: t("Extension"), cell: ({ extension }) => extension },
          { header: t("Dialled"), cell: ({ dialled }) => dialled },
          { header: t("Presented number"), cell: ({ callback }) => formatPhone(callback) },
          { header: t("Location"), cell: ({ location }) => <NameOf kind="location" name={location} /> },
          { header: t("Address"), cell: ({ address }) => fullAddress(address) },
          { header: t("Result"), cell: ({ failure }) => <Result failure={failure} /> },
        ]}
      />
    </Section>
  );
}
