// The first step of docs/deployment.md, which a scenario cannot take: it may need the registry.

import { cpSync } from "node:fs";
import { dirname } from "node:path";
import { LAST_RELEASE, unpackRelease } from "../compat/release.ts";
import { CHECKOUT, readBlocks } from "../support/harness/checkout.ts";
import { blocksOf } from "../support/harness/code_blocks.ts";
import { copyContext } from "./image.ts";
import { shell } from "./namespaces.ts";

const GUIDE = "docs/deployment.md";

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
  return await bundleIn(checkout, readBlocks(GUIDE));
}

/** The same for the last release and its guide. Its operator's directory is that of the checkout. */
export async function prepareLastRelease(directory: string): Promise<Installation> {
  const checkout = `${directory}/release`;
  unpackRelease(LAST_RELEASE, checkout);
  const guide = new Map([[GUIDE, Deno.readTextFileSync(`${checkout}/${GUIDE}`)]]);
  return await bundleIn(checkout, blocksOf(guide).map(({ text }) => text));
}

async function bundleIn(checkout: string, [bundle, ...blocks]: string[]): Promise<Installation> {
  await shell(`PATH="${dirname(Deno.execPath())}:$PATH"\n${bundle}`, checkout);
  return { checkout, blocks };
}
