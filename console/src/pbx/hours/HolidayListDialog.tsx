import { Checkbox, Divider, SimpleGrid } from "@mantine/core";
import { type Schemas, api, apiUrl, useAll, useCurrent, useGet, useTenant } from "../../api";
import { language, t } from "../../i18n";
import { FieldRow, FormDialog, SearchSelect, TextField, formatDate, useField, useForm, useNow } from "../../kit";
import { nameError, toKey } from "../names";
import { type DaysRow, toEntry, toRow } from "./closedDays";
import { ClosedDaysField } from "./ClosedDaysField";
import { labelOf } from "./nightMode";

export type HolidayList = Schemas["HolidayList"];

export const HOLIDAY_LIST = "/v1/tenants/{tenant}/holiday-lists/{key}";

export const useHolidayLists = () => useAll("/v1/tenants/{tenant}/holiday-lists", { path: { tenant: useTenant() } });

export const countryLabel = (code: string) => new Intl.DisplayNames(language, { type: "region" }).of(code) ?? code;

/** The public holidays of a list. Another country or region has other exceptions. */
interface Place {
  country?: string;
  region?: string;
  except?: string[];
  /** The optional holidays on which the business closes. */
  include?: string[];
}

interface Values {
  display_name?: string;
  place: Place;
  days: DaysRow[];
}

const HOUR_MS = 3_600_000;
const NATIONWIDE = "@all";

/** A checkbox for each public holiday, with its next date. It also stands for the holiday's substitute days. */
function PublicHolidays({ place, onChange }: { place: Place; onChange: (place: Place) => void }) {
  const { country = "", region, except = [], include = [] } = place;
  const input = { path: { country }, query: { region }, live: false };
  const holidays = useGet("/v1/public-holidays/{country}", input).data?.holidays ?? [];
  const today = new Date(useNow(HOUR_MS)).toISOString().slice(0, 10);
  const next = new Map<string, string>();
  const optional = new Set<string>();
  for (const { name, date, optional: isOptional } of holidays) {
    const plain = name.replace(/ \((?:observed|estimated)[^()]*\)$/, "");
    if (date < today || next.has(plain)) continue;
    next.set(plain, date);
    if (isOptional) optional.add(plain);
  }
  const names = [...next.keys()];
  const isClosed = (name: string) => !except.includes(name) && (!optional.has(name) || include.includes(name));
  const unlisted = (entries: string[]) => entries.filter((name) => !next.has(name));
  const choose = (closed: string[]) =>
    onChange({
      ...place,
      except: [...unlisted(except), ...names.filter((name) => !optional.has(name) && !closed.includes(name))],
      include: [...unlisted(include), ...names.filter((name) => optional.has(name) && closed.includes(name))],
    });
  const describe = (name: string, date: string) =>
    optional.has(name) ? t("{date}, optional", { date: formatDate(date, "UTC") }) : formatDate(date, "UTC");
  return (
    <Checkbox.Group
      label={t("Closed on")}
      description={t("Clear the holidays on which you are open. Substitute days are included.")}
      value={names.filter(isClosed)}
      onChange={choose}
    >
      <SimpleGrid cols={{ base: 1, sm: 2 }} spacing="xs" mt="xs">
        {[...next].map(([name, date]) => (
          <Checkbox key={name} value={name} label={name} description={describe(name, date)} />
        ))}
      </SimpleGrid>
    </Checkbox.Group>
  );
}

function PlaceField() {
  const { value: place = {}, error, onChange } = useField<Place>("place");
  const known = useGet("/v1/public-holidays", { live: false }).data;
  const countries = (known?.countries ?? []).map(({ code }) => ({ value: code, label: countryLabel(code) }));
  const regions = known?.countries.find(({ code }) => code === place.country)?.regions ?? [];
  const byLabel = (a: { label: string }, b: { label: string }) => a.label.localeCompare(b.label, language);
  return (
    <>
      <FieldRow>
        <SearchSelect
          label={t("Public holidays of")}
          description={known && t("They are known until the end of {year}.", { year: String(known.last_year) })}
          placeholder={t("No country")}
          clearable
          data={countries.sort(byLabel)}
          error={error}
          value={place.country ?? null}
          onChange={(country) => onChange({ country: country ?? undefined })}
        />
        {regions.length > 0 && (
          <SearchSelect
            label={t("Region")}
            description={t("Choose yours: many holidays are regional.")}
            allowDeselect={false}
            data={[
              { value: NATIONWIDE, label: t("Only nationwide holidays") },
              ...regions.map(({ code, name }) => ({ value: code, label: name })).sort(byLabel),
            ]}
            value={place.region ?? NATIONWIDE}
            onChange={(code) =>
              onChange({ country: place.country, region: code && code !== NATIONWIDE ? code : undefined })
            }
          />
        )}
      </FieldRow>
      {place.country && <PublicHolidays place={place} onChange={onChange} />}
    </>
  );
}

/** A yearly range may cross the end of the year, so only a single one can be reversed. */
function lastDayError({ repeat, first = "", last = "" }: DaysRow): string | false {
  return repeat === "once" && last !== "" && last < first && t("The last day is before the first day.");
}

const toBody = ({ display_name, place, days }: Values) => ({ display_name, ...place, days: days.map(toEntry) });

interface Props {
  /** Without it, the dialog adds one. */
  list?: HolidayList;
  onSaved?: (name: string) => void;
  onClose: () => void;
}

export function HolidayListDialog({ list, onSaved, onClose }: Props) {
  const tenant = useTenant();
  const saved = useCurrent(HOLIDAY_LIST, { tenant, key: list?.name }, list);
  const { country, region, except, include, days = [] } = saved ?? {};
  const url = apiUrl(HOLIDAY_LIST, { path: { tenant, key: list?.name } });
  const form = useForm<Values, string>({
    initial: {
      display_name: saved && labelOf(saved),
      place: { country, region, except, include },
      days: days.map(toRow),
    },
    validate: ({ display_name, days: rows }) => ({
      display_name: !saved && nameError(toKey(display_name)),
      ...Object.fromEntries(rows.map((row, index) => [`days.${index}.last`, lastDayError(row)] as const)),
    }),
    onSubmit: async (values) => {
      const key = saved?.name ?? toKey(values.display_name);
      const request = { path: { tenant, key }, body: toBody(values) };
      await (saved ? api.put(HOLIDAY_LIST, request) : api.create(HOLIDAY_LIST, request, "display_name"));
      return key;
    },
    // No calendar uses a new list yet.
    effect: saved && ((values) => ({ url, body: toBody(values) })),
    success: t("Holiday list saved"),
    onSuccess: (key) => {
      onSaved?.(key);
      onClose();
    },
  });
  return (
    <FormDialog
      form={form}
      history={{ kind: "holiday_list", key: list?.name }}
      title={saved ? labelOf(saved) : t("Add holiday list")}
      size="lg"
      onClose={onClose}
    >
      <TextField name="display_name" label={t("Name")} required />
      <PlaceField />
      <Divider label={t("Other closed days")} labelPosition="left" />
      <ClosedDaysField name="days" />
    </FormDialog>
  );
}
