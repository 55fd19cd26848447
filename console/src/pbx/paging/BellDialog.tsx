import { type ReactNode, useState } from "react";
import { type Schemas, api, randomHex, useTenant } from "../../api";
import { t } from "../../i18n";
import { FormDialog, PickerField, useForm } from "../../kit";
import { type Calendar, timesError } from "../calendar/calendar";
import { CalendarField } from "../calendar/CalendarField";
import { BoundGreeting } from "../routing/BranchFields";
import { SCHEDULED_CALL, type ScheduledCall, splitTarget } from "../scheduled/scheduledCall";
import { ChimeButton } from "./ChimeButton";

interface Props {
  room: Schemas["Room"];
  /** A new one has only `calls`. */
  bell: ScheduledCall;
  onClose: () => void;
}

export function BellDialog({ room, bell, onClose }: Props): ReactNode {
  const tenant = useTenant();
  const [id] = useState(() => bell.id ?? `bell-${randomHex(8)}`);
  const [purpose, target] = splitTarget(bell);
  // The API can also give a bell a call flow, which stays unless a recording is chosen.
  const needsAudio = !bell.id || purpose === "play";
  const payer = room.moderators?.[0] ?? room.calls?.find((number) => !number.startsWith("+"));
  const form = useForm<{ play?: string; by?: string; repeats: Calendar }>({
    initial: { play: purpose === "play" ? target : undefined, by: bell.by ?? payer, repeats: bell.repeats ?? {} },
    validate: ({ repeats }) => ({ "repeats.times": timesError(repeats.times) }),
    onSubmit: ({ play, by, repeats }) =>
      api.put(SCHEDULED_CALL, {
        path: { tenant, id },
        body: { calls: bell.calls, at: bell.at, to: play ? { play } : bell.to, by, repeats },
      }),
    success: t("Bell saved"),
    onSuccess: onClose,
  });
  return (
    <FormDialog form={form} title={bell.id ? t("Edit bell") : t("Add bell")} size="lg" onClose={onClose}>
      <BoundGreeting
        name="play"
        label={t("Audio")}
        description={t("Choose a chime or a message, or upload or record one with +.")}
        required={needsAudio}
        isOwnOnly
      />
      {!form.values.play && <ChimeButton onChoose={(name) => form.set("play", name)} />}
      <CalendarField name="repeats" kind="times" label={t("Times")} onHolidays={t("It is silent on these days.")} />
      <PickerField
        name="by"
        kind="extension"
        label={t("Calling extension")}
        description={t("The bell's calls count as its calls. If the group has a PIN, choose one that needs none.")}
        required
      />
    </FormDialog>
  );
}
