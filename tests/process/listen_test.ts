// Addresses that a node may listen on, each in a network of its own.

import { assertEquals, assertStringIncludes } from "@std/assert";
import { nodeCommandLine } from "../../cli/program.ts";
import { run } from "../../tools/run.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { MAIN } from "../support/harness/processes/served_node.ts";
import { needs } from "../support/needs.ts";
import { NETWORK_NAMESPACES } from "../deploy/namespaces.ts";

/** A new network, and processes that end with the first of them. */
const CONTAINED = ["--net", "--pid", "--fork", "--kill-child", "sh", "-ec"];
const NETWORK = "ip link set lo up; ip address add 10.1.2.3/32 dev lo";

/** Opens the page of a node, and then writes as the page does. */
const SCRIPT = `${NETWORK}
page="$1"; shift
"$@" >&2 & node=$!
get() { curl --disable --noproxy '*' --globoff --silent "$@"; }
until get --fail --output /dev/null "http://$page/health"; do kill -0 $node; sleep 0.05; done
get --header 'Accept: text/html' "http://$page/"
get --request PUT --header "Origin: http://$page" --data '{"value":1}' "http://$page/v1/kv/a"
kill $node; wait $node
`;

/** Each with the host and port that a browser makes of it. */
const ADDRESSES = {
  "127.1:8001": "127.0.0.1:8001",
  "localhost:8001": "localhost:8001",
  "[::1]:8001": "[::1]:8001",
  "10.1.2.3:8001": "10.1.2.3:8001",
};

for (const [listen, page] of Object.entries(ADDRESSES)) {
  Deno.test(
    `[system] a node with --listen ${listen} serves the dashboard and accepts a write from its origin`,
    needs(NETWORK_NAMESPACES),
    async () => {
      using directory = new TemporaryDirectory();
      const { executable, args } = nodeCommandLine(MAIN, {
        dataDir: directory.path,
        args: ["serve", "--data", `${directory.path}/n1`, "--listen", listen],
      });
      const line = [...CONTAINED, SCRIPT, "sh", page, executable, ...args];
      const { code, stdout, stderr } = await run("unshare", line, {
        env: {
          RAFTKV_SECRET: "a secret of the members of a cluster",
          RAFTKV_ALLOW_UNAUTHENTICATED: "localhost",
          RAFTKV_TLS_MODE: "off",
        },
      });
      assertEquals(code, 0, stderr);
      assertStringIncludes(stdout, "<!doctype html>");
      assertStringIncludes(stdout, '{"key":"a","createRevision":2,');
      const warnings = stderr.match(/WARN .*(raftkv auth enable|to require TLS)/g);
      assertEquals(warnings?.length, listen.startsWith("10.") ? 2 : undefined);
    },
  );
}
