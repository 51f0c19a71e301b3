// The bucket of the benchmark, and the settings of nodes that use it.

import { BucketServer } from "../../tests/support/harness/bucket_server.ts";
import { TemporaryDirectory } from "../../tests/support/harness/temporary_directory.ts";
import { until } from "../../tests/support/harness/until.ts";
import type { Member } from "../memory/member.ts";

/** The figures of one part, and the aims that it has missed. */
export interface Outcome {
  readonly table: string;
  readonly faults: readonly string[];
}

/** The longest wait for an upload or a restore. */
export const PATIENT = { waitMsMax: 300_000 };

const THIRTY_DAYS_MS = 2_592_000_000;

/** A MinIO, and a directory for files of credentials. */
export class Stage implements AsyncDisposable {
  readonly server: BucketServer;
  readonly files = new TemporaryDirectory();

  private constructor(server: BucketServer) {
    this.server = server;
  }

  static async start(): Promise<Stage> {
    return new Stage(await BucketServer.start("minio"));
  }

  /** Returns the settings for a prefix, by the names of their flags. The schedule adds no backups. */
  settingsOf(prefix: string): Record<string, string> {
    const env = this.server.envOf(prefix);
    const fileOf = (name: string) => this.files.write(name, env[name]!);
    return {
      "backup-url": env.RAFTKV_BACKUP_URL!,
      "backup-endpoint": env.RAFTKV_BACKUP_ENDPOINT!,
      "backup-key-file": fileOf("RAFTKV_BACKUP_KEY"),
      "backup-access-key-id-file": fileOf("RAFTKV_BACKUP_ACCESS_KEY_ID"),
      "backup-secret-access-key-file": fileOf("RAFTKV_BACKUP_SECRET_ACCESS_KEY"),
      "backup-interval-ms": `${THIRTY_DAYS_MS}`,
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.files[Symbol.dispose]();
    await this.server[Symbol.asyncDispose]();
  }
}

/** Waits until the bucket has all writes of a leader. */
export async function uploaded(leader: Member): Promise<void> {
  const isCurrent = async () => (await leader.status()).host?.bucket?.behindMs === 0;
  await until("the bucket to have all writes", isCurrent, PATIENT);
}

/** Returns the reasons for which the backups of members have failed. */
export function failuresOf(members: readonly Member[]): string[] {
  return members.flatMap(({ heard }) => heard).flatMap(({ report }) =>
    report.event === "backup_failed" ? `A backup has failed: ${report.reason}` : []
  );
}
