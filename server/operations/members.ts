// Operations on the membership: list the members, change them, and transfer the leadership.

import { ApiError, type LeaderAnswer, type MemberJson, type MembersAnswer } from "@raftkv/core/api";
import {
  type Configuration,
  isJoint,
  type Member,
  memberNamed,
  type MembershipChange,
  NAME_LENGTH_MAX,
  nameOf,
  type NodeId,
  successorId,
} from "@raftkv/core/raft";
import { healingChange, memberReplacementChange } from "@raftkv/core/replica";
import * as z from "zod";
import { haveSameAddress, parseNodeId, parseNodeUrl } from "../config/cluster_list.ts";
import {
  type AdminService,
  type Membership,
  type Services,
  type ServingNode,
  TIMEOUT_MS_DEFAULT,
} from "../service/services.ts";
import {
  addZodIssue,
  consistency,
  integerSchema,
  strictBooleanSchema,
  textSchema,
  timeout,
  zodErrorOption,
} from "./fields.ts";
import { clusterOperation, type ParsedFields } from "./operation.ts";
import type { AnyMachineCall } from "../service/calls/service_call.ts";
import type { Host } from "../host/host.ts";
import { randomlySeededPrng } from "../host/random.ts";
import { describeFlagEnvAndOption } from "@raftkv/core/api/setting-names";

/** The maximum length of each list in a membership change, since the whole change is one log entry. */
const CHANGE_LIST_LENGTH_MAX = 64;
const URL_CHARACTERS_MAX = 512;

const memberIdSchema: z.ZodType<NodeId, string> = textSchema.transform((value, context) =>
  parseNodeId(value) ?? addZodIssue(context, "must be the id of a member")
).meta({ description: "The id of a member.", override: { type: "string" } });

const memberNameSchema = memberIdSchema.refine(
  ({ length }) => length <= NAME_LENGTH_MAX,
  zodErrorOption(`must have at most ${NAME_LENGTH_MAX} characters`),
).meta({ description: "The name of a member.", override: { type: "string" } });

const memberUrlSchema: z.ZodType<string, string> = textSchema.transform((value, context) => {
  const parsed = value.length > URL_CHARACTERS_MAX ? null : parseNodeUrl(value);
  return parsed ??
    addZodIssue(
      context,
      "must be a URL that other members can reach, with only scheme, host and port",
    );
}).meta({
  description: "A URL that other members can reach, with only scheme, host and port.",
  override: { type: "string" },
});

const processIdSchema = textSchema
  .refine((value) => /^[\da-f]{32}$/.test(value), zodErrorOption("must be 32 hex digits"))
  .meta({
    description: "The id of the node's process, which must answer at the URL.",
    override: { type: "string" },
  });

function optionalChangeListSchema<T extends z.ZodType>(item: T, description: string) {
  const expected = `must be a list of at most ${CHANGE_LIST_LENGTH_MAX}`;
  return z.array(item, zodErrorOption(expected)).max(
    CHANGE_LIST_LENGTH_MAX,
    zodErrorOption(expected),
  ).optional()
    .meta({
      description,
    });
}

const memberIdAndUrlSchema = z.strictObject(
  { id: memberIdSchema, url: memberUrlSchema },
  zodErrorOption("must be an object"),
);

/** Lists the members. */
export const members = clusterOperation("members", {
  fields: { consistency, timeout },
  call: ({ consistency = "linearizable", timeout: timeoutMs = TIMEOUT_MS_DEFAULT }, services) => ({
    kind: "read",
    needs: { kind: "token" },
    // Once a read is allowed, the node has applied every earlier configuration.
    freshness: { consistency, isOfMembers: true },
    timeoutMs,
    respond: (_, { service }) => ({
      json: JSON.stringify(membersResponse(services, service.membership())),
    }),
  }),
});

const CHANGE_FIELDS = {
  timeout,
  add: optionalChangeListSchema(
    z.strictObject({
      url: memberUrlSchema,
      voter: strictBooleanSchema.optional().meta({
        description: "Whether the node becomes a voter once it has caught up; by default true.",
      }),
    }, zodErrorOption("must be an object")),
    "Nodes that join as learners. Each becomes a voter once it has caught up, unless `voter` is false.",
  ),
  replace: optionalChangeListSchema(
    memberIdAndUrlSchema,
    "Members whose roles go to new nodes at `url`. A voter leaves when its successor votes, and a learner at once.",
  ),
  remove: optionalChangeListSchema(memberIdSchema, "Members to remove."),
  promote: optionalChangeListSchema(memberIdSchema, "Learners that become voters."),
  move: optionalChangeListSchema(memberIdAndUrlSchema, "Members with a new URL."),
  heal: z
    .strictObject(
      { url: memberUrlSchema, name: memberNameSchema.optional(), run: processIdSchema.optional() },
      zodErrorOption("must be an object"),
    )
    .optional()
    .meta({ description: "A node that lost its data directory, and replaces its former self." }),
  expectedIndex: integerSchema(0).optional().meta({
    description: "The `index` of the member list that the caller has read.",
  }),
};

