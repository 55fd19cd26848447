// Finds the fields that somebody else has changed while the user was editing them.
//
// A form puts its edits on top of the newest saved values, so the ETag alone would let the user overwrite a change
// that the own entry hides.

import { countForeignChanges } from "../../api/versions";
import { getPath } from "./paths";

const jsonAt = (root: unknown, path: string): string | undefined => JSON.stringify(getPath(root, path));

export class EditedFields {
  private readonly bases = new Map<string, { json?: string; foreignChanges: number }>();

  /** Notes a field's saved value at its first edit. */
  note(path: string, saved: unknown): void {
    if (!this.bases.has(path)) this.bases.set(path, { json: jsonAt(saved, path), foreignChanges: countForeignChanges() });
  }

  /** Returns the fields whose saved value has since become another than the user's. Each change is returned once. */
  takeOverwritten(saved: unknown, values: unknown): string[] {
    const found = [...this.bases].filter(([path, { json, foreignChanges }]) => {
      const now = jsonAt(saved, path);
      return foreignChanges < countForeignChanges() && now !== json && now !== jsonAt(values, path);
    });
    for (const [path] of found) {
      this.bases.delete(path);
      this.note(path, saved);
    }
    return found.map(([path]) => path);
  }

  clear(): void {
    this.bases.clear();
  }
}
