// Asks the members of a restore what they are doing, and the former members whether the old store still
// serves.

import type { Member } from "@raftkv/core/raft";
import { markIn } from "../../backups/new_store.ts";
import {
  type MembersClientOptions,
  type MembersResult,
  sendMembersRequest,
  UNLIMITED_DNS_WAIT_OPTION,
} from "../../membership/members_client.ts";
import { PORTLESS_NODE_URL } from "../start_mode.ts";
import { listAdvice, type Offer, OFFER_SCHEMA } from "./agreement.ts";
import type { SettingNames } from "../../config/setting_names.ts";

const POLL_TIMEOUT_MS = 2_000;

/** A running cluster that comes from the same value of `--restore`. */
export interface RestoredCluster {
  readonly kind: "restored";
  readonly clusterId: string;
  /** Its members. Those that it has met have an incarnation. */
  readonly members: readonly Member[];
}

/** What a member has found. With `ready`, all listed members wait, and the old store is down. */
export type Survey =
  | RestoredCluster
  | { readonly kind: "wait"; readonly reason: string }
  /** The node's settings name only some members, and another member lists these. */
  | { readonly kind: "longer_list"; readonly list: string[] }
  | { readonly kind: "ready"; readonly offers: ReadonlyMap<string, Offer> };

/** The member that asks. */
interface Asker {
  readonly url: string;
  readonly offer: Offer;
  /** Whether the node's settings name all members. */
  readonly hasWholeList: boolean;
  /** The URLs at which the old clusters had members. */
  readonly formerUrls: readonly string[];
  /** The clusters of the backup and of the data directory, where there are any. */
  readonly formerClusterIds: readonly (string | undefined)[];
}

/** Asks all listed and former members once. */
export async function surveyMembers(client: MembersClientOptions, asker: Asker): Promise<Survey> {
  const { url: own, offer, formerUrls, hasWholeList } = asker;
  const { names } = client.config;
  // A listed member may have its former address with another scheme.
  const listed = new Set(offer.list.map((url) => new URL(url).host));
  const known = [
    ...new Set([...offer.list, ...formerUrls.filter((url) => !listed.has(new URL(url).host))]),
  ];
  const request = {
    ...client,
    ...UNLIMITED_DNS_WAIT_OPTION,
    timeoutMs: POLL_TIMEOUT_MS,
    isStale: true,
  };
  const urls = known.filter((url) => url !== own && url !== PORTLESS_NODE_URL);
  const results = new Map(
    await Promise.all(
      urls.map(async (url) => [url, await sendMembersRequest(url, request)] as const),
    ),
  );
  const restored = findRestoredCluster([...results.values()], asker);
  if (restored !== null) return restored;
  const longer = results.values().map(offerIn).find((other) =>
    other !== undefined && other.list.length > offer.list.length &&
    offer.list.every((url) => other.list.includes(url))
  );
  if (longer !== undefined && !hasWholeList) return { kind: "longer_list", list: longer.list };
  const offers = new Map<string, Offer>();
  for (const url of known) {
    const result = results.get(url);
    const found = url === own ? offer : offerIn(result);
    const reason = found
      ? null
      : offer.list.includes(url)
      ? explainAbsence(result!, { ...offer, names })
      : explainRival(result, { ...asker, names });
    if (reason !== null) return { kind: "wait", reason: `${url} ${reason}` };
    if (found && offer.list.includes(url)) offers.set(url, found);
  }
  return { kind: "ready", offers };
}

function findRestoredCluster(
  results: readonly MembersResult[],
  { offer }: Asker,
): RestoredCluster | null {
  const lists = results.flatMap((result) =>
    result.kind === "responded" && markIn(result.list.clusterId) === offer.mark ? result.list : []
  );
  // A member that has just joined knows no members yet.
  const newest = lists.filter(({ members }) => members.length > 0).sort((a, b) => a.index - b.index)
    .at(-1);
  if (newest === undefined) return null;
  return { kind: "restored", clusterId: newest.clusterId, members: newest.members };
}

function offerIn(result: MembersResult | undefined): Offer | undefined {
  return result?.kind === "restoring" ? OFFER_SCHEMA.safeParse(result.offer).data : undefined;
}

interface Named {
  readonly names: SettingNames;
}

/** Says why a listed member does not take part. */
function explainAbsence(result: MembersResult, { mark, names }: Offer & Named): string {
  const restore = names.of("restore");
  if (result.kind === "responded") {
    return markIn(result.list.clusterId) === mark
      ? "has joined this restore, and waits for data that may be lost: Restart it"
      : `still serves a store: Restart it with the same ${restore}`;
  }
  if (result.kind === "silent") {
    return `does not respond (${result.reason}): Start it, or read in its log why it has ` +
      `stopped. Leave it out of the list only if its backups are lost too. ${listAdvice(names)}`;
  }
  const reason = result.kind === "refused" ? result.error.message : result.reason;
  return `does not wait for the restore (${reason}): Restart it with the same ${restore} and secret`;
}

/** Says why a former member forbids the restore; null if it does not. */
function explainRival(
  result: MembersResult | undefined,
  { formerClusterIds, names }: Asker & Named,
): string | null {
  if (result?.kind === "silent" && result.isBarred) {
    return `may still serve the old store, and cannot be asked: ${result.reason}. ` +
      "If another server has that address, use raftkv snapshot restore";
  }
  // A running node that refuses this one may be of the old store.
  const mayServe = result?.kind === "responded"
    ? formerClusterIds.includes(result.list.clusterId)
    : result?.kind === "refused" && result.from !== null;
  return mayServe ? `still serves the old store: Stop it, or remove ${names.of("restore")}` : null;
}
