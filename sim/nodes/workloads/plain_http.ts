// The workload that tests idempotency keys over plain HTTP, without the client library (I22). A
// repeated write must get the same response as the first, even from a new member or from a store
// that was restored from a backup. `workload.ts` explains how workloads run.
//
// Each step puts a raw body under an idempotency key, and repeats the request. It then makes a
// stale read with `minRevision`, which must not return an older value. The final check repeats the
// last write once more.
//
// A violation:
// 1. A put with an idempotency key returns revision 7.
// 2. The same request goes to another node, and returns revision 8.

import { assertEquals } from "@std/assert";
import type { PutAnswer } from "@raftkv/client";
import { LIMITS } from "@raftkv/core";
import { digestOf } from "./checkers/ledger.ts";
import type { User } from "./user.ts";
import type { Workload } from "./workload.ts";

const BINARY_CONTENT_TYPE = "application/octet-stream";

/**
 * The workload that tests idempotency keys with plain HTTP requests, without the client library.
 */
export const PLAIN_HTTP_WORKLOAD: Workload = {
  rule: "exactlyOnce",
  users: 3,
  pauseMs: 1_500,
  // The store replays a response only to the same token, and the final check runs as root.
  isRoot: true,
  create({ ledger }) {
    let repeatLast = (_: User) => Promise.resolve();
    return {
      verify: (user) => repeatLast(user),
      async step(user) {
        const { draw } = user;
        const key = `data/plain/${draw.between(1, 4)}`;
        const body = draw.text(draw.size(LIMITS.valueBytesMax));
        const name = draw.word().padEnd(draw.size(LIMITS.idempotencyKeyBytesMax), "k");
        const headers = { "content-type": BINARY_CONTENT_TYPE, "idempotency-key": name };
        const send = async (sender: User): Promise<PutAnswer> => {
          const request = { method: "PUT", headers, body };
          return (await sender.plain().fetch(`/v1/kv/${key}?prevKv=true`, request)).json();
        };
        const revision = await ledger.write([{ key, value: body }], async () => {
          const first = await send(user);
          repeatLast = async (sender) => assertEquals(await send(sender), first);
          return first.revision;
        });
        await repeatLast(user);
        const path = `/v1/kv/${key}?consistency=stale&minRevision=${revision}`;
        const response = await user.plain().fetch(path, {
          headers: { accept: BINARY_CONTENT_TYPE },
        });
        const found = Number(response.headers.get("raftkv-mod-revision"));
        assertEquals(Math.min(found, revision), revision, "A read is older than its minRevision");
        ledger.checkSeen(key, { digest: digestOf(await response.bytes()), revision: found });
      },
    };
  },
};
