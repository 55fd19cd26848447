import type { ReactNode } from "react";
import { useTenant } from "../api";
import { t } from "../i18n";
import { ConfirmButton, tenantPath, useNavigate } from "../kit";
import { explainInUse } from "./refusal";

interface Props {
  /** Such as "extension 101". */
  what: string;
  message: ReactNode;
  /** The list to return to, below the tenant. */
  page: string;
  remove: () => Promise<unknown>;
}

/** Deletes the subject of a detail page. */
export function DeleteButton({ what, message, page, remove }: Props) {
  const [tenant, navigate] = [useTenant(), useNavigate()];
  const onConfirm = () => remove().then(() => navigate(tenantPath(tenant, page)), explainInUse);
  return (
    <ConfirmButton
      title={t("Delete {what}?", { what })}
      message={message}
      success={t("Deleted {what}", { what })}
      onConfirm={onConfirm}
    >
      {t("Delete")}
    </ConfirmButton>
  );
}
