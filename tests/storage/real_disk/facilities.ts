// Disks that fail, become full or lose unsynced writes, built from features of this machine. A test
// is skipped if a feature is missing, with the reason.

import { fileURLToPath } from "node:url";
import { isInstalled } from "../../support/harness/installed.ts";
import { type Need, probe } from "../../support/needs.ts";

/** A feature that this machine does not have. */
export class MissingFacilityError extends Error {
  override readonly name = "MissingFacilityError";
}

/** Tries a facility, and returns it as the need of a test. */
export function facility(use: () => Promise<AsyncDisposable>): Promise<Need> {
  return probe(async () => {
    try {
      await using _ = await use();
      return null;
    } catch (error) {
      if (error instanceof MissingFacilityError) return error.message;
      throw error;
    }
  });
}

/** A mounted file system for one test. */
export interface Mount extends AsyncDisposable {
  readonly path: string;
}

/** A small disk that can grow. */
export interface SmallDisk extends Mount {
  /** Changes its size. */
  resize(sizeKib: number): Promise<void>;
}

/** A disk that loses unsynced writes. */
export interface ForgetfulDisk extends Mount {
  /** Cuts the power; no process has a file of it open. */
  cutPower(): void;
  /** Makes the next sync of a file fail. */
  failSync(): void;
}

/** Runs a program to its end; returns whether it succeeded. */
export async function succeeds(program: string, args: readonly string[]): Promise<boolean> {
  try {
    const command = new Deno.Command(program, {
      args: [...args],
      stdin: "null",
      stdout: "null",
      stderr: "null",
    });
    return (await command.output()).success;
  } catch (error) {
    if (error instanceof Deno.errors.NotFound || error instanceof Deno.errors.NotCapable) {
      return false;
    }
    throw error;
  }
}

/** Checks that strace can make system calls fail. */
export async function useStrace(): Promise<AsyncDisposable> {
  if (!isInstalled("strace")) throw new MissingFacilityError("strace is not installed");
  const inject = "inject=fdatasync:error=EIO:when=1";
  if (!await succeeds("strace", ["-f", "-e", "trace=fdatasync", "-e", inject, "true"])) {
    throw new MissingFacilityError("strace cannot trace here");
  }
  return { [Symbol.asyncDispose]: () => Promise.resolve() };
}

/** Mounts a tmpfs. */
export async function mountSmallDisk(sizeKib: number): Promise<SmallDisk> {
  const path = await Deno.makeTempDir();
  const options = (size: number) => `size=${size}k`;
  if (!await succeeds("mount", ["-t", "tmpfs", "-o", options(sizeKib), "tmpfs", path])) {
    await Deno.remove(path);
    throw new MissingFacilityError("No file system can be mounted here");
  }
  return {
    path,
    resize: async (size) => {
      await succeeds("mount", ["-o", `remount,${options(size)}`, path]);
    },
    [Symbol.asyncDispose]: async () => {
      await succeeds("umount", [path]);
      await Deno.remove(path);
    },
  };
}

/** Mounts lossfs.py. */
export async function mountForgetfulDisk(): Promise<ForgetfulDisk> {
  const python = "/usr/bin/python3";
  if (!await succeeds(python, ["-c", "import fusepy"])) {
    throw new MissingFacilityError("python3-fusepy is not installed");
  }
  const path = await Deno.makeTempDir();
  const script = fileURLToPath(new URL("lossfs.py", import.meta.url));
  const child = new Deno.Command(python, {
    args: [script, path],
    stdin: "null",
    stdout: "null",
    stderr: "null",
  }).spawn();
  const ended = child.status;
  let hasEnded = false;
  ended.then(() => hasEnded = true);
  while (!await succeeds("mountpoint", ["-q", path])) {
    if (!hasEnded) continue;
    await Deno.remove(path);
    throw new MissingFacilityError("FUSE refused to mount");
  }
  return {
    path,
    cutPower: () => child.kill("SIGUSR1"),
    failSync: () => child.kill("SIGUSR2"),
    [Symbol.asyncDispose]: async () => {
      await succeeds("fusermount", ["-u", path]);
      await ended;
      await Deno.remove(path);
    },
  };
}
