import { assert, assertEquals } from "@std/assert";
import { get, put, when } from "@raftkv/client";
import { Txn, type TxnFields } from "../../../client/txn/txn.ts";

function recording() {
  const sent: TxnFields[] = [];
  const txn = new Txn((fields) => {
    sent.push(fields);
    const responses = [{ put: { createRevision: 2, modRevision: 2, version: 1 } }];
    return Promise.resolve({ succeeded: true, responses, revision: 2 });
  }, { compares: [], then: [], else: [] });
  return { sent, txn };
}

Deno.test("the Txn builder is immutable: then() and else() leave the original unchanged", async () => {
  const { sent, txn } = recording();
  const guarded = txn.if(when("a").isMissing());
  await guarded.then(put("a", 1)).commit();
  await guarded.then(put("b", 1)).else(get("a")).commit();
  assertEquals(sent.map(({ compare }) => compare.length), [1, 1]);
  assertEquals(sent.map(({ failure }) => failure.length), [0, 1]);
});

Deno.test("repeated then() and else() calls append operations to their branch", async () => {
  const { sent, txn } = recording();
  const result = await txn.then(put("a", 1)).then(put("b", 2), put("c", 3))
    .else(get("a")).else(get("b")).commit();
  assertEquals([sent[0]?.success.length, sent[0]?.failure.length], [3, 2]);
  assert(result.succeeded);
  assertEquals(result.results.length, 3);
});

Deno.test("awaiting a Txn without calling commit() commits it", async () => {
  const { sent, txn } = recording();
  const result = await (txn.then(put("a", 1)) as unknown as PromiseLike<{ revision: number }>);
  assertEquals([result.revision, sent.length], [2, 1]);
});
