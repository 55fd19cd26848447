// Ranks tasks by how well their titles and usual names match a term or a whole question.

import { fold } from "../../kit/search";
import type { Vocabulary } from "./table";

export interface Match {
  id: string;
  title: string;
}

/** A term is a word without its ending, or the first of its synonyms. A phrase is a title or a name, as terms. */
interface Task extends Match {
  phrases: string[][];
}

/** The terms that a typed word may mean, each with a certainty of up to 1. */
type Readings = Map<string, number>;

const SHORTEST_STEM = 3;
/** A shorter word has too many neighbours to correct, and is part of too many compounds. */
const SHORTEST_GUESS = 5;
const GUESS = 0.7;
/** What a term counts without the rest of its phrase. */
const ALONE = 0.45;
/** What a term gains if the query has more of its phrase. */
const TOGETHER = 1.3;
/** A term in several of a task's phrases is the task's subject. Their number counts with this exponent. */
const REPETITION = 0.15;
/** A task that scores less than this share of the best is noise. */
const CUTOFF = 0.25;
/** Bounds the work for a pasted text. */
const MOST_WORDS = 30;

/** "E-mail" and "G.729" are one word each. */
const wordsOf = (text: string): string[] =>
  fold(text)
    .replace(/\b(e)-(?=mail)|\b([a-z])\.(?=\d)/g, "$1$2")
    .match(/[a-z\d]+/g) ?? [];

/** Whether one letter is missing, added, wrong, or swapped with the next. */
function isTypo(a: string, b: string): boolean {
  let at = 0;
  while (at < a.length && a[at] === b[at]) at++;
  const agree = (inA: number, inB: number): boolean => a.slice(at + inA) === b.slice(at + inB);
  return agree(1, 1) || agree(1, 0) || agree(0, 1) || (a[at] === b[at + 1] && a[at + 1] === b[at] && agree(2, 2));
}

export class TaskIndex {
  private readonly fillers: Set<string>;
  private readonly endings: string[];
  /** The term of each known word and stem. */
  private readonly terms = new Map<string, string>();
  /** The fewer tasks have a term, the more it weighs. */
  private readonly weights = new Map<string, number>();
  private readonly tasks: Task[];

  /** The words of all `vocabularies` count. The first has the tasks and their titles. */
  constructor(vocabularies: Vocabulary[]) {
    this.fillers = new Set(vocabularies.flatMap(({ fillers }) => wordsOf(fillers)));
    this.endings = vocabularies.flatMap(({ endings }) => wordsOf(endings)).sort((a, b) => b.length - a.length);
    for (const group of vocabularies.flatMap(({ synonyms }) => synonyms.map(wordsOf))) {
      const term = this.learn(group[0] ?? "");
      for (const word of group) this.terms.set(word, term).set(this.stem(word), term);
    }
    this.tasks = Object.entries(vocabularies[0]?.tasks ?? {}).map(([id, text]) => {
      const names = vocabularies.flatMap(({ tasks }) => this.namesIn(tasks[id] ?? ""));
      const phrases = names.map((name) => this.keywords(name).map((word) => this.learn(word)));
      return { id, title: text.replace(/\n.*/s, ""), phrases };
    });
    const uses = this.tasks.flatMap(({ phrases }) => [...new Set(phrases.flat())]);
    const counts = new Map<string, number>();
    for (const term of uses) counts.set(term, (counts.get(term) ?? 0) + 1);
    for (const [term, count] of counts) this.weights.set(term, Math.log(1 + this.tasks.length / count));
  }

  /** The tasks that match `text`, best first. */
  search(text: string): Match[] {
    const words = this.keywords(text).slice(0, MOST_WORDS);
    const query = [...new Set(words)].map((word) => this.read(word, word === words.at(-1)));
    const scored = this.tasks.map((task) => ({ ...task, score: this.score(task, query) }));
    const best = Math.max(...scored.map(({ score }) => score));
    return scored.filter(({ score }) => score > best * CUTOFF).sort((a, b) => b.score - a.score);
  }

  private namesIn(text: string): string[] {
    const [title = "", ...lines] = text.split("\n");
    return [title, ...lines.join(" ").split(",")];
  }

  private keywords(text: string): string[] {
    return wordsOf(text).filter((word) => !this.fillers.has(word));
  }

  private stem(word: string): string {
    const ending = this.endings.find((one) => word.endsWith(one) && word.length - one.length >= SHORTEST_STEM);
    // "Transferred" and "dialling" double their last consonant.
    return word.slice(0, word.length - (ending?.length ?? 0)).replace(/(?<=..)([a-z])\1$/, "$1");
  }

  private learn(word: string): string {
    const stem = this.stem(word);
    const term = this.terms.get(stem) ?? stem;
    this.terms.set(word, term).set(stem, term);
    return term;
  }

  /** An unknown word may have a typo, be a compound of known words, or be unfinished if it is the last. */
  private read(word: string, isLast: boolean): Readings {
    const term = this.terms.get(word) ?? this.terms.get(this.stem(word));
    if (term) return new Map([[term, 1]]);
    if (/^\d+$/.test(word)) return new Map();
    const mayMean = (known: string): boolean =>
      (isLast && word.length >= SHORTEST_STEM && known.startsWith(word)) ||
      (Math.max(word.length, known.length) >= SHORTEST_GUESS && word[0] === known[0] && isTypo(word, known)) ||
      (known.length >= SHORTEST_GUESS && word.includes(known));
    return new Map([...this.terms].filter(([known]) => mayMean(known)).map(([, meant]) => [meant, GUESS]));
  }

  /** Each word counts once, in the phrase that the query covers best. A whole phrase of several words counts most. */
  private score({ phrases }: Task, query: Readings[]): number {
    const weight = (term: string): number => this.weights.get(term) ?? 0;
    const sum = (values: number[]): number => values.reduce((total, value) => total + value, 0);
    const rated = phrases.flatMap((phrase) => {
      const found = phrase.filter((term) => query.some((readings) => readings.has(term)));
      const coverage = sum(found.map(weight)) / sum(phrase.map(weight));
      const factor = (ALONE + (1 - ALONE) * coverage ** 2) * (found.length > 1 ? TOGETHER : 1);
      return found.map((term) => ({ term, value: weight(term) * factor }));
    });
    const valueOf = (readings: Readings): number => {
      const values = rated.map(({ term, value }) => value * (readings.get(term) ?? 0)).filter(Boolean);
      return Math.max(0, ...values) * Math.max(1, values.length) ** REPETITION;
    };
    return sum(query.map(valueOf));
  }
}
