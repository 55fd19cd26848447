import { ReissueDialog } from "../../customers/contract/ReissueDialog";
import { WriteOffDialog } from "../../customers/page/chargeDialogs";
import { CreditNoteDialog } from "./CreditNoteDialog";
import { PayDialog } from "./PayDialog";
import type { Invoice } from "./payment";
import { TransferDialog } from "./staffDialogs";

export type InvoiceTask = "pay" | "transfer" | "credit" | "reissue" | "write-off";

/** The dialogs of an invoice's row. They load on demand. */
export default function InvoiceDialog(props: { task: InvoiceTask; invoice: Invoice; onClose: () => void }) {
  const { task, invoice, onClose } = props;
  const { tenant, currency } = invoice;
  if (task === "pay") return <PayDialog {...{ tenant, invoice, onClose }} />;
  if (task === "transfer") return <TransferDialog {...{ tenant, currency, invoice, onClose }} />;
  if (task === "write-off") return <WriteOffDialog {...{ tenant, currency, onClose }} invoice={invoice.number} />;
  if (task === "reissue") return <ReissueDialog {...{ invoice, onClose }} />;
  return <CreditNoteDialog {...{ invoice, onClose }} />;
}
