// The setting that holds the root token itself, rather than the path of its file.

import type { Setting } from "./config_sources.ts";

/** The root token, limited to characters that fit in an HTTP header. */
export const ROOT_TOKEN_SETTING: Setting<string> = {
  name: "root-token",
  meaning: "token with all rights; enables authentication",
  placeholder: "TOKEN",
  expected: "16 to 255 ASCII characters without spaces",
  isSecret: true,
  parse: (text) => /^[!-~]{16,255}$/.test(text) ? text : null,
};
