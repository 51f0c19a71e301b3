// Writes through etcd's API for a golden set.

/** Sends a request to the JSON gateway. */
export type Post = (path: string, fields: object) => Promise<unknown>;

/** Writes keys under `etcd/NAME/`, with a lease whose id has 64 bits. */
export async function fillThroughEtcd(
  post: Post,
  name: string,
): Promise<void> {
  const key = (suffix: string) => btoa(`etcd/${name}/${suffix}`);
  const [kept, revoked] = [`${2n ** 62n + BigInt(name.length)}`, "-5"];
  for (const ID of [kept, revoked]) await post("/v3/lease/grant", { ID, TTL: 9e9 });
  await post("/v3/kv/put", { key: key("kept"), value: btoa("\xff\x00"), lease: kept });
  await post("/v3/kv/put", { key: key("revoked"), value: btoa("text"), lease: revoked });
  await post("/v3/kv/put", { key: key("long".repeat(750)) });
  await post("/v3/lease/revoke", { ID: revoked });
  const all = { key: key(""), range_end: key("~") };
  await post("/v3/kv/txn", {
    compare: [{ key: key("kept"), target: "LEASE", lease: kept }],
    success: [
      { request_put: { key: key("kept"), ignore_value: true, ignore_lease: true, prev_kv: true } },
      { request_txn: { success: [{ request_delete_range: { key: key("absent") } }] } },
      { request_range: { ...all, sort_target: "MOD", sort_order: "DESCEND", min_mod_revision: 2 } },
    ],
  });
}
