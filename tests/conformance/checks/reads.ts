// Linearizable reads on a node that is cut off from the majority.

import { assert, assertEquals } from "@std/assert";
import {
  electionTimeout,
  IDS,
  InProcessCluster,
  outcomeOf,
} from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { SIZES, valueOf } from "../sizes.ts";
import { assertTransportUsed, openStage, ROOT_TOKEN, type Stage } from "../stage.ts";
import { type Client, TIMEOUT_MS, type Transport } from "../transport.ts";

/** The node of the client. Its peers dial it, as it has the last id, so their hosts can hold back both directions. */
const CUT_OFF = "n3";

/** The majority deletes keys while the client's node is cut off. No read may return an old value. */
export async function checkLinearizableReads(transport: Transport): Promise<void> {
  await using cluster = new InProcessCluster();
  const links = cluster.interceptLinks();
  cluster.files.write("root.token", ROOT_TOKEN);
  const flags = { ...electionTimeout(300, 600), "root-token-file": cluster.path("root.token") };
  const [[peer], opened] = await Promise.all([
    cluster.startMembers(IDS.filter((id) => id !== CUT_OFF), flags),
    openStage(transport, {
      id: CUT_OFF,
      secretFile: cluster.path("secret"),
      listen: cluster.address(CUT_OFF),
      members: Object.fromEntries(IDS.map((id) => [id, cluster.url(id)])),
    }),
  ]);
  await using stage = opened;
  const majority = cluster.connect(peer!, { token: ROOT_TOKEN, timeoutMs: TIMEOUT_MS });
  await Promise.all(
    SIZES.map((size) => majority.put(transport.storedKeyOf(`own/${size}`), valueOf(size))),
  );
  // This read opens the connection, and ends only when the node has all old values.
  assertEquals(await readWhenAvailable(stage.client, "own/missing"), null);

  links.hold((from, to) => from === CUT_OFF || to === CUT_OFF);
  let reads: Promise<(string | null)[]>;
  try {
    const { revision } = await majority.deletePrefix(transport.storedKeyOf("own/"));
    const begunReads = countReads(stage);
    let hasEnded = false;
    reads = Promise.all(SIZES.map((size) => readWhenAvailable(stage.client, `own/${size}`)));
    reads.catch(() => {}).finally(() => hasEnded = true);
    await until("all reads to reach the node", () => hasEnded || begunReads() >= SIZES.length);
    assert(stage.revision() < revision, "The node must have missed the deletion");
  } finally {
    links.release();
  }
  const values = await reads;
  const staleSizes = SIZES.filter((_, at) => values[at] !== null);
  assertEquals(staleSizes, [], "The reads of these sizes have missed an acknowledged write");
  assertTransportUsed(stage);
}

/** Repeats a read that the node refuses for lack of a leader. Our own clients do that themselves. */
async function readWhenAvailable(client: Client, key: string): Promise<string | null> {
  const [read] = await until("a leader", async () => {
    const read = client.get(key);
    return await outcomeOf(read) !== "no_leader" && [read];
  });
  return await read!;
}

/** Returns a function that counts the reads which the node has begun since this call. */
function countReads({ service }: Stage): () => number {
  let count = 0;
  const readThen = service.readThen.bind(service);
  service.readThen = (...call) => {
    count++;
    readThen(...call);
  };
  return () => count;
}
