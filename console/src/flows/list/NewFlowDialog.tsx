// Starts a draft from a template, or from another flow. The server sees it when it is saved in the editor.

import { Group, Radio, SimpleGrid, Text } from "@mantine/core";
import { ApiError, useTenant } from "../../api";
import { t } from "../../i18n";
import { FormDialog, tenantPath, TextField, useForm, useNavigate } from "../../kit";
import { labelOf } from "../../kit/names";
import { nameError, toDisplayName, toKey } from "../../pbx/names";
import { forgetFlow, readDraft, writeDraft } from "../editor/storage";
import type { Flow } from "../model/flow";
import { TEMPLATES } from "../model/templates";
import { fetchFlow } from "../queries";

function Templates({ value, onChange }: { value: string; onChange: (label: string) => void }) {
  return (
    <Radio.Group label={t("Template")} value={value} onChange={onChange}>
      <SimpleGrid cols={{ base: 1, xs: 2 }} spacing="xs" mt={4}>
        {TEMPLATES.map(({ label, help }) => (
          <Radio.Card key={label} value={label} p="sm">
            <Group wrap="nowrap" align="start" gap="sm" h="100%">
              <Radio.Indicator />
              <div>
                <Text size="sm" fw={600}>
                  {label}
                </Text>
                <Text size="xs" c="dimmed">
                  {help}
                </Text>
              </div>
            </Group>
          </Radio.Card>
        ))}
      </SimpleGrid>
    </Radio.Group>
  );
}

export function NewFlowDialog({ original, onClose }: { original?: Flow; onClose: () => void }) {
  const tenant = useTenant();
  const navigate = useNavigate();
  const form = useForm({
    initial: { name: original ? `${labelOf(original)}-copy` : "", template: TEMPLATES[0]?.label ?? "" },
    validate: ({ name }) => ({ name: nameError(toKey(name)) }),
    onSubmit: async ({ name: typed, template }) => {
      const name = toKey(typed);
      const isTaken = readDraft(tenant, name) ?? (await fetchFlow(tenant, name));
      if (isTaken) throw new ApiError(409, t("A call flow or a draft already has this name."), "name");
      const { start = "", steps = {} } = original ?? TEMPLATES.find(({ label }) => label === template) ?? {};
      forgetFlow(tenant, name);
      const display_name = toDisplayName(name, typed) || undefined;
      const isKept = writeDraft(tenant, name, { flow: { name, display_name, start, steps } });
      if (!isKept) throw new Error(t("The browser cannot store the draft. Allow this site to store data."));
    },
    onSuccess: (_, { name }) => navigate(tenantPath(tenant, "flows", toKey(name))),
  });
  const title = original ? t("Duplicate call flow") : t("Add call flow");
  return (
    <FormDialog form={form} title={title} size="lg" submitLabel={t("Open editor")} onClose={onClose}>
      <TextField name="name" label={t("Name")} required data-autofocus />
      {!original && <Templates value={form.values.template} onChange={(label) => form.set("template", label)} />}
    </FormDialog>
  );
}
