import { Button } from "@mantine/core";
import { Boxes, Plus } from "lucide-react";
import { useState } from "react";
import { type Schemas, api, useAll, useCurrent } from "../../api";
import { ConfirmButton, DataTable, FormDialog, LinkButton, Page, PageTabs, SelectField, StatusBadge } from "../../kit";
import { type Option, TextField, TextLink, formatDate, formatMac, tenantPath, useForm } from "../../kit";
import { tenantName } from "../../kit/names";
import { labelOf } from "../fields";
import { AddHandsets } from "./AddHandsets";
import { RedirectServices } from "./RedirectServices";

type Handset = Schemas["Handset"];

const PATH = "/v1/handsets/{key}";

function EditHandset({ handset, options, onClose }: { handset: Handset; options: Option[]; onClose: () => void }) {
  const { product, serial } = useCurrent(PATH, { key: handset.mac }, handset);
  const form = useForm({
    initial: { product, serial },
    onSubmit: (body) => api.put(PATH, { path: { key: handset.mac ?? "" }, body }),
    success: "Handset saved",
    onSuccess: onClose,
  });
  return (
    <FormDialog form={form} title={`Edit handset ${formatMac(handset.mac)}`} onClose={onClose}>
      <SelectField name="product" label="Product" options={options} required />
      <TextField name="serial" label="Serial number" />
    </FormDialog>
  );
}

const remove = ({ mac = "", tenant }: Handset) =>
  !tenant && (
    <ConfirmButton
      size="xs"
      title={`Remove ${formatMac(mac)} from the stock?`}
      message="Customers can no longer order this handset."
      success="Handset removed"
      onConfirm={() => api.delete(PATH, { path: { key: mac } })}
    >
      Remove
    </ConfirmButton>
  );

const holder = ({ tenant }: Handset) =>
  typeof tenant === "string" ? (
    <TextLink href={tenantPath(tenant, "phones")}>{tenantName(tenant)}</TextLink>
  ) : (
    <StatusBadge tone="good">In stock</StatusBadge>
  );

const NO_PRODUCT = {
  description: "First add a product of the type Handset, with the model and its price.",
  action: (
    <LinkButton href="/products" variant="default">
      Go to products
    </LinkButton>
  ),
};

function Stock({ products }: { products?: Schemas["Product"][] }) {
  const [open, setOpen] = useState<Handset>();
  const options = (products ?? []).map(({ name = "", title }) => ({ value: name, label: title || name }));
  const advice = { description: "Paste the MAC addresses and serial numbers of a delivery to put it on sale." };
  return (
    <>
      <DataTable
        list="/v1/handsets"
        label="Handsets"
        search="MAC address, serial or customer"
        filters={[{ field: "product", label: "Product", options }]}
        rowKey={(handset) => handset.mac}
        onRowClick={setOpen}
        columns={[
          { header: "MAC address", sort: "mac", cell: (handset) => formatMac(handset.mac) },
          { header: "Product", sort: "product", cell: ({ product }) => labelOf(options, product) ?? product },
          { header: "Serial number", secondary: true, cell: (handset) => handset.serial },
          { header: "Customer", sort: "tenant", cell: holder },
          { header: "Redirected", secondary: true, cell: (one) => formatDate(one.redirected_at as string | null) },
          { header: "", cell: remove },
        ]}
        empty={{ icon: Boxes, title: "No handsets yet", ...(products?.length === 0 ? NO_PRODUCT : advice) }}
      />
      {open && <EditHandset handset={open} options={options} onClose={() => setOpen(undefined)} />}
    </>
  );
}

export default function Handsets() {
  const products = useAll("/v1/products").data?.filter(({ kind }) => kind === "hardware");
  const [isAdding, setAdding] = useState(false);
  const add = !!products?.length && (
    <Button leftSection={<Plus size={16} />} onClick={() => setAdding(true)}>
      Add handsets
    </Button>
  );
  return (
    <Page title="Handsets" description="An order takes a desk phone from this stock and assigns it." actions={add}>
      <PageTabs
        tabs={[
          { value: "stock", label: "Stock", content: <Stock products={products} /> },
          { value: "redirect", label: "Redirect services", content: <RedirectServices /> },
        ]}
      />
      {isAdding && products && <AddHandsets products={products} onClose={() => setAdding(false)} />}
    </Page>
  );
}
