// Makes `ws` see the environment variable `WS_NO_BUFFER_UTIL`, which keeps it from searching for
// its addon. Only `ws_package.ts` imports this.
//
// It replaces `process.env` instead of setting the variable. All Workers share the real environment, so one
// could remove the variable while another loads `ws`, and with `--ignore-env` nobody can set it.

import process from "node:process";

const { env } = process;
process.env = Object.create(env, { WS_NO_BUFFER_UTIL: { value: "1" } });

/** Restores the real `process.env`, after `ws` has loaded. */
export function restoreEnvironment(): void {
  process.env = env;
}
