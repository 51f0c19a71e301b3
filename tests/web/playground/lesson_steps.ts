// The lessons in a browser: what is on the page at each step.

import { assert, assertEquals, assertLessOrEqual, assertStringIncludes } from "@std/assert";
import type { Step } from "../../../web/playground/run/scenario.ts";
import { BASICS_LESSON } from "../../../web/playground/scenarios/basics.ts";
import { LESSONS } from "../../../web/playground/scenarios/lessons.ts";
import { assertAccessible } from "../../process/accessibility.ts";
import type { BrowserPage } from "../../process/browser_page.ts";
import { assertAgrees, assertExplained, type Picture, textsOf } from "./claims.ts";

/** The words of the header and the buttons, none of which is about Raft. */
const NAVIGATION = `RaftKV playground Sandbox Lessons Dashboard Motion
  Start Next Back Step of Your guess Right Yes No One Two All three`;

const OFFER = "Or change x yourself, and make nodes fail. Show all controls";

/** The panels beside the guide and the picture at the start of each later lesson, and at its end. */
const PANELS: Readonly<Record<string, readonly [start: string, end: string]>> = {
  log: ["", "logs"],
  election: ["", "logs"],
  write: ["logs", "logs"],
  "split-brain": ["logs", "logs"],
  "figure-8": ["logs", "logs time"],
  snapshot: ["logs", "logs"],
  members: ["logs", "logs"],
  "stale-read": ["", ""],
};

const READ_PICTURE = `({
  nodes: [...document.querySelectorAll("#ring .node")].map((node) => Object.fromEntries(
    ["id", "value", "role"].map((name) => [name, node.querySelector("." + name)?.textContent ?? ""]),
  )),
  client: ["#client .arrow", "#client .state"]
    .map((selector) => document.querySelector(selector)?.textContent ?? "").join(" ").trim(),
})`;

/** The words for the eye and for screen readers, apart from the names of the regions. */
const READ_WORDS = `[...document.querySelectorAll("#app *")].flatMap((element) => [
  element.matches("section, svg") ? "" : element.ariaLabel,
  element.title,
  ...[...element.childNodes].map((child) => child.nodeValue),
]).join(" ")`;

const FOCUSED_TEXT = "document.activeElement.textContent";

const COUNT_CONTROLS =
  `document.querySelectorAll("a, button, input, select, [role=button], [tabindex='0']").length`;

