import { SimpleGrid, UnstyledButton } from "@mantine/core";
import type { ReactElement } from "react";
import { t } from "../i18n";
import classes from "./phone.module.css";

const KEYS = [..."123456789*0#"];
const LETTERS = ["", "ABC", "DEF", "GHI", "JKL", "MNO", "PQRS", "TUV", "WXYZ"];

export const isDtmfKey = (key: string): boolean => KEYS.includes(key);

export function Keypad({ onPress }: { onPress: (key: string) => void }): ReactElement {
  return (
    <SimpleGrid cols={3} spacing={6} role="group" aria-label={t("Keypad")}>
      {KEYS.map((key, index) => (
        <UnstyledButton
          key={key}
          className={classes.key}
          data-letters={LETTERS[index]}
          aria-label={key}
          onClick={() => onPress(key)}
        >
          {key}
        </UnstyledButton>
      ))}
    </SimpleGrid>
  );
}
