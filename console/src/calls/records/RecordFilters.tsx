// The filters of the call records that the table does not have itself: period, number, trunk and account code.

import { Select, TextInput } from "@mantine/core";
import { useDebouncedValue } from "@mantine/hooks";
import { useMay, useSession } from "../../api";
import { t } from "../../i18n";
import { Picker, useNow, useUrlState } from "../../kit";
import { useScope } from "../scope";
import { PERIODS, boundsOf } from "./period";

/** The API parameters that the filters in the URL stand for. */
export function useRecordQuery() {
  const [[period], [first], [last]] = [useUrlState("period"), useUrlState("first"), useUrlState("last")];
  const [trunk] = useUrlState("trunk");
  const [number] = useDebouncedValue(useUrlState("number")[0].trim(), 250);
  const [code] = useDebouncedValue(useUrlState("account_code")[0].trim(), 250);
  const now = new Date(useNow(60_000));
  const only = { number: number || undefined, trunk: trunk || undefined, account_code: code || undefined };
  return { ...boundsOf(period, now, first, last), ...only };
}

function DateInput({ name, label }: { name: string; label: string }) {
  const [date, setDate] = useUrlState(name);
  return <TextInput type="date" label={label} value={date} onChange={(event) => setDate(event.currentTarget.value)} />;
}

function NumberFilter() {
  const [number, setNumber] = useUrlState("number");
  const tenant = useScope();
  if (useSession().role === "user") return null;
  if (tenant) {
    const input = { label: "", "aria-label": t("Extension"), placeholder: t("Extension"), w: 160 };
    return <Picker kind="extension" {...input} value={number} onChange={(next) => setNumber(next ?? null)} />;
  }
  return (
    <TextInput
      w={240}
      aria-label={t("Exact number")}
      placeholder={t("Exact number, with country code")}
      description={
        /^(0|\d{7})/.test(number.replace(/[\s().-]/g, "")) && t("A phone number needs + and its country code.")
      }
      inputWrapperOrder={["input", "description"]}
      value={number}
      onChange={(event) => setNumber(event.currentTarget.value)}
    />
  );
}

function AccountCodeFilter() {
  const [code, setCode] = useUrlState("account_code");
  if (!useScope()) return null;
  return (
    <TextInput
      w={140}
      inputMode="numeric"
      aria-label={t("Account code")}
      placeholder={t("Account code")}
      value={code}
      onChange={(event) => setCode(event.currentTarget.value)}
    />
  );
}

export function PeriodFilter() {
  const [period, setPeriod] = useUrlState("period");
  return (
    <>
      <Select
        w={160}
        clearable
        aria-label={t("Period")}
        placeholder={t("Period")}
        data={PERIODS}
        value={period || null}
        onChange={setPeriod}
      />
      {period === "custom" && <DateInput name="first" label={t("First day")} />}
      {period === "custom" && <DateInput name="last" label={t("Last day")} />}
    </>
  );
}

export function RecordFilters() {
  const [trunk, setTrunk] = useUrlState("trunk");
  const may = useMay();
  const trunkInput = { label: "", "aria-label": t("Trunk"), placeholder: t("Trunk"), w: 160 };
  return (
    <>
      <PeriodFilter />
      <NumberFilter />
      <AccountCodeFilter />
      {may("GET /v1/trunks") && (
        <Picker kind="trunk" {...trunkInput} value={trunk} onChange={(next) => setTrunk(next ?? null)} />
      )}
    </>
  );
}
