// Runs modules of the console in Node.js, without a build.

import { readFileSync } from "node:fs";
import { posix } from "node:path";
import ts from "typescript";
import { SOURCES } from "./sources.mjs";

/** The modules that need neither a browser nor a package. */
const PURE = /^(shell\/(tasks|purposes)\/|kit\/search$|pbx\/names$)/;
/** Each export of any other module returns its argument, so `t` gives the English text. */
const STUB = new Proxy({}, { get: () => (value) => value });

/** The exports of the module at `path`, which is below `src` and has no extension. `fakes` replace imports. */
export function load(path, fakes = {}) {
  const compilerOptions = { module: "commonjs", target: "es2022" };
  const { outputText } = ts.transpileModule(readFileSync(`${SOURCES}${path}.ts`, "utf8"), { compilerOptions });
  const resolve = (name) => {
    const target = posix.join(posix.dirname(path), name);
    if (Object.hasOwn(fakes, target)) return fakes[target];
    return name.startsWith(".") && PURE.test(target) ? load(target) : STUB;
  };
  const exports = {};
  new Function("exports", "require", outputText)(exports, resolve);
  return exports;
}
