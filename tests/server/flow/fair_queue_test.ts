import { assertEquals } from "@std/assert";
import * as fc from "fast-check";
import { FairQueue, type FairQueueItem } from "../../../server/flow/fair_queue.ts";

type Item = FairQueueItem & { readonly name: string };

function turnsOf(items: readonly Item[]): FairQueue<Item> {
  const turns = new FairQueue<Item>();
  for (const item of items) turns.add(item);
  return turns;
}

function drain(turns: FairQueue<Item>): string[] {
  const names: string[] = [];
  while (!turns.isEmpty) names.push(turns.take()!.name);
  return names;
}

function itemsOf(owner: string, costs: readonly number[]): Item[] {
  return costs.map((cost, at) => ({ owner, cost, name: `${owner}${at + 1}` }));
}

Deno.test("FairQueue alternates between owners regardless of how many items each has", () => {
  const turns = turnsOf([...itemsOf("a", [1, 1, 1, 1]), ...itemsOf("b", [1, 1])]);
  assertEquals(drain(turns), ["a1", "b1", "a2", "b2", "a3", "a4"]);
});

Deno.test("FairQueue gives each owner an equal share by cost", () => {
  const turns = turnsOf([...itemsOf("a", [3, 3]), ...itemsOf("b", [1, 1, 1, 1])]);
  assertEquals(drain(turns), ["b1", "b2", "a1", "b3", "b4", "a2"]);
});

Deno.test("FairQueue orders one owner's items by cost, then by arrival, even after some are removed", async () => {
  const costs = fc.array(fc.integer({ min: 1, max: 9 }), { maxLength: 200, size: "max" });
  await fc.assert(
    fc.property(costs, (costs) => {
      const items = itemsOf("a", costs);
      const turns = turnsOf(items);
      const isKept = ({ name }: Item) => !/[147]$/.test(name);
      turns.retain(isKept);
      const expected = items.filter(isKept).sort((a, b) => a.cost - b.cost);
      assertEquals(drain(turns), expected.map(({ name }) => name));
    }),
    { seed: 1 },
  );
});
