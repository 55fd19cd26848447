// The page of a display link, `/display/TENANT#SECRET`. It needs no login.

import { useDocumentTitle, useHash } from "@mantine/hooks";
import { useQuery } from "@tanstack/react-query";
import { Gauge, Lock } from "lucide-react";
import { type Schemas, apiUrl } from "../../api";
import { toApiError } from "../../api/error";
import { t } from "../../i18n";
import { EmptyState } from "../../kit";
import { useBrandIcon } from "../../shell/Brand";
import { Theme } from "../../shell/theme";
import { useHostBrand } from "../../signup/visitor";
import { Board, POLL_MS } from "./Board";

const TIMEOUT_MS = 5_000;

/** A revoked link gives `null`, which replaces the last board. After any other failure, that board stays. */
async function read(secret: string): Promise<Schemas["WallboardView"] | null> {
  if (!secret) return null;
  const url = apiUrl("/v1/displays/{tenant}/{secret}", { path: { tenant: location.pathname.split("/")[2], secret } });
  const response = await fetch(url, { signal: AbortSignal.timeout(TIMEOUT_MS) });
  if (response.status === 404) return null;
  if (!response.ok) throw await toApiError(response);
  return response.json();
}

export default function PublicDisplay() {
  const secret = useHash({ getInitialValueInEffect: false })[0].slice(1);
  const { data, dataUpdatedAt } = useQuery({
    queryKey: ["display", secret],
    queryFn: () => read(secret),
    refetchInterval: ({ state }) => (state.data === null ? 15 * POLL_MS : POLL_MS),
  });
  const brand = useHostBrand();
  useBrandIcon(brand);
  useDocumentTitle(data?.name ?? t("Wallboard"));
  return (
    <Theme color={brand?.color}>
      <main>
        {data && <Board board={data} loadedAt={dataUpdatedAt} />}
        {data === null && <EmptyState icon={Lock} title={t("This link has been revoked, or is incomplete.")} />}
        {data === undefined && <EmptyState icon={Gauge} title={t("Connecting")} />}
      </main>
    </Theme>
  );
}
