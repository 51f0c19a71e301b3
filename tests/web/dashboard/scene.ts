// A cluster of processes, and a browser with the dashboard of one of its nodes.

import { type Client, put } from "@raftkv/client";
import type { BrowserPage } from "../../process/browser_page.ts";
import type { Cluster } from "../../support/harness/processes/cluster.ts";
import type { ServedNode } from "../../support/harness/processes/served_node.ts";

/** The parts that a step of the browser test works with. */
export interface Scene {
  readonly cluster: Cluster;
  /** The node that serves the page. */
  readonly node: ServedNode;
  readonly page: BrowserPage;
  /** Follows a link within the page. */
  readonly show: (fragment: string) => Promise<unknown>;
}

/** Steps by name, in their order. */
export type Steps = Readonly<Record<string, (scene: Scene) => Promise<void>>>;

/** The parts of a test with one node in this process. */
export interface NodeScene extends Pick<Scene, "page" | "show"> {
  readonly kv: Client;
  readonly url: string;
}

/** Steps of such a test by name, in their order. */
export type NodeSteps = Readonly<Record<string, (scene: NodeScene) => Promise<void>>>;

/** Lets the page's next write reach the node, and loses its response. */
export async function loseNextResponse(page: BrowserPage): Promise<void> {
  await page.evaluate(`{
    const real = fetch;
    fetch = async (url, init) => {
      const response = await real(url, init);
      if (init.method === "GET") return response;
      fetch = real;
      throw new TypeError("lost");
    };
  }`);
}

/** The expression that holds once a dialog has made its change. */
export const CLOSED = `!document.querySelector("dialog")`;

/** The expression for the shadow root of the editor. */
export const EDITOR = `document.querySelector(".code-field section")?.shadowRoot`;

/** Presses Enter, and returns whether that has submitted a form. */
export async function submitsOnEnter(page: BrowserPage): Promise<boolean> {
  await page.evaluate(`window.isSubmitted = false; onsubmit = () => { isSubmitted = true; }; null`);
  await page.press("Enter");
  return await page.evaluate("isSubmitted");
}

/** Writes a multiple of 1,000 keys into 200 folders below `many/`. */
export async function fill({ client }: ServedNode, keys: number): Promise<void> {
  const write = (first: number) => {
    const puts = Array.from({ length: 125 }, (_, at) => first + at).map((number) =>
      put(`many/${100 + number % 200}/${number}`, number)
    );
    return client.txn().then(...puts).commit();
  };
  for (let first = 0; first < keys; first += 1_000) {
    await Promise.all(Array.from({ length: 8 }, (_, at) => write(first + 125 * at)));
  }
}

/** Returns the expression that holds while all of an element is in the window. */
export function isInWindow(selector: string): string {
  const box = `document.querySelector(${JSON.stringify(selector)})?.getBoundingClientRect()`;
  return `${box}.top >= 0 && ${box}.bottom <= innerHeight`;
}
