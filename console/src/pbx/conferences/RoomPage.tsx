// The frame that the pages of conferences and paging groups share.

import { Alert } from "@mantine/core";
import type { ReactNode } from "react";
import { Redirect } from "wouter";
import { type Schemas, useGet, useTenant } from "../../api";
import { t } from "../../i18n";
import { Loaded, tenantPath } from "../../kit";
import { PAGING_GROUP } from "../paging/pagingGroup";
import { type Routed, RoutedPage, useSavedName } from "../routing/RoutedPage";
import { CONFERENCE } from "./conference";

type Room = Schemas["Room"];

interface Props {
  type: Routed;
  blank: Room;
  children: (room: Room) => ReactNode;
}

export function RoomPage({ type, blank, children }: Props): ReactNode {
  const [tenant, name] = [useTenant(), useSavedName()];
  const query = useGet("/v1/tenants/{tenant}/rooms/{key}", {
    path: { tenant, key: name ?? "" },
    enabled: Boolean(name),
  });
  // A bookmark, a search hit or a call record names a room, and does not say of which type.
  const actual = query.data && (query.data.pages ? PAGING_GROUP : CONFERENCE);
  if (actual && actual !== type) return <Redirect to={tenantPath(tenant, actual.page, name)} replace />;
  const saved = (room: Room): ReactNode => (
    <>
      {Array.isArray(room.pins_refused) && room.pins_refused.length > 0 && (
        <Alert color="yellow" title={t("Locked after too many wrong PINs")}>
          {t("Callers cannot join with a PIN for up to 30 minutes. A new PIN ends the lockout.")}
        </Alert>
      )}
      {children(room)}
    </>
  );
  return <RoutedPage type={type}>{name ? <Loaded query={query}>{saved}</Loaded> : children(blank)}</RoutedPage>;
}
