// The subcommands of `raftkv member`.

import type { MemberJson, MembersAnswer, MembersBody } from "@raftkv/core/api";
import { memberNamed } from "@raftkv/core/raft";
import type { Style } from "../../terminal/style.ts";
import { type Column, tableLines } from "../../terminal/table.ts";
import type { Invocation } from "../../command.ts";
import { endpointsOf, openCommandClient, withScheme } from "../../connect/connection.ts";
import { hasCertificates } from "../../connect/credentials.ts";
import { EXIT, type ExitCode } from "../../exit_code.ts";
import { UsageError } from "../../failures.ts";
import { changeMembers, withExpectedIndex } from "./change.ts";
import { waitForPromotion } from "./wait_for_promotion.ts";
import { countWithNoun } from "../../parse/units.ts";

/** Lists the members. */
export async function list(invocation: Invocation): Promise<ExitCode> {
  await using client = openCommandClient(invocation);
  const response = await client.members();
  const { output } = invocation;
  await output.result({ json: response, text: describeMembers(response, output.style) });
  return EXIT.ok;
}

/** Adds a node. */
export async function add(
  invocation: Invocation<"learner" | "wait", "expected-index">,
  address: string,
): Promise<ExitCode> {
  const url = await parseUrl(invocation, address);
  const voter = !invocation.flags.has("learner");
  if (!voter && invocation.flags.has("wait")) {
    throw new UsageError("Cannot use --wait with --learner: A learner does not vote");
  }
  const request = { add: [{ url, voter }] };
  const isAsRequested = (member: MemberJson) => (member.role === "learner") !== voter;
  return await addOrReplaceMember(invocation, { request, url, isAsRequested });
}

/** Replaces a member with a new node. */
export async function replace(
  invocation: Invocation<"wait", "expected-index">,
): Promise<ExitCode> {
  const [id = "", address = ""] = invocation.positionals;
  const url = await parseUrl(invocation, address);
  const request = { replace: [{ id, url }] };
  const isAsRequested = (member: MemberJson, response: MembersAnswer, before: MembersAnswer) => {
    const former = memberNamed(id, before.members);
    const formerId = former?.id ?? id;
    if (member.replaces === formerId) return true;
    const hasLeft = response.members.every((each) => each.id !== formerId);
    // The role of a member that left before this command is unknown.
    return hasLeft && (member.role === "voter" || member.role === (former?.role ?? "learner"));
  };
  return await addOrReplaceMember(invocation, { request, url, isAsRequested });
}

/** Removes a member. */
export async function remove(
  invocation: Invocation<never, "expected-index">,
  id: string,
): Promise<ExitCode> {
  const { response } = await changeMembers(invocation, {
    request: { remove: [id] },
    isMade: ({ members }, before) =>
      members.every((each) => each.id !== memberNamed(id, before.members)?.id),
    mayBeMadeByNode: false,
  });
  const voters = describeVoterCount(response);
  const text = `removed ${id}; ${voters} ${voters === "1 voter" ? "is" : "are"} left`;
  await invocation.output.result({ json: response, text });
  return EXIT.ok;
}

/** Makes a learner a voter. */
export async function promote(
  invocation: Invocation<"wait", "expected-index">,
  id: string,
): Promise<ExitCode> {
  const request = { promote: [id] };
  const isMade = ({ members }: MembersAnswer) => memberNamed(id, members)?.role === "voter";
  const response = invocation.flags.has("wait")
    ? await waitForPromotion(invocation, { id, request: withExpectedIndex(invocation, request) })
    : (await changeMembers(invocation, { request, isMade, mayBeMadeByNode: false })).response;
  await invocation.output.result({
    json: response,
    text: `${id} votes; ${describeVoterCount(response)} in all`,
  });
  return EXIT.ok;
}

/** Changes the URL of a member. */
export async function move(invocation: Invocation<never, "expected-index">): Promise<ExitCode> {
  const [id = "", address = ""] = invocation.positionals;
  const url = await parseUrl(invocation, address);
  const request = { move: [{ id, url }] };
  const isMade = ({ members }: MembersAnswer) =>
    memberNamed(id, members)?.url === new URL(url).origin;
  const { response } = await changeMembers(invocation, { request, isMade, mayBeMadeByNode: true });
  await invocation.output.result({ json: response, text: `${id} is now at ${url}` });
  return EXIT.ok;
}

