import { assert, assertRejects } from "@std/assert";
import { DirectoryInUseError, openStore } from "@raftkv/storage";
import { denoVfs } from "../../storage/vfs/deno_vfs.ts";
import type { NodeId } from "@raftkv/core/raft";
import { needs } from "../support/needs.ts";
import { run } from "../../tools/run.ts";

const IDENTITY = { clusterId: "c1", nodeId: "n1" as NodeId };
const CHILDREN = 600;

Deno.test(
  "[system] a released directory lock can be reacquired immediately while the process spawns children",
  needs("bash"),
  async () => {
    const directory = await Deno.makeTempDir();
    let started = 0;
    // A child shares the descriptors of its parent until it runs its own program.
    const start = async () => {
      while (started++ < CHILDREN) await run("bash", ["-c", ":"]);
    };
    const children = Promise.all([start(), start(), start(), start()]);
    try {
      const locked = await denoVfs.createDirectory(directory);
      while (started < CHILDREN) {
        const lock = await locked.tryLock("LOCK");
        assert(lock !== null, "somebody holds a lock that was given back");
        lock.release();
      }
    } finally {
      await children;
    }
    await Deno.remove(directory, { recursive: true });
  },
);

Deno.test("a directory that is open cannot be opened again", async () => {
  const directory = await Deno.makeTempDir();
  const store = await openStore(directory, IDENTITY);
  await assertRejects(() => openStore(directory, IDENTITY), DirectoryInUseError);
  await store.close();
  await (await openStore(directory, IDENTITY)).close();
  await Deno.remove(directory, { recursive: true });
});
