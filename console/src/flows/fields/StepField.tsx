// The input for one setting of a step.

import { MultiSelect, NumberInput, Select, Switch, TagsInput, TextInput } from "@mantine/core";
import { t } from "../../i18n";
import { DurationInput, HoursInput, MultiPicker, Picker } from "../../kit";
import { PhoneInput, PhoneListInput } from "../../kit/form/PhoneField";
import { HolidaysInput } from "../../pbx/calendar/HolidaysInput";
import { GreetingField } from "../../pbx/greetings/GreetingField";
import { SentenceField } from "../../speech/SentenceField";
import { useEditor } from "../editor/useEditor";
import { variablesOf } from "../model/catalogue";
import { describeValue } from "../model/changes";
import { type Field, list, pairs, text, type Value } from "../model/kind";
import { CallerGroupsField } from "./CallerGroupsField";
import { ParametersField } from "./ParametersField";
import { SpeechField } from "./SpeechField";
import { StreamTokenField } from "./StreamTokenField";

interface StepFieldProps {
  field: Field;
  value: Value;
  error?: string;
  onChange: (value: Value) => void;
}

export function StepField({ field, value, error, onChange }: StepFieldProps) {
  const { tenant, flow } = useEditor();
  const shared = { label: field.label, description: field.help, error };
  // An optional setting that is emptied is omitted, so that the server's default applies.
  const setText = (next?: string | null) => onChange(next || (field.required ? "" : undefined));
  const single = { ...shared, value: text(value), onChange: setText };
  const multiple = { ...shared, value: list(value), onChange };
  const placeholder = describeValue(field, undefined);
  if ("isPhone" in field) {
    const hint = { placeholder: field.placeholder };
    return field.type === "tags" ? <PhoneListInput {...multiple} {...hint} /> : <PhoneInput {...single} {...hint} />;
  }
  switch (field.type) {
    case "greeting":
      return <GreetingField {...single} tenant={tenant} value={text(value ?? field.fallback)} />;
    case "extension":
    case "mailbox":
    case "queue":
    case "ringGroup":
    case "rota":
    case "flow":
    case "nightMode":
    case "conference":
      return <Picker {...single} kind={field.type} placeholder={t("Choose…")} />;
    case "extensions":
      return <MultiPicker {...multiple} kind="extension" placeholder={t("Add an extension")} />;
    case "holidayLists":
      return <MultiPicker {...multiple} kind="holidayList" />;
    case "callerGroups":
      return <CallerGroupsField {...shared} value={pairs(value)} onChange={onChange} />;
    case "duration":
      return <DurationInput {...single} placeholder={placeholder} />;
    case "hours":
      return <HoursInput {...multiple} />;
    case "holidays":
      return <HolidaysInput {...multiple} />;
    case "sentence":
      return <SentenceField {...single} tenant={tenant} variables={variablesOf(flow)} />;
    case "speech":
      return <SpeechField {...single} tenant={tenant} variables={variablesOf(flow)} />;
    case "variables": {
      const data = [...new Set([...variablesOf(flow), ...list(value)])];
      return <MultiSelect {...multiple} data={data} nothingFoundMessage={t("No step sets a variable yet")} />;
    }
    case "parameters":
      return <ParametersField {...shared} value={pairs(value)} onChange={onChange} />;
    case "streamToken":
      return <StreamTokenField {...single} tenant={tenant} />;
    case "tags":
      return <TagsInput {...multiple} placeholder={field.placeholder} />;
    case "text":
    case "time":
      return (
        <TextInput
          {...single}
          type={field.type}
          placeholder={"placeholder" in field ? field.placeholder : undefined}
          onChange={(event) => setText(event.currentTarget.value)}
        />
      );
    case "integer":
      return (
        <NumberInput
          {...shared}
          placeholder={placeholder}
          allowDecimal={false}
          allowNegative={false}
          hideControls
          value={typeof value === "number" ? value : ""}
          onChange={(next) => onChange(next === "" ? undefined : Number(next))}
        />
      );
    case "choice": {
      const data = Object.entries(field.options).map(([option, label]) => ({ value: option, label }));
      return <Select {...single} value={text(value ?? field.fallback)} data={data} allowDeselect={false} />;
    }
    case "switch":
      return <Switch {...shared} checked={value === true} onChange={() => onChange(value ? undefined : true)} />;
  }
}
