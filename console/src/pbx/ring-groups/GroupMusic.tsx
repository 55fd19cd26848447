import { Switch } from "@mantine/core";
import { t } from "../../i18n";
import { useField } from "../../kit";
import { HOLD_MUSIC } from "../greetings/builtIn";
import { BoundGreeting } from "../routing/BranchFields";

export function GroupMusic() {
  const { value, onChange } = useField<string | null>("music");
  return (
    <>
      <Switch
        label={t("Play music while the members ring")}
        description={t("The call is answered for the music, so it may cost the caller money.")}
        checked={Boolean(value)}
        onChange={(event) => onChange(event.currentTarget.checked ? HOLD_MUSIC : undefined)}
      />
      {value && <BoundGreeting name="music" label={t("Music")} />}
    </>
  );
}
