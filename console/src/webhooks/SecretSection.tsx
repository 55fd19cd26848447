import { Button, Text } from "@mantine/core";
import { useState } from "react";
import { type Schemas, request } from "../api";
import { t } from "../i18n";
import { CopyField, FormDialog, Section, SelectField, formatDateTime, useAction, useForm } from "../kit";

type Secret = Schemas["WebhookSecretView"];

const OVERLAPS = [
  { value: "0", label: t("At once") },
  { value: "3600", label: t("In 1 hour") },
  { value: "86400", label: t("In 24 hours") },
  { value: "604800", label: t("In 7 days") },
];

function RotateDialog({ url, onDone }: { url: string; onDone: (secret?: string) => void }) {
  const form = useForm({
    initial: { overlap: "86400" },
    onSubmit: ({ overlap }) => request<Secret>("POST", url, { overlap_s: Number(overlap) }),
    success: t("Secret rotated"),
    onSuccess: ({ secret }) => onDone(secret),
  });
  return (
    <FormDialog form={form} title={t("Rotate the signing secret?")} submitLabel={t("Rotate")} onClose={() => onDone()}>
      <SelectField
        name="overlap"
        label={t("The present secret expires")}
        description={t(
          "Until then, each request has a signature of either secret, so you can update your receiver " +
            "without losing a request.",
        )}
        options={OVERLAPS}
        required
      />
    </FormDialog>
  );
}

export function SecretSection({ url, overlapEnd }: { url: string; overlapEnd?: string | null }) {
  const [secret, setSecret] = useState<string>();
  const [isRotating, setRotating] = useState(false);
  const reveal = useAction(() => request<Secret>("GET", `${url}/secret`), {
    onSuccess: (revealed) => setSecret(revealed.secret),
  });
  const rotated = (next?: string) => {
    setSecret(next ?? secret);
    setRotating(false);
  };
  return (
    <Section
      title={t("Signing secret")}
      description={t("Your receiver verifies each request with this secret and a Standard Webhooks library.")}
      actions={
        <>
          <Button variant="default" loading={reveal.isPending} onClick={() => (secret ? setSecret("") : reveal.run())}>
            {secret ? t("Hide") : t("Reveal")}
          </Button>
          <Button variant="default" onClick={() => setRotating(true)}>
            {t("Rotate")}
          </Button>
        </>
      }
    >
      {secret && <CopyField label={t("Secret")} value={secret} />}
      {overlapEnd && (
        <Text size="sm">{t("The previous secret also signs until {time}.", { time: formatDateTime(overlapEnd) })}</Text>
      )}
      {isRotating && <RotateDialog url={`${url}/secret`} onDone={rotated} />}
    </Section>
  );
}
