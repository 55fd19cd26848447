// The mappings that answer a question of an import.

import type { Message } from "../../api/types";

/** The settings that together answer a question. A value is null if the user has to choose it. */
export type Answer = [name: string, value: string | null][];

export const answersOf = ({ params }: Message): Answer[] => (params.answers as Answer[] | undefined) ?? [];

/** The text without the part that names command-line flags. */
export const withoutAdvice = ({ text, params }: Message): string => text.replace(String(params.advice ?? ""), "");
