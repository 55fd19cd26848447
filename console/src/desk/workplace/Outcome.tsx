// A queue call's outcome code and note. A code is saved at once, and the note with Enter or when the focus leaves.

import { Button, Group, Select, TextInput } from "@mantine/core";
import { useMutation } from "@tanstack/react-query";
import { Check } from "lucide-react";
import { useState } from "react";
import { type Schemas, api } from "../../api";
import { t } from "../../i18n";
import { toast } from "../../kit";
import { shortcut } from "./shortcuts";

/** Each button has a digit as its shortcut. More codes are a list. */
const BUTTONS_MAX = 9;

interface Props {
  tenant: string;
  call: Schemas["WorkplaceCall"];
  codes: string[];
  hasShortcuts: boolean;
}

export function Outcome({ tenant, call: { id, outcome, note }, codes, hasShortcuts }: Props) {
  const [typed, setTyped] = useState<string>();
  const { mutate: save } = useMutation({
    mutationFn: (body: Schemas["OutcomeBody"]) =>
      api.put("/v1/tenants/{tenant}/queue-calls/{id}/outcome", { path: { tenant, id }, body }),
    // Each request keeps the other field as it finds it, so two must not overlap.
    scope: { id },
    onError: toast.error,
  });
  const isSaved = (typed ?? note) === note;
  const saveNote = () => isSaved || save({ note: typed });
  const button = (code: string, index: number) => (
    <Button
      key={code}
      size="xs"
      variant={code === outcome ? "filled" : "default"}
      aria-pressed={code === outcome}
      {...(hasShortcuts && shortcut(index + 1))}
      onClick={() => save({ outcome: code === outcome ? "" : code })}
    >
      {code}
    </Button>
  );
  return (
    <Group gap={6}>
      {codes.length <= BUTTONS_MAX ? (
        codes.map(button)
      ) : (
        <Select
          size="xs"
          searchable
          clearable
          aria-label={t("Outcome code")}
          placeholder={t("Outcome code")}
          data={codes}
          value={outcome || null}
          {...(hasShortcuts && shortcut("O"))}
          onChange={(code) => save({ outcome: code ?? "" })}
        />
      )}
      <TextInput
        size="xs"
        flex="1 1 200px"
        autoComplete="off"
        aria-label={t("Note")}
        placeholder={t("Note")}
        rightSection={note && isSaved && <Check size={14} role="img" aria-label={t("Saved")} />}
        value={typed ?? note}
        {...(hasShortcuts && shortcut("N"))}
        onChange={(event) => setTyped(event.currentTarget.value)}
        onKeyDown={({ key }) => key === "Enter" && saveNote()}
        onBlur={saveNote}
      />
    </Group>
  );
}
