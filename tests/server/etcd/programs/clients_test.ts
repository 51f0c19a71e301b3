// etcd's clients for Go, Python and Node, unchanged, against a cluster.

import { assertEquals } from "@std/assert";
import { Program } from "../../../support/harness/program.ts";
import { TemporaryDirectory } from "../../../support/harness/temporary_directory.ts";
import { until } from "../../../support/harness/until.ts";
import { Servers } from "../../../support/etcd/servers.ts";
import { ETCD_PACKAGE, installLargePackage } from "../../../support/harness/large_package.ts";
import { needs, probe } from "../../../support/needs.ts";
import { outputOf, whyFailing } from "./output.ts";
import { call, compactAndRestart, startWithShortHistory } from "./restarts.ts";

const HERE = import.meta.dirname;
/** Debian's Go and Python, which find Debian's libraries. */
const [GO, GOPATH, PYTHON] = ["/usr/bin/go", "/usr/share/gocode", "/usr/bin/python3"];

const GO_CLIENT = await probe(() =>
  whyFailing("golang-etcd-server-dev 3.4", ["test", "-d", `${GOPATH}/src/go.etcd.io/etcd/clientv3`])
);
const PYTHON_CLIENTS = await probe(() =>
  whyFailing("python3-etcd3 or python3-etcd3gw", [PYTHON, "-c", "import etcd3, etcd3gw"])
);

async function linesOf(program: Program): Promise<string[]> {
  return (await outputOf(program)).split("\n");
}

/** Compiles a Go program of this folder, and returns its path. */
async function compile(name: string, directory: TemporaryDirectory): Promise<string> {
  const binary = `${directory.path}/${name}`;
  const env = { GOPATH, GO111MODULE: "off", CGO_ENABLED: "0" };
  await outputOf(new Program(GO, ["build", "-o", binary, `${HERE}/${name}.go`], { env }));
  return binary;
}

Deno.test(
  "[system] lock waiters and watches of etcd's Go client survive a compaction and node restarts",
  needs(GO, GO_CLIENT),
  async () => {
    using directory = new TemporaryDirectory();
    const binary = await compile("quiet", directory);
    await using servers = await startWithShortHistory();
    await using program = new Program(binary, servers.urls);
    await until("the program to wait", () => program.hasEnded || program.stdout !== "");
    await compactAndRestart(servers);
    await call(servers, ["put", { key: "go", value: "now" }]);
    assertEquals(await linesOf(program), ["waiting", "locked", "locked", "locked"]);
  },
);

Deno.test(
  "[system] locks, elections and STM of etcd's Go client lose no concurrent update",
  needs(GO, GO_CLIENT),
  async () => {
    using directory = new TemporaryDirectory();
    const binary = await compile("concurrency", directory);
    await using servers = await Servers.start({ isSteady: true });
    assertEquals(
      (await linesOf(new Program(binary, servers.urls))).toSorted(),
      ["Election service: 40", "Election: 40", "Lock service: 40", "Mutex: 40", "STM: 40"],
    );
  },
);

Deno.test(
  "[system] the Python clients etcd3 and etcd3gw can write, watch and lock",
  needs(PYTHON_CLIENTS),
  async () => {
    await using servers = await Servers.start({ size: 1 });
    const { port } = new URL(servers.urls[0] ?? "");
    assertEquals(await linesOf(new Program(PYTHON, [`${HERE}/clients.py`, port])), [
      "True False",
      "[(b'grpc/session', b'\\xff'), (b'grpc/host', b'pg2')]",
      "600 [b'grpc/session']",
      "['PutEvent', 'PutEvent', 'PutEvent', 'DeleteEvent']",
      "True 1",
      "True False",
      "[b'pg', b'up'] 600 [b'json/session']",
      "['PUT', 'PUT', 'DELETE']",
      "True 1",
    ]);
  },
);

Deno.test(
  "[system] the Node.js client etcd3 can write, watch, lock and run an election",
  needs("node"),
  async () => {
    using directory = new TemporaryDirectory();
    installLargePackage(ETCD_PACKAGE, directory.path);
    await using servers = await Servers.start({ size: 1 });
    const args = [`${HERE}/client.cjs`, ...servers.urls];
    assertEquals(await linesOf(new Program("node", args, { cwd: directory.path })), [
      'true {"host":"pg","port":"5432","session":"up"}',
      "up",
      "3",
      "ada",
    ]);
  },
);
