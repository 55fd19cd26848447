// The languages of the built-in prompts.

import { Button } from "@mantine/core";
import { Languages, Plus } from "lucide-react";
import { useState } from "react";
import { type Schemas, useMay } from "../api";
import { DataTable, FormDialog, Page, SelectField, StatusBadge, useForm, useNavigate } from "../kit";
import { languageName } from "./shared";

type PromptSet = Schemas["PromptSetView"];

export const countOf = ({ prompts }: PromptSet, source: Schemas["SystemPromptSource"]): number =>
  prompts.filter((prompt) => prompt.source === source).length;

export function SetBadge({ set }: { set: PromptSet }) {
  const missing = countOf(set, "missing");
  return <StatusBadge tone={missing ? "warning" : "good"}>{missing ? `${missing} missing` : "Complete"}</StatusBadge>;
}

/** Every two-letter code that the browser has a name for, without obsolete aliases. */
function allLanguages() {
  const letters = [..."abcdefghijklmnopqrstuvwxyz"];
  return letters
    .flatMap((first) => letters.map((second) => first + second))
    .filter((code) => languageName(code) !== code && Intl.getCanonicalLocales(code)[0] === code)
    .map((value) => ({ value, label: languageName(value) }))
    .sort((a, b) => a.label.localeCompare(b.label));
}

function AddLanguage({ onClose }: { onClose: () => void }) {
  const navigate = useNavigate();
  const [options] = useState(allLanguages);
  const form = useForm<{ language?: string }>({
    initial: {},
    onSubmit: () => Promise.resolve(),
    onSuccess: (_, { language }) => navigate(`/languages/${language}`),
  });
  return (
    <FormDialog form={form} title="Add language" submitLabel="Continue" onClose={onClose}>
      <SelectField
        name="language"
        label="Language"
        description="Customers can select it once you have uploaded a prompt."
        options={options}
        required
      />
    </FormDialog>
  );
}

export default function PromptSetList() {
  const [isAdding, setAdding] = useState(false);
  const add = useMay()("PUT /v1/prompt-sets/{language}") && (
    <Button leftSection={<Plus size={16} />} onClick={() => setAdding(true)}>
      Add language
    </Button>
  );
  return (
    <Page
      title="Languages"
      description="The built-in prompts that callers hear. Replace them with your own recordings, or add a language."
      actions={add}
    >
      <DataTable
        list="/v1/prompt-sets"
        label="Languages"
        search={false}
        csv={false}
        rowKey={({ language }) => language}
        rowHref={({ language }) => `/languages/${language}`}
        columns={[
          { header: "Language", cell: ({ language }) => languageName(language) },
          { header: "Prompts", align: "right", secondary: true, cell: ({ prompts }) => prompts.length },
          { header: "Your recordings", align: "right", cell: (set) => countOf(set, "uploaded") },
          { header: "Status", cell: (set) => <SetBadge set={set} /> },
        ]}
        empty={{ icon: Languages, title: "No languages" }}
      />
      {isAdding && <AddLanguage onClose={() => setAdding(false)} />}
    </Page>
  );
}
