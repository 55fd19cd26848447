// The phone tests of the model that a form has chosen.

import { Group, Stack, Text } from "@mantine/core";
import { useAll, useAllows } from "../api";
import { t } from "../i18n";
import { formatRelative } from "../kit";
import { useParam } from "../kit/hooks";
import { ALL_TESTS, Findings, type PhoneTest, ResultBadge, TENANT_TESTS, useHowToTest } from "./results";

const SHOWN_MAX = 3;

const wordsOf = (text: string) => text.toLowerCase().match(/[a-z\d]+/g) ?? [];

/** A `User-Agent` can split a model's name or add to it: "Poly VVX 450" is `vvx450`, "Cisco CP-8841-3PCC" is `8841`. */
function isOfModel(test: PhoneTest, vendor: string, model: string): boolean {
  const [[maker, ...words], wanted] = [wordsOf(test.model), wordsOf(model).join("")];
  const startsAt = (from: number) => words.some((_, last) => words.slice(from, last + 1).join("") === wanted);
  return wanted !== "" && Boolean(maker?.startsWith(vendor)) && words.some((_, from) => startsAt(from));
}

/** The newest test of each firmware, newest first. */
function newestByFirmware(tests: PhoneTest[]): PhoneTest[] {
  const sorted = [...tests].sort((one, other) => Date.parse(other.at) - Date.parse(one.at));
  return sorted.filter((test) => sorted.find(({ firmware }) => firmware === test.firmware) === test);
}

export default function ModelTests({ vendor, model }: { vendor: string; model: string }) {
  const tenant = useParam("tenant");
  const [seesAll, seesOwn] = [useAllows(`GET ${ALL_TESTS}`), useAllows(`GET ${TENANT_TESTS}`)];
  const all = useAll(ALL_TESTS, { enabled: seesAll }).data;
  const own = useAll(TENANT_TESTS, { path: { tenant }, enabled: !seesAll && seesOwn && Boolean(tenant) }).data;
  const howToTest = useHowToTest(tenant);
  const tests = (all ?? own)?.filter((test) => isOfModel(test, vendor, model));
  if (!tests) return null;
  return (
    <Stack gap="xs" role="group" aria-label={t("Phone tests")}>
      {newestByFirmware(tests)
        .slice(0, SHOWN_MAX)
        .map((test) => (
          <div key={test.firmware}>
            <Group gap="xs">
              <ResultBadge test={test} />
              <Text size="sm">{`${test.model} ${test.firmware} · ${formatRelative(test.at)}`}</Text>
            </Group>
            <Findings test={test} />
          </div>
        ))}
      <Text size="xs" c="dimmed">
        {tests.length === 0 && t("This model has not been tested.")} {howToTest}
      </Text>
    </Stack>
  );
}
