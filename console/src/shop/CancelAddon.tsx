import { api } from "../api";
import { t } from "../i18n";
import { ConfirmButton } from "../kit";

export function CancelAddon(props: { tenant: string; name: string; title: string; size?: "xs" }) {
  const { tenant, name, title, size } = props;
  return (
    <ConfirmButton
      needs="DELETE /v1/tenants/{tenant}/addons/{key}"
      size={size}
      aria-label={t("Cancel add-on: {title}", { title })}
      title={t("Cancel {title}?", { title })}
      message={t(
        "Its features stop working now, also in call flows that use them. You pay for it until today, or for the " +
          "whole month if it includes recording minutes.",
      )}
      confirmLabel={t("End subscription")}
      success={t("Add-on cancelled")}
      onConfirm={() => api.delete("/v1/tenants/{tenant}/addons/{key}", { path: { tenant, key: name } })}
    >
      {t("Cancel add-on")}
    </ConfirmButton>
  );
}
