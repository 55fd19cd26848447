import { type Schemas, api } from "../api";
import { t } from "../i18n";
import { ConfirmButton, formatDate } from "../kit";
import { Notice } from "./Notice";

/** A downgrade that waits for the next month, with the button that cancels it. */
export function NextPlan({ tenant, next }: { tenant: string; next?: Schemas["NextPlanView"] | null }) {
  if (!next) return null;
  const { title, starts } = next;
  const keep = (
    <ConfirmButton
      needs="POST /v1/tenants/{tenant}/subscriptions/keep-plan"
      size="xs"
      danger={false}
      title={t("Cancel the change to {title}?", { title })}
      message={t("Your present plan continues next month.")}
      success={t("You keep your plan")}
      onConfirm={() => api.post("/v1/tenants/{tenant}/subscriptions/keep-plan", { path: { tenant } })}
    >
      {t("Keep my plan")}
    </ConfirmButton>
  );
  return (
    <Notice tone="info" actions={keep}>
      {starts
        ? t("Your plan changes to {title} on {date}.", { title, date: formatDate(starts) })
        : t("{title} starts with the next month. Until then you keep your plan.", { title })}
    </Notice>
  );
}
