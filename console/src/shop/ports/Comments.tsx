import { Text } from "@mantine/core";
import { api } from "../../api";
import { t } from "../../i18n";
import { Form, Section, TextAreaField, formatDateTime, useForm } from "../../kit";
import classes from "../shop.module.css";
import { PORT, type Port } from "./portForm";

const PARTIES = { customer: t("Customer"), staff: t("Provider"), supplier: t("Carrier") };

export function Comments({ port: { tenant, id, comments } }: { port: Port }) {
  const form = useForm({
    initial: { text: "" },
    draft: `port-orders/${tenant}/${id}/comment`,
    onSubmit: (body) => api.post(`${PORT}/comments`, { path: { tenant, id }, body }),
  });
  return (
    <Section title={t("Comments")} description={t("The customer, the provider and its carrier can read them.")}>
      {comments.map(({ party, author, text, time }, index) => (
        <article key={index} className={classes.comment}>
          <Text size="xs" c="dimmed">
            <b>{PARTIES[party]}</b> · {[author, formatDateTime(time)].filter(Boolean).join(" · ")}
          </Text>
          <Text size="sm">{text}</Text>
        </article>
      ))}
      <Form needs={`POST ${PORT}/comments`} form={form} submitLabel={t("Add comment")}>
        <TextAreaField name="text" label={t("Comment")} required />
      </Form>
    </Section>
  );
}
