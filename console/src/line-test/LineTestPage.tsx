import { Gauge } from "lucide-react";
import { type Schemas, api, useGet } from "../api";
import { t } from "../i18n";
import { ConfirmButton, EmptyState, Loaded, Page, formatDateTime, useNavigate, useNow, useParam } from "../kit";
import { RunSection } from "./RunSection";

function describe({ calls, expires_at }: Schemas["LineTestView"], now: number): string {
  const validity = Date.parse(expires_at) > now ? t("works until") : t("expired on");
  return t("The link tries up to {count, plural, one {# call} other {# calls}}, and {validity} {expiresAt}.", {
    count: calls,
    validity,
    expiresAt: formatDateTime(expires_at),
  });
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
      title={query.data?.name ?? t("Line test")}
      description={query.data && describe(query.data, now)}
      breadcrumbs={[{ label: t("Line tests"), href: "/line-tests" }]}
      actions={
        query.data && (
          <ConfirmButton
            needs="DELETE /v1/line-tests/{id}"
            title={t("Delete the line test for {name}?", { name: query.data.name })}
            message={t("The link stops working, and its results are deleted.")}
            onConfirm={remove}
            success={t("Line test deleted")}
          >
            {t("Delete")}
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
              title={t("Not tested yet")}
              description={t("The result appears here as soon as the prospect starts the test.")}
            />
          )
        }
      </Loaded>
    </Page>
  );
}
