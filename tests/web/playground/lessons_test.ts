// The pace of the lessons: the text and the picture agree, and nothing appears before its step.

import { assert, assertEquals, assertMatch, assertThrows } from "@std/assert";
import { ALL_PARTS } from "../../../web/playground/parts.ts";
import { type PlaygroundSession, simulateLinkedRun } from "../../../web/playground/play/link.ts";
import { progressOf, visiblePartsOf } from "../../../web/playground/play/progress.ts";
import type { NodeView } from "../../../web/playground/record/frame.ts";
import { BASICS_LESSON } from "../../../web/playground/scenarios/basics.ts";
import { LESSONS } from "../../../web/playground/scenarios/lessons.ts";
import {
  activeRequest,
  messageCaption,
  nodeCaptions,
  requestCaptions,
} from "../../../web/playground/view/captions.ts";
import { assertAgrees, assertExplained, type Picture, PLAIN_LESSONS, textsOf } from "./claims.ts";

function pictureOf(session: PlaygroundSession): Picture {
  const { frame } = session.player;
  const request = activeRequest(frame, progressOf(session).start);
  return {
    nodes: frame.nodes.map((node) => ({
      id: node.id,
      ...nodeCaptions(node, visiblePartsOf(session)),
    })),
    client: request ? Object.values(requestCaptions(request)).join(" ").trim() : "",
  };
}

for (const name of PLAIN_LESSONS) {
  Deno.test(`the text of each step of the lesson ${name} matches the diagram at the end of the step`, async () => {
    const session = await simulateLinkedRun(`#lesson=${name}`);
    const ends = [0, ...session.player.recording.stepEnds];
    for (const [at, text] of textsOf(LESSONS.get(name)!).entries()) {
      session.player.seek(ends[at]!);
      const picture = pictureOf(session);
      assertAgrees(text, picture);
      assertEquals(/client (gets|waits)/.test(text), picture.client !== "", text);
    }
  });

  Deno.test(`the text of each step of the lesson ${name} matches the diagram at every event during the step`, async () => {
    const session = await simulateLinkedRun(`#lesson=${name}`);
    for (let index = 1; index <= session.player.recording.stepEnds.at(-1)!; index++) {
      session.player.seek(index);
      assertAgrees(session.story.steps[progressOf(session).at]!.text, pictureOf(session));
    }
  });
}

Deno.test("assertAgrees throws for lesson text that contradicts the diagram or cannot be checked", async () => {
  const picture = pictureOf(await simulateLinkedRun("#lesson=basics"));
  for (const text of ["n1 has x=2.", "n1 is down.", "The client waits.", "n1 stores x=1."]) {
    assertThrows(() => assertAgrees(text, picture));
  }
});

Deno.test("the first lesson's diagram never shows a word that its text has not introduced", async () => {
  const session = await simulateLinkedRun("#lesson=basics");
  const { player } = session;
  for (let index = 0; index <= player.recording.stepEnds.at(-1)!; index++) {
    player.seek(index);
    const { nodes, client } = pictureOf(session);
    const labels = player.frame.flights.map(({ message }) =>
      messageCaption(message, visiblePartsOf(session))
    );
    const shown = [client, ...nodes.flatMap(Object.values), ...labels].join(" ");
    const { at, doneCount } = progressOf(session);
    const texts = [
      ...textsOf(BASICS_LESSON).slice(0, doneCount + 1),
      BASICS_LESSON.steps[at]?.text ?? "",
    ];
    assertExplained(shown, texts);
    assert(!shown.includes("?") || texts.join().includes("question mark"), shown);
  }
});

Deno.test("the first lesson introduces its concepts in order, and avoids terms from later lessons", () => {
  const firstUse = (word: RegExp) => textsOf(BASICS_LESSON).findIndex((text) => word.test(text));
  const uses = [/second machine/, /majority/, /leader/, /election/, /Raft/].map(firstUse);
  assertEquals(uses, [3, 7, 8, 10, 12]);
  assertEquals(firstUse(/\b(log|entry|term|commit|index|heartbeat|cluster|quorum|candidate)/), -1);
});

Deno.test("diagram elements appear when their lesson step starts playing, and disappear on rewind", async () => {
  const session = await simulateLinkedRun("#lesson=log");
  assertEquals(visiblePartsOf(session).has("log"), false);
  session.player.play();
  assertEquals(visiblePartsOf(session).has("log"), true);
  session.player.seek(0);
  assertEquals(visiblePartsOf(session).has("log"), false);
});

Deno.test("the sandbox, a bug demo and a lesson with user actions show all diagram elements", async () => {
  for (const link of ["", "#bug=early-ack&fixed", "#lesson=basics&do=0+0+kill+n1"]) {
    assertEquals(visiblePartsOf(await simulateLinkedRun(link)), ALL_PARTS);
  }
});

Deno.test("the split-brain lesson acknowledges x=2 only in its last step, as a new entry after x=3", async () => {
  const { story, player: { recording: { frames, stepEnds } } } = await simulateLinkedRun(
    "#lesson=split-brain",
  );
  const [split, healed, end] = stepEnds.slice(-3).map((index) => frames[index]!);
  const outcomes = [split!, healed!, end!].map(({ requests }) =>
    requests.slice(1).map(({ value, outcome }) => `x=${value} ${outcome}`).join(", ")
  );
  assertEquals(outcomes, ["x=2 waiting, x=3 ok", "x=2 waiting, x=3 ok", "x=2 ok, x=3 ok"]);
  assertMatch(story.steps.at(-3)!.question!.text, /while the network is split/);
  const writesOf = ({ entries }: NodeView) =>
    entries.filter(({ kind }) => kind === "command").map(({ label }) => label).join(" ");
  assertEquals(writesOf(healed!.nodes[0]!), "x=1 x=3");
  assertEquals(new Set(end!.nodes.map(writesOf)), new Set(["x=1 x=3 x=2"]));
});
