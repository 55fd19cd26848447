import { api } from "../api";
import { ConfirmButton } from "../kit";

export function CancelAddon(props: { tenant: string; name: string; title: string; size?: "xs" }) {
  const { tenant, name, title, size } = props;
  return (
    <ConfirmButton
      size={size}
      aria-label={`Cancel add-on: ${title}`}
      title={`Cancel ${title}?`}
      message="Its features stop working now, also in call flows that use them. You pay for it until today."
      confirmLabel="End subscription"
      success="Add-on cancelled"
      onConfirm={() => api.delete("/v1/tenants/{tenant}/addons/{key}", { path: { tenant, key: name } })}
    >
      Cancel add-on
    </ConfirmButton>
  );
}
