import { Text } from "@mantine/core";
import { api } from "../../api";
import { Form, Section, TextAreaField, formatDateTime, useForm } from "../../kit";
import classes from "../shop.module.css";
import { PORT, type Port } from "./portForm";

const PARTIES = { customer: "Customer", staff: "Provider", supplier: "Carrier" };

export function Comments({ port: { tenant, id, comments } }: { port: Port }) {
  const form = useForm({
    initial: { text: "" },
    draft: `port-orders/${tenant}/${id}/comment`,
    onSubmit: (body) => api.post(`${PORT}/comments`, { path: { tenant, id }, body }),
  });
  return (
    <Section title="Comments" description="The customer, the provider and its carrier can read them.">
      {comments.map(({ party, author, text, time }, index) => (
        <article key={index} className={classes.comment}>
          <Text size="xs" c="dimmed">
            <b>{PARTIES[party]}</b> · {[author, formatDateTime(time)].filter(Boolean).join(" · ")}
          </Text>
          <Text size="sm">{text}</Text>
        </article>
      ))}
      <Form form={form} submitLabel="Add comment">
        <TextAreaField name="text" label="Comment" required />
      </Form>
    </Section>
  );
}
