// Checks of a page with axe-core.

import { assertEquals } from "@std/assert";
import { requireLargePackage } from "../support/harness/large_package.ts";
import type { BrowserPage } from "./browser_page.ts";

interface Violation {
  readonly id: string;
  readonly nodes: readonly { readonly html: string; readonly failureSummary: string }[];
}

const SIDEWAYS_OVERFLOW =
  "document.documentElement.scrollWidth - document.documentElement.clientWidth";

/** Fails if axe-core finds a violation in the page as it is now, or if it scrolls sideways. */
export async function assertAccessible(page: BrowserPage): Promise<void> {
  if (await page.evaluate(`typeof axe === "undefined"`)) {
    await page.evaluate(`${requireLargePackage("axe-core@4.14.2").source}; 0`);
  }
  const violations = await page.evaluate<Violation[]>(
    `axe.run({ resultTypes: ["violations"], preload: false }).then((it) => it.violations)`,
  );
  const findings = violations.flatMap(({ id, nodes }) =>
    nodes.map(({ html, failureSummary }) => `${id}: ${html}: ${failureSummary}`)
  );
  assertEquals(findings, []);
  assertEquals(await page.evaluate(SIDEWAYS_OVERFLOW), 0, "The page is wider than the screen");
}

/** Lists the numbers and short words that are broken across lines, or that reach out of their cell or field. */
const UNREADABLE_TEXTS = `(() => {
  const found = [];
  const texts = document.createTreeWalker(document.querySelector("main"), NodeFilter.SHOW_TEXT);
  for (let node; node = texts.nextNode();) {
    if (node.parentElement.closest("code, pre, svg")) continue;
    const cell = node.parentElement.closest("td, th, dd, h2, li, section")?.getBoundingClientRect();
    for (const { 0: word, index } of node.data.matchAll(/\\b(?:\\d[\\d,]*\\d|[A-Za-z]{2,12})\\b/g)) {
      const range = new Range();
      range.setStart(node, index);
      range.setEnd(node, index + word.length);
      const boxes = [...range.getClientRects()].filter(({ width }) => width > 0);
      const isOutside = cell && boxes.some(({ left, right }) => left < cell.left - 1 || right > cell.right + 1);
      if (new Set(boxes.map(({ top }) => top)).size > 1 || isOutside) found.push(word);
    }
  }
  for (const { value, scrollWidth, clientWidth } of document.querySelectorAll("main [type=number]")) {
    if (scrollWidth > clientWidth) found.push(value);
  }
  return found;
})()`;

/** Fails if the page scrolls sideways, or a number or short word is broken or overlaps its neighbour. */
export async function assertReadable(page: BrowserPage, place: string): Promise<void> {
  assertEquals(await page.evaluate(UNREADABLE_TEXTS), [], place);
  assertEquals(await page.evaluate(SIDEWAYS_OVERFLOW), 0, `${place} is wider than the screen`);
}
