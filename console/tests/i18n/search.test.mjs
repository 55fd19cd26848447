// Checks the search's tasks: where they lead, and which of them a question finds.

import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { load } from "./modules.mjs";
import { PAGES, routePath } from "./pages.mjs";
import { SOURCES, sourceFiles } from "./sources.mjs";

const { TASKS, STAFF_TASKS } = load("shell/tasks/table");
const { TaskIndex } = load("shell/tasks/rank");
const places = Object.values({ ...TASKS, ...STAFF_TASKS });

const vocabularyOf = (language) => load(`shell/tasks/words/${language}`).vocabulary;
const indexOf = (language) => new TaskIndex([...new Set([language, "en"])].map(vocabularyOf));
const idsFor = (index, text) => index.search(text).map(({ id }) => id);

function hasPage(page) {
  const [path, query] = page.split("?");
  const tab = new URLSearchParams(query).get("tab");
  const route = PAGES.find((one) => one.path === routePath(path));
  if (!route || !tab) return Boolean(route);
  const files = sourceFiles().filter((file) => file.startsWith(`${route.area}/`));
  return files.some((file) => readFileSync(SOURCES + file, "utf8").includes(`{ value: "${tab}", label:`));
}

/** The ID that Sphinx gives a heading. Unlike GitHub, it turns an apostrophe into a hyphen. */
const anchorOf = (heading) =>
  heading
    .toLowerCase()
    .replace(/[^a-z\d]+/g, "-")
    .replace(/^[-\d]+|-$/g, "");

function hasSection(section) {
  const [page, anchor] = section.split("#");
  const file = `${SOURCES}../../docs/${page}.md`;
  if (!existsSync(file)) return false;
  const prose = readFileSync(file, "utf8").replace(/^```.*?^```/gms, "");
  return !anchor || (prose.match(/^#+ .*/gm) ?? []).map(anchorOf).includes(anchor);
}

test("each task's pages and tabs exist", () => {
  const missing = places.flatMap(([, ...pages]) => pages).filter((page) => !hasPage(page));
  assert.deepEqual(missing, []);
  assert.deepEqual(["nowhere", "/extensions", "billing?tab=nothing"].filter(hasPage), []);
});

test("each task's section of the manual exists", () => {
  const missing = places.map(([section]) => section).filter((section) => !hasSection(section));
  assert.deepEqual(missing, []);
  assert.deepEqual(["guide/nowhere", "guide/queues#nothing"].filter(hasSection), []);
});

const LISTS = readFileSync(new URL("questions.txt", import.meta.url), "utf8").split(/^(?=\[)/m);

for (const list of LISTS.slice(1)) {
  test(`nine in ten questions of ${list.split("\n")[0]} have an answer in the first three tasks`, (context) => {
    const index = indexOf("en");
    const questions = [...list.matchAll(/^(\S.*)\n {2}https:\S+ (.*)/gm)];
    const isAnswered = ([, text, answers]) => {
      const first = idsFor(index, text).slice(0, 3);
      return answers.split(" ").some((id) => first.includes(id));
    };
    const missed = questions.filter((question) => !isAnswered(question)).map(([, text]) => text);
    context.diagnostic(`${questions.length - missed.length} of ${questions.length}`);
    assert.ok(questions.length > 0 && missed.length <= questions.length / 10, missed.join("\n"));
  });
}

/** Terms, typos, unfinished words, compounds and questions, each with the task that must come first. */
const FIRST = {
  en: {
    "hunt group": "ringGroup",
    paging: "paging",
    holiday: "holidays",
    DECT: "dect",
    "direct debit": "mandate",
    SEPA: "mandate",
    mandate: "mandate",
    "collection file": "collect",
    whisper: "whisper",
    wisper: "whisper",
    holliday: "holidays",
    pagign: "paging",
    confer: "conference",
    "how do I forward calls to my mobile after hours?": "forward",
  },
  de: {
    Sammelanschluss: "ringGroup",
    "hunt group": "ringGroup",
    Durchsage: "paging",
    Lastschrift: "mandate",
    Feiertage: "holidays",
    Feiertagskalender: "holidays",
    einflustern: "whisper",
    "Wie leite ich Anrufe auf mein Handy um?": "forward",
  },
  fr: {
    "groupement de postes": "ringGroup",
    "jours feries": "holidays",
    chuchotement: "whisper",
    "téléphone sans fil": "dect",
    "Comment renvoyer mes appels vers mon portable ?": "forward",
  },
  es: {
    "grupo de salto": "ringGroup",
    megafonia: "paging",
    festivos: "holidays",
    susurro: "whisper",
    "¿Cómo desvío las llamadas a mi celular?": "forward",
  },
};

for (const [language, expected] of Object.entries(FIRST)) {
  test(`in ${language}, usual names find their task first`, () => {
    const index = indexOf(language);
    const found = Object.keys(expected).map((text) => [text, idsFor(index, text)[0]]);
    assert.deepEqual(Object.fromEntries(found), expected);
  });

  test(`in ${language}, each title finds its task`, () => {
    const index = indexOf(language);
    const isFound = ([id, text]) => idsFor(index, text.split("\n")[0]).slice(0, 3).includes(id);
    const lost = Object.entries(vocabularyOf(language).tasks).filter((task) => !isFound(task));
    assert.deepEqual(lost, []);
  });
}

test("a name, a number or a question without a subject finds no task", () => {
  const index = indexOf("en");
  const found = ["", "?", "Smith", "230", "+44 20 7946 0100", "how do I"].flatMap((text) => idsFor(index, text));
  assert.deepEqual(found, []);
});
