// The table of states that may last for months. A new one is a row.

import { assertEquals, assertMatch } from "@std/assert";
import { findingsOf } from "@raftkv/core/api/findings";
import { deriveAuthority } from "@raftkv/transport/issue";
import { nullOnErrorCode } from "../../client/kv_error.ts";
import { ALL, type Deployment } from "./deployment.ts";
import type { Names } from "./names.ts";

/** A state of the cluster. The third host is the one that fails, since both others dial it. */
export interface LastingState {
  /** Brings the state about. */
  readonly begin?: (cluster: Deployment, names: Names) => unknown;
  /** Removes its cause. */
  readonly end?: (cluster: Deployment, names: Names) => unknown;
  /** A line by which the first node tells of it. */
  readonly logged?: RegExp;
  /** The repetitions until its cost is constant, if N may be fewer. */
  readonly rampRepetitions?: number;
  /**
   * The bytes of a large store whose copies a span may add. With all of them, backups that are never
   * deleted would pass.
   */
  readonly storeBytes?: number;
  /** Whether clients only hold what they have. */
  readonly isIdle?: boolean;
  /** Whether the cluster takes no writes. */
  readonly refusesWrites?: boolean;
  /** Whether clients cannot recover from it, so that it comes last. */
  readonly isFinal?: boolean;
}

/** The name of the clients' token. */
export const TOKEN_NAME = "programs";

const BACKUPS = "/var/lib/raftkv-backups";

const CERTIFICATE_FILES = [
  "CA=/etc/raftkv/ca.crt",
  "CERT=/etc/raftkv/node.pem",
  "KEY=/etc/raftkv/node.pem",
]
  .map((setting) => `RAFTKV_TLS_${setting}\n`).join("");

/** The states, by the names that `--only` takes. */
export const STATES: Readonly<Record<string, LastingState>> = {
  "idle": { isIdle: true },
  "writes": {},
  "down": {
    begin: (cluster) => cluster.kill(3),
    end: (cluster) => cluster.start(3),
    logged: /no connection to n3/,
  },
  "frozen": {
    begin: (cluster) => cluster.freeze(3),
    // The `fetch` of Node continues an aborted handshake for ten seconds.
    rampRepetitions: 20,
    end: (cluster) => cluster.start(3),
    logged: /no connection to n3/,
  },
  "slow-disks": {
    // Longer than the shortest election timeout.
    begin: (cluster) => cluster.delaySyncs(ALL, 1_050),
    end: (cluster) => cluster.delaySyncs(ALL, 0),
  },
  "hung-disk": {
    begin: (cluster) => cluster.delaySyncs([3], Infinity),
    // The node keeps its clients for five seconds, and a watch leaves at its next bookmark.
    rampRepetitions: 20,
    async end(cluster) {
      assertEquals([await cluster.passes(3, "livez"), await cluster.passes(3, "readyz")], [
        true,
        false,
      ]);
      assertMatch(cluster.log(3), /for its disk to finish a sync/);
      cluster.delaySyncs([3], 0);
    },
  },
  "unresolvable": {
    async begin(cluster, names) {
      names.silenceLast();
      await cluster.kill(3);
    },
    async end(cluster, names) {
      names.restore();
      await cluster.start(3);
    },
    logged: /no connection to n3: DNS did not answer/,
  },
  "expired": {
    async begin(cluster) {
      await cluster.send(3, "ca.crt", cluster.read("ca.crt"));
      await cluster.on(3, `printf "${CERTIFICATE_FILES}" >> /etc/raftkv.env`);
      await restartWith(cluster, "node.pem", thirdCertificate(cluster, -0.5));
    },
    // The third node keeps its files.
    end: (cluster) => cluster.send(3, "node.pem", thirdCertificate(cluster, 1)),
    logged: /no connection to n3.{0,200}expired/,
  },
  "wrong-secret": {
    begin: (cluster) => restartWith(cluster, "secret", crypto.randomUUID()),
    end: (cluster) => cluster.send(3, "secret", cluster.read("secret")),
    logged: /bad_proof|unknown CA/,
  },
  "no-quorum": {
    begin: (cluster) => Promise.all([cluster.kill(2), cluster.kill(3)]),
    end: (cluster) => Promise.all([cluster.start(2), cluster.start(3)]),
    logged: /no connection to n2/,
    refusesWrites: true,
  },
  "full-backups": {
    begin: (cluster) =>
      cluster.on(1, `mount -t tmpfs -o size=4k none ${BACKUPS} && echo > ${BACKUPS}/other`),
    end: (cluster) => cluster.on(1, `umount --lazy ${BACKUPS}`),
    logged: /cannot save a backup/,
  },
  "missing-backups": {
    begin: (cluster) => cluster.on(1, `mv ${BACKUPS} ${BACKUPS}.away`),
    end: (cluster) => cluster.on(1, `mv ${BACKUPS}.away ${BACKUPS}`),
    logged: /cannot save a backup/,
  },
  "full-store": {
    async begin({ root }) {
      const fill = (key: string, size: number) => root.put(`filler/${key}`, new Uint8Array(size));
      for (const size of [500_000, 10_000]) {
        for (
          let at = 0;
          await nullOnErrorCode("quota_exceeded", fill(`${size}/${at}`, size));
          at++
        );
      }
    },
    async end({ root }) {
      assertEquals(findingsOf(await root.status()).filter(({ kind }) => kind === "memory"), []);
      await root.deleteRange({ prefix: "filler/" });
    },
    logged: /store is full/,
    storeBytes: 16 * 2 ** 20,
    refusesWrites: true,
  },
  "revoked-token": { begin: ({ root }) => root.auth.revokeToken(TOKEN_NAME), isFinal: true },
};

async function restartWith(cluster: Deployment, file: string, text: string): Promise<void> {
  await cluster.kill(3);
  await cluster.send(3, file, text);
  await cluster.start(3);
}

function thirdCertificate(cluster: Deployment, days: number): string {
  const { cert, key } = deriveAuthority(cluster.read("secret")).issue(
    ["10.0.0.3", "n3.test"],
    days,
  );
  return `${cert}\n${key}`;
}
