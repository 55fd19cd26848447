import { Gauge } from "lucide-react";
import { type Schemas, api, useGet } from "../api";
import { ConfirmButton, EmptyState, Loaded, Page, formatDateTime, plural, useNavigate, useNow, useParam } from "../kit";
import { RunSection } from "./RunSection";

function describe({ calls, expires_at }: Schemas["LineTestView"], now: number): string {
  const validity = Date.parse(expires_at) > now ? "works until" : "expired on";
  return `The link tries up to ${plural(calls, "call")}, and ${validity} ${formatDateTime(expires_at)}.`;
}

export default function LineTestPage() {
  const [path, navigate, now] = [{ id: useParam("id") }, useNavigate(), useNow()];
  const query = useGet("/v1/line-tests/{id}", { path, every: 5_000 });
  const remove = async () => {
    await api.delete("/v1/line-tests/{id}", { path });
    navigate("/line-tests");
  };
  return (
    <Page
      title={query.data?.name ?? "Line test"}
      description={query.data && describe(query.data, now)}
      breadcrumbs={[{ label: "Line tests", href: "/line-tests" }]}
      actions={
        query.data && (
          <ConfirmButton
            needs="DELETE /v1/line-tests/{id}"
            title={`Delete the line test for ${query.data.name}?`}
            message="The link stops working, and its results are deleted."
            onConfirm={remove}
            success="Line test deleted"
          >
            Delete
          </ConfirmButton>
        )
      }
    >
      <Loaded query={query}>
        {({ runs }) =>
          runs.length > 0 ? (
            runs.map((run) => <RunSection key={run.id} run={run} />)
          ) : (
            <EmptyState
              icon={Gauge}
              title="Not tested yet"
              description="The result appears here as soon as the prospect starts the test."
            />
          )
        }
      </Loaded>
    </Page>
  );
}
