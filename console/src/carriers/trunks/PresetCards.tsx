import { Group, Radio, SimpleGrid, Text } from "@mantine/core";
import { useField } from "../../kit";
import classes from "../carriers.module.css";
import { PRESETS } from "./presets";

export function PresetCards() {
  const { value, error, onChange } = useField<string | null>("preset", { label: "Preset" });
  return (
    <Radio.Group label="Preset" value={value ?? "e164"} error={error} onChange={onChange}>
      <SimpleGrid cols={{ base: 1, xs: 2, md: 3 }} spacing="xs" mt={6}>
        {Object.entries(PRESETS).map(([preset, { label, description, example }]) => (
          <Radio.Card key={preset} value={preset} className={classes.preset}>
            <Group gap="xs" wrap="nowrap">
              <Radio.Indicator size="xs" />
              <Text size="sm" fw={600}>
                {label}
              </Text>
            </Group>
            <Text size="xs" c="dimmed" flex={1}>
              {description}
            </Text>
            <Text size="xs" ff="monospace">
              {example}
            </Text>
          </Radio.Card>
        ))}
      </SimpleGrid>
    </Radio.Group>
  );
}
