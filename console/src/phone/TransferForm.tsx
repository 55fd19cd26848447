import { Button, Stack, Text, TextInput } from "@mantine/core";
import { type FormEvent, type ReactElement, useState } from "react";
import { t } from "../i18n";
import { send } from "./store";

export function TransferForm({ onDone }: { onDone: () => void }): ReactElement {
  const [number, setNumber] = useState("");
  const start = (type: "transfer" | "consult"): void => {
    send({ type, number });
    onDone();
  };
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    start("transfer");
  };
  return (
    <Stack component="form" gap={6} onSubmit={submit}>
      <TextInput
        label={t("Transfer to")}
        placeholder={t("Extension or number")}
        type="tel"
        autoComplete="off"
        autoFocus
        value={number}
        onChange={(event) => setNumber(event.currentTarget.value)}
      />
      <Button type="submit" disabled={!number.trim()}>
        {t("Blind transfer")}
      </Button>
      <Button variant="default" disabled={!number.trim()} onClick={() => start("consult")}>
        {t("Attended transfer")}
      </Button>
      <Text size="xs" c="dimmed">
        {t("An attended transfer holds the call and lets you talk to the target first.")}
      </Text>
    </Stack>
  );
}
