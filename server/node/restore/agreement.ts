// How the members agree on a restore. It does no I/O.
//
// Each listed member waits with an offer: what it could restore, and how far its own log goes. Once all
// wait, the one with the best offer claims the restore. It goes on only if nobody else claims it at a later
// look, so at most one restores. It starts a cluster of all listed members. The others join that with
// empty logs, and Raft copies the state to them, so nothing commits before a majority has it.

import { type CommitWithTermHistory, compareHistories } from "@raftkv/core/identity";
import type { LogIndex, Term } from "@raftkv/core/raft";
import * as z from "zod";
import type { SettingNames } from "../../config/setting_names.ts";

/**
 * How well a member's backups fit the request, from worst to best. A request for the latest state is
 * never `gap` or `exact`.
 * - `none`: it has no backups of the store.
 * - `older`: its backups end before the moment.
 * - `gap`: it has later backups, but not the moment.
 * - `exact`: it has the moment.
 * - `blocked`: it knows of a reason against any restore.
 */
const FITS = ["none", "older", "gap", "exact", "blocked"] as const;

const POSITION_SCHEMA = z.object({
  index: z.int().transform((index) => index as LogIndex),
  term: z.int().transform((term) => term as Term),
});

/** The schema of an `Offer`. Any caller can read one, so it holds no paths and no messages. */
export const OFFER_SCHEMA = z.object({
  /** The `restoreMarkOf` the member's setting. */
  mark: z.string(),
  /** The URLs of the members of the new cluster, in order. */
  list: z.array(z.string()),
  /** The id that the member wants in the new cluster. */
  id: z.string(),
  fit: z.enum(FITS),
  /** The index of the last entry that its backups have. */
  index: z.int(),
  /** Whether it can try the restore. If not, it knows why. */
  isSound: z.boolean(),
  /** The cluster of its backups, and their newest state; null if it has none. */
  source: z.object({
    clusterId: z.string(),
    last: POSITION_SCHEMA,
    history: z.object({
      sinceMs: z.number(),
      terms: z.array(POSITION_SCHEMA.extend({ timeMs: z.number() })),
    }).optional(),
  }).nullable(),
  /** The cluster in its data directory, and the index up to which that may have writes. */
  survivor: z.object({ clusterId: z.string(), index: z.int() }).nullable(),
  /** The `readTokens` of its latest state, once another member needs them. */
  tokens: z.array(z.string()).nullable().optional(),
  isClaiming: z.boolean(),
});

/** What a member tells the others while it waits to restore. */
export type Offer = z.infer<typeof OFFER_SCHEMA>;

/** The next step of a member: `fail` with the error that it has, or `refuse` with a reason. */
type RestoreStep =
  | { readonly kind: "restore" }
  | { readonly kind: "offer_tokens" }
  | { readonly kind: "fail" }
  | { readonly kind: "wait"; readonly reason: string }
  | { readonly kind: "refuse"; readonly reason: string };

/** Orders offers from the best to the worst. */
export function byMerit(a: Pick<Offer, "fit" | "index" | "isSound">, b: typeof a): number {
  return FITS.indexOf(b.fit) - FITS.indexOf(a.fit) || b.index - a.index ||
    Number(b.isSound) - Number(a.isSound);
}

/**
 * Decides what the member at `url` does, once all listed members wait.
 *
 * @param offers Those of all listed members by their URLs, in the order of the list.
 * @param member `isExplicit`: whether the operator has named a moment or a file.
 */
export function decideRestore(
  offers: ReadonlyMap<string, Offer>,
  { url, isExplicit, names }: {
    readonly url: string;
    readonly isExplicit: boolean;
    readonly names: SettingNames;
  },
): RestoreStep {
  const own = offers.get(url)!;
  const all = [...offers];
  const wait = (reason: string) => ({ kind: "wait", reason } as const);
  for (const [at, { mark, list, id }] of all) {
    if (mark !== own.mark) return wait(`${at} has another value of ${names.of("restore")}`);
    if (`${list}` !== `${own.list}`) {
      return wait(
        `${at} lists the members ${list}, but this node ${own.list}: ${listAdvice(names)}`,
      );
    }
    if (at !== url && id === own.id) {
      return wait(`${at} has the id ${id} too: Correct ${names.of("id")}`);
    }
  }
  const [bestUrl, best] = all.toSorted(([, a], [, b]) => byMerit(a, b))[0]!;
  if (!best.isSound) {
    return byMerit(own, best) === 0
      ? { kind: "fail" }
      : wait(`${bestUrl} cannot restore, and logs why`);
  }
  const [rivalUrl] = all.find(([, { source }]) => contradicts(source, best.source)) ?? [];
  if (rivalUrl !== undefined) {
    const reason =
      `The backups of ${bestUrl} and ${rivalUrl} are of different histories: Compare ` +
      "raftkv snapshot list on both, and move the unwanted backups away";
    return { kind: "refuse", reason };
  }
  const [survivorUrl] =
    all.find(([, { survivor }]) =>
      survivor?.clusterId === best.source!.clusterId && survivor.index > best.index
    ) ?? [];
  if (survivorUrl !== undefined && !isExplicit) {
    const reason =
      `The data directory of ${survivorUrl} may have later writes than any backup. To keep them, ` +
      `remove ${names.of("restore")} and start the members that have their data; if they are no ` +
      "majority, run " +
      "raftkv recover --force-new-cluster on that directory. To drop them, add a moment, as in " +
      "STORE@2100-01-01T00:00:00Z";
    return { kind: "refuse", reason };
  }
  // The member that has the moment may lack the later revocations.
  const [newestUrl, newest] = newestOf(offers);
  if (newest.index > best.index && newest.tokens === undefined) {
    return newestUrl === url
      ? { kind: "offer_tokens" }
      : wait(`${newestUrl} reads the latest tokens`);
  }
  const [claimingUrl] = all.find(([at, { isClaiming }]) => at !== url && isClaiming) ?? [];
  return (claimingUrl ?? bestUrl) === url
    ? { kind: "restore" }
    : wait(`${claimingUrl ?? bestUrl} restores`);
}

/** Returns the URL and the offer of the first member whose backups go furthest. */
export function newestOf(offers: ReadonlyMap<string, Offer>): [string, Offer] {
  return [...offers].reduce((newest, each) => each[1].index > newest[1].index ? each : newest);
}

/** Returns the remedy for a member that the restore waits for in vain. */
export function listAdvice(names: SettingNames): string {
  return `Give all members the same ${names.of("cluster")}, or the same ${names.of("join")} with ` +
    "all their URLs";
}

/** Whether two sources are proved to be of different stores or histories. */
export function contradicts(a: Offer["source"], b: Offer["source"]): boolean {
  if (a === null || b === null) return false;
  return a.clusterId !== b.clusterId ||
    compareHistories(a as CommitWithTermHistory, b as CommitWithTermHistory) === "other";
}
