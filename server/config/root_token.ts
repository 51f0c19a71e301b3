// The root token as a value.

import type { Setting } from "./config_sources.ts";

/** A token that a header can carry. A program may give it directly; `raftkv serve` reads a file. */
export const ROOT_TOKEN: Setting<string> = {
  name: "root-token",
  meaning: "token with all rights; enables authentication",
  expected: "16 to 255 ASCII characters without spaces",
  isSecret: true,
  parse: (text) => /^[!-~]{16,255}$/.test(text) ? text : null,
};
