// Shows the effect of a form's edits while the user types, and asks before a change that affects calls is saved.

import { Button, TextInput } from "@mantine/core";
import { useDebouncedValue } from "@mantine/hooks";
import { type ReactNode, useEffect, useEffectEvent, useState } from "react";
import { t } from "../i18n";
import type { EffectProps, TriedWrite } from "../kit/form/EffectSlot";
import { dayOf, startOfDay } from "../kit/form/localTime";
import { DetailsButton, EffectDialog, EffectSummary } from "./Effect";
import { type Replay, useReplay } from "./useReplay";
import { lossesOf, needsConsent } from "./wording";

/** After this time, the user may save without the result. */
const PATIENCE_MS = 2_500;

const STATUS: Partial<Record<Replay["state"], string>> = {
  pending: t("Trying this change on recent calls…"),
  invalid: t("The effect on calls appears when the entries are valid."),
  failed: t("The effect on calls is not known."),
};

function attempt(write: () => TriedWrite): TriedWrite | undefined {
  try {
    return write();
  } catch {
    return undefined;
  }
}

interface DetailsProps extends Pick<EffectProps, "isAsked" | "decide"> {
  write?: TriedWrite;
  onClose: () => void;
}

function Details({ write, isAsked, decide, onClose }: DetailsProps): ReactNode {
  const [day, setDay] = useState<string>();
  const { state, impact } = useReplay(write, day === undefined ? write?.at : startOfDay(day), day === undefined);
  const dayInput = (
    <TextInput
      type="date"
      label={t("Try the calls from")}
      min={dayOf()}
      max="9999-12-31"
      value={day ?? dayOf(write?.at)}
      onChange={(event) => setDay(event.currentTarget.value)}
    />
  );
  const buttons = isAsked && (
    <>
      <Button variant="default" onClick={onClose} data-autofocus>
        {t("Keep editing")}
      </Button>
      <Button color={impact?.refused ? "red.9" : undefined} onClick={() => decide(true)}>
        {state === "pending" ? t("Save without waiting") : t("Save this change")}
      </Button>
    </>
  );
  return <EffectDialog {...{ impact, dayInput, buttons, onClose }} status={STATUS[state]} />;
}

export default function FormEffect({ isAsked, decide, ...props }: EffectProps): ReactNode {
  const write = attempt(props.write);
  const { state, impact } = useReplay(write, write?.at, isAsked);
  const [isOpen, setOpen] = useState(false);
  const [isSlow] = useDebouncedValue(isAsked, PATIENCE_MS);
  const mustAsk = impact ? needsConsent(impact) : state === "pending";
  const save = useEffectEvent(() => decide(true));
  useEffect(() => {
    if (isAsked && !mustAsk) save();
  }, [isAsked, mustAsk]);
  // A deletion has no entries to correct, and reports its own refusal.
  if (state === "unavailable" || (state === "invalid" && write && !write.body)) return null;
  const isAsking = isAsked && mustAsk && (impact !== undefined || isSlow);
  const close = () => (isAsked ? decide(false) : setOpen(false));
  const hasDetails = impact && impact.calls_tried + lossesOf(impact).length > 0;
  const action = hasDetails && <DetailsButton onClick={() => setOpen(true)} />;
  return (
    <>
      <EffectSummary {...{ impact, action }} status={STATUS[state]} />
      {(isOpen || isAsking) && <Details {...{ write, isAsked, decide }} onClose={close} />}
    </>
  );
}
