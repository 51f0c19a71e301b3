import { assertEquals, assertRejects, assertThrows } from "@std/assert";
import {
  checkDenoSupportsLocks,
  retryOnSharingViolation,
  unlockAndClose,
} from "../../storage/vfs/deno_vfs.ts";

Deno.test("checkDenoSupportsLocks asks for deno upgrade if the runtime has no file locks", () => {
  checkDenoSupportsLocks(Deno.FsFile.prototype, Deno.version.deno);
  assertThrows(
    () => checkDenoSupportsLocks({}, "2.5.6"),
    Error,
    "2.5.6 is too old; run deno upgrade",
  );
});

Deno.test("retryOnSharingViolation retries only on Windows, and only for sharing or access errors", async () => {
  const failing = (numbers: number[]) => () =>
    numbers.length === 0
      ? Promise.resolve()
      : Promise.reject(new Error(`(os error ${numbers.shift()})`));
  const held = [32, 5];
  await retryOnSharingViolation(failing(held), "windows");
  assertEquals(held, []);
  await assertRejects(() => retryOnSharingViolation(failing([2]), "windows"));
  await assertRejects(() => retryOnSharingViolation(failing([5]), "linux"));
});

Deno.test("unlockAndClose closes the file and does not throw when unlocking fails", () => {
  const calls: string[] = [];
  unlockAndClose({
    unlockSync() {
      calls.push("unlock");
      throw new Error("Lock violation. (os error 33)");
    },
    close: () => calls.push("close"),
  });
  assertEquals(calls, ["unlock", "close"]);
});
