import { Alert, Button, Group } from "@mantine/core";
import { CircleAlert } from "lucide-react";
import { useState } from "react";
import { ApiError, errorText } from "../../api";
import { Page, useParam } from "../../kit";
import { TRUNKS, trunkPath } from "../paths";
import { BillForm, ColumnsForm, inWords } from "./BillForm";
import { type Bill, useComparison } from "./comparison";
import { Results } from "./Results";

function problemsOf(error: Error): string[] {
  if (!(error instanceof ApiError) || error.status !== 422) return [errorText(error)];
  return error.messages.map(inWords);
}

/** Compares a carrier's CDR file with the trunk's calls. */
export default function BillPage() {
  const trunk = useParam("name");
  const [bill, setBill] = useState<Bill>({
    trunk,
    file: null,
    direction: "outbound",
    timezone: "UTC",
    since: "",
    until: "",
    tolerance: 1,
    pairs: [],
    savesMap: false,
  });
  const [showsColumns, setShowsColumns] = useState(false);
  const { mutate, reset, data, error, variables, isPending } = useComparison();
  const change = (changes: Partial<Bill>) => {
    setBill({ ...bill, ...changes });
    if (data || isPending) reset();
  };
  return (
    <Page
      title="Check a bill"
      description="Finds the calls that only one side has, and those whose seconds or prices differ."
      breadcrumbs={[TRUNKS, { label: trunk, href: trunkPath(trunk) }]}
    >
      <BillForm bill={bill} onChange={change} />
      {showsColumns && <ColumnsForm bill={bill} onChange={change} />}
      {error && (
        <Alert color="red" icon={<CircleAlert size={18} />} title="The file was not compared">
          {problemsOf(error).map((problem) => (
            <div key={problem}>{problem}</div>
          ))}
        </Alert>
      )}
      <Group>
        <Button
          disabled={!bill.file}
          loading={isPending}
          onClick={() => mutate(bill, { onError: () => setShowsColumns(true) })}
        >
          Compare
        </Button>
        {!showsColumns && (
          <Button variant="default" onClick={() => setShowsColumns(true)}>
            Choose columns
          </Button>
        )}
      </Group>
      {data && variables && <Results bill={variables} result={data} />}
    </Page>
  );
}
