// The playground in a real browser, served by a node and as a static folder.

import { assert, assertEquals, assertMatch, assertNotEquals, assertNotMatch } from "@std/assert";
import { KV, planOf, runSeed } from "@raftkv/sim";
import { simulateLinkedRun } from "../../../web/playground/play/link.ts";
import { readModule } from "../../../tools/page/page_module.ts";
import { serveFolder, writeFolder } from "../../../tools/page/static_folder.ts";
import { failureLines } from "../../../tools/sim/text.ts";
import { assertAccessible } from "../../process/accessibility.ts";
import { BrowserPage } from "../../process/browser_page.ts";
import { Cluster } from "../../support/harness/processes/cluster.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { needs } from "../../support/needs.ts";
import { LESSON_STEPS } from "./lesson_steps.ts";

/** Each step continues where the one before it ends. */
const STEPS: Readonly<Record<string, (page: BrowserPage) => Promise<void>>> = {
  "the dashboard's what-if link simulates a node failure on a model of the live cluster": async (
    page,
  ) => {
    await page.click("How this cluster works");
    await page.click("What if n2 stops?");
    await page.select("Speed", "16");
    await page.shows("#guide", /What if n2 stops\?.*No acknowledged write is lost/s);
    await page.shows("#logs", /n1.*n2\s+down.*n3/s);
  },

  "after the user kills the leader, the page explains why no write was lost": async (page) => {
    await page.goto(await page.evaluate("location.origin"));
    await page.click("Playground");
    await page.shows("nav [aria-current=true]", /Lessons/);
    await page.goto(`${await page.evaluate("location.href")}#`);
    await page.shows("#headline", /^n1 leads term 1\. The cluster can lose 2 more nodes/);
    await page.select("Speed", "16");
    await page.click("Write");
    await page.shows("#requests", /x=2 at n1: acknowledged/);
    await page.click("Kill the leader");
    const [, leader] = await page.shows("#headline", /^(n[2-5]) leads term \d+\. .* 1 more node/);
    await page.click("Pause");
    await page.shows("#events", new RegExp(`${leader} leads term \\d+ with the votes of`));
    await page.shows(
      "#verdict",
      /^No acknowledged write is lost\.\s+x=2 was on .* majority.* So n\d has it/,
    );
  },

  "the left arrow key steps back, and an action there starts a second timeline branch": async (
    page,
  ) => {
    const [, index] = await page.shows("#position", /event (\d+)/);
    await page.press("ArrowLeft");
    await page.shows("#position", new RegExp(`event ${Number(index) - 1} `));
    await page.click("n2");
    await page.click("To n3: cut");
    await page.shows("#timeline", /Future 1.*Future 2.*n2 to n3 is cut/s);
    await assertAccessible(page);
  },

  "the page's URL replays to the same state digest, in the browser and in Deno": async (page) => {
    const [, digest] = await page.shows("#position", /digest (\S+)/);
    await page.waitFor(`location.hash.endsWith("${digest}")`);
    const link = await page.evaluate<string>("location.href");
    assertEquals((await simulateLinkedRun(new URL(link).hash)).player.frame.digest, digest);
    await page.emulate({ width: 390, colorScheme: "dark", isMotionReduced: true });
    await page.goto(link.replace("/playground#", "/playground/#"));
    await page.shows("#position", new RegExp(`digest ${digest}`));
  },

  "Space pauses after a click on a button, and presses a button that Tab has focused": async (
    page,
  ) => {
    await follow(page, "#nodes=5");
    await page.shows("#position", /event 0 /);
    for (const name of ["Play", "Kill the leader"]) await page.click(name);
    await page.press("Space");
    assert(await page.offers("Play"));
    for (const key of ["Tab", "Space"]) await page.press(key);
    await page.shows("#events", /n1 restarts/);
  },

  "a disk that is low on space is named so": async (page) => {
    await page.click("n2");
    await page.click("Disk: low");
    await page.shows("#events", /n2 is low on space: .* refuses writes if it must lead/);
    await page.shows("#cluster", /low on space/);
  },

  "nothing autoplays under prefers-reduced-motion": async (page) => {
    await follow(page, "#nodes=3");
    await page.shows("#position", /event 0 /);
    assert(await page.offers("Play"));
  },

  "the sandbox does not fetch rules.json": async (page) => {
    const asked = `performance.getEntriesByType("resource").map((it) => it.name).join()`;
    assertMatch(await page.evaluate<string>(asked), /main\.js/);
    assertNotMatch(await page.evaluate<string>(asked), /rules\.json/);
  },

  ...LESSON_STEPS,

  "disabling a Raft rule loses a write, and re-enabling it keeps the write": async (page) => {
    await page.emulate({ width: 768, isMotionReduced: true });
    await page.click("Take a rule out");
    await page.click("Sync before you acknowledge");
    await page.click("Start");
    await page.shows("#guide", /outbox\.ts.*return true;.*Lost write: x=2.*I19 durable/s);
    await assertAccessible(page);
    await page.click("Put the rule back");
    await page.click("Start");
    await page.shows("#verdict", /^No acknowledged write is lost/);
  },

  "the verdict of a refused vote is a sentence": async (page) => {
    await follow(page, "#bug=long-log");
    await page.click("Start");
    await page.shows("#verdict", /free to vote must accept a candidate whose log is/);
  },

  "the diff of a bug keeps the lines and the indentation of the source": async (page) => {
    await follow(page, "#bug=unconfirmed-read");
    await page.shows("#guide figure", /quorumValue\(\n {2}state\.configuration,\n/);
  },

  "a link printed by the simulator replays to the same digest, also with the production storage":
    async (
      page,
    ) => {
      const limits = { stormMsMax: 8_000, without: ["coup"] };
      let onFiles = 1;
      const savesFiles = (seed: number) =>
        planOf(seed).segmentBytesMax && planOf(seed).snapshotLogBytesMin < 1_000;
      while (!savesFiles(onFiles) || planOf(onFiles).size !== 3) onFiles++;
      for (const seed of [2, 5, 12, onFiles]) {
        const report = await runSeed(seed, { workload: KV, ...limits });
        const lines = failureLines("replicas", {
          report: { ...report, violation: { invariant: "", evidence: "" } },
          limits,
        });
        await follow(page, /#\S+$/.exec(lines.at(-1)!)![0]);
        await page.shows("#position", new RegExp(`digest ${report.digest}`));
      }
    },

  "a failing seed opens at the event that violates the invariant": async (page) => {
    await follow(page, "#seed=18&bug=early-ack");
    await page.shows("#guide", /Seed 18 fails.*I19/s);
    await page.click("One event back");
    await page.shows("#verdict", /^Every invariant holds/);
  },

  "the log view abbreviates the long id of a joined node": async (page) => {
    const nodes = [{ id: "n-0123456789abcdef", role: "leader", voter: true, up: true }];
    await follow(page, `#from=${JSON.stringify({ nodes })}`);
    assertEquals((await page.shows("#logs", /\S+cdef/))[0], "…9abcdef");
  },

  "the stop of a single node shows no write, since none was tried": async (page) => {
    const nodes = [{ id: "n1", role: "leader", voter: true, up: true }];
    await follow(page, `#stop=n1&from=${JSON.stringify({ nodes })}`);
    await page.click("Start");
    await page.shows("#step", /No node is left to take a write/);
    await page.shows("#logs", /n1\s+down/);
    assertNotMatch(await page.textOf("#step"), /acknowledged/);
  },

  "the address follows a run, and Space pauses it after a click on Speed": async (page) => {
    await follow(page, "#nodes=5");
    await page.click("Play");
    await page.waitFor(`/at=\\d+/.test(location.hash)`);
    await page.waitFor(`location.hash !== ${JSON.stringify(await page.evaluate("location.hash"))}`);
    await page.click("Speed");
    for (const key of ["Escape", "Space"]) await page.press(key);
    await page.waitFor(`document.querySelector("[aria-label=Play]")`);
  },

  "at 1280 by 800 pixels, all controls of a node among five are in the window": async (page) => {
    await page.emulate({ width: 1280, height: 800 });
    await page.click("n2");
    await page.waitFor(`document.querySelectorAll("#inspector .choice").length > 5`);
    const hidden = `[...document.querySelectorAll("#inspector .choice button")].filter((button) => {
      const { left, bottom } = button.getBoundingClientRect();
      return document.elementFromPoint(left + 8, bottom - 4) !== button || button.scrollWidth > button.clientWidth;
    }).map((button) => button.ariaLabel)`;
    assertEquals(await page.evaluate(hidden), []);
    await page.emulate({ width: 1440 });
  },

  "HTML in an invalid link is displayed as text": async (page) => {
    await follow(page, "#lesson=<img src=x>");
    await page.shows("main", /Cannot open this link\s+There is no lesson "<img src=x>"/);
  },

  "the header leads back to the dashboard": async (page) => {
    await page.click("Dashboard");
    await page.shows("#summary", /n\d leads/);
  },

  "the playground works from a static folder and requests nothing from other servers": async (
    page,
  ) => {
    using folder = new TemporaryDirectory();
    await writeFolder(`${folder.path}/raft`, await readModule("playground"));
    await using server = serveFolder(folder.path, 0);
    const url = `http://127.0.0.1:${server.addr.port}/raft/`;
    await page.goto(`${url}#bug=double-vote`);
    await page.shows("#guide", /election\.ts/);
    assertEquals(await page.offers("Dashboard"), false);
    const asked = await page.evaluate<string[]>(
      `performance.getEntriesByType("resource").map((it) => it.name)`,
    );
    assertNotEquals(asked, []);
    assertEquals(asked.filter((name) => !name.startsWith(url) || name.endsWith("seed.js")), []);
  },
};

Deno.test(
  "[system] the playground's sandbox, lessons and replay links work in a real browser",
  needs("chromium"),
  async (test) => {
    await using cluster = await Cluster.start();
    await using page = await BrowserPage.open("about:blank");
    await page.emulate({ width: 1440 });
    await page.goto(cluster.nodes[0]!.url);
    for (const [name, step] of Object.entries(STEPS)) {
      if (!await test.step(name, () => step(page))) break;
    }
    assertEquals(page.errors, []);
  },
);

async function follow(page: BrowserPage, fragment: string): Promise<void> {
  await page.evaluate(`location.hash = ${JSON.stringify(fragment)}`);
}