/** Changes the membership. */
export const changeMembers = clusterOperation("changeMembers", {
  fields: CHANGE_FIELDS,
  condition: "Put the index of the member list into the field expectedIndex.",
  failures: [
    "member_not_found",
    "nothing_to_change",
    "change_in_progress",
    "configuration_changed",
    "already_member",
    "not_a_learner",
    "not_caught_up",
    "no_voter_left",
    "voters_unreachable",
  ],
  call: membershipChangeCall,
});

/**
 * Returns the call for a change of the members.
 *
 * @throws {ApiError} if the fields contradict each other
 */
function membershipChangeCall(
  request: ParsedFields<typeof CHANGE_FIELDS>,
  services: Services<ServingNode>,
): AnyMachineCall {
  const { add = [], replace = [], remove = [], promote = [], move = [] } = request;
  const { expectedIndex = null, timeout: timeoutMs = TIMEOUT_MS_DEFAULT } = request;
  const joining = [
    ...add.map(({ url, voter = true }) => ({ url, votes: voter, replaces: null })),
    ...replace.map(({ id, url }) => ({ url, votes: true, replaces: id })),
  ];
  const named = [
    ...replace.map(({ id }) => id),
    ...remove,
    ...promote,
    ...move.map(({ id }) => id),
  ];
  const { heal } = request;
  if (heal !== undefined && (named.length + add.length > 0 || expectedIndex !== null)) {
    throw new ApiError("invalid_body", "The field heal allows no other field.");
  }
  checkNoDuplicateMembers(named);
  const change: MembershipChange = {
    add: joining.map((node) => ({ id: randomNodeId(services.service.host), ...node })),
    remove,
    promote,
    move,
  };
  return {
    kind: "node",
    needs: { kind: "right", right: "members" },
    confirmMs: timeoutMs,
    audited: { action: "change_members", ...heal === undefined ? change : { heal } },
    respond: async (service, caller) => {
      // Such a node could never connect to the members, and would stay a learner.
      if (service.guard.hasSecret && service.guard.hasSecretlessMemberToken(caller)) {
        throw new ApiError("unauthenticated", "The cluster has a secret, and this node has none.");
      }
      const request = removeReplacedLearnersAtOnce(resolveMemberNames(change, service), {
        service,
        expectedIndex,
      });
      const membership = heal === undefined
        ? await services.admin.changeMembership(request, { timeoutMs })
        : await replaceLostMember(services, { ...heal, timeoutMs });
      return { json: JSON.stringify(membersResponse(services, membership)) };
    },
  };
}

/** Transfers the leadership. */
export const moveLeader = clusterOperation("moveLeader", {
  fields: {
    timeout,
    member: memberIdSchema.optional().meta({
      description: "The new leader; by default the nearest voter whose log is up to date.",
    }),
  },
  failures: ["member_not_found", "not_a_voter", "no_heir", "not_taken_over"],
  call: ({ member = null, timeout: timeoutMs = TIMEOUT_MS_DEFAULT }, { admin }) => ({
    kind: "node",
    needs: { kind: "right", right: "members" },
    confirmMs: timeoutMs,
    audited: { action: "move_leader", member },
    respond: async (service) => {
      const target = member === null ? null : resolveMemberName(member, service);
      const { leaderId, term } = await admin.transferLeadership(target, { timeoutMs });
      if (target !== null && leaderId !== target) {
        const message = `${leaderId} won the election in term ${term}, and leads.`;
        throw new ApiError("not_taken_over", message, "unknown");
      }
      const url = service.members().find(({ id }) => id === leaderId)?.url ?? "";
      const response: LeaderAnswer = { id: leaderId, url, term };
      return { json: JSON.stringify(response) };
    },
  }),
});

/**
 * Adds a new member in place of one that lost its data directory. It fails if the membership
 * changes meanwhile.
 */
async function replaceLostMember(
  { service, admin }: Services<ServingNode>,
  { url, name: given, run, timeoutMs }: {
    readonly url: string;
    readonly name?: string | undefined;
    readonly run?: string | undefined;
    readonly timeoutMs: number;
  },
): Promise<Membership> {
  if (run !== undefined) await checkUrlReachesProcess(admin, { url, run, timeoutMs });
  const { configuration, index } = service.membership();
  const former = configuration.members.find((member) => haveSameAddress(member.url, url))?.id;
  const name = given ?? nameOf(former ?? randomNodeId(service.host)).slice(0, NAME_LENGTH_MAX);
  const id = successorId(name, randomlySeededPrng(service.host));
  const change = healingChange(configuration, { id, url });
  try {
    return await admin.changeMembership({ change, expectedIndex: index }, { timeoutMs });
  } catch (error) {
    if (!(error instanceof ApiError) || error.code !== "already_member") throw error;
    throw new ApiError(
      error.code,
      `The leader still hears ${name}: that member is alive, so no new node may replace it.`,
    );
  }
}

