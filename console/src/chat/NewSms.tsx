import { FormDialog, SelectField, TextField, formatPhone, useForm } from "../kit";
import { phoneNumberError, toNumber } from "../pbx/names";
import { smsId } from "./model";

interface Props {
  /** The DIDs from which the user can send. */
  numbers: string[];
  onOpen: (id: string) => void;
  onClose: () => void;
}

export function NewSms({ numbers, onOpen, onClose }: Props) {
  const form = useForm<{ from?: string; to?: string }>({
    initial: { from: numbers[0] },
    validate: ({ to }) => ({ to: phoneNumberError(to) }),
    onSubmit: ({ from = "", to }) => Promise.resolve(onOpen(smsId(from, toNumber(to)))),
    onSuccess: onClose,
  });
  const options = numbers.map((value) => ({ value, label: formatPhone(value) }));
  return (
    <FormDialog form={form} title="New SMS" submitLabel="Write message" onClose={onClose}>
      <TextField name="to" label="To" description="A mobile number, as you would dial it." required />
      <SelectField name="from" label="From" options={options} required />
    </FormDialog>
  );
}
