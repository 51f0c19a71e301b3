// The clients' packages for npm, in a user's project.

import { assertEquals } from "@std/assert";
import { IN_MEMORY, InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { Project } from "../../support/harness/install/project.ts";
import { needs } from "../../support/needs.ts";

Deno.test(
  "[system] the npm client packages compile under tsc --strict and run as ESM and CommonJS",
  needs("npm", "node", "tar"),
  async () => {
    await using project = new Project();
    await project.installTarballs(["typescript@5.9.3"]);
    // Without a type, Node takes c.js for CommonJS.
    project.write("package.json", "{}");
    await using site = new InProcessCluster(IN_MEMORY);
    const { url } = await site.start();
    const program = `import { connect } from "@raftkv/client";
    import { KvU64, openKv } from "@raftkv/denokv";
    async function main() {
      await using kv = connect({ endpoints: ["${url}"] });
      await using lock = await kv.lock("l");
      // @ts-expect-error: a revision is a number
      const wrong: string = (await kv.put("a", "b")).revision;
      await using db = await openKv({ endpoints: kv.endpoints });
      await db.atomic().set(["a"], (await kv.get("a"))?.value).set([1], new KvU64(1n)).commit();
      console.log((await db.get(["a"])).value);
    }
    main();`;
    for (const name of ["a.mts", "b.cts", "c.ts"]) project.write(name, program);
    const tsc = "node_modules/.bin/tsc --strict --skipDefaultLibCheck --target es2022 --module";
    await project.run(`${tsc} node16 a.mts b.cts`, `${tsc} commonjs c.ts`);
    assertEquals(await project.run("node a.mjs", "node b.cjs", "node c.js"), "b\nb\nb\n");
  },
);
