import type { ReactNode } from "react";
import { t } from "../../i18n";
import { Notice } from "../../shop/Notice";
import { dayText, useToday } from "./days";

export default function LastDayNotice({ tenant, day }: { tenant: string; day: string }): ReactNode {
  const today = useToday(tenant) ?? day;
  return (
    <Notice tone="warning" title={t("Notice given")}>
      {day < today
        ? t("The service and its fees go on while a port order is in progress.")
        : t("The service ends on {date}.", { date: dayText(day) })}
    </Notice>
  );
}
