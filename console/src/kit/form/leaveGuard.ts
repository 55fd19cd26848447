import { useEffect, useEffectEvent } from "react";

const guards = new Set<() => boolean>();

export const hasUnsavedChanges = () => [...guards].some((isUnsaved) => isUnsaved());

/** Makes the console ask before the user leaves the page while `isUnsaved` returns true. */
export function useLeaveGuard(isUnsaved: () => boolean) {
  const check = useEffectEvent(isUnsaved);
  useEffect(() => {
    const guard = () => check();
    const onUnload = (event: Event) => guard() && event.preventDefault();
    guards.add(guard);
    addEventListener("beforeunload", onUnload);
    return () => {
      guards.delete(guard);
      removeEventListener("beforeunload", onUnload);
    };
  }, []);
}
