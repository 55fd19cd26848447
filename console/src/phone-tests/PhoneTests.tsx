// The last phone test of each model and firmware, in one tenant or in all.

import { Box, Stack, Text } from "@mantine/core";
import { Smartphone } from "lucide-react";
import { CustomerLink } from "../calls/display";
import { t } from "../i18n";
import { DataTable, formatNumber, formatRelative } from "../kit";
import { ALL_TESTS, Findings, type PhoneTest, ResultBadge, TENANT_TESTS, useHowToTest } from "./results";

const Result = ({ test }: { test: PhoneTest }) => (
  <Box maw={380}>
    <ResultBadge test={test} />
    <Findings test={test} />
  </Box>
);

export default function PhoneTests({ tenant }: { tenant?: string }) {
  return (
    <Stack gap="sm">
      <Text size="sm" c="dimmed">
        {useHowToTest(tenant)}
      </Text>
      <DataTable
        id="tests"
        list={tenant ? TENANT_TESTS : ALL_TESTS}
        label={t("Phone tests")}
        search={t("Model or firmware")}
        defaultSort="-at"
        rowKey={(one) => `${one.tenant} ${one.model} ${one.firmware}`}
        columns={[
          { header: t("Model"), sort: "model", cell: (one) => one.model || t("Unknown") },
          { header: t("Firmware"), sort: "firmware", cell: (one) => one.firmware },
          !tenant && { header: t("Customer"), sort: "tenant", cell: (one) => <CustomerLink tenant={one.tenant} /> },
          { header: t("Result"), sort: "result", cell: (one) => <Result test={one} /> },
          { header: t("Tests"), align: "right", secondary: true, cell: (one) => formatNumber(one.tests) },
          { header: t("Failed"), align: "right", secondary: true, cell: (one) => formatNumber(one.failures) },
          { header: t("Last test"), sort: "at", cell: (one) => formatRelative(one.at) },
        ]}
        empty={{
          icon: Smartphone,
          title: t("No phone has been tested"),
          description: t("The test checks keys, audio, hold and a move to another node in about a minute."),
        }}
      />
    </Stack>
  );
}