/**
 * Throws unless the URL leads to the very process that asks to heal, which `run` identifies. Otherwise
 * its request would remove the learners at that URL, among them a node that really is healing.
 */
async function checkUrlReachesProcess(
  admin: AdminService,
  { url, run, timeoutMs }: {
    readonly url: string;
    readonly run: string;
    readonly timeoutMs: number;
  },
): Promise<void> {
  const found = await admin.runAt(url, { timeoutMs });
  const advice = `It may be a clone: to add it, start it with ${
    describeFlagEnvAndOption("--join")
  } and its own URL as ${describeFlagEnvAndOption("--advertise")}.`;
  if ("reason" in found) {
    const message =
      `The node that asks to heal was not reached at ${url} (${found.reason}). ${advice}`;
    throw new ApiError("voters_unreachable", message);
  }
  if (found.run === run) return;
  throw new ApiError("already_member", `Another process answers at ${url}. ${advice}`);
}

/** Resolves the member names in a change to member ids. */
function resolveMemberNames(
  { add, remove, promote, move }: MembershipChange,
  service: ServingNode,
): MembershipChange {
  const id = (name: NodeId) => resolveMemberName(name, service);
  return {
    add: add.map((node) => ({ ...node, replaces: node.replaces && id(node.replaces) })),
    remove: remove.map(id),
    promote: promote.map(id),
    move: move.map((node) => ({ ...node, id: id(node.id) })),
  };
}

/**
 * Rewrites a change so that a learner that is replaced is removed at once, as in healing. The result is
 * tied to the current configuration by `expectedIndex`, since the learner may be promoted meanwhile.
 */
function removeReplacedLearnersAtOnce(
  change: MembershipChange,
  { service, expectedIndex }: {
    readonly service: ServingNode;
    readonly expectedIndex: number | null;
  },
): { readonly change: MembershipChange; readonly expectedIndex: number | null } {
  const { configuration, index } = service.membership();
  const parts = change.add.map((successor) =>
    successor.replaces !== null && configuration.learners.includes(successor.replaces)
      ? memberReplacementChange(configuration, { former: [successor.replaces], successor })
      : { add: [successor], remove: [] }
  );
  const learners = parts.flatMap(({ remove }) => remove);
  // This node cannot tell who is a learner in a later configuration than its own.
  if (learners.length === 0 || (expectedIndex ?? index) > index) return { change, expectedIndex };
  const add = parts.flatMap(({ add }) => add);
  return {
    change: { ...change, add, remove: [...change.remove, ...learners] },
    expectedIndex: expectedIndex ?? index,
  };
}

/** Returns the id of the only member with a name, or else the name itself. */
function resolveMemberName(name: NodeId, service: ServingNode): NodeId {
  return memberNamed(name, service.members())?.id ?? name;
}

/** Creates an id that no node has ever had. A new node with the id of an old one could vote twice. */
function randomNodeId({ randomBytes }: Host): NodeId {
  return `n-${randomBytes(NODE_ID_BYTES).toHex()}` as NodeId;
}

const NODE_ID_BYTES = 8;

/** Refuses a change that names a member twice, which could contradict itself. */
function checkNoDuplicateMembers(named: readonly NodeId[]): void {
  const twice = named.find((id, at) => named.indexOf(id) < at);
  if (twice === undefined) return;
  throw new ApiError("invalid_body", `The body names member ${twice} twice.`);
}

/** Returns a membership as the API shows it. */
function membersResponse(
  { service, reports }: Services<ServingNode>,
  { index, isCommitted, configuration }: Membership,
): MembersAnswer {
  return {
    clusterId: service.clusterId,
    leaderId: service.status().leaderId,
    index,
    joint: isJoint(configuration),
    committed: isCommitted,
    members: configuration.members.map((member) => {
      const waitsFor = reports.learnerWait(member.id, configuration);
      return {
        ...memberJson(member, configuration),
        ...waitsFor === undefined ? {} : { waitsFor },
      };
    }),
    ...service.storeId === null ? {} : { storeId: service.storeId },
  };
}

function memberJson({ id, url, incarnation }: Member, configuration: Configuration): MemberJson {
  const candidate = configuration.candidates.find((each) => each.id === id);
  const replaces = candidate?.replaces ?? null;
  return {
    id,
    url,
    role: roleOf(id, configuration),
    ...replaces === null ? {} : { replaces },
    ...incarnation === undefined ? {} : { incarnation },
  };
}

function roleOf(id: NodeId, configuration: Configuration): MemberJson["role"] {
  const { voters, learners, candidates } = configuration;
  if (voters.includes(id)) return "voter";
  if (!learners.includes(id)) return "leaving";
  return candidates.some((each) => each.id === id) ? "candidate" : "learner";
}
