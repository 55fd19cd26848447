import { useGet, useTenant } from "../api";
import { t } from "../i18n";
import { SwitchField } from "../kit";
import { useCatalog } from "../shop/catalog";

/** Says that recording needs the provider's quota or an add-on, if the tenant has neither. */
export function useRecordingNote(): string | undefined {
  const { data } = useGet("/v1/tenants/{tenant}", { path: { tenant: useTenant() }, live: false });
  const addons = useCatalog().data?.products.filter(({ recording }) => recording);
  if (!data || !addons || data.recording || addons.some(({ subscribed }) => subscribed)) return undefined;
  const remedy = addons[0]
    ? t("you add {title} in the shop", { title: addons[0].title })
    : t("your provider enables call recording");
  return t("Nothing is recorded until {remedy}.", { remedy });
}

export function RecordSwitch({ label }: { label: string }) {
  return <SwitchField name="record" label={label} description={useRecordingNote()} />;
}
