import { PhoneCall } from "lucide-react";
import { useSession } from "../api";
import { DataTable, Page, formatTime } from "../kit";
import { CustomerLink, Party } from "./display";
import { CallState, Elapsed, HangUpButton } from "./liveCall";
import { scopedPath, useScope } from "./scope";

export default function LiveCalls() {
  const tenant = useScope();
  const isOperator = useSession().role === "operator";
  return (
    <Page title="Live calls" description="The calls that are ringing or connected right now.">
      <DataTable
        list={tenant ? "/v1/tenants/{tenant}/calls" : "/v1/calls"}
        label="Live calls"
        search={tenant ? "Number" : "Number or customer"}
        defaultSort="-start"
        every={3_000}
        csv={["start", "tenant", "from", "to", "state", "answer", "node", "id"]}
        rowKey={(call) => call.id}
        rowHref={(call) => scopedPath(tenant, "calls", call.id)}
        columns={[
          { header: "Started", sort: "start", cell: (call) => formatTime(call.start) },
          !tenant && { header: "Customer", sort: "tenant", cell: (call) => <CustomerLink tenant={call.tenant} /> },
          { header: "From", sort: "from", cell: (call) => <Party number={call.from} /> },
          { header: "To", sort: "to", cell: (call) => <Party number={call.to} /> },
          { header: "State", sort: "state", cell: (call) => <CallState call={call} /> },
          { header: "Duration", align: "right", cell: (call) => <Elapsed call={call} /> },
          isOperator && { header: "Node", sort: "node", secondary: true, cell: (call) => call.node },
          { header: "", cell: (call) => <HangUpButton call={call} size="xs" /> },
        ]}
        empty={{
          icon: PhoneCall,
          title: "No active calls",
          description: "A call appears here as soon as it starts, and moves to the call records when it ends.",
        }}
      />
    </Page>
  );
}
