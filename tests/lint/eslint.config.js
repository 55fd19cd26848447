// These rules need no type information, so they run without the console's dependencies.
// console/build.sh type-checks console/src with tsc.
import js from "@eslint/js";
import reactHooks from "eslint-plugin-react-hooks";
import { defineConfig } from "eslint/config";
import globals from "globals";
import typescript from "typescript-eslint";

export default defineConfig(
  {
    files: ["**/*.{ts,tsx,mts,cts,js,jsx,mjs,cjs}"],
    extends: [js.configs.recommended, typescript.configs.recommended, reactHooks.configs.flat.recommended],
    // Browser tests run in Node.js and pass functions to the page, so one file can use both sets of globals.
    languageOptions: { globals: { ...globals.browser, ...globals.node } },
  },
  {
    files: ["**/*.{cjs,cts}"],
    rules: { "@typescript-eslint/no-require-imports": "off" },
  },
);
