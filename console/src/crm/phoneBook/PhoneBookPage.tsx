import { Button, Group, Menu } from "@mantine/core";
import { BookUser, Download, Plus, Upload } from "lucide-react";
import { useState } from "react";
import { apiUrl, download, useMay, useTenant } from "../../api";
import { useTenantPhone } from "../../desk/useTenantPhone";
import { t } from "../../i18n";
import { DataTable, NO_VALUE, Page, tenantPath, useAction } from "../../kit";
import { CONTACT, CONTACTS, type Contact, nameOf } from "./contact";
import { ContactDialog } from "./ContactDialog";
import { ContactNumbers } from "./ContactNumbers";
import { ImportDialog } from "./ImportDialog";

/** A contact without a name has its company in the first column already. */
const companyOf = ({ name, company }: Contact) => (name && company !== name && company) || NO_VALUE;

function ExportMenu({ tenant }: { tenant: string }) {
  const save = useAction((format: "csv" | "vcard") => {
    const url = apiUrl("/v1/tenants/{tenant}/phone-book", { path: { tenant }, query: { format } });
    return download(url, `${tenant}-phone-book.${format === "csv" ? "csv" : "vcf"}`);
  });
  return (
    <Menu position="bottom-end">
      <Menu.Target>
        <Button variant="default" leftSection={<Download size={16} />} loading={save.isPending}>
          {t("Export")}
        </Button>
      </Menu.Target>
      <Menu.Dropdown>
        <Menu.Item onClick={() => save.run("csv")}>{t("CSV, for spreadsheets and Outlook")}</Menu.Item>
        <Menu.Item onClick={() => save.run("vcard")}>{t("vCard, for mobiles")}</Menu.Item>
      </Menu.Dropdown>
    </Menu>
  );
}

export default function PhoneBookPage() {
  const tenant = useTenant();
  const may = useMay();
  const mayEdit = may(`PUT ${CONTACT}`);
  const mayAdd = mayEdit || may(`POST ${CONTACTS}`);
  const mayCall = useTenantPhone(tenant) !== undefined;
  const [dialog, setDialog] = useState<"import" | "add">();
  const close = () => setDialog(undefined);
  const actions = (
    <Group gap="xs">
      {mayEdit && (
        <>
          <Button variant="default" leftSection={<Upload size={16} />} onClick={() => setDialog("import")}>
            {t("Import")}
          </Button>
          <ExportMenu tenant={tenant} />
        </>
      )}
      <Button leftSection={<Plus size={16} />} onClick={() => setDialog("add")}>
        {t("Add contact")}
      </Button>
    </Group>
  );
  return (
    <Page
      title={t("Phone book")}
      description={t("Shared by all desk phones and softphones. Incoming calls show these names.")}
      actions={mayAdd && actions}
    >
      <DataTable
        list="/v1/tenants/{tenant}/contacts"
        label={t("Contacts")}
        rowKey={(contact) => contact.id}
        search={t("Name, company or number")}
        defaultSort="name"
        csv={false}
        rowHref={({ id }) => tenantPath(tenant, "phone-book", id)}
        columns={[
          { header: t("Name"), sort: "name", cell: nameOf },
          { header: t("Company"), sort: "company", secondary: true, cell: companyOf },
          { header: t("Numbers"), cell: (contact) => <ContactNumbers contact={contact} mayCall={mayCall} /> },
          { header: t("E-mail address"), secondary: true, cell: ({ email }) => email || NO_VALUE },
        ]}
        empty={{
          icon: BookUser,
          title: t("No contacts yet"),
          description: mayEdit
            ? t("Add customers and suppliers, or import them from Outlook, Google Contacts or a mobile.")
            : mayAdd
              ? t("Add customers and suppliers. Your colleagues see them too.")
              : t("Your administrator can add customers and suppliers here."),
        }}
      />
      {dialog === "import" && <ImportDialog tenant={tenant} onClose={close} />}
      {dialog === "add" && <ContactDialog tenant={tenant} onClose={close} />}
    </Page>
  );
}
