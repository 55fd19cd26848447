import { ColorInput } from "@mantine/core";
import type { Schemas } from "../../api";
import { t } from "../../i18n";
import { type FormErrors, TextField, useField } from "../../kit";
import { LogoField } from "./LogoField";
import { isColor } from "./Preview";

const SWATCHES = ["#0b7285", "#1864ab", "#5f3dc4", "#a61e4d", "#c92a2a", "#d9480f", "#2b8a3e", "#343a40"];

/** Completes `ffcc00` and `#fc0` to `#ffcc00`. */
const toColor = (typed: string) =>
  typed
    .trim()
    .replace(/^#?([\da-f]{6})$/i, "#$1")
    .replace(/^#?([\da-f])([\da-f])([\da-f])$/i, "#$1$1$2$2$3$3");
export const tidied = (brand: Schemas["Brand"]) => ({ ...brand, color: brand.color && toColor(brand.color) });

export function brandErrors({ name, color, logo }: Schemas["Brand"], prefix = ""): FormErrors {
  return {
    [`${prefix}name`]: !name?.trim() && Boolean(color ?? logo) && t("A brand with a colour or a logo needs a name."),
    [`${prefix}color`]: !!color && !isColor(toColor(color)) && t("Enter six hexadecimal digits, such as #0b7285."),
  };
}

function ColorField({ name }: { name: string }) {
  const { value, error, onChange } = useField<string>(name, { label: t("Colour") });
  return (
    <ColorInput
      label={t("Colour")}
      description={t("A light colour is darkened until white text on it is readable.")}
      placeholder="#0b7285"
      swatches={SWATCHES}
      swatchesPerRow={SWATCHES.length}
      withEyeDropper={false}
      fixOnBlur={false}
      error={error}
      value={value ?? ""}
      onBlur={() => value && toColor(value) !== value && onChange(toColor(value))}
      onChange={(color) => onChange(color || undefined)}
    />
  );
}

/** A brand's name, colour and logo. `prefix` is their path in the surrounding form, such as "brand.". */
export function BrandFields({ prefix = "" }: { prefix?: string }) {
  return (
    <>
      <TextField name={`${prefix}name`} label={t("Brand name")} placeholder={t("Example Telecom")} />
      <ColorField name={`${prefix}color`} />
      <LogoField name={`${prefix}logo`} />
    </>
  );
}
