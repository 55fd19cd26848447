// The page of a contact, or of an external number. Its path ends with the contact's ID or with the number.

import { Button } from "@mantine/core";
import { type ReactNode, useState } from "react";
import { useGet, useMay, useTenant } from "../../api";
import { useTenantPhone } from "../../desk/useTenantPhone";
import { t } from "../../i18n";
import { DescriptionList, Loaded, Page, Section, formatPhone, tenantPath, useNavigate, useParam } from "../../kit";
import { CONTACT, CONTACTS, type Contact, nameOf } from "../phoneBook/contact";
import { ContactDialog } from "../phoneBook/ContactDialog";
import { ContactNumbers } from "../phoneBook/ContactNumbers";
import { useContact } from "../phoneBook/useContactName";
import { Activity } from "./Activity";

function Details({ contact }: { contact: Contact }): ReactNode {
  const mayCall = useTenantPhone(useTenant()) !== undefined;
  const { name, company, email, numbers = [] } = contact;
  return (
    <>
      <Section title={t("Details")}>
        <DescriptionList
          items={[
            { label: t("Numbers"), value: <ContactNumbers {...{ contact, mayCall }} /> },
            Boolean(name && company) && { label: t("Company"), value: company },
            Boolean(email) && { label: t("E-mail address"), value: email },
          ]}
        />
      </Section>
      <Activity numbers={[...new Set(numbers.map(({ number = "" }) => number))]} />
    </>
  );
}

export default function ContactPage(): ReactNode {
  const [tenant, key, navigate] = [useTenant(), useParam("key"), useNavigate()];
  const [isEditing, setEditing] = useState(false);
  const isNumber = key.startsWith("+");
  const byId = useGet(CONTACT, { path: { tenant, key }, enabled: !isNumber });
  const contact = useContact(tenant, isNumber ? key : undefined) ?? byId.data;
  const phoneBook = tenantPath(tenant, "phone-book");
  const may = useMay();
  const mayEdit = may(`PUT ${CONTACT}`);
  const edit = (contact ? mayEdit : isNumber && (mayEdit || may(`POST ${CONTACTS}`))) && (
    <Button variant="default" onClick={() => setEditing(true)}>
      {contact ? t("Edit contact") : t("Add to phone book")}
    </Button>
  );
  return (
    <Page
      title={contact ? nameOf(contact) : isNumber ? formatPhone(key) : t("Contact")}
      breadcrumbs={[{ label: t("Phone book"), href: phoneBook }]}
      actions={edit}
    >
      {isNumber ? (
        <Details contact={contact ?? { numbers: [{ number: key }] }} />
      ) : (
        <Loaded query={byId}>{(loaded) => <Details contact={loaded} />}</Loaded>
      )}
      {isEditing && (
        <ContactDialog
          {...{ tenant, contact }}
          number={key}
          onClose={() => setEditing(false)}
          onDeleted={() => navigate(phoneBook)}
        />
      )}
    </Page>
  );
}
