import { useAll, useTenant } from "../../api";
import { t } from "../../i18n";
import { TextLink, useField } from "../../kit";
import { useNames } from "../../kit/names";
import { DestinationField } from "../DestinationField";
import { type Destination, describe, split } from "../routing/destination";

/** The `to` of the surrounding form. */
export function BoundDestination() {
  const info = { label: t("Destination"), required: true };
  return <DestinationField tenant={useTenant()} {...info} {...useField<Destination>("to", info)} />;
}

export function DestinationLink({ to }: { to?: Destination }) {
  const tenant = useTenant();
  const flows = useAll("/v1/tenants/{tenant}/flows", { path: { tenant }, live: false }).data;
  const isRoom = split(to)[0] === "room";
  const rooms = useAll("/v1/tenants/{tenant}/rooms", { path: { tenant }, live: false, enabled: isRoom }).data;
  const { noun, key, href } = describe(tenant, to, flows, rooms);
  const names = useNames();
  return <TextLink href={href}>{`${noun} ${names(split(to)[0], key)}`}</TextLink>;
}