/** Each step continues where the one before it ends. They begin in the sandbox, without motion. */
export const LESSON_STEPS: Readonly<Record<string, (page: BrowserPage) => Promise<void>>> = {
  "the first lesson begins with one client, one node, one value and one button": async (page) => {
    await page.click("New to Raft? Take the first lesson");
    await page.shows("#guide h2", /Why three machines/);
    assertEquals(await page.evaluate(READ_PICTURE), {
      nodes: [{ id: "n1", value: "x=1", role: "" }],
      client: "",
    });
    await page.shows("#cluster", /^client\s+n1\s+x=1\s*$/);
    // The header has three ways out, and the switch for motion.
    assertEquals(await page.evaluate(COUNT_CONTROLS), 5);
  },

  "each step of the first lesson matches the diagram, shows few controls and no unexplained word":
    async (page) => {
      const texts = textsOf(BASICS_LESSON);
      for (const [at, text] of texts.entries()) {
        const next = BASICS_LESSON.steps[at];
        assertAgrees(text, await page.evaluate<Picture>(READ_PICTURE));
        assertExplained(await page.evaluate<string>(READ_WORDS), [
          NAVIGATION,
          BASICS_LESSON.title,
          next ? next.question?.text ?? "" : OFFER,
          ...texts.slice(0, at + 1),
        ]);
        assertLessOrEqual(await page.evaluate<number>(COUNT_CONTROLS), 8);
        assertEquals(await panelsOf(page), "");
        if ([0, 2, 5, 12].includes(at)) await assertAccessible(page);
        if (next) await play(page, next, at);
      }
    },

  "the reader can show all controls, hide them again and go back a step": async (page) => {
    await page.click("Show all controls");
    await page.shows("#position", /digest/);
    assertEquals(await panelsOf(page), "events logs inspector time");
    assert(await page.offers("Help"));
    await page.click("Show fewer controls");
    await page.click("Back");
    await page.shows("#guide", /n2 is the leader.*Step 11 of 12/s);
    assertEquals(await panelsOf(page), "");
  },

  "the menu restarts a lesson even before the address bar shows the latest step": async (page) => {
    await page.click("Lessons");
    await page.click(BASICS_LESSON.title);
    await page.shows("#step", /^The circle is a node/);
    // First with motion, while the first step has only just begun to play, and then without.
    for (let round = 0; round < 2; round++) {
      await page.click("Motion");
      // All in one task, so that the timer that updates the address bar cannot fire in between.
      const afterStart = await page.evaluate<string>(`(async () => {
        document.querySelector("#guide .primary").click();
        await null;
        const text = document.querySelector("#step").textContent;
        [...document.querySelectorAll("button")].find((each) => each.textContent === "Lessons").click();
        await null;
        document.querySelector("dialog a").click();
        return text;
      })()`);
      assertStringIncludes(afterStart, BASICS_LESSON.steps[0]!.text);
      await page.shows("#step", /^The circle is a node/);
    }
  },

  "a lesson step plays with animation, and the lesson can be completed by keyboard alone": async (
    page,
  ) => {
    await page.click("Lessons");
    await page.click(BASICS_LESSON.title);
    await page.shows("#step", /^The circle is a node/);
    await page.click("Motion");
    const whilePlaying = await page.evaluate<string>(`(async () => {
      document.querySelector("#guide .primary").click();
      await null;
      return document.querySelector("#step").textContent.trim();
    })()`);
    assertEquals(whilePlaying, BASICS_LESSON.steps[0]!.text);
    await page.shows("#step", /n1 has x=2/);
    await page.shows("#cluster", /x=2 done/);
    await page.click("Motion");
    await page.evaluate(`document.querySelector("#guide .primary").focus()`);
    for (let number = 2; number <= BASICS_LESSON.steps.length; number++) {
      if (BASICS_LESSON.steps[number - 1]!.question) {
        assert(await page.evaluate(`document.activeElement.matches(".question")`));
        await page.press("Tab");
      } else assertEquals(await page.evaluate(FOCUSED_TEXT), "Next");
      await page.press("Enter");
      await page.shows("#guide", new RegExp(`Step ${number} of`));
    }
    await page.shows("#step", /called Raft/);
    assertEquals(await page.evaluate(FOCUSED_TEXT), "Next lesson");
  },

  "each later lesson plays from end to end, with only the panels that it needs": async (page) => {
    for (const [name, { title, steps }] of [...LESSONS].slice(1)) {
      await page.click("Next lesson");
      await page.shows("#guide h2", new RegExp(title));
      const start = await panelsOf(page);
      for (const [at, step] of steps.entries()) {
        if (step.question && ["log", "figure-8"].includes(name)) await assertAccessible(page);
        await play(page, step, at);
        // Two questions in a row may have the same choices, but must not share the focused button.
        if (steps[at + 1]?.question) {
          assert(await page.evaluate(`document.activeElement.matches(".question")`), name);
        }
      }
      assertEquals([name, start, await panelsOf(page)], [name, ...PANELS[name]!]);
    }
  },

  "a lesson step links to its Raft rule and code, and a user action takes over the lesson": async (
    page,
  ) => {
    await page.click("Rule E-7 and its code");
    await page.shows("dialog", /A later term.*term_check\.ts:\d+\s+function onLaterTermMessage/s);
    await assertAccessible(page);
    await page.press("Escape");
    await page.click("Show all controls");
    await page.click("Write");
    await page.shows("#guide", /You have taken over/);
  },

  "the arrow keys move between steps, and stop at a question": async (page) => {
    await page.click("Lessons");
    await page.click("The log");
    await page.waitFor(`${FOCUSED_TEXT} === "Start"`);
    for (const key of ["ArrowRight", "ArrowRight", "ArrowRight"]) await page.press(key);
    await page.shows("#guide", /Your guess.*Step 1 of/s);
    assertEquals(await page.evaluate(FOCUSED_TEXT), "Yes");
    await page.press("Space");
    await page.shows("#step", /an empty log\?\s+Not quite\. The answer: No\./);
    await page.press("ArrowLeft");
    await page.shows("#guide", /Step 1 of/);
  },

  "the lesson on the log marks only the uncommitted entry, also while nodes are down": async (
    page,
  ) => {
    for (const name of ["No", "No"]) await page.click(name);
    await page.shows(
      "#logs",
      /n1\s+down\s+x=1\s+x=2\s+n2\s+x=1\s+x=2\s+x=3\?\s+n3\s+down\s+x=1\s+x=2\s*$/,
    );
    const countPending = `document.querySelectorAll("#logs .pending").length`;
    assertEquals(await page.evaluate(countPending), 1);
    await assertAccessible(page);
    await page.press("Space");
    await page.shows("#guide", /Step 4 of/);
    assertEquals(await page.evaluate(countPending), 0);
  },

  "in Figure 8, no key or button plays past a question, and Back is not where Next was": async (
    page,
  ) => {
    await page.emulate({ width: 1440, isMotionReduced: true });
    await page.click("Lessons");
    await page.click("Figure 8");
    const { steps } = LESSONS.get("figure-8")!;
    const asked = steps.findIndex(({ question }) => question);
    for (const [at, step] of steps.slice(0, asked - 1).entries()) await play(page, step, at);
    const next = await boxOf(page, "#guide .primary");
    await play(page, steps[asked - 1]!, asked - 1);
    assertLessOrEqual(next.right, (await boxOf(page, ".steps > .buttons button")).left);
    const position = await page.textOf("#position");
    for (
      const key of ["ArrowLeft", "Shift+ArrowRight", "ArrowRight", "Shift+ArrowRight", "Space"]
    ) {
      await page.press(key);
    }
    for (const name of ["One event forward", "Play"]) await page.click(name);
    assertEquals(await page.textOf("#position"), position);
    assert(await page.evaluate(`document.activeElement.matches(".question")`));
  },

  "on a short phone, each step of the split brain shows the diagram beside its text": async (
    page,
  ) => {
    await page.emulate({ width: 360, height: 640, isMotionReduced: true });
    await page.goto(
      `${(await page.evaluate<string>("location.href")).split("#")[0]}#lesson=split-brain`,
    );
    for (const [at, step] of LESSONS.get("split-brain")!.steps.entries()) {
      await play(page, step, at);
      assertLessOrEqual(0, (await boxOf(page, "#ring")).top, `step ${at}`);
    }
    await page.evaluate(`location.hash = "nodes=3"`);
  },

  "on a phone, each step shows its buttons, its text and the logs, and labels can be read": async (
    page,
  ) => {
    const height = 720;
    await page.emulate({ width: 390, height, isMotionReduced: true });
    for (const name of ["split-brain", "figure-8"]) {
      const { title, steps } = LESSONS.get(name)!;
      await page.evaluate(`location.hash = "lesson=${name}"`);
      await page.shows("#guide h2", new RegExp(title));
      for (const [at, step] of steps.entries()) {
        const [diagram, logs, buttons] = await Promise.all(
          ["#cluster", "#logs", ".question, .steps .primary"].map((selector) =>
            boxOf(page, selector)
          ),
        );
        assertLessOrEqual(Math.max(0, diagram!.bottom), logs!.top, `${name} ${at}`);
        assertLessOrEqual(buttons!.bottom, height, `${name} ${at}`);
        await play(page, step, at);
      }
      const labelPixels = await page.evaluate<number[]>(
        `[...document.querySelectorAll("#ring .node text")]
          .map((text) => parseFloat(getComputedStyle(text).fontSize) * text.getScreenCTM().a)`,
      );
      assertLessOrEqual(10, Math.min(...labelPixels));
    }
  },
};

function boxOf(page: BrowserPage, selector: string): Promise<DOMRect> {
  return page.evaluate(`document.querySelector("${selector}").getBoundingClientRect().toJSON()`);
}

async function play(page: BrowserPage, { question, text, rule }: Step, at: number): Promise<void> {
  await page.click(question?.answer ?? (at === 0 ? "Start" : "Next"));
  const link = rule ? `\\s+Rule ${rule}` : "";
  const answer = question ? `${RegExp.escape(question.text)}\\s+Right.*` : "";
  await page.shows(
    "#step",
    new RegExp(`^${answer}${RegExp.escape(text)}${link}`, "s"),
  );
}

function panelsOf(page: BrowserPage): Promise<string> {
  return page.evaluate(
    `[...document.querySelectorAll("section:not(#guide, #cluster)")].map(({ id }) => id).join(" ")`,
  );
}
