// The tenant's feature codes: a form for administrators, and a reference for everybody else.

import { Code, Group, SimpleGrid, Switch, Text, TextInput } from "@mantine/core";
import { type Schemas, api, useGet, useMay, useTenant } from "../../api";
import { t } from "../../i18n";
import { DescriptionList, FieldRow, Form, Loaded, Page, Section, SelectField } from "../../kit";
import { formatPhone, useField, useForm } from "../../kit";
import { AccountCodes } from "./AccountCodes";
import { CallerIds } from "./CallerIds";
import { FEATURE_GROUPS, type Feature, PRESETS } from "./features";
import { FEATURE_CODES, useFeatureCodes } from "./useFeatureCodes";

type View = Schemas["FeatureCodesView"];

/** In the form, an omitted code is the preset's, and an empty one is switched off. */
function CodeField({ feature: { name, label, follows }, preset }: { feature: Feature; preset?: string }) {
  const { value, error, onChange } = useField<string>(`codes.${name}`, { label });
  const code = value ?? preset;
  return (
    <Group gap="xs" align="flex-start" wrap="nowrap">
      <TextInput
        flex={1}
        label={label}
        description={code && follows && t("For example {example}", { example: code + follows })}
        inputWrapperOrder={["label", "input", "description", "error"]}
        autoComplete="off"
        placeholder={code || t("Off")}
        value={value ?? ""}
        error={error}
        onChange={(event) => onChange(event.currentTarget.value.trim() || undefined)}
      />
      <Switch
        mt={33}
        aria-label={t("Use the code: {feature}", { feature: label })}
        checked={Boolean(code)}
        disabled={!code && !preset}
        onChange={(event) => onChange(event.currentTarget.checked ? undefined : "")}
      />
    </Group>
  );
}

function Editor({ view: { preset, codes, caller_ids, account_codes, presets } }: { view: View }) {
  const tenant = useTenant();
  const form = useForm({
    initial: { preset, codes, caller_ids, account_codes },
    draft: `feature-codes/${tenant}`,
    // The API keeps an omitted field, so an emptied one is sent as an empty object.
    onSubmit: (values) => {
      const body = {
        ...values,
        codes: { ...values.codes },
        caller_ids: { ...values.caller_ids },
        account_codes: { ...values.account_codes },
      };
      return api.put(FEATURE_CODES, { path: { tenant }, body });
    },
    success: t("Feature codes saved"),
  });
  const defaults = presets[form.values.preset];
  return (
    <Form form={form}>
      <Section
        title={t("Preset")}
        description={t("Keep the codes of your former phone system. A code that you type below replaces the preset's.")}
      >
        <FieldRow>
          <SelectField name="preset" label={t("Codes like those of")} options={PRESETS} required />
        </FieldRow>
      </Section>
      {FEATURE_GROUPS.map(({ title, features }) => (
        <Section key={title} title={title}>
          <FieldRow columns={3}>
            {features.map((feature) => (
              <CodeField key={feature.name} feature={feature} preset={defaults?.[feature.name]} />
            ))}
          </FieldRow>
        </Section>
      ))}
      <CallerIds code={form.values.codes.caller_id ?? defaults?.caller_id} />
      <AccountCodes code={form.values.codes.account_code ?? defaults?.account_code} />
    </Form>
  );
}

function Reference({ view: { active, caller_ids } }: { view: View }) {
  const slot = useFeatureCodes().slot("1");
  const example = ({ name, follows = "" }: Feature) => (name === "park" ? slot : `${active[name] ?? ""}${follows}`);
  const itemOf = (feature: Feature) =>
    feature.name in active && {
      label: feature.label,
      value: (
        <>
          <Code>{example(feature)}</Code>
          {feature.hint && (
            <Text size="xs" c="dimmed">
              {feature.hint}
            </Text>
          )}
        </>
      ),
    };
  const callerIds = Object.entries(caller_ids).map(([key, did]) => ({
    label: formatPhone(did),
    value: <Code>{`${active.caller_id ?? ""}${key}*…`}</Code>,
  }));
  return (
    <SimpleGrid cols={{ base: 1, md: 2 }} spacing="lg">
      {FEATURE_GROUPS.map(({ title, features }) => (
        <Section key={title} title={title}>
          <DescriptionList items={features.map(itemOf)} />
        </Section>
      ))}
      {active.caller_id && callerIds.length > 0 && (
        <Section title={t("Caller IDs to choose from")}>
          <DescriptionList items={callerIds} />
        </Section>
      )}
    </SimpleGrid>
  );
}

export default function FeatureCodesPage() {
  const query = useGet(FEATURE_CODES, { path: { tenant: useTenant() } });
  const mayEdit = useMay()(`PUT ${FEATURE_CODES}`);
  return (
    <Page
      title={t("Feature codes")}
      description={t("What to dial on a phone. In the examples, 102 is an extension and … is the number to call.")}
    >
      <Loaded query={query}>{(view) => (mayEdit ? <Editor view={view} /> : <Reference view={view} />)}</Loaded>
    </Page>
  );
}
