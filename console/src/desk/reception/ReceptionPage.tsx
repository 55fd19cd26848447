import { GripVertical } from "lucide-react";
import type { ReactElement } from "react";
import { useTenant } from "../../api";
import { t } from "../../i18n";
import { Page } from "../../kit";
import { NightModeSwitches } from "../../pbx/hours/NightModeSwitch";
import { partyLabel } from "../../phone";
import { startCallDrag } from "../../phone/drag";
import classes from "../desk.module.css";
import { useTenantPhone } from "../useTenantPhone";
import { Colleagues } from "./Colleagues";
import { Parking } from "./Parking";

export default function ReceptionPage(): ReactElement {
  const tenant = useTenant();
  const phone = useTenantPhone(tenant);
  const currentCall = phone?.call?.phase === "connected" && (
    <div role="group" aria-label={t("Current call")} className={classes.call} draggable onDragStart={startCallDrag}>
      <GripVertical size={16} />
      {partyLabel(phone.call)}
    </div>
  );
  const description = phone
    ? t("During a call, drag the caller onto a colleague or a parking slot, or use its button.")
    : t("The status of each extension. You need an extension of your own here to place and transfer calls.");
  return (
    <Page title={t("Reception")} description={description} actions={currentCall}>
      <NightModeSwitches />
      <Parking tenant={tenant} />
      <Colleagues tenant={tenant} />
    </Page>
  );
}
