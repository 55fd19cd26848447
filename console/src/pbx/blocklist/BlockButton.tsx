import type { ButtonProps } from "@mantine/core";
import { useMay, useTenant } from "../../api";
import { t } from "../../i18n";
import { ConfirmButton, StatusBadge, formatPhone } from "../../kit";
import { BLOCKLIST, changeBlocklist, covers, useBlocklist } from "./queries";

type Props = { call: { direction: string; from: string } } & Pick<ButtonProps, "size">;

function Block({ call: { from }, size }: Props) {
  const tenant = useTenant();
  const callers = useBlocklist(tenant).data?.callers;
  if (!callers) return null;
  if (callers.some((entry) => covers(entry, from))) return <StatusBadge>{t("On the blocklist")}</StatusBadge>;
  const number = formatPhone(from);
  return (
    <ConfirmButton
      size={size}
      aria-label={t("Block {number}", { number })}
      title={t("Block {number}?", { number })}
      message={t("Calls from this number to any of your numbers are rejected. You can undo this under Blocklist.")}
      success={t("Caller blocked")}
      onConfirm={() => changeBlocklist(tenant, { add: [from] })}
    >
      {t("Block|caller")}
    </ConfirmButton>
  );
}

/** Puts the caller of an inbound call on the tenant's blocklist. */
export function BlockButton(props: Props) {
  const isOffered = props.call.direction === "inbound" && /^\+?\d+$/.test(props.call.from);
  return useMay()(`POST ${BLOCKLIST}`) && isOffered ? <Block {...props} /> : null;
}
