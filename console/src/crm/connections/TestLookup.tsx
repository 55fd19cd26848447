import { Alert, Anchor, Button, Group, Text } from "@mantine/core";
import { CircleAlert, CircleCheck, SearchX } from "lucide-react";
import { useState } from "react";
import { type Schemas, api } from "../../api";
import { t } from "../../i18n";
import { Form, Section, TextField, formatPhone, useForm } from "../../kit";
import { sentence } from "./crm";

type Result = Schemas["LookupResult"];

/** The time for which a call waits for the name. */
const HOLD_MS = 400;

function Outcome({ result: { number, record, error, duration_ms } }: { result: Result }) {
  if (error) {
    return (
      <Alert color="red" icon={<CircleAlert size={18} />} title={t("The lookup failed")}>
        {sentence(error)}
      </Alert>
    );
  }
  const isSlow = duration_ms > HOLD_MS;
  const time = isSlow
    ? t("The CRM responded in {durationMs} ms. At that speed, phones may ring before the name is known.", {
        durationMs: duration_ms,
      })
    : t("The CRM responded in {durationMs} ms.", { durationMs: duration_ms });
  if (!record) {
    return (
      <Alert
        role="status"
        icon={<SearchX size={18} />}
        title={t("No record has {number}", { number: formatPhone(number) })}
      >
        {t("The connection works. {time}", { time })}
      </Alert>
    );
  }
  return (
    <Alert role="status" color="green" icon={<CircleCheck size={18} />}>
      <Text size="sm" fw={600}>
        {[record.name, record.company].filter(Boolean).join(", ")}
      </Text>
      {time}{" "}
      {record.link && (
        <Anchor href={record.link} target="_blank" rel="noreferrer" size="sm" underline="always" c="inherit">
          {t("Open the record")}
        </Anchor>
      )}
    </Alert>
  );
}

export function TestLookup({ tenant, name }: { tenant: string; name: string }) {
  const [number, setNumber] = useState("");
  const [result, setResult] = useState<Result>();
  const form = useForm({
    initial: { number },
    onSubmit: (body) => {
      setResult(undefined);
      return api.post("/v1/tenants/{tenant}/crms/{key}/lookup", { path: { tenant, key: name }, body });
    },
    onSuccess: (found, values) => {
      setNumber(values.number);
      setResult(found);
    },
  });
  return (
    <Section
      title={t("Test a lookup")}
      description={t("Enter a number that the CRM knows. The test uses the saved settings.")}
    >
      <Form form={form} submitLabel={false}>
        <Group align="flex-start" gap="xs">
          <TextField
            name="number"
            label={t("Phone number")}
            type="tel"
            placeholder="+44 20 7946 0321"
            required
            flex={1}
          />
          <Button type="submit" variant="default" mt={25} loading={form.isSubmitting}>
            {t("Look up")}
          </Button>
        </Group>
      </Form>
      {result && <Outcome result={result} />}
    </Section>
  );
}
