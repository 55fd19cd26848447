import { Anchor, Group } from "@mantine/core";
import { Plus, UserPlus } from "lucide-react";
import { type Schemas, api } from "../../api";
import { ConfirmButton, CopyButton, DataTable, LinkButton, Page, formatMoney, plural } from "../../kit";
import { tenantName } from "../../kit/names";
import { SetupSteps } from "../SetupSteps";

type SignupPage = Schemas["SignupPage"];

function PublicLink({ url }: SignupPage) {
  const link = `${url || location.origin}/signup`;
  return (
    <Group gap="xs" wrap="nowrap">
      <Anchor href={link} target="_blank" rel="noreferrer" inherit style={{ overflowWrap: "anywhere" }}>
        {link}
      </Anchor>
      <CopyButton value={link} label="Copy link" />
    </Group>
  );
}

function probationOf({ probation, currency }: SignupPage): string {
  const length = probation?.days ? plural(probation.days, "day") : "Until lifted";
  return `${length}, ${formatMoney(probation?.daily_spend, currency)} a day`;
}

const remove = ({ name = "" }: SignupPage) => (
  <ConfirmButton
    size="xs"
    title={`Delete sign-up page ${name}?`}
    message="Nobody can sign up there any more. Its customers keep their accounts."
    success="Sign-up page deleted"
    onConfirm={() => api.delete("/v1/signup-pages/{key}", { path: { key: name } })}
  >
    Delete
  </ConfirmButton>
);

export default function SignupPages() {
  const add = (
    <LinkButton href="/signup-pages/new" leftSection={<Plus size={16} />}>
      Add sign-up page
    </LinkButton>
  );
  return (
    <Page title="Sign-up pages" description="A company picks a plan and a number, pays, and can call." actions={add}>
      <SetupSteps />
      <DataTable
        list="/v1/signup-pages"
        label="Sign-up pages"
        csv={false}
        rowKey={(page) => page.name}
        rowHref={(page) => `/signup-pages/${page.name}/edit`}
        columns={[
          { header: "Name", sort: "name", cell: (page) => page.name },
          { header: "Link", cell: (page) => <PublicLink url={page.url} /> },
          { header: "Reseller", secondary: true, cell: (page) => tenantName(page.reseller) },
          { header: "Currency", secondary: true, cell: (page) => page.currency },
          { header: "Probation", secondary: true, cell: probationOf },
          { header: "", cell: remove },
        ]}
        empty={{
          icon: UserPlus,
          title: "Sign-up is off",
          description: "Add a page to let companies become customers without your staff.",
        }}
      />
    </Page>
  );
}
