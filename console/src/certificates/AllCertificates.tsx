import { Button } from "@mantine/core";
import { Plus } from "lucide-react";
import { useState } from "react";
import { api } from "../api";
import { FormDialog, Page, TextField, useForm } from "../kit";
import { CertificateTable } from "./CertificateTable";

function AddDialog({ onClose }: { onClose: () => void }) {
  const form = useForm<{ name?: string }>({
    initial: {},
    onSubmit: ({ name = "" }) => api.put("/v1/certificates/{name}", { path: { name: name.trim() } }),
    success: "Certificate requested",
    onSuccess: onClose,
  });
  return (
    <FormDialog form={form} title="Add name" onClose={onClose}>
      <TextField name="name" label="DNS name" placeholder="sip.example.net" required data-autofocus />
    </FormDialog>
  );
}

export default function AllCertificates() {
  const [isAdding, setAdding] = useState(false);
  return (
    <Page
      title="All certificates"
      description="The cluster orders and renews these TLS certificates by ACME. Each name must lead to its nodes."
      actions={
        <Button leftSection={<Plus size={16} />} onClick={() => setAdding(true)}>
          Add name
        </Button>
      }
    >
      <CertificateTable url="/v1/certificates" showsOwner hint="Add the section [acme] to each node's tandem.toml." />
      {isAdding && <AddDialog onClose={() => setAdding(false)} />}
    </Page>
  );
}
