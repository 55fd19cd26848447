import { Button } from "@mantine/core";
import { Phone, Plus } from "lucide-react";
import { useState } from "react";
import { useMay, useTenant } from "../../api";
import { DataTable, Page, formatPhone, tenantPath } from "../../kit";
import { numbersOf, useNumbers } from "../routing/numbers";
import { EXTENSION, type Extension, RegistrationBadge } from "./extension";
import { NewExtension } from "./NewExtension";

function handling({ do_not_disturb, forward }: Extension): string | undefined {
  if (forward?.always) return `All calls to ${forward.always}`;
  if (do_not_disturb) return "Do not disturb";
  return forward?.no_answer && `Unanswered to ${forward.no_answer}`;
}

export default function ExtensionList() {
  const tenant = useTenant();
  const numbers = useNumbers().data;
  const [isAdding, setAdding] = useState(false);
  const add = useMay()(`PUT ${EXTENSION}`) && (
    <Button leftSection={<Plus size={16} />} onClick={() => setAdding(true)}>
      Add extension
    </Button>
  );
  return (
    <Page title="Extensions" description="The SIP accounts of your people and phones." actions={add}>
      <DataTable
        list="/v1/tenants/{tenant}/extensions"
        label="Extensions"
        rowKey={({ number }) => number}
        rowHref={({ number }) => tenantPath(tenant, "extensions", number)}
        search="Name, number or e-mail"
        defaultSort="number"
        csv={["number", "name", "email", "caller_id", "group", "registrations"]}
        columns={[
          { header: "Extension", sort: "number", cell: ({ number }) => number },
          { header: "Name", sort: "name", cell: ({ name }) => name },
          { header: "Status", sort: "registrations", cell: (extension) => <RegistrationBadge extension={extension} /> },
          {
            header: "Direct numbers",
            secondary: true,
            cell: ({ number = "" }) => numbersOf(numbers, { extension: number }).map(formatPhone).join(", "),
          },
          { header: "Call handling", secondary: true, cell: handling },
          { header: "E-mail", sort: "email", secondary: true, cell: ({ email }) => email },
        ]}
        empty={{
          icon: Phone,
          title: "No extensions yet",
          description: "Add an extension for each person. It works with a desk phone, a softphone or the browser.",
        }}
      />
      {isAdding && <NewExtension onClose={() => setAdding(false)} />}
    </Page>
  );
}
