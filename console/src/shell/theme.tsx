import { type CSSVariablesResolver, MantineProvider, createTheme } from "@mantine/core";
import { type ReactNode, useMemo } from "react";
import { t, verbatim } from "../i18n";
import { filterOptions as filter } from "../kit/search";
import { palette } from "./palette";

const DEFAULT_COLOR = "#4f46e5";
const FONT = verbatim('Inter, -apple-system, BlinkMacSystemFont, "Segoe UI", Roboto, Lato, "Noto Sans", sans-serif');

const closeButtonProps = { "aria-label": t("Close") };
const clearButtonProps = { "aria-label": t("Clear") };

const buildTheme = (color: string) =>
  createTheme({
    primaryColor: "brand",
    primaryShade: 7,
    autoContrast: true,
    luminanceThreshold: 0.18,
    respectReducedMotion: true,
    cursorType: "pointer",
    black: "#161b26",
    colors: {
      brand: palette(color),
      gray: [
        "#f7f8fa",
        "#f0f2f6",
        "#e6e9ef",
        "#dce0e8",
        "#c9cfdb",
        "#a3acbd",
        "#6b7588",
        "#566074",
        "#343c4d",
        "#1f2533",
      ],
      dark: [
        "#e3e7ee",
        "#c3c9d6",
        "#a3acbd",
        "#7b8599",
        "#394153",
        "#2b3242",
        "#1f2532",
        "#181d28",
        "#11151d",
        "#0b0e14",
      ],
    },
    fontFamily: FONT,
    defaultRadius: "md",
    radius: { md: "0.5rem", lg: "0.75rem" },
    shadows: { xs: "0 1px 2px rgb(16 24 40 / 5%)" },
    headings: {
      fontFamily: FONT,
      fontWeight: "650",
      sizes: { h1: { fontSize: "1.5rem" }, h2: { fontSize: "1rem" }, h3: { fontSize: "0.9rem" } },
    },
    components: {
      Card: { defaultProps: { withBorder: true, radius: "lg", padding: "lg", shadow: "xs" } },
      InputWrapper: { defaultProps: { inputWrapperOrder: ["label", "input", "error", "description"] } },
      Modal: { defaultProps: { radius: "lg", padding: "lg", closeButtonProps } },
      Drawer: { defaultProps: { position: "right", padding: "lg", closeButtonProps } },
      Select: { defaultProps: { allowDeselect: false, checkIconPosition: "right", clearButtonProps, filter } },
      MultiSelect: { defaultProps: { filter } },
      Autocomplete: { defaultProps: { filter } },
      TagsInput: { defaultProps: { filter } },
      NumberInput: { defaultProps: { hideControls: true } },
      Menu: { defaultProps: { withInitialFocusPlaceholder: false } },
      Tooltip: { defaultProps: { openDelay: 300, fz: "xs" } },
    },
  });

/** The text and background of each status tone: first for the light scheme, then for the dark one. */
const TONES = {
  good: ["#0a6b3d", "#e0f6e9", "#6fdca4", "#12301f"],
  warning: ["#854a00", "#fdf1d6", "#f5c563", "#382a0c"],
  bad: ["#b42318", "#fdeae8", "#ff9d94", "#3f1a18"],
  info: ["#1554b8", "#e5effe", "#93bfff", "#152947"],
  neutral: ["#465063", "#eef0f4", "#c3c9d6", "#272e3d"],
};

const toneVariables = (offset: number) =>
  Object.fromEntries(
    Object.entries(TONES).flatMap(([tone, colors]) => [
      [`--tone-${tone}`, colors[offset]],
      [`--tone-${tone}-bg`, colors[offset + 1]],
    ]),
  );

/** Mantine's tinted backgrounds, as in alerts, use the status tones. */
const TINTS = Object.fromEntries(
  Object.entries({
    green: "good",
    teal: "good",
    yellow: "warning",
    orange: "warning",
    red: "bad",
    blue: "info",
  }).flatMap(([color, tone]) => [
    [`--mantine-color-${color}-light`, `var(--tone-${tone}-bg)`],
    [`--mantine-color-${color}-light-color`, `var(--tone-${tone})`],
  ]),
);

const variables: CSSVariablesResolver = ({ colors: { gray, dark, brand = gray } }) => ({
  variables: {},
  light: {
    ...toneVariables(0),
    ...TINTS,
    "--canvas": gray[0],
    "--surface": "#fff",
    "--border": gray[2],
    "--mantine-color-dimmed": gray[7],
    "--mantine-color-placeholder": gray[6],
    "--mantine-color-error": "var(--tone-bad)",
  },
  dark: {
    ...toneVariables(2),
    ...TINTS,
    "--mantine-color-brand-light": `color-mix(in srgb, ${brand[6]} 24%, ${dark[7]})`,
    "--canvas": dark[8],
    "--surface": dark[7],
    "--border": dark[5],
    "--mantine-color-placeholder": "#8d97aa",
    "--mantine-color-error": "var(--tone-bad)",
    "--mantine-color-anchor": brand[3],
    "--mantine-color-brand-text": brand[3],
    "--mantine-color-brand-outline": brand[3],
  },
});

/** Applies the console's look, in a reseller's colour if there is one. */
export function Theme({ color, children }: { color?: string | null; children: ReactNode }) {
  const theme = useMemo(() => buildTheme(color && /^#[0-9a-f]{6}$/i.test(color) ? color : DEFAULT_COLOR), [color]);
  return (
    <MantineProvider theme={theme} defaultColorScheme="auto" cssVariablesResolver={variables}>
      {children}
    </MantineProvider>
  );
}
