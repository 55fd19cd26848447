import { t } from "../../i18n";

export const UNITS = [
  { value: "ms", label: "ms", ms: 1 },
  { value: "s", label: t("seconds"), ms: 1_000 },
  { value: "m", label: t("minutes"), ms: 60_000 },
  { value: "h", label: t("hours"), ms: 3_600_000 },
  { value: "d", label: t("days"), ms: 86_400_000 },
];

export const unitMs = (unit?: string) => UNITS.find(({ value }) => value === unit)?.ms ?? 1;
export const parts = (text: string) => [...text.matchAll(/(\d+)(ms|[smhd])/g)];

/** The milliseconds of an API duration, such as "1m30s". */
export const durationMs = (text: string) =>
  parts(text).reduce((sum, [, count, unit]) => sum + Number(count) * unitMs(unit), 0);
