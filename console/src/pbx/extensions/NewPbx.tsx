// Adds the SIP trunk to a customer's PBX, with its block of DIDs. Only an operator can.

import { Alert, Divider } from "@mantine/core";
import { type ReactNode, useState } from "react";
import { type Schemas, api, useMay, useTenant } from "../../api";
import { FieldRow, FormDialog, NumberField, TextField, useForm } from "../../kit";
import { Quote } from "../../shop/Quote";
import { digitsError, toNumber } from "../names";
import { type Block, NUMBER_BLOCKS, ProductField, blockError, sizeOf, useEnds } from "../numbers/block";
import { refuseUsedNumber } from "../routing/numbers";
import { EXTENSION } from "./extension";
import { ExtensionReady, useFreeNumber } from "./NewExtension";
import { generatePassword } from "./password";

type Values = Partial<Omit<Block, "to">> & { number?: string; name?: string; pbx: Schemas["Pbx"] };

const hasBlock = ({ first, last }: Values) => Boolean(first?.trim() || last?.trim());

export default function NewPbx({ onClose }: { onClose: () => void }): ReactNode {
  const [tenant, endsOf, free] = [useTenant(), useEnds(), useFreeNumber()];
  const [password] = useState(generatePassword);
  // The extension stays if its block is refused, and the form then saves it again.
  const [created, setCreated] = useState<string>();
  const [isDone, setDone] = useState(false);
  const form = useForm<Values>({
    initial: { number: created ?? free, pbx: {} },
    validate: (values) => ({
      number: digitsError(values.number),
      last: hasBlock(values) && blockError(endsOf(values)),
    }),
    onSubmit: async (values) => {
      const { name, pbx, product } = values;
      const key = created ?? toNumber(values.number);
      const input = { path: { tenant, key }, body: { name, password, pbx: { ...pbx, address: pbx.address?.trim() } } };
      if (!created) await refuseUsedNumber(tenant, key);
      await (created ? api.put(EXTENSION, input) : api.create(EXTENSION, input, "number"));
      setCreated(key);
      const body = { ...endsOf(values), product, to: { extension: key } };
      if (hasBlock(values)) await api.post(NUMBER_BLOCKS, { path: { tenant }, body });
    },
    onSuccess: () => setDone(true),
  });
  const mayAssign = useMay()(`POST ${NUMBER_BLOCKS}`);
  if (created && isDone) return <ExtensionReady number={created} password={password} onClose={onClose} />;
  const count = sizeOf(endsOf(form.values));
  const verb = created ? "Save PBX" : "Create PBX";
  return (
    <FormDialog
      form={form}
      title="Add PBX"
      size="lg"
      submitLabel={count > 0 ? `${verb} with ${count} ${count === 1 ? "number" : "numbers"}` : verb}
      onClose={created ? () => setDone(true) : onClose}
    >
      <FieldRow>
        <TextField name="number" label="Extension number" inputMode="numeric" required disabled={Boolean(created)} />
        <TextField name="name" label="Display name" data-autofocus />
        <TextField
          name="pbx.address"
          label="PBX address"
          description="Its IP address and UDP port. If empty, it registers."
          placeholder="198.51.100.7:5060"
        />
        <NumberField name="pbx.channels" label="Channels" description="Concurrent calls." placeholder="No limit" />
      </FieldRow>
      {mayAssign && (
        <>
          <Divider label="Its block of numbers (optional)" labelPosition="left" />
          <FieldRow>
            <TextField name="first" type="tel" label="First number" />
            <TextField name="last" type="tel" label="Last number" />
          </FieldRow>
          <ProductField />
        </>
      )}
      {!created && <Quote change={{ extensions: 1 }} />}
      {created && !form.isSubmitting && (
        <Alert color="yellow" role="status">
          The PBX is saved as extension {created}, but has no numbers yet. Correct the block, or clear it.
        </Alert>
      )}
    </FormDialog>
  );
}
