// Keeps a form's unsaved edits in sessionStorage, without secrets.

/** A changed path and its new value. */
export type Edit = [path: string, value?: unknown];

const SECRET_NAME = /(^|[._])(password|secret|token|totp|pin|authorization)(_hash|_digest)?$/i;

const storageKey = (draft: string) => `draft:${draft}`;

export function loadDraft(draft: string | undefined): Edit[] {
  try {
    return draft ? JSON.parse(sessionStorage.getItem(storageKey(draft)) ?? "[]") : [];
  } catch {
    return [];
  }
}

export function saveDraft(draft: string, edits: Edit[], isSecret: (path: string) => boolean) {
  const kept = edits
    .filter(([path]) => !isSecret(path) && !SECRET_NAME.test(path))
    .map(([path, value]) => (value === undefined ? [path] : [path, value]));
  const text = JSON.stringify(kept, (key, value) => (SECRET_NAME.test(key) ? undefined : value));
  try {
    if (kept.length > 0) sessionStorage.setItem(storageKey(draft), text);
    else sessionStorage.removeItem(storageKey(draft));
  } catch {
    // The storage is full or disabled. The form still works, and still asks before the user leaves.
  }
}
