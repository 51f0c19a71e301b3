// Bugs in the views of the store, their budget and the scratch file.

import { type Mutant, namedTest, nodeSeeds } from "../mutant.ts";

const budget = (name: string) => namedTest("server/flow/view_budget_test.ts", name);
const spilled = (name: string) => namedTest("core/kv/spilled_views_test.ts", name);

const BUDGET = "server/flow/view_budget.ts";
const REGISTRY = "core/kv/records/view_registry.ts";

/** All of them. */
export const VIEWS: readonly Mutant[] = [
  {
    row: "own 640",
    bug: "the blocks that views keep do not count toward the budget",
    file: REGISTRY,
    anchor: "return this.#inMemoryBytes + this.loadedBytes",
    replacement: "return this.loadedBytes",
    killer: budget("backups of a store that is overwritten stay within the budget"),
  },
  {
    row: "own 641",
    bug: "writers do not wait while the node's own snapshot keeps too much",
    file: BUDGET,
    anchor: "this.#excessBytes > slackBytes && views.vital !== undefined;",
    replacement: "false;",
    killer: budget("writers go on as soon as a slow scratch file has caught up"),
  },
  {
    row: "own 642",
    bug: "a block of the current state is spilled",
    file: REGISTRY,
    anchor: "    this.#blocks.set(block.number, block);\n",
    replacement: "    this.#blocks.set(block.number, block);\n    this.#inMemory.add(block);\n",
    killer: budget("backups of a store that is overwritten stay within the budget"),
  },
  {
    row: "own 643",
    bug: "the end of a view frees a block that an older one needs",
    file: REGISTRY,
    anchor: "if (older !== null && needs(older, block)) older.blocks.push(block);\n      else ",
    replacement: "",
    killer: budget("a backup keeps the blocks that it shares with a newer one"),
  },
  {
    row: "own 644",
    bug: "a view reads the first record of a spilled chunk in place of a later one",
    file: "core/kv/records/arena_view.ts",
    anchor: "key, offsetInBlockOf(address) - start);",
    replacement: "key, 0);",
    killer: spilled("a snapshot and a content hash do not depend on what is spilled"),
  },
  {
    row: "own 645",
    bug: "a read of the scratch file ignores the checksum",
    file: "server/flow/scratch_file.ts",
    anchor: " && crc32(found[at]!) === checksums[chunks[at]!]",
    replacement: "",
    killer: budget("a flipped bit in the scratch file fails a backup"),
  },
  {
    row: "own 646",
    bug: "the newest reader fails in place of the oldest",
    file: REGISTRY,
    anchor: "block && this.entries().find((entry) => needs(entry, block))?.view",
    replacement: "block && this.#newest?.view",
    killer: budget("a scratch file with room for one backup gives it to the newer one"),
  },
  {
    row: "own 647",
    bug: "the scratch file keeps its space while the log finds the disk full",
    file: BUDGET,
    anchor:
      "for (const view of this.#machine.views.viewsInFile()) view.fail(this.#failure(NO_ROOM_REASON));",
    replacement: "",
    killer: budget("the scratch file gives its space back when the log finds the disk full"),
  },
  {
    row: "own 648",
    bug: "the view of a streamed response is never released",
    file: "server/flow/streamed_response.ts",
    anchor: "    view?.[Symbol.dispose]();\n",
    replacement: "",
    killer: nodeSeeds(["I97"], { only: ["spilled-reads"] }),
  },
  {
    row: "own 649",
    bug: "buffers that are garbage cause no collection",
    file: "server/node/garbage_limit.ts",
    anchor: "usage.heapUsedBytes + usage.bufferBytes <=",
    replacement: "usage.heapUsedBytes <=",
    killer: namedTest("server/node/garbage_limit_test.ts", "buffers count as garbage"),
  },
  {
    row: "own 650",
    bug: "views may keep any number of copies of the tables on the heap",
    file: BUDGET,
    anchor: " ?? views.oldestReaderOfHeap(slackBytes / 2)",
    replacement: "",
    killer: budget("if views keep too many copies of the tables on the heap"),
  },
  {
    row: "own 651",
    bug: "the host begins no garbage collection",
    file: "server/host/system_resources.ts",
    anchor: "BALLAST_TO_HEAP_LIMIT_RATIO = 0.4",
    replacement: "BALLAST_TO_HEAP_LIMIT_RATIO = 0",
    killer: namedTest("server/node/garbage_limit_test.ts", "the real host collects old garbage"),
  },
  {
    row: "own 660",
    bug: "the node's own snapshot waits for the scratch file as long as a reader does",
    file: BUDGET,
    anchor: "view.isVital ? STALL_THRESHOLD_MS - lateMs : READER_LOAD_MS_MAX",
    replacement: "READER_LOAD_MS_MAX",
    killer: budget("fails if the scratch file does not return its blocks within"),
  },
  {
    row: "own 661",
    bug: "the reads of the node's own snapshot queue behind those of backups",
    file: "server/flow/scratch_reader.ts",
    anchor: "(view.isVital ? this.#vitalQueue : this.#otherQueue)",
    replacement: "this.#otherQueue",
    killer: budget("the node's own snapshot does not wait for the reads of backups"),
  },
];
