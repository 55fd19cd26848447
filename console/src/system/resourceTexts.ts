import { uncapitalize } from "../i18n";

/** The texts of a `ResourceTable`. They are whole, because articles and endings depend on the noun. */
export interface ResourceTexts {
  add: string;
  saved: string;
  deleted: string;
  empty: string;
  edit: (name?: string) => string;
  confirmDelete: (name?: string) => string;
}

/** A translated page gives all `texts`. A page for staff gives the English `noun`, in lower case. */
export type Wording = { label: string } & ({ texts: ResourceTexts } | { noun: string });

export function textsOf(wording: Wording): ResourceTexts {
  if ("texts" in wording) return wording.texts;
  const { noun, label } = wording;
  const subject = noun.charAt(0).toUpperCase() + noun.slice(1);
  return {
    add: `Add ${noun}`,
    saved: `${subject} saved`,
    deleted: `${subject} deleted`,
    empty: `No ${uncapitalize(label)} yet`,
    edit: (name) => `Edit ${noun} ${name}`,
    confirmDelete: (name) => `Delete ${noun} ${name}?`,
  };
}
