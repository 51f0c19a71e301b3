// The first step of docs/deployment.md, which a scenario cannot take: it may need the registry.

import { cpSync } from "node:fs";
import { dirname } from "node:path";
import { CHECKOUT, readBlocks } from "../support/harness/checkout.ts";
import { copyContext } from "./image.ts";
import { shell } from "./namespaces.ts";

/** The input of a scenario that follows the guide. */
export interface Installation {
  /** A copy of the checkout with the bundle, in a directory of its own. */
  readonly checkout: string;
  /** The blocks after the one that makes the bundle. */
  readonly blocks: string[];
}

/** Copies the checkout into a directory, and makes the bundle there. */
export async function prepareInstallation(directory: string): Promise<Installation> {
  const checkout = `${directory}/raftkv`;
  copyContext(CHECKOUT, checkout);
  cpSync(`${CHECKOUT}deploy`, `${checkout}/deploy`, { recursive: true });
  const [bundle, ...blocks] = readBlocks("docs/deployment.md");
  await shell(`PATH="${dirname(Deno.execPath())}:$PATH"\n${bundle}`, checkout);
  return { checkout, blocks };
}
