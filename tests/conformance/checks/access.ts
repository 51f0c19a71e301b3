// Permissions, revoked tokens and the audit log.

import { assertEquals } from "@std/assert";
import { outcomeOf } from "../../support/harness/in_process_cluster.ts";
import { SMALL_BYTES, valueOf } from "../sizes.ts";
import { type Stage, TENANT } from "../stage.ts";

/** A token reads and writes only the keys that its role grants. */
export async function checkPermissions(stage: Stage): Promise<void> {
  const { client, admin, transport } = stage;
  const store = (key: string, size: number) => admin.put(transport.storedKeyOf(key), valueOf(size));
  await Promise.all(
    stage.sizes.flatMap((size) =>
      [`other/${size}`, `shared/${size}`].map((key) => store(key, size))
    ),
  );
  const revision = stage.revision();
  // A client pauses after a refusal, to ask for a new token, so the calls run side by side.
  const outcomes = await Promise.all(stage.sizes.map(async (size) => {
    const [readOther, putShared, deleteShared] = await Promise.all([
      client.get(`other/${size}`),
      client.put(`shared/${size}`, valueOf(size)),
      client.delete(`shared/${size}`),
    ].map(outcomeOf));
    const sharedBytes = (await client.get(`shared/${size}`))?.length;
    return { sharedBytes, readOther, putShared, deleteShared };
  }));
  const denied = "permission_denied";
  const refusals = { readOther: denied, putShared: denied, deleteShared: denied };
  assertEquals(outcomes, stage.sizes.map((size) => ({ sharedBytes: size, ...refusals })));
  assertEquals(stage.revision(), revision, "A refused write has changed the store");
}

/** A revoked token stops working, also on a connection that has used it. */
export async function checkRevokedToken(stage: Stage): Promise<void> {
  const { client, admin } = stage;
  await client.put("own/revoked", valueOf(SMALL_BYTES));
  await admin.auth.revokeToken(TENANT);
  const revision = stage.revision();
  const calls = [
    client.get("own/revoked"),
    ...stage.sizes.map((size) => client.put("own/revoked", valueOf(size))),
  ];
  assertEquals(await Promise.all(calls.map(outcomeOf)), calls.map(() => "unauthenticated"));
  assertEquals(stage.revision(), revision, "A refused write has changed the store");
}

/** Each change has one line in the audit log, with the token and the address of its author. */
export async function checkAudit(stage: Stage): Promise<void> {
  const { client, admin, transport } = stage;
  await admin.auth.configure({ audit: true });
  for (const size of stage.sizes) await client.put(`own/audited-${size}`, valueOf(size));
  await client.delete(`own/audited-${SMALL_BYTES}`);
  const log = await new Response(await admin.auditLog()).text();
  const entries = log.trim().split("\n").map((line) => JSON.parse(line))
    .filter(({ key }) => key !== undefined)
    .map(({ action, key, token, address = "" }) => ({ action, key, token, address }));
  const entryOf = (action: string, size: number) => ({
    action,
    key: transport.storedKeyOf(`own/audited-${size}`),
    token: TENANT,
    address: transport.isInProcess ? "" : "127.0.0.1",
  });
  assertEquals(entries, [
    ...stage.sizes.map((size) => entryOf("put", size)),
    entryOf("delete", SMALL_BYTES),
  ]);
}
