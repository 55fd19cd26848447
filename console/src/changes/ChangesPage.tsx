import { t } from "../i18n";
import { Page } from "../kit";
import ChangeTable from "./ChangeTable";

export default function ChangesPage() {
  return (
    <Page title={t("Change history")} description={t("Who has changed which setting, newest first.")}>
      <ChangeTable />
    </Page>
  );
}
