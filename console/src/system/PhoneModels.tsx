import { Phone } from "lucide-react";
import { useGet } from "../api";
import { formatMos } from "../carriers/trunks/status";
import { Loaded, Page, SimpleTable, formatNumber, formatPercent } from "../kit";
import { modelLabel } from "../pbx/phones/models";

export default function PhoneModels() {
  const query = useGet("/v1/phone-models", { live: false });
  return (
    <Page title="Phone quality" description="Audio quality of the last 10,000 calls by desk phone model, worst first.">
      <Loaded query={query}>
        {({ items }) => (
          <SimpleTable
            label="Phone models"
            rows={items}
            rowKey={({ vendor, model }) => `${vendor} ${model}`}
            columns={[
              { header: "Model", cell: ({ vendor, model }) => modelLabel(vendor, model) },
              { header: "Phones", align: "right", cell: ({ phones }) => formatNumber(phones) },
              { header: "Calls", align: "right", cell: ({ calls }) => formatNumber(calls) },
              { header: "MOS", align: "right", cell: ({ mos_x100 }) => formatMos(mos_x100) },
              {
                header: "Packet loss",
                align: "right",
                cell: ({ calls, loss_ppm }) => formatPercent(calls ? loss_ppm / 10_000 : null),
              },
            ]}
            empty={{
              icon: Phone,
              title: "No desk phones yet",
              description: "A model appears here once a customer provisions such a phone.",
            }}
          />
        )}
      </Loaded>
    </Page>
  );
}
