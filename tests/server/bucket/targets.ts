// Opens a bucket as a node with certain variables would.

import { concatBytes } from "@raftkv/core/bytes";
import { BucketTarget } from "../../../server/backups/bucket_target.ts";
import type { BucketConfig } from "../../../server/config/bucket_settings.ts";
import { loadNodeConfig } from "../../../server/config/config.ts";
import type { ConfigSources } from "../../../server/config/config_sources.ts";
import { systemHost } from "../../../server/host/system_host.ts";

/** Returns the bucket that the variables of a node name. */
export function bucketConfigOf(env: ConfigSources["env"]): BucketConfig {
  return loadNodeConfig({ flags: {}, env, file: null }).backups!.bucket!;
}

/** Returns a target that knows nothing of the bucket yet, like that of a new process. */
export function openTarget(
  env: ConfigSources["env"],
  { host = systemHost, signal = new AbortController().signal } = {},
): BucketTarget {
  return new BucketTarget(bucketConfigOf(env), { host, signal });
}

/** Reads a whole file. */
export async function contentOf(target: BucketTarget, path: string): Promise<Uint8Array> {
  return concatBytes(await Array.fromAsync(target.get(path)));
}
