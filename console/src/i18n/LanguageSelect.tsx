import { NativeSelect } from "@mantine/core";
import { Languages } from "lucide-react";
import { t } from ".";
import { LANGUAGES, type Language, chooseLanguage, language } from "./language";

/** The language selector of the pages before login. */
export function LanguageSelect() {
  return (
    <NativeSelect
      size="xs"
      aria-label={t("Language")}
      leftSection={<Languages size={14} />}
      value={language}
      onChange={(event) => chooseLanguage(event.currentTarget.value as Language)}
    >
      {Object.entries(LANGUAGES).map(([code, name]) => (
        <option key={code} value={code} lang={code}>
          {name}
        </option>
      ))}
    </NativeSelect>
  );
}
