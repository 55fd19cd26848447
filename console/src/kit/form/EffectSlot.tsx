// The place in a form for the effect of its edits on recent calls. The part itself loads with the first edit.

import { Stack } from "@mantine/core";
import { type ReactNode, Suspense, lazy, useEffect, useEffectEvent } from "react";

/** The PUT or DELETE that a form would send. */
export interface TriedWrite {
  /** The resource's URL in the API. */
  url: string;
  /** Without it, the write deletes the resource. */
  body?: object;
  /** A write of the same owner that this one depends on. */
  first?: TriedWrite;
  /** When the write takes effect, if that is later. */
  at?: string;
}

export interface EffectProps {
  /** It may throw while the form is incomplete. */
  write: () => TriedWrite;
  /** The user has submitted the form, which waits for `decide`. */
  isAsked: boolean;
  decide: (saves: boolean) => void;
}

const LOADING_MS_MAX = 3_000;

/** Lets the form save without the effect, because its script does not arrive. */
function Skip({ isAsked, decide, afterMs = 0 }: EffectProps & { afterMs?: number }): ReactNode {
  const save = useEffectEvent(() => decide(true));
  useEffect(() => {
    if (!isAsked) return;
    const timer = setTimeout(save, afterMs);
    return () => clearTimeout(timer);
  }, [isAsked, afterMs]);
  return null;
}

const FormEffect = lazy(() => import("../../effect/FormEffect").catch(() => ({ default: Skip })));

export function EffectSlot(props: EffectProps): ReactNode {
  return (
    <Suspense fallback={<Skip {...props} afterMs={LOADING_MS_MAX} />}>
      <FormEffect {...props} />
    </Suspense>
  );
}

/** The effect of a write, in a dialog that asks for a confirmation anyway. */
export function EffectPreview({ write, children }: { write: TriedWrite; children?: ReactNode }): ReactNode {
  return (
    <Stack gap="sm">
      {children}
      <EffectSlot write={() => write} isAsked={false} decide={() => undefined} />
    </Stack>
  );
}
