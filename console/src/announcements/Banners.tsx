// Shows each user the announced maintenance, above every page.

import { Alert } from "@mantine/core";
import { useLocalStorage } from "@mantine/hooks";
import type { ReactNode } from "react";
import { type Schemas, useAllows, useGet } from "../api";
import { locale, t } from "../i18n";

type Banner = Schemas["BannerView"];

const POLL_MS = 300_000;

/** A dismissed banner returns if its period changes. */
const idOf = ({ name, starts, ends }: Banner): string => [name, starts, ends].join();

export const periodText = (starts = "", ends = ""): string =>
  new Intl.DateTimeFormat(locale, { dateStyle: "medium", timeStyle: "short" }).formatRange(
    new Date(starts),
    new Date(ends),
  );

export default function Banners(): ReactNode {
  const read = { enabled: useAllows("GET /v1/banners"), live: false, every: POLL_MS };
  const banners = useGet("/v1/banners", read).data?.items ?? [];
  const [dismissed, setDismissed] = useLocalStorage<string[]>({ key: "tandem.dismissed-banners", defaultValue: [] });
  const shown = banners.filter((banner) => !dismissed.includes(idOf(banner)));
  const dismiss = (banner: Banner) =>
    setDismissed(banners.filter((one) => one === banner || !shown.includes(one)).map(idOf));
  return shown.map((banner) => (
    <Alert
      key={banner.name}
      role="status"
      color={banner.in_progress ? "yellow" : undefined}
      title={banner.title}
      mb="md"
      py="xs"
      withCloseButton
      closeButtonLabel={t("Dismiss")}
      onClose={() => dismiss(banner)}
      style={{ whiteSpace: "pre-line", overflowWrap: "anywhere" }}
    >
      {[periodText(banner.starts, banner.ends), banner.text].filter(Boolean).join("\n")}
    </Alert>
  ));
}
