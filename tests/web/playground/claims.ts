// Reads the text of a step as a reader does, and compares it with the picture.

import { assert, assertEquals, assertNotMatch } from "@std/assert";
import type { Lesson } from "../../../web/playground/run/scenario.ts";

/** The words in the picture of the cluster. */
export interface Picture {
  readonly nodes: readonly { readonly id: string; readonly value: string; readonly role: string }[];
  /** The label of the client's arrow, then the state of the client; empty without a request. */
  readonly client: string;
}

/** The lessons that are written in the phrases of {@linkcode CLAIMS}. */
export const PLAIN_LESSONS: readonly string[] = ["basics", "log"];

type Check = (picture: Picture, ...groups: string[]) => boolean;

const roleOf = ({ nodes }: Picture, id: string) => nodes.find((node) => node.id === id)?.role;
const holders = ({ nodes }: Picture, value: string) =>
  nodes.filter((node) => node.value.replace("?", "") === value).map(({ id }) => id);
const idsIn = (list: string) => list.split(/, | and /);
const isAnswered = ({ client }: Picture) => client.endsWith(" done");

/** Each phrase that states a fact, and what the picture must show for it. */
const CLAIMS: readonly (readonly [RegExp, Check])[] = [
  [/only (n\d) has (x=\d)/g, (picture, id, value) => `${holders(picture, value)}` === id],
  [
    /(n\d(?:, n\d)?(?: and n\d)?) (?:has|have) (x=\d)/g,
    ({ nodes }, list, value) =>
      idsIn(list).every((id) => nodes.find((node) => node.id === id)?.value === value),
  ],
  [
    /(n\d(?: and n\d)?) (?:is down|are down|fails)/g,
    (picture, list) => idsIn(list).every((id) => roleOf(picture, id) === "down"),
  ],
  [/(n\d) is back/g, (picture, id) => (roleOf(picture, id) ?? "down") !== "down"],
  [/(n\d) is the leader/g, (picture, id) => roleOf(picture, id) === "leader"],
  [/there is no leader/g, ({ nodes }) => nodes.every(({ role }) => role !== "leader")],
  [/asks to set (x=\d)/g, ({ client }, value) => client.includes(value)],
  [/gets its answer/g, isAnswered],
  [/gets no answer/g, ({ client }) => client.endsWith("no answer")],
  [/client waits/g, ({ client }) => client.endsWith("waits")],
  [/with a question mark/g, ({ nodes }) => nodes.some(({ value }) => value.endsWith("?"))],
  [/(n\d) asks for votes/g, (picture, id) => roleOf(picture, id) === "asks for votes"],
  [/get an answer\? (Yes|No)/g, (picture, word) => isAnswered(picture) === (word === "Yes")],
  [
    /Is (x=\d) lost\? (Yes|No)/g,
    (picture, value, word) =>
      holders(picture, value).every((id) => roleOf(picture, id) === "down") === (word === "Yes"),
  ],
  [
    /must save it\? (\w+)/g,
    (picture, word) =>
      ["None", "One", "Two", "All"][holders(picture, picture.client.slice(0, 3)).length] === word,
  ],
];

/** Returns the introduction, then each step: its question, the right answer, its text and result. */
export function textsOf({ intro, steps }: Lesson): string[] {
  return [
    intro,
    ...steps.map(({ question, text, result }) =>
      `${question ? `${question.text} ${question.answer}. ` : ""}${text} ${result}`
    ),
  ];
}

/** Fails if the picture contradicts the text, or if the text names a node or value in other words. */
export function assertAgrees(text: string, picture: Picture): void {
  let rest = text;
  for (const [phrase, check] of CLAIMS) {
    rest = rest.replaceAll(phrase, (claim, ...groups) => {
      assert(check(picture, ...groups), `"${claim}" is not so in ${JSON.stringify(picture)}`);
      return "…";
    });
  }
  assertNotMatch(rest, /n\d|x=\d/, "No phrase checks this node or value");
}

/** Fails if a word is shown that none of the texts has used, in the singular or the plural. */
export function assertExplained(shown: string, texts: readonly string[]): void {
  const known = new Set(texts.flatMap(wordsOf));
  const unknown = wordsOf(shown).filter((word) => !known.has(word));
  assertEquals(unknown, [], `Unexplained words after "${texts.at(-1)}": ${unknown}`);
}

function wordsOf(text: string): string[] {
  return (text.toLowerCase().match(/[a-z][a-z-]*/g) ?? []).map((word) => word.replace(/s$/, ""));
}
