import { api, useCurrent, useTenant } from "../../api";
import { t } from "../../i18n";
import { FieldRow, FormDialog, MultiPickerField, TextField, useForm } from "../../kit";
import { nameError, toKey } from "../names";
import { NIGHT_MODE, type NightMode, freeCode, labelOf, useNightModes } from "./nightMode";

interface Props {
  /** Without it, the dialog adds one. */
  mode?: NightMode;
  onSaved?: (name: string) => void;
  onClose: () => void;
}

export function NightModeDialog({ mode, onSaved, onClose }: Props) {
  const [tenant, all] = [useTenant(), useNightModes().data ?? []];
  const saved = useCurrent(NIGHT_MODE, { tenant, key: mode?.name }, mode);
  const form = useForm<NightMode, string>({
    initial: saved
      ? { ...saved, display_name: labelOf(saved) }
      : { display_name: all.length === 0 ? t("Night mode") : undefined, code: freeCode(all) },
    validate: ({ display_name, code }) => ({
      display_name: !saved && nameError(toKey(display_name ?? "")),
      code: Boolean(code) && !/^\*\d{2,8}$/.test(code ?? "") && t("Use * and 2 to 8 digits."),
    }),
    onSubmit: async ({ display_name, code, auto_off, extensions }) => {
      const key = saved?.name ?? toKey(display_name ?? "");
      // Without `active`, the night mode keeps its state.
      const request = { path: { tenant, key }, body: { display_name, code, auto_off, extensions } };
      await (saved ? api.put(NIGHT_MODE, request) : api.create(NIGHT_MODE, request, "display_name"));
      return key;
    },
    success: t("Night mode saved"),
    onSuccess: (key) => {
      onSaved?.(key);
      onClose();
    },
  });
  return (
    <FormDialog
      form={form}
      history={{ kind: "night_mode", key: mode?.name }}
      title={saved ? labelOf(saved) : t("Add night mode")}
      size="lg"
      onClose={onClose}
    >
      <TextField name="display_name" label={t("Name")} required />
      <FieldRow>
        <TextField
          name="code"
          label={t("Feature code")}
          description={t("Dial it to switch. A BLF key on it is lit while the night mode is on.")}
        />
        <TextField
          name="auto_off"
          type="time"
          label={t("Switch off automatically at")}
          description={t("Optional. Then nobody can forget it in the morning.")}
        />
      </FieldRow>
      <MultiPickerField
        name="extensions"
        kind="extension"
        label={t("Who may switch it")}
        description={t("If you choose nobody, everybody may.")}
      />
    </FormDialog>
  );
}
