/**
 * The schemas of responses. Nodes do not use them; a test validates every response.
 *
 * @module
 */

import * as z from "zod";

const count = z.int().min(0);
const revision = z.int().min(0).meta({
  description: "The revision that the response reflects.",
});
const id = z.string();
const json = z.unknown().meta({ description: "Any JSON." });
const lease = z.string().regex(/^[1-9]\d*$/).meta({ description: "The id of a lease." });

/** The revisions and version of a written key. */
const WRITTEN = {
  createRevision: count.meta({
    description: "The revision at which the key was created.",
  }),
  modRevision: count.meta({ description: "The revision of its last change." }),
  version: count.meta({
    description: "The number of writes since the key was created; 1 for a new key.",
  }),
};

const KEY_VALUE = {
  key: z.string(),
  value: json,
  encoding: z.literal("base64").optional().meta({
    description: "Present if the value is bytes, which are shown in base64.",
  }),
  ...WRITTEN,
  lease: lease.optional(),
};

const keyValue = z.strictObject(KEY_VALUE).meta({
  id: "KeyValue",
  description: "A key with its value and history.",
});

const listed = z.strictObject({ ...KEY_VALUE, value: json.optional() }).meta({
  id: "ListedKeyValue",
  description: "A key of a list, without its value if `keysOnly` was given.",
});

const prevKv = keyValue.nullable().optional().meta({
  description: "The previous value, if `prevKv` was given.",
});
const prevKvs = z.array(keyValue).optional().meta({
  description: "The previous value, if `prevKv` was given.",
});

const written = { ...WRITTEN, lease: lease.optional(), prevKv };

const response: z.ZodType = z.lazy(() =>
  z.strictObject({
    get: z.strictObject({ kv: keyValue.nullable() }).optional(),
    put: z.strictObject(written).optional(),
    delete: z.strictObject({ deleted: count, prevKvs }).optional(),
    range: z.strictObject({ items: z.array(listed), count, more: z.boolean() }).optional(),
    increment: z.strictObject({ value: z.string(), ...WRITTEN }).optional(),
    txn: z.strictObject({ succeeded: z.boolean(), responses: z.array(response) }).optional(),
  }).meta({
    id: "OperationResponse",
    description: "The result of one operation of a transaction, under the operation's name.",
    override: { minProperties: 1, maxProperties: 1 },
  })
);

const shortOfRoom = z.boolean().optional().meta({
  description: "Whether the disk of this node is nearly full.",
});

const nodeStatus = z.strictObject({
  id,
  url: z.string(),
  reachable: z.boolean().meta({ description: "Whether the member answered in time." }),
  role: z.string().optional(),
  term: count.optional(),
  leaderId: id.nullable().optional(),
  lastIndex: count.optional(),
  commitIndex: count.optional(),
  appliedIndex: count.optional(),
  snapshotIndex: count.optional(),
  revision: count.optional(),
  clusterVersionMax: count.optional().meta({
    description: "The newest version that it agrees to.",
  }),
  clockSkewMs: z.int().optional().meta({
    description: "How far its clock is ahead of this node's.",
  }),
}).meta({ id: "NodeStatus", description: "A member and its status." });

const member = z.looseObject({ id, url: z.string() }).meta({
  id: "Member",
  description: "A member and its role.",
});

const members = z.strictObject({
  clusterId: id,
  leaderId: id.nullable(),
  index: count.meta({ description: "The log index of the configuration." }),
  joint: z.boolean().meta({ description: "Whether a change is in progress." }),
  committed: z.boolean(),
  members: z.array(member),
});

const leader = z.strictObject({ id, url: z.string(), term: count });
const leaseLives = z.strictObject({
  lease,
  ttl: z.number().meta({ description: "The time to live, in seconds." }),
  revision,
});

const texts = z.array(z.string());
const TOKEN = { name: id, roles: texts, expires: z.string().nullable() };
const changed = z.strictObject({ revision });
const PAGE = { items: z.array(listed), next: z.string().nullable(), revision };
const diff = z.strictObject({
  changes: z.array(z.strictObject({ key: z.string(), before: count, after: count })).meta({
    description: "Keys with their `modRevision` before and after; 0 where the key does not exist.",
  }),
  count,
  revision,
});
const event = z.strictObject({
  kind: z.string(),
  timeMs: count,
  leaderId: id.optional(),
  term: count.optional(),
  peer: id.optional(),
  reason: z.string().optional(),
});
const sample = z.strictObject({
  ageMs: count,
  revisionsPerSecond: z.number(),
  requestsPerSecond: z.number(),
  requestMs: z.number().nullable(),
  fsyncMs: z.number().nullable(),
});
const probe = z.strictObject({
  status: z.enum(["ok", "unavailable"]),
  reason: z.string().optional(),
});

