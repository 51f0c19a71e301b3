// The flags of Deno that decide which modules a program loads. The nodes of `raftkv cluster` get those
// of their parent. Otherwise they could resolve other versions, refuse a release on its first day, or
// change the lock file of the project in the working directory.

/** The flags whose value may be the next argument. */
const LOADING_FLAGS_WITH_VALUE: readonly string[] = [
  "-c",
  "--cert",
  "--conditions",
  "--config",
  "--import-map",
  "--lock",
  "--min-dep-age",
  "--minimum-dependency-age",
  "--node-modules-linker",
];

/** The flags that take a value only after an equals sign. */
const LOADING_SWITCHES: readonly string[] = [
  "--cached-only",
  "--frozen",
  "--frozen-lockfile",
  "--no-config",
  "--no-lock",
  "--no-npm",
  "--no-remote",
  "--node-modules-dir",
  "--vendor",
];

/**
 * Picks the flags that affect module loading from Deno's arguments. A flag and its value are joined
 * into one argument.
 */
export function pickModuleLoadingFlags(args: readonly string[]): string[] {
  return args.flatMap((arg, index) => {
    const next = args[index + 1];
    if (LOADING_FLAGS_WITH_VALUE.includes(arg) && next?.startsWith("-") === false) {
      return [`${arg}=${next}`];
    }
    const [name = ""] = arg.split("=");
    return LOADING_FLAGS_WITH_VALUE.includes(name) || LOADING_SWITCHES.includes(name) ? [arg] : [];
  });
}
