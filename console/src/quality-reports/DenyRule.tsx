// Adds or edits a deny rule, and shows the registered phones that it would refuse.

import { Alert, Text } from "@mantine/core";
import { useDebouncedValue } from "@mantine/hooks";
import { type Schemas, api, errorText, useGet } from "../api";
import { CustomerLink } from "../calls/display";
import { nameError } from "../customers/account";
import { ConfirmButton, FieldRow, Form, Loaded, Loading, Page, Section, SimpleTable, TextField } from "../kit";
import { plural, useForm, useNavigate, useParam, useUrlState } from "../kit";

type Rule = Schemas["DeniedPhone"];

const PATH = "/v1/denied-phones/{key}";
const LIST = { label: "Denied phones", href: "/denied-phones" };
const SHOWN_MAX = 50;

function Matches({ rule: { model, firmware, firmware_min, firmware_max } }: { rule: Rule }) {
  const [typed] = useDebouncedValue(JSON.stringify({ model, firmware, firmware_min, firmware_max }), 300);
  const query = JSON.parse(typed) as Omit<Rule, "name" | "reason">;
  const { data, error } = useGet("/v1/registered-phones", { query, enabled: Boolean(query.model), live: false });
  if (!query.model)
    return (
      <Text size="sm" c="dimmed">
        Enter a model to see the phones that the rule would refuse.
      </Text>
    );
  if (error)
    return (
      <Text size="sm" c="dimmed">
        {errorText(error).replace("Firmware_min", "Lowest version").replace("Firmware_max", "Highest version")}
      </Text>
    );
  if (!data) return <Loading />;
  if (data.items.length === 0)
    return (
      <Text size="sm" role="status">
        No registered phone matches this rule.
      </Text>
    );
  const customers = new Set(data.items.map((phone) => phone.tenant)).size;
  return (
    <>
      <Alert color="yellow" role="status">
        The rule refuses {plural(data.items.length, "registered phone")} of {plural(customers, "customer")}. A phone
        that is not registered may be unable to dial an emergency number, and cannot be called back.
        {data.items.length > SHOWN_MAX && ` The table shows the first ${SHOWN_MAX}.`}
      </Alert>
      <SimpleTable
        label="Affected phones"
        rows={data.items.slice(0, SHOWN_MAX)}
        rowKey={(phone) => `${phone.tenant}/${phone.extension}/${phone.received}`}
        columns={[
          { header: "Customer", cell: (phone) => <CustomerLink tenant={phone.tenant} /> },
          { header: "Extension", cell: (phone) => phone.extension },
          { header: "Model", secondary: true, cell: (phone) => phone.model },
          { header: "Firmware", cell: (phone) => phone.firmware || undefined },
        ]}
      />
    </>
  );
}

function Editor({ initial, isNew }: { initial: Rule; isNew: boolean }) {
  const navigate = useNavigate();
  const leave = () => navigate(LIST.href);
  const form = useForm<Rule>({
    initial,
    validate: (rule) => ({ name: isNew && nameError(rule.name) }),
    onSubmit: (body) => (isNew ? api.create : api.put)(PATH, { path: { key: body.name ?? "" }, body }),
    success: "Rule saved",
    onSuccess: leave,
  });
  const remove = (
    <ConfirmButton
      title={`Delete rule ${initial.name}?`}
      message="Its phones can register and call again."
      success="Rule deleted"
      onConfirm={() => api.delete(PATH, { path: { key: initial.name ?? "" } }).then(leave)}
    >
      Delete
    </ConfirmButton>
  );
  return (
    <Page
      history={{ kind: "denied_phone", key: initial.name }}
      title={initial.name ?? "Add deny rule"}
      breadcrumbs={[LIST]}
      actions={!isNew && remove}
      width="narrow"
    >
      <Form form={form} submitLabel="Save" onCancel={leave}>
        <Section title="Rule">
          {isNew && <TextField name="name" label="Name" required placeholder="t46s-old" />}
          <TextField
            name="model"
            label="Model"
            required
            placeholder="Yealink T46S"
            description="As the quality report shows it. * stands for any text."
          />
          <TextField name="reason" label="Reason" required description="The phone gets it with each refusal." />
        </Section>
        <Section title="Firmware" description="Leave all three empty to deny every firmware of the model.">
          <FieldRow columns={3}>
            <TextField name="firmware" label="Version or pattern" placeholder="66.84.*" />
            <TextField name="firmware_min" label="Lowest version" />
            <TextField name="firmware_max" label="Highest version" />
          </FieldRow>
        </Section>
        <Section title="Affected phones">
          <Matches rule={form.values} />
        </Section>
      </Form>
    </Page>
  );
}

export default function DenyRule() {
  const [key, [model], [firmware]] = [useParam("name"), useUrlState("model"), useUrlState("firmware")];
  const saved = useGet(PATH, { path: { key }, enabled: key !== "" });
  if (!key) return <Editor isNew initial={{ model: model || undefined, firmware: firmware || undefined }} />;
  return <Loaded query={saved}>{(rule) => <Editor isNew={false} initial={rule} />}</Loaded>;
}
