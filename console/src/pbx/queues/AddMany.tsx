import { Button, Group, TextInput } from "@mantine/core";
import { useState } from "react";
import { t } from "../../i18n";
import { extensionsIn } from "../extensions/ranges";
import { useExtensionNames } from "../useExtensionLabel";

export function AddMany({ present, onAdd }: { present: string[]; onAdd: (extensions: string[]) => void }) {
  const [text, setText] = useState("");
  const found = extensionsIn(text, [...(useExtensionNames()?.keys() ?? [])]).filter((one) => !present.includes(one));
  const add = (event: { preventDefault: () => void }) => {
    // Enter would submit the queue's form.
    event.preventDefault();
    if (found.length === 0) return;
    onAdd(found);
    setText("");
  };
  return (
    <Group gap="xs" align="flex-end">
      <TextInput
        label={t("Add a range of extensions")}
        placeholder="201-225, 230"
        value={text}
        onChange={(event) => setText(event.currentTarget.value)}
        onKeyDown={(event) => event.key === "Enter" && add(event)}
      />
      {text && (
        <Button variant="default" disabled={found.length === 0} onClick={add}>
          {t("Add {count, plural, one {# agent} other {# agents}}", { count: found.length })}
        </Button>
      )}
    </Group>
  );
}
