// What the writer and the test of a set of backups share.

import type { FakeS3 } from "../support/fake_s3.ts";
import type { Flags } from "../support/harness/in_process_cluster.ts";
import type { TemporaryDirectory } from "../support/harness/temporary_directory.ts";

/** The file `facts.json` of a set. */
export interface BackupFacts {
  /** The text of the node's secret file. */
  readonly secrets: string;
  /** What `raftkv ca` printed for that file. */
  readonly ca: string;
  readonly backupKey: string;
  /** The root token. */
  readonly token: string;
  /** The store in `lost/`. */
  readonly lostStoreId: string;
  /** A moment after all writes of that store, but before that of the key `latest`. */
  readonly moment: string;
  /** The store that `--restore` has made of it. */
  readonly storeId: string;
}

/** Returns the settings of a node for a bucket, and writes their files. */
export function bucketFlagsOf(
  { options }: FakeS3,
  { files, backupKey }: { readonly files: TemporaryDirectory; readonly backupKey: string },
): Flags {
  return {
    "backup-url": options.backupUrl,
    "backup-endpoint": options.backupEndpoint,
    "backup-key-file": files.write("backup-key", backupKey),
    "backup-access-key-id-file": files.write("access-key-id", options.backupAccessKeyId),
    "backup-secret-access-key-file": files.write("access-key", options.backupSecretAccessKey),
  };
}