async function addOrReplaceMember(
  invocation: Invocation<"wait", "expected-index">,
  { request, url, isAsRequested }: {
    readonly request: MembersBody;
    readonly url: string;
    /** Whether the member at the URL is as requested. */
    readonly isAsRequested: (
      member: MemberJson,
      response: MembersAnswer,
      before: MembersAnswer,
    ) => boolean;
  },
): Promise<ExitCode> {
  const { output, flags } = invocation;
  const { response, isNew, endpoints } = await changeMembers(invocation, {
    request,
    mayBeMadeByNode: true,
    isMade: (response, before) => {
      const found = newestMemberWithUrl(url, response);
      return found !== undefined && isAsRequested(found, response, before);
    },
  });
  const found = newestMemberWithUrl(url, response);
  if (found === undefined) {
    throw new Error(`The member at ${url} was added, but has since been removed`);
  }
  const { id, incarnation } = found;
  const replaced = request.replace?.[0]?.id;
  if (!isNew && replaced !== undefined && memberNamed(replaced, response.members) === undefined) {
    await output.note(`there is no member ${replaced}, so this command has changed nothing`);
  }
  const willVote = found.role !== "learner";
  if (flags.has("wait") && willVote) {
    const after = await waitForPromotion(invocation, { id, request: null, endpoints });
    await output.result({
      json: { id, ...after },
      text: `${id} votes; ${describeVoterCount(after)} in all`,
    });
    return EXIT.ok;
  }
  // The asked node may be the learner that has just left.
  const hasLearnerLeft = replaced !== undefined && !willVote;
  const voter = response.members.find(({ role }) => role === "voter");
  const any = (hasLearnerLeft ? voter?.url : endpointsOf(invocation)[0]) ?? "URL";
  const until = willVote
    ? "; it becomes a voter when it has caught up"
    : ` as a learner${hasLearnerLeft && isNew ? `, in place of ${replaced}` : ""}`;
  const state = found.role === "voter" ? " and a voter" : until;
  const start = `start it with: raftkv serve --join ${any} --listen ${new URL(url).host}`;
  await output.result({
    json: { id, ...response },
    text:
      (isNew ? `added ${id} at ${url}${until}` : `${id} at ${url} is already a member${state}`) +
      (isNew || incarnation === undefined ? `\n${start}` : ""),
  });
  return EXIT.ok;
}

/**
 * Returns the member that was added at this URL. During a replacement the old member may have the
 * same URL, so it prefers one that does not vote yet. Otherwise it takes the last by id, because
 * the new member may already have become a voter.
 */
function newestMemberWithUrl(url: string, { members }: MembersAnswer): MemberJson | undefined {
  const here = members.filter((member) => member.url === new URL(url).origin);
  return here.find(({ role }) => role === "candidate" || role === "learner") ?? here.at(-1);
}

function describeVoterCount({ members }: MembersAnswer): string {
  const voters = members.filter(({ role }) => role === "voter").length;
  return countWithNoun(voters, "voter");
}

async function parseUrl(invocation: Invocation, address: string): Promise<string> {
  // Add a scheme only if there is a port: a bare word is more likely an id in the wrong place.
  const isSecure = hasCertificates(invocation) || /^https:/i.test(endpointsOf(invocation)[0]!);
  const url = /:\d+$/.test(address) ? withScheme(address, isSecure) : address;
  // Loaded when needed, because most subcommands do not need the server.
  const { parseNodeUrl } = await import("@raftkv/server");
  if (parseNodeUrl(url) !== null) return url;
  throw new UsageError(
    `Expected a URL that other nodes can reach, such as https://10.0.0.4:8001: "${url}"`,
  );
}

const COLUMNS: readonly Column[] = [
  { title: "MEMBER", align: "left" },
  { title: "URL", align: "left" },
  { title: "ROLE", align: "left" },
];

/** Returns the members as a heading and a table. */
function describeMembers(response: MembersAnswer, style: Style): string {
  const { clusterId, leaderId, index, joint, members } = response;
  const leader = leaderId === null ? style.red("no leader") : `leader ${style.bold(leaderId)}`;
  const state = joint ? `, ${style.yellow("a change is in progress")}` : "";
  const [titles = "", ...rows] = tableLines(
    COLUMNS,
    members.map((member) => [member.id, member.url, describeRole(member, leaderId)]),
  );
  return [
    `cluster ${clusterId}, ${leader}, members as of entry ${index}${state}`,
    style.dim(titles),
    ...rows.map((row, at) => members[at]?.id === leaderId ? style.green(row) : row),
  ].join("\n");
}

function describeRole(
  { id, role, replaces, incarnation, waitsFor }: MemberJson,
  leaderId: string | null,
): string {
  const place = replaces === undefined ? "" : `, to replace ${replaces}`;
  if (waitsFor === "quota") return `learner${place}, waits for a quota that fits the store`;
  if (waitsFor === "connection") {
    return `learner, votes once caught up${place}, waits for the leader to reach its URL`;
  }
  // Neither a member that has not started yet nor a node without a port has an incarnation.
  const absent = incarnation === undefined && id !== leaderId ? ", not started yet" : "";
  return role === "candidate" ? `learner, votes once caught up${place}${absent}` : role + absent;
}
