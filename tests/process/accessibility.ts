// Checks of a page with axe-core.

import { assertEquals } from "@std/assert";
import { requireLargePackage } from "../support/harness/large_package.ts";
import type { BrowserPage } from "./browser_page.ts";

interface Violation {
  readonly id: string;
  readonly nodes: readonly { readonly html: string; readonly failureSummary: string }[];
}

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
  const overflow = "document.documentElement.scrollWidth - document.documentElement.clientWidth";
  assertEquals(await page.evaluate(overflow), 0, "The page is wider than the screen");
}
