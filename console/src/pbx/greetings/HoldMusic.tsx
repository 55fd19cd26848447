import { api, useGet, useMay, useTenant } from "../../api";
import { refreshed } from "../../api/cache";
import { t } from "../../i18n";
import { Section, useAction } from "../../kit";
import { HOLD_MUSIC } from "./builtIn";
import { GreetingField } from "./GreetingField";

const PATH = "/v1/tenants/{tenant}/hold-music";

/** Chooses the tenant's music on hold, and saves it at once. */
export function HoldMusic() {
  const path = { tenant: useTenant() };
  const mayChoose = useMay()(`PUT ${PATH}`);
  const config = useGet("/v1/tenants/{tenant}", { path }).data;
  const choose = useAction(
    (name: string) => api.put(PATH, { path, body: { hold_music: name === HOLD_MUSIC ? "" : name } }).then(refreshed),
    { success: t("Music on hold saved") },
  );
  if (!config) return null;
  return (
    <Section>
      <GreetingField
        tenant={path.tenant}
        label={t("Music on hold")}
        description={t("Held and parked callers hear it, and so do queues without music of their own.")}
        value={config.hold_music ?? HOLD_MUSIC}
        onChange={choose.run}
        disabled={!mayChoose}
        isTenantsMusic
      />
    </Section>
  );
}
