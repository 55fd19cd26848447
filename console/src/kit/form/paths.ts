// Reads and writes nested values by dotted paths, such as "account.rate_deck" or "keys.0.label".

export const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === "object" && value !== null;

export const getPath = (root: unknown, path: string): unknown =>
  path.split(".").reduce((value, key) => (isObject(value) ? value[key] : undefined), root);

/** Returns a copy of `root` with the value at `path` replaced. The empty path is the root. */
export function setPath(root: unknown, path: string, value: unknown): unknown {
  if (path === "") return value;
  const [key = "", ...rest] = path.split(".");
  const inner = setPath(isObject(root) ? root[key] : undefined, rest.join("."), value);
  if (Array.isArray(root)) return Object.assign([...root], { [key]: inner });
  return { ...(isObject(root) ? root : {}), [key]: inner };
}

/** Whether `path` is `parent` or lies below it. */
export const isWithin = (path: string, parent: string) =>
  parent === "" || path === parent || path.startsWith(`${parent}.`);
