// No built-in prompt is a bell, so the console makes one and uploads it as a greeting.

import { Button } from "@mantine/core";
import type { ReactNode } from "react";
import { api, useAll, useTenant } from "../../api";
import { t } from "../../i18n";
import { useAction } from "../../kit";
import { SAMPLE_RATE, encode } from "../greetings/wav";

const NAME = "chime";
/** The notes G, E and C. */
const NOTES_HZ = [784, 659, 523];
const [NOTE_S, LENGTH_S] = [0.7, 4];
/** A phone that has just answered may lose the start of the audio. */
const SILENCE_S = 0.5;

function sampleAt(seconds: number): number {
  const notes = NOTES_HZ.map((hertz, index) => {
    const age = seconds - SILENCE_S - index * NOTE_S;
    return age < 0 ? 0 : 0.6 * Math.exp(-2.2 * age) * Math.sin(2 * Math.PI * hertz * age);
  });
  return notes.reduce((sum, note) => sum + note);
}

async function uploadChime(tenant: string): Promise<void> {
  const samples = Float32Array.from({ length: LENGTH_S * SAMPLE_RATE }, (_, index) => sampleAt(index / SAMPLE_RATE));
  const body = new Blob([encode(samples)], { type: "application/octet-stream" });
  await api.put("/v1/tenants/{tenant}/objects/{name}", { path: { tenant, name: NAME }, body });
}

export function ChimeButton({ onChoose }: { onChoose: (name: string) => void }): ReactNode {
  const tenant = useTenant();
  const files = useAll("/v1/tenants/{tenant}/objects", { path: { tenant }, live: false }).data;
  const choose = useAction(async () => {
    if (!files?.some(({ name }) => name === NAME)) await uploadChime(tenant);
    onChoose(NAME);
  });
  const state = { disabled: !files, loading: choose.isPending };
  return (
    <Button variant="default" size="xs" w="fit-content" {...state} onClick={() => choose.run()}>
      {t("Use a standard chime")}
    </Button>
  );
}
