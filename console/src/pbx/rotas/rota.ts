import type { Schemas } from "../../api";
import { locale, t } from "../../i18n";
import { formatPhone } from "../../kit";
import type { Routed } from "../routing/RoutedPage";
import { useExtensionLabel } from "../useExtensionLabel";

export type Rota = Schemas["Rota"];
export type Shift = Schemas["RotaShift"];

export interface Handover {
  /** The tenant's local time. */
  at: string;
  to: string | null;
}

export const ROTA: Routed = {
  kind: "rota",
  texts: {
    add: t("Add rota"),
    saved: t("Rota saved"),
    deleted: t("Rota deleted"),
    confirmDelete: (name) => t("Delete {name}?", { name }),
    create: t("Create rota"),
    untitled: t("New rota"),
  },
  title: t("On-call rotas"),
  page: "rotas",
};

export const onCallOf = ({ on_call }: Rota): string | null => (on_call ?? null) as string | null;
export const handoversOf = ({ handovers }: Rota): Handover[] => (handovers ?? []) as Handover[];

/** Shows a local time as it is, whatever the browser's time zone. */
export const formatLocal = (at: string): string =>
  new Date(`${at}Z`).toLocaleString(locale, {
    ...{ weekday: "short", day: "numeric", month: "short" },
    ...{ hour: "numeric", minute: "2-digit", timeZone: "UTC" },
  });

/** Labels an extension or an external number. */
export function usePersonLabel(): (number?: string | null) => string {
  const extensionLabel = useExtensionLabel();
  return (number) => (!number ? t("Nobody") : number.startsWith("+") ? formatPhone(number) : extensionLabel(number));
}
