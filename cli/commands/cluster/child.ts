// Runs a node in its own process.

import { pickModuleLoadingFlags } from "../../loading_flags.ts";
import { denoArguments } from "../../own_process.ts";
import { nodeCommandLine } from "../../program.ts";
import { createSecretFileUnlessPresent } from "./secret_file.ts";

/** The exit status of a process. */
export interface ExitStatus {
  /** The exit code of the process. */
  readonly code: number;
  /** The signal that ended it, if one did. */
  readonly signal: string | null;
}

/** A running node process. */
export interface NodeProcess {
  /** The standard output of the process, line by line. */
  readonly lines: AsyncIterable<string>;
  /** The standard error of the process, line by line. */
  readonly errorLines: AsyncIterable<string>;
  /** Resolves when the process has exited. */
  readonly ended: Promise<ExitStatus>;
  /** Asks the node to shut down gracefully. */
  terminate(): void;
  /** Kills the process at once. */
  kill(): void;
}

/** Starts a process that runs `raftkv serve` with `args` and the data in `dataDir`. */
export type SpawnNode = (node: {
  readonly dataDir: string;
  /** The file of the cluster secret that `args` name. It is created if it is missing. */
  readonly secretFile?: string;
  readonly args: readonly string[];
}) => NodeProcess;

/** The environment variables with the paths of a node's secrets, tokens and TLS files. */
export const NODE_CREDENTIAL_FILE_VARIABLES: readonly string[] = [
  "RAFTKV_SECRET_FILE",
  "RAFTKV_ROOT_TOKEN_FILE",
  "RAFTKV_TLS_CERT",
  "RAFTKV_TLS_KEY",
  "RAFTKV_TLS_CA",
  "RAFTKV_BACKUP_KEY_FILE",
  "RAFTKV_BACKUP_ACCESS_KEY_ID_FILE",
  "RAFTKV_BACKUP_SECRET_ACCESS_KEY_FILE",
  "RAFTKV_BACKUP_SESSION_TOKEN_FILE",
];

/** Returns a function that starts nodes from a script, or from this binary if it is compiled. */
export function createNodeSpawner(script: string): SpawnNode {
  return ({ dataDir, secretFile, args }) => {
    // The nodes inherit the variables. `RAFTKV_RESTORE` may name a file.
    const backupDir = Deno.env.get("RAFTKV_BACKUP_DIR");
    const credentialFiles = [...NODE_CREDENTIAL_FILE_VARIABLES, "RAFTKV_RESTORE"].flatMap((name) =>
      Deno.env.get(name) || []
    );
    if (secretFile !== undefined) {
      createSecretFileUnlessPresent(secretFile);
      credentialFiles.push(secretFile);
    }
    const loadingFlags = pickModuleLoadingFlags(denoArguments());
    const node = { dataDir, backupDir, credentialFiles, loadingFlags, args };
    const { executable, args: all } = nodeCommandLine(script, node);
    const child = new Deno.Command(executable, {
      args: [...all],
      // Nothing is written to this pipe. When this process ends, even by a crash, the node sees the
      // end of its input and stops.
      stdin: "piped",
      stdout: "piped",
      stderr: "piped",
    }).spawn();
    return {
      lines: linesOf(child.stdout),
      errorLines: linesOf(child.stderr),
      ended: child.status.then(async ({ code, signal }) => {
        await child.stdin.close().catch(() => {});
        return { code, signal };
      }),
      // Close the node's input instead of sending SIGTERM, which on Windows would kill it at once.
      terminate: () => void child.stdin.close().catch(() => {}),
      kill: () => signalUnlessEnded(child, "SIGKILL"),
    };
  };
}

async function* linesOf(stream: ReadableStream<Uint8Array>): AsyncGenerator<string> {
  let rest = "";
  for await (const text of stream.pipeThrough(new TextDecoderStream())) {
    const lines = (rest + text).split("\n");
    rest = lines.pop() ?? "";
    yield* lines;
  }
  if (rest !== "") yield rest;
}

function signalUnlessEnded(child: Deno.ChildProcess, signal: Deno.Signal): void {
  try {
    child.kill(signal);
  } catch (error) {
    // It has ended already.
    if (!(error instanceof TypeError || error instanceof Deno.errors.NotFound)) throw error;
  }
}
