import { Button } from "@mantine/core";
import type { ReactElement } from "react";
import { useGet, useSession } from "../api";
import { t } from "../i18n";
import { useFeatureCodes } from "../pbx/codes/useFeatureCodes";
import { send } from "./store";

const POLL_MS = 3_000;

/** Offers to move a call from another phone of the extension to this one. */
export function CallPull({ extension }: { extension: string }): ReactElement | null {
  const { tenant } = useSession();
  const busy = useGet("/v1/tenants/{tenant}/busy", { path: { tenant: tenant ?? "" }, every: POLL_MS });
  const code = useFeatureCodes(tenant ?? undefined).of("call_pull");
  // Cached data may still show the call that has just ended in this browser.
  const items = busy.isFetchedAfterMount ? busy.data?.items : undefined;
  if (!code || !items?.some(({ number, talks }) => talks && number === extension)) return null;
  return (
    <Button variant="light" onClick={() => send({ type: "dial", number: code })}>
      {t("Move your call here")}
    </Button>
  );
}
