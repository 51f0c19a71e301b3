// Tests of something that Windows or Wine lacks. They are skipped there, with the reason.

export const IS_WINDOWS: boolean = Deno.build.os === "windows";

const REASONS = {
  closeAtKill: "Wine sometimes keeps the socket of a killed process open",
  links: "Wine has no symbolic links, and Windows only with a privilege",
  modes: "Windows has no file modes",
  partialWrites: "a socket of Windows takes a write of any size at once",
  unlink: "an open file keeps its name under Wine, and on some file systems of Windows",
};

/** Declares what a test needs of POSIX: `unlessWindows("links").test(name, fn)`. */
export function unlessWindows(feature: keyof typeof REASONS) {
  const note = IS_WINDOWS ? ` (skipped: ${REASONS[feature]})` : "";
  type Body = (t: Deno.TestContext) => void | Promise<void>;
  return {
    test: (name: string, fn: Body) => Deno.test({ name: name + note, ignore: IS_WINDOWS, fn }),
    /** Runs the only part of a test that needs it. */
    step: (parent: Deno.TestContext, name: string, fn: Body) =>
      parent.step({ name: name + note, ignore: IS_WINDOWS, fn }),
  };
}
