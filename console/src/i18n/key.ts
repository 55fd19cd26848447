/** A text's key in a built catalogue: its FNV-1a hash, so that the browser does not load the English texts twice. */
export function keyOf(text: string): string {
  let hash = 0x811c9dc5;
  for (let index = 0; index < text.length; index++) hash = Math.imul(hash ^ text.charCodeAt(index), 0x01000193);
  return (hash >>> 0).toString(36);
}

/** Keys and texts are separate lists, which compress better than pairs. */
export interface BuiltCatalogue {
  keys: string[];
  texts: string[];
}

export function buildCatalogue(catalogue: Record<string, string>): BuiltCatalogue {
  const keys = Object.keys(catalogue).map(keyOf);
  const clash = Object.keys(catalogue).find((text, index) => keys.indexOf(keyOf(text)) !== index);
  if (clash) throw new Error(`"${clash}" has the hash of another text; give it a suffix such as "|2"`);
  return { keys, texts: Object.values(catalogue) };
}