/** The response of each operation, by its name. */
export const ANSWERS: Readonly<Record<string, z.ZodType>> = {
  get: z.strictObject({ ...KEY_VALUE, revision }),
  put: z.strictObject({ key: z.string(), ...written, revision }),
  delete: z.strictObject({ key: z.string(), deleted: count, prevKv, revision }),
  deleteRange: z.strictObject({ deleted: count, prevKvs, revision }),
  increment: z.strictObject({
    key: z.string(),
    value: z.string().meta({
      description: "The result as a string, since it may need all 64 bits.",
    }),
    ...WRITTEN,
    revision,
  }),
  txn: z.strictObject({ succeeded: z.boolean(), responses: z.array(response), revision }),
  range: z.union([
    z.strictObject({ items: z.array(listed), cursor: z.string().nullable(), revision }),
    z.strictObject({ count, revision }),
  ]),
  folder: z.strictObject({
    folders: z.array(z.strictObject({ prefix: z.string(), count })),
    count,
    ...PAGE,
  }),
  search: z.strictObject(PAGE),
  changes: z.strictObject({ revisions: z.array(diff), next: count.nullable(), revision }),
  diff,
  node: z.strictObject({
    revision,
    compactRevision: count,
    timeMs: count,
    idleMs: count,
    permissions: z.strictObject({ read: texts, write: texts, rights: texts }),
    events: z.array(event),
  }),
  samples: z.strictObject({ samples: z.array(sample) }),
  openSession: z.strictObject({ session: z.string(), revision }),
  compact: z.strictObject({ compactRevision: count, revision }),
  leaseGrant: leaseLives,
  leaseKeepAlive: leaseLives,
  leaseRevoke: z.strictObject({ lease, deleted: count, revision }),
  leaseTimeToLive: z.strictObject({
    lease,
    ttl: z.number().meta({ description: "The remaining time, in seconds." }),
    grantedTtl: z.number(),
    keys: z.array(z.string()),
    revision,
  }),
  leases: z.strictObject({ leases: z.array(lease), more: z.boolean(), revision }),
  status: z.strictObject({
    clusterId: id,
    nodeId: id,
    leaderId: id.nullable(),
    term: count,
    nodes: z.array(nodeStatus),
    clusterVersion: count,
    memory: z.strictObject({
      usedBytes: count,
      historyBytes: count,
      quotaBytes: count,
      level: z.enum(["ok", "high", "full"]),
    }).meta({
      description: "The memory of this node's store, and the smallest quota of a member.",
    }),
    shortOfRoom,
  }),
  leader,
  moveLeader: leader,
  members,
  changeMembers: members,
  takeSnapshot: z.strictObject({ nodeId: id, snapshotIndex: count, sizeBytes: count }),
  auth: z.strictObject({
    enabled: z.boolean(),
    audit: z.boolean(),
    token: z.strictObject(TOKEN).nullable(),
  }),
  configureAuth: changed,
  roles: z.strictObject({
    roles: z.array(z.strictObject({ name: id, read: texts, write: texts, rights: texts })),
  }),
  putRole: changed,
  deleteRole: changed,
  tokens: z.strictObject({ tokens: z.array(z.strictObject(TOKEN)) }),
  createToken: z.strictObject({ ...TOKEN, token: z.string(), revision }),
  revokeToken: changed,
  lastChange: z.strictObject({
    modRevision: count,
    author: z.strictObject({ time: z.string(), token: id, address: z.string(), requestId: id })
      .nullable(),
  }),
  livez: probe,
  readyz: probe,
  health: z.strictObject({
    status: z.enum(["ok", "unavailable"]),
    nodeId: id,
    clusterId: z.string(),
    role: z.string(),
    leaderId: id.nullable(),
    reason: z.string().optional(),
    shortOfRoom,
  }),
};
