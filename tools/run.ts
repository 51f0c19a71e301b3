// A program that runs to its end.

/** The exit code and the output of a program. */
export interface Finished {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** The surroundings of a program. */
export interface RunOptions {
  readonly cwd?: string | URL;
  /** Variables besides those of this process and `NO_COLOR`. */
  readonly env?: Readonly<Record<string, string>>;
  /** Its whole standard input; none by default. */
  readonly stdin?: string | undefined;
  /** Ends it with SIGTERM. */
  readonly signal?: AbortSignal;
}

/** Runs a program to its end, whether it succeeds or not. */
export async function run(
  program: string,
  args: readonly string[],
  { env, stdin, ...options }: RunOptions = {},
): Promise<Finished> {
  const child = new Deno.Command(program, {
    ...options,
    args: [...args],
    env: { NO_COLOR: "1", ...env },
    stdin: stdin === undefined ? "null" : "piped",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
  const written = stdin === undefined ? null : new Blob([stdin]).stream().pipeTo(child.stdin);
  const [{ code, stdout, stderr }] = await Promise.all([child.output(), written]);
  const decoder = new TextDecoder();
  return { code, stdout: decoder.decode(stdout), stderr: decoder.decode(stderr) };
}

/**
 * Runs a program to its end, and returns its standard output.
 *
 * @throws {Error} with all its output, if it fails
 */
export async function runOrThrow(
  program: string,
  args: readonly string[],
  options: RunOptions = {},
): Promise<string> {
  const { code, stdout, stderr } = await run(program, args, options);
  if (code === 0) return stdout;
  throw new Error(`Cannot run ${program} ${args.join(" ")}: Exit code ${code}\n${stdout}${stderr}`);
}
