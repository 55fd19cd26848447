import { Button, type ButtonProps, Group } from "@mantine/core";
import { type Schemas, useTenant } from "../../api";
import { useTenantPhone } from "../../desk/useTenantPhone";
import { t } from "../../i18n";
import { formatPhone } from "../../kit/format";
import { MobileCallButton } from "../../phone/MobileCall";

type Interaction = Schemas["InteractionView"];

/** Only digits count as a number, because a caller must not make the user dial a feature code. */
export const canCallBack = ({ outcome, outcome_detail, direction, from }: Interaction, extension: string): boolean =>
  (outcome === "missed" || outcome === "voicemail") &&
  !outcome_detail &&
  direction !== "outbound" &&
  from !== extension &&
  /^\+?\d+$/.test(from);

/** Returns a missed call with the softphone, or from the user's mobile. */
export function CallBackButton({ call, size }: { call: Interaction } & Pick<ButtonProps, "size">) {
  const phone = useTenantPhone(useTenant());
  if (!phone || !canCallBack(call, phone.extension)) return null;
  return (
    <Group gap={6} wrap="nowrap" display="inline-flex">
      <Button
        size={size}
        variant={call.called_back ? "default" : "light"}
        aria-label={`${t("Call back")}: ${formatPhone(call.from)}`}
        disabled={phone.phase !== "ready"}
        onClick={() => phone.dial(call.from)}
      >
        {t("Call back")}
      </Button>
      <MobileCallButton number={call.from} size={size} isIcon />
    </Group>
  );
}
