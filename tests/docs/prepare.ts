// Preparations for blocks that need data or files, and replacements in their text.

import type { Kv } from "@raftkv/client";
import { runOrThrow } from "../../tools/run.ts";

/** Texts of a block and their replacements. */
export type Places = Readonly<Record<string, string>>;

/** The store and the directory to prepare. */
export interface Ground {
  readonly kv: Kv;
  readonly directory: string;
}

/** Small exports of other stores. */
const EXPORTS: Readonly<Record<string, string>> = {
  "redis.csv": '"db/host","pg"\n',
  ".env": "DB_HOST=pg\n",
};

/** Preparations by the pattern of the blocks that need them. */
const PREPARATIONS: readonly (readonly [RegExp, (ground: Ground) => Promise<Places | void>])[] = [
  [/\/kv\/name/, async ({ kv }) => void await kv.put("name", "RaftKV")],
  [/(?:minRevision|revision)=12/, async ({ kv }) => {
    const { revision } = await kv.put("name", "RaftKV");
    return { "minRevision=12": `minRevision=${revision}`, "revision=12": `revision=${revision}` };
  }],
  [/If-None-Match: \*/, async ({ kv }) => void await kv.delete("name")],
  [/If-Match: "12"/, async ({ kv }) => {
    const { modRevision } = await kv.put("name", "first");
    return { '"12"': `"${modRevision}"` };
  }],
  [/\/kv\/logo/, async ({ kv, directory }) => {
    const bytes = Uint8Array.of(0x89, 0x50, 0x4e, 0x47);
    await kv.put("logo", bytes);
    await Deno.writeFile(`${directory}/logo.png`, bytes);
  }],
  [/lease=1\b|leases\/1\b/, async ({ kv }) => {
    const { id } = await kv.lease({ ttl: 600 });
    return { "lease=1": `lease=${id}`, "leases/1": `leases/${id}` };
  }],
  [/"remove": \["n2"\]/, async ({ kv }) => {
    // One that was added before, and never came: the nodes that serve are to stay.
    const { members, index } = await kv.members();
    const learner = members.find(({ url }) => url.endsWith(":8004"))?.id;
    return { '"n2"': `"${learner}"`, '"expectedIndex": 12': `"expectedIndex": ${index}` };
  }],
  [/del --prefix raftkv\/locks/, async ({ kv }) => void await kv.lock("invoices")],
  [/config\/version/, async ({ kv }) => void await kv.put("config/version", 4)],
  [/watch\(\{ prefix: "config\/"|states\("config\/"/, async ({ kv }) => {
    await kv.deleteRange({ prefix: "config/" });
    await kv.put("config/version", 4);
  }],
  [/mirror\("shop\/"/, async ({ kv }) => void await kv.put("shop/banner.txt", "Welcome")],
  [/mirror\b.*"services\/api\/"/, async ({ kv }) => {
    await kv.deleteRange({ prefix: "services/api/" });
    await kv.put("services/api/7", { url: "http://10.0.0.7:8080" });
  }],
  [/mkdir -p config/, async ({ kv }) => void await kv.deleteRange({ prefix: "shop/" })],
  [/rollback shop\/ --to 2 --until 3/, async ({ kv }) => {
    const { modRevision } = (await kv.get("shop/app.json"))!;
    return { "--to 2 --until 3": `--to ${modRevision - 1} --until ${modRevision}` };
  }],
  [/raftkv import/, async ({ directory }) => {
    for (const [name, text] of Object.entries(EXPORTS)) {
      await Deno.writeTextFile(`${directory}/${name}`, text);
    }
  }],
  [/raftkv-client\.js/, ({ directory }) => {
    return Promise.resolve({ "dist/raftkv-client.js": `${directory}/raftkv-client.js` });
  }],
  [/import app\.sqlite3/, async ({ directory }) => {
    const program = `const kv = await Deno.openKv("${directory}/app.sqlite3");
      await kv.set(["users", 7], { name: "Ada" });
      await kv.set(["visits"], new Deno.KvU64(5n));
      kv.close();`;
    await runOrThrow(Deno.execPath(), ["eval", "--unstable-kv", program]);
  }],
  [/port: 8080/, () => Promise.resolve({ "port: 8080": "port: 0" })],
  [/sim --seeds 1000/, () => Promise.resolve({ "--seeds 1000": "--seeds 2" })],
  [/sim --nodes --seeds 1000/, () => Promise.resolve({ "--seeds 1000": "--seeds 1" })],
];

/** Runs the preparations for a block or command; returns the replacements. */
export async function prepare(ground: Ground, text: string): Promise<Places> {
  const places: Record<string, string> = {};
  for (const [pattern, work] of PREPARATIONS) {
    if (pattern.test(text)) Object.assign(places, await work(ground));
  }
  return places;
}
