// The targets that the settings of a node name.

import type { BackupConfig } from "../config/backup_settings.ts";
import type { Host } from "../host/host.ts";
import { BucketTarget } from "./bucket_target.ts";
import { DirectoryTarget } from "./directory_target.ts";
import type { BackupTarget } from "./target.ts";

/** Returns the directory and the bucket, as far as they are set. `signal` aborts requests to the bucket. */
export function openTargets(
  config: Pick<BackupConfig, "directory" | "bucket"> | undefined,
  options: { readonly host: Host; readonly signal: AbortSignal },
): BackupTarget[] {
  const { directory = null, bucket } = config ?? {};
  return [
    ...directory === null ? [] : [new DirectoryTarget(directory, options.host)],
    ...bucket === undefined ? [] : [new BucketTarget(bucket, options)],
  ];
}
