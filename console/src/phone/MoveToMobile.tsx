import { Button, Text } from "@mantine/core";
import { Smartphone } from "lucide-react";
import type { ReactElement } from "react";
import { useGet, useSession } from "../api";
import { refreshed } from "../api/cache";
import { type PartyProps, failureOf, handOver } from "../calls/control/actions";
import { t } from "../i18n";
import { useAction } from "../kit/hooks";

const POLL_MS = 2_000;

/** The extension's side of its only connected call, if it has a mobile number. */
function useOwnSide(): PartyProps | undefined {
  const { tenant, phone } = useSession();
  const extension = phone?.extension;
  const path = { tenant: tenant ?? "" };
  const hasMobile = Boolean(
    useGet("/v1/tenants/{tenant}/reach/{extension}", { path: { ...path, extension: extension ?? "" } }).data?.mobile,
  );
  const calls = useGet("/v1/tenants/{tenant}/calls", {
    path,
    query: { q: extension ?? "" },
    every: POLL_MS,
    enabled: hasMobile,
  });
  // Cached data may still show an earlier call.
  const items = hasMobile && calls.isFetchedAfterMount ? (calls.data?.items ?? []) : [];
  const sides = items.flatMap((call) => {
    const connected = call.legs.filter((leg) => leg.connected);
    const own = connected.filter((leg) => leg.party === extension && leg.transport.startsWith("ws"));
    return connected.length === 2 ? own.map((leg) => ({ call, leg })) : [];
  });
  return sides.length === 1 ? sides[0] : undefined;
}

/** Moves the browser's call to the user's mobile. */
export function MoveToMobile(): ReactElement | null {
  const side = useOwnSide();
  const move = useAction((party: PartyProps) => handOver(party).then(refreshed));
  if (!side) return null;
  const { last_move: last } = side.leg;
  const isRinging = last?.kind === "handover" && last.state === "ringing";
  return (
    <>
      <Button
        variant="default"
        leftSection={<Smartphone size={16} />}
        loading={move.isPending}
        disabled={isRinging}
        onClick={() => move.run(side)}
      >
        {t("Move to mobile")}
      </Button>
      <Text size="xs" c="dimmed" ta="center" role="status">
        {isRinging ? t("Your mobile is ringing. Answer it and press 1.") : failureOf(side.leg)}
      </Text>
    </>
  );
}
