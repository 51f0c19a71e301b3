// Tests of something that Windows or Wine lacks. They are skipped there, with the reason.

import { TestOptions } from "./test_options.ts";

export const IS_WINDOWS: boolean = Deno.build.os === "windows";

const REASONS = {
  closeAtKill: "Wine sometimes keeps the socket of a killed process open",
  links: "Wine has no symbolic links, and Windows only with a privilege",
  modes: "Windows has no file modes",
  partialWrites: "a socket of Windows takes a write of any size at once",
  unlink: "an open file keeps its name under Wine, and on some file systems of Windows",
};

/** Returns the options of a test that needs POSIX: `Deno.test(name, unlessWindows("links"), fn)`. */
export function unlessWindows(feature: keyof typeof REASONS): TestOptions {
  return new TestOptions(IS_WINDOWS ? REASONS[feature] : null);
}
