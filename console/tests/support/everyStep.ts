// A call flow with every kind of step, and each form in which an apply file can write its settings.

import type { Schemas } from "../fixtures";

export const EVERY_STEP: Record<string, Schemas["Step"]> = {
  hours: {
    schedule: {
      open: ["Mon-Fri 09:00-17:30", "Sat-Sun 20:00-02:00", "Wed 00:00-24:00"],
      holidays: ["02-29", "2027-03-26"],
      holiday_lists: ["england"],
    },
    then: { open: "night", closed: "box", holiday: "notice" },
  },
  night: { night_mode: { name: "main" }, then: { inactive: "who" } },
  who: { caller: { groups: { staff: ["1*"], vip: ["+33*", "anonymous"] } }, then: { staff: "toggle", other: "menu" } },
  toggle: { set: { night_mode: "main" } },
  menu: {
    menu: { prompt: "welcome", digits: 3, timeout: "1500ms" },
    then: {
      "1": "team",
      "2": "pin",
      "3": "skilled",
      "4": "board",
      "5": "names",
      "89": "dnd",
      "*": "menu",
      "#": "fax",
      invalid: "bye",
    },
  },
  notice: { play: { prompt: "not-available" }, then: { done: "box" } },
  team: { dial: { to: ["102", "101"], in_turn: true, ignore_forwarding: true }, then: { no_answer: "staggered" } },
  staggered: { dial: { to: ["101", "102"], delay: "5s", ring: "2m" }, then: { busy: "mobile", no_answer: "away" } },
  mobile: { follow: { to: ["101", "+442079460000"] }, then: { no_answer: "box" } },
  away: { transfer: { to: "*97" }, then: { no_answer: "agent" } },
  pin: { collect: { prompt: "enter-pin", as: "pin", least: 4, most: 8 }, then: { done: "ask" } },
  ask: {
    http: { url: "https://school.example/result?a=1", sends: ["pin"], returns: ["mark"] },
    then: { passed: "read", constructor: "constructor", failed: "bye" },
  },
  read: { say: { text: "the-answer-is {mark:number} {pin}" }, then: { done: "menu" } },
  constructor: { hold: {} },
  skilled: { queue: { name: "support", skill: "german", level: 3 }, then: { timeout: "anybody", "9": "box" } },
  anybody: { queue: "support" },
  board: { room: "board", then: { locked: "monitor" } },
  monitor: { supervise: "101" },
  fax: { fax: { of: "101", g711_only: true } },
  box: { voicemail: { of: "101", longest: "90s" }, then: { done: "bye" } },
  dnd: { set: "do_not_disturb", then: { done: "forward" } },
  forward: { set: { forward: { when: "no_answer", to: "" } }, then: { done: "wake" } },
  wake: { set: { wake_up: "07:30" }, then: { done: "block" } },
  block: { set: { refuse: "+447700900123" }, then: { done: "speed" } },
  speed: { set: { speed_dial: { key: "1", to: "102" } } },
  names: { directory: { tries: 2 }, then: { operator: "team" } },
  unused: { mailbox: {} },
  agent: { stream: { url: "wss://bot.example/ws", format: "pcm16", parameters: { lang: "en" } } },
  bye: { hangup: {} },
};
