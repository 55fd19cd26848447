import { Button, Switch } from "@mantine/core";
import { Ban } from "lucide-react";
import { useState } from "react";
import { useMay, useTenant } from "../../api";
import { refreshed } from "../../api/cache";
import { t } from "../../i18n";
import { type Column, FormDialog, Loaded, Page, Section, SimpleTable, TextAreaField } from "../../kit";
import { formatPhone, useAction, useForm } from "../../kit";
import { ANONYMOUS, BLOCKLIST, changeBlocklist, useBlocklist } from "./queries";

const EMPTY = {
  icon: Ban,
  title: t("No blocked numbers"),
  description: t("Block a number here, or with the button beside its call in the call history."),
};

const describe = (entry: string) =>
  entry.endsWith("*") ? t("All numbers that start with {prefix}", { prefix: entry.slice(0, -1) }) : formatPhone(entry);

function AddDialog({ onClose }: { onClose: () => void }) {
  const tenant = useTenant();
  const form = useForm<{ blocklist?: string }>({
    initial: {},
    onSubmit: ({ blocklist = "" }) =>
      changeBlocklist(tenant, { add: blocklist.split(/[\n,;]/).filter((line) => line.trim()) }),
    success: t("Blocklist saved"),
    onSuccess: onClose,
  });
  return (
    <FormDialog form={form} title={t("Block numbers")} submitLabel={t("Block|caller")} onClose={onClose}>
      <TextAreaField
        name="blocklist"
        label={t("Numbers")}
        description={t("One on each line. End with * to block all numbers that start like that, as in +44870*.")}
        required
      />
    </FormDialog>
  );
}

function Entries({ callers, mayEdit }: { callers: string[]; mayEdit: boolean }) {
  const tenant = useTenant();
  const change = useAction((body: { add?: string[]; remove?: string[] }) =>
    changeBlocklist(tenant, body).then(refreshed),
  );
  const columns: (Column<string> | false)[] = [
    { header: t("Caller"), cell: describe },
    mayEdit && {
      header: "",
      cell: (entry) => (
        <Button
          size="xs"
          variant="default"
          aria-label={t("Unblock {number}", { number: describe(entry) })}
          onClick={() => change.run({ remove: [entry] })}
        >
          {t("Unblock")}
        </Button>
      ),
    },
  ];
  return (
    <>
      <Section>
        <Switch
          label={t("Block callers who withhold their number")}
          description={t("Hospitals and authorities often call without a number.")}
          checked={callers.includes(ANONYMOUS)}
          disabled={!mayEdit}
          onChange={(event) => change.run(event.currentTarget.checked ? { add: [ANONYMOUS] } : { remove: [ANONYMOUS] })}
        />
      </Section>
      <SimpleTable
        label={t("Blocked callers")}
        rows={callers.filter((entry) => entry !== ANONYMOUS)}
        columns={columns}
        rowKey={(entry) => entry}
        empty={EMPTY}
      />
    </>
  );
}

export default function BlocklistPage() {
  const query = useBlocklist(useTenant());
  const mayEdit = useMay()(`POST ${BLOCKLIST}`);
  const [isAdding, setAdding] = useState(false);
  return (
    <Page
      title={t("Blocklist")}
      description={t(
        "These callers reach none of your numbers. For an hour after an emergency call, nobody is blocked.",
      )}
      actions={mayEdit && <Button onClick={() => setAdding(true)}>{t("Block numbers")}</Button>}
    >
      <Loaded query={query}>{({ callers }) => <Entries callers={callers} mayEdit={mayEdit} />}</Loaded>
      {isAdding && <AddDialog onClose={() => setAdding(false)} />}
    </Page>
  );
}
