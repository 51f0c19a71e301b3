// Programs without the client library: raw bodies, and writes that they repeat under an
// idempotency key.

import { assertEquals } from "@std/assert";
import type { PutAnswer } from "@raftkv/client";
import { LIMITS } from "@raftkv/core";
import { digestOf } from "./checkers/ledger.ts";
import type { User } from "./user.ts";
import type { Workload } from "./workload.ts";

const BYTES = "application/octet-stream";

/** A repetition gets the first answer, also from a new member and from a restored backup. */
export const PLAIN_HTTP: Workload = {
  rule: "exactlyOnce",
  users: 3,
  pauseMs: 1_500,
  // Only the same token gets the first answer, and the checks at the end have root's.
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
        const headers = { "content-type": BYTES, "idempotency-key": name };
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
        const response = await user.plain().fetch(path, { headers: { accept: BYTES } });
        const found = Number(response.headers.get("raftkv-mod-revision"));
        assertEquals(Math.min(found, revision), revision, "A read is older than its minRevision");
        ledger.witness(key, { digest: digestOf(await response.bytes()), revision: found });
      },
    };
  },
};
