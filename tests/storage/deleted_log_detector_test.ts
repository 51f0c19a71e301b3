// The check of an open log while its reads fail, or its files are gone.

import { assertRejects } from "@std/assert";
import { type Directory, LostLogError, RetryableReadError } from "@raftkv/storage";
import { DeletedLogDetector } from "../../storage/directory/deleted_log_detector.ts";
import { diskWith } from "./sound_directory.ts";
import { openOn, PATH } from "./workload.ts";

for (const failedChecks of [5, 1_000]) {
  Deno.test(`a log that was overwritten during ${failedChecks} failed checks counts as lost once it is readable`, async () => {
    const bytes = new Uint8Array(100 * (failedChecks + 2)).fill(1);
    let isReadable = false;
    const file = {
      readAt(offsetBytes: number, target: Uint8Array) {
        if (!isReadable) return Promise.reject(new Error("Input/output error"));
        target.set(bytes.subarray(offsetBytes, offsetBytes + target.length));
        return Promise.resolve(target.length);
      },
      close() {},
    };
    const directory = { fileId: () => Promise.resolve("1"), open: () => Promise.resolve(file) };
    const wal = { segmentNames: ["wal"], durableEnd: { name: "wal", offsetBytes: 100 } };
    const detector = new DeletedLogDetector(directory as unknown as Directory, wal);
    for (let count = 0; count < failedChecks; count++) {
      await assertRejects(() => detector.check(), RetryableReadError);
      wal.durableEnd = { name: "wal", offsetBytes: wal.durableEnd.offsetBytes + 100 };
    }
    // The copy lacks some batches, and later ones were written after it.
    bytes.fill(0, 0.4 * bytes.length, 0.7 * bytes.length);
    isReadable = true;
    await assertRejects(() => detector.check(), LostLogError);
  });
}

Deno.test("once a call has found the directory emptied, later calls name that cause too", async () => {
  const vfs = diskWith("", null);
  const store = await openOn(vfs);
  const { index } = store.recovered.snapshot!.last;
  for (const name of vfs.fileNames(PATH)) vfs.removeFile(PATH, name);
  for (const _ of [1, 2]) await assertRejects(() => store.readSnapshot(index, 0, 10), LostLogError);
  await store.close();
});
