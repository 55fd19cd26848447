import { Button, Switch, Text } from "@mantine/core";
import { CircleCheck } from "lucide-react";
import { useState } from "react";
import { useGet } from "../../api";
import { Loaded, Section, SimpleTable, StatusBadge, humanize, plural, withCode } from "../../kit";

const NAMES: Record<string, string> = { books: "Ledger reconciliation", "sip.advertise": "Advertised SIP address" };

const sentence = (text: string) => withCode(text.replace(/^[a-z](?=[a-z]*[ ,])/, (first) => first.toUpperCase()));

function Level({ level }: { level: string }) {
  if (level === "ok") return <StatusBadge tone="good">Passed</StatusBadge>;
  return <StatusBadge tone={level === "warning" ? "warning" : "bad"}>{humanize(level)}</StatusBadge>;
}

export function Checkup() {
  const query = useGet("/v1/cluster/checkup", { live: false });
  const [showsAll, setShowsAll] = useState(false);
  const { node, findings = [] } = query.data ?? {};
  const problems = findings.filter(({ level }) => level !== "ok");
  const passed = findings.filter(({ level }) => level === "ok");
  const actions = (
    <>
      <Switch label="Show passed checks" checked={showsAll} onChange={(event) => setShowsAll(event.target.checked)} />
      <Button size="xs" variant="default" loading={query.isFetching} onClick={() => query.refetch()}>
        Run again
      </Button>
    </>
  );
  const summary = node && `Node ${node} ran ${plural(findings.length, "check")}, of which ${passed.length} passed.`;
  return (
    <Section title="Checkup" description={summary} actions={actions}>
      <Loaded query={query}>
        {() => (
          <SimpleTable
            label="Checks"
            rows={showsAll ? [...problems, ...passed] : problems}
            rowKey={({ check, what }) => `${check} ${what}`}
            columns={[
              { header: "Check", cell: ({ check }) => NAMES[check] ?? humanize(check) },
              { header: "Result", cell: ({ level }) => <Level level={level} /> },
              {
                header: "Details",
                cell: ({ what, todo }) => (
                  <>
                    {sentence(what)}
                    <Text size="xs" c="dimmed">
                      {sentence(todo)}
                    </Text>
                  </>
                ),
              },
            ]}
            empty={{ icon: CircleCheck, title: "All checks passed" }}
          />
        )}
      </Loaded>
    </Section>
  );
}
