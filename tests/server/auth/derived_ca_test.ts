// The CA that nodes derive from their secret, and the certificates that they issue with it.

import {
  assert,
  assertEquals,
  assertMatch,
  assertRejects,
  assertStringIncludes,
  assertThrows,
} from "@std/assert";
import { createHash, X509Certificate } from "node:crypto";
import { ConfigError, loadNodeConfig, type RunningNode } from "@raftkv/server";
import { deriveCa, RaftKV } from "@raftkv/embed";
import { deriveAuthority } from "@raftkv/transport/issue";
import { Credentials } from "../../../server/auth/credentials.ts";
import { systemHost } from "../../../server/host/system_host.ts";
import {
  type Flags,
  InProcessCluster,
  outcomeOf,
} from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { heavy } from "../../support/heavy.ts";
import { certificateAt } from "./certificate_at.ts";

const REQUIRED: Flags = { "tls-mode": "required" };
const OTHER_SECRET = "another secret of 32 characters.";

const httpsOf = (url: string) => url.replace("http:", "https:");
const caOf = (site: InProcessCluster) => deriveCa(site.read("secret"));

async function urlsOf(site: InProcessCluster, node: RunningNode): Promise<string[]> {
  const { members } = await (await node.fetch(new Request(`${node.url}/cluster/members`))).json();
  const port = (url: string) => ["n1", "n2"].findIndex((id) => url.endsWith(`:${site.port(id)}`));
  return members?.map(({ url }: { url: string }) => url)
    .sort((a: string, b: string) => port(a) - port(b)) ?? [];
}

Deno.test("a secret gives the same CA in every release", () => {
  const ca = new X509Certificate(deriveCa("0123456789abcdef0123456789abcdef"));
  assertEquals(ca.subject, "CN=RaftKV derived CA ab902f30");
  const key = ca.publicKey.export({ type: "spki", format: "der" });
  assertEquals(
    key.subarray(-65).toHex(),
    "045072d64e653aa405f31e05f965b23d641fe31fbb742c6bae0655220fc76a9621" +
      "a56b00935543807e0d540d0100a9d6ce2c4adc9ed0350aa9209ecb863813e50a",
  );
  // Tools that manage files see no change when the command runs again.
  assertEquals(
    createHash("sha256").update(ca.raw).digest("hex"),
    "523f0b6cd22093fdf9dd8c492f8cc50e098e38742b9d1398aeb48c2ef2fd3aa0",
  );
});

Deno.test("a secret and a set of hosts give one certificate, with a key and serial number of its own", () => {
  const authority = deriveAuthority("0123456789abcdef0123456789abcdef");
  const own = authority.issue(["localhost", "10.0.0.1"]);
  assertEquals(authority.issue(["10.0.0.1", "localhost", "10.0.0.1"]), own);
  // If the content must change, `NODE_KEY_LABEL` must too.
  assertEquals(
    createHash("sha256").update(own.cert).digest("hex"),
    "ab462cb6dfad36084cb61682ee1a9ceef9636aeef8c78e196a49430a7d6d1221",
  );
  const all = [
    own,
    authority.issue(["localhost", "10.0.0.2"]),
    deriveAuthority(OTHER_SECRET).issue(["localhost", "10.0.0.1"]),
  ];
  const serialNumbers = [authority, ...all].map(({ cert }) =>
    new X509Certificate(cert).serialNumber
  );
  assertEquals([new Set(all.map(({ key }) => key)).size, new Set(serialNumbers).size], [3, 4]);
});

Deno.test(
  "a node without a directory shows the same certificate after a restart",
  heavy,
  async () => {
    const options = { directory: ":memory:", listen: "127.0.0.1:0", tlsMode: "required" } as const;
    const run = async () => {
      await using kv = await RaftKV.open({ ...options, secret: OTHER_SECRET, onEvent() {} });
      return (await certificateAt(kv.node.url, deriveCa(OTHER_SECRET))).raw;
    };
    assertEquals(await run(), await run());
  },
);

Deno.test("the certificate at an address does not depend on where else the node was reached", () => {
  const env = { RAFTKV_SECRET: OTHER_SECRET, RAFTKV_ROOT_TOKEN: "r".repeat(32) };
  const config = loadNodeConfig({ flags: { listen: "0.0.0.0:8001" }, env, file: null });
  const run = (addresses: readonly string[]) => {
    using credentials = new Credentials(config, { clock: systemHost.clock });
    return addresses.map((address) => credentials.certificatesAt(address)!.cert);
  };
  const addresses = ["127.0.0.1", "10.0.0.1", "192.168.0.1"];
  const certificates = run(addresses);
  assertEquals(run(addresses.toReversed()), certificates.toReversed());
  assertStringIncludes(new X509Certificate(certificates[1]!).subjectAltName!, "10.0.0.1");
});

Deno.test(
  "a CA needs a first secret of 32 characters, and a file gives one for each such line",
  heavy,
  () => {
    const long = "s".repeat(32);
    for (
      const secret of ["", "s".repeat(31), `short secret of a file\n${long}`, ` ${"s".repeat(30)} `]
    ) {
      assertThrows(() => deriveCa(secret), ConfigError, "at least 32");
    }
    assertThrows(() => deriveCa(undefined as never), ConfigError, "at least 32");
    assertThrows(() => deriveCa(`${long}\n`.repeat(9)), ConfigError, "at most 8");
    assertEquals(
      deriveCa(`${long}\r\nshort secret of a file\r\n\r\n${OTHER_SECRET}\r\n`),
      deriveCa(long) + deriveCa(OTHER_SECRET),
    );
  },
);

Deno.test(
  "a derived certificate names the node's hosts, and is valid at any date",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    const { port } = new URL(site.url("n1"));
    const hosts = {
      "tls-hosts": "KV.test, *.nodes.test,[fd00::1]",
      advertise: `https://own.test:${port}`,
    };
    await site.startAt("n1", { ...REQUIRED, ...hosts });
    const certificate = await certificateAt(`https://127.0.0.1:${port}`, caOf(site));
    for (const host of ["own.test", "kv.test", "*.nodes.test", "localhost"]) {
      assert(certificate.checkHost(host), host);
    }
    assertMatch(certificate.subjectAltName!, /IP Address:fd00:/i);
    assertEquals(certificate.checkHost("other.test"), undefined);
    assertEquals(
      [certificate.validFrom, certificate.validTo].map((date) => new Date(date).getUTCFullYear()),
      [1970, 9999],
    );
    await assertRejects(() => certificateAt(`https://127.0.0.1:${port}`, deriveCa(OTHER_SECRET)));
    assertEquals(site.events.filter(({ kind }) => /credentials|reloaded/.test(kind)), []);
  },
);

Deno.test(
  "a node joins with the secret alone, and one with another secret sends it nothing",
  heavy,
  async () => {
    await using site = new InProcessCluster({ flags: REQUIRED });
    const first = await site.startAt("n1");
    Deno.writeTextFileSync(site.path("other"), OTHER_SECRET);
    const giveUp = new AbortController();
    const stranger = site.startAt(
      "n3",
      { join: first.url, "secret-file": site.path("other") },
      giveUp,
    );
    const refusal = await until(
      "a refusal",
      () => site.events.find((each) => each.kind === "joining"),
    );
    assertMatch(refusal.problem, /unknown CA; give all members the same secret/);
    giveUp.abort();
    await assertRejects(() => stranger);

    const second = await site.startAt("n2", { join: first.url });
    await site.connect(second, { tls: { ca: caOf(site) } }).put("a", 1);
    assertEquals(await urlsOf(site, first), ["n1", "n2"].map((id) => httpsOf(site.url(id))));
  },
);

Deno.test(
  "a node signs with its first secret, and keeps its secrets if the first gets too short",
  heavy,
  async () => {
    await using site = new InProcessCluster({ flags: REQUIRED });
    const { url } = await site.startAt("n1");
    const [old, oldCa] = [site.read("secret"), caOf(site)];
    const change = async (lines: readonly string[], kind: string) => {
      site.events.length = 0;
      Deno.writeTextFileSync(site.path("new"), lines.join("\n"));
      Deno.renameSync(site.path("new"), site.path("secret"));
      await until(kind, () => site.events.some((event) => event.kind === kind));
    };
    const before = await certificateAt(url, oldCa);
    await change([old, OTHER_SECRET], "reloaded");
    assertEquals((await certificateAt(url, oldCa)).raw, before.raw);
    await change([OTHER_SECRET, old], "reloaded");
    await assertRejects(() => certificateAt(url, oldCa));
    await change(["a secret that is short", old], "not_reloaded");
    assertEquals(site.events.filter(({ kind }) => kind === "reloaded"), []);
    await certificateAt(url, deriveCa(OTHER_SECRET));
  },
);

for (const source of ["its secret", "--tls-ca"]) {
  Deno.test(`a derived CA from ${source} vouches for no bound name`, heavy, async () => {
    await using site = new InProcessCluster();
    const both = `${site.read("ca.crt")}\n${caOf(site)}`;
    Deno.writeTextFileSync(site.path("both.crt"), both);
    const node = await site.start({
      ...site.closed,
      ...source === "--tls-ca"
        ? { ...site.tls, "tls-ca": site.path("both.crt") }
        : { "tls-ca": site.path("ca.crt") },
      "tls-mode": "mutual",
    });
    const own = { ...site.certificates("client"), ca: both };
    const derived = { ...deriveAuthority(site.read("secret")).issue(["localhost"]), ca: both };
    const root = site.connect(node, { token: site.root, tls: derived });
    await root.auth.bindCertificate("client", { roles: ["root"] });
    await root.auth.bindCertificate("member", { roles: ["root"], commonName: "RaftKV member" });
    assertEquals(await outcomeOf(site.connect(node, { tls: own }).get("a")), "ok");
    assertEquals(await outcomeOf(site.connect(node, { tls: derived }).get("a")), "unauthenticated");
  });
}

Deno.test("a node with certificate files trusts no derived CA", heavy, async () => {
  await using site = new InProcessCluster();
  const node = await site.start({ ...site.tls, "tls-mode": "mutual" });
  const tls = {
    ...deriveAuthority(site.read("secret")).issue(["localhost"]),
    ca: site.read("ca.crt"),
  };
  assertEquals(await outcomeOf(site.connect(node, { tls }).get("a")), "unauthenticated");
});

Deno.test("a certificate names a URL that only the log has", heavy, async () => {
  await using site = new InProcessCluster({ flags: REQUIRED });
  const named = `https://node.localhost:${site.port("n1")}`;
  const first = await site.startAt("n1");
  const kv = site.connect(first, { tls: { ca: caOf(site) } });
  await kv.changeMembers({ add: [{ url: "https://127.0.0.1:1", voter: false }] });
  const names = async () =>
    (await certificateAt(first.url, caOf(site))).checkHost("node.localhost") !== undefined;
  assertEquals(await names(), false);
  await kv.changeMembers({ move: [{ id: "n1", url: named }] });
  await until("the new certificate", names);
  await site.stop("n1");
  assertEquals((await site.startAt("n1")).url, named);
  assertEquals(await names(), true);
});

for (const urls of ["--cluster", "the listen address"]) {
  Deno.test(
    `the member list follows a move to TLS and back, with URLs from ${urls}`,
    heavy,
    async () => {
      await using site = new InProcessCluster();
      const list = site.list(["n1", "n2"]);
      const restart = async (mode: string, secured = (url: string) => url) => {
        for (const id of ["n1", "n2"]) {
          await site.stop(id);
          const cluster = urls === "--cluster"
            ? { cluster: list.split(",").map(secured).join() }
            : {};
          await site.startAt(id, { id, ...cluster, "tls-mode": mode });
        }
        const expected = ["n1", "n2"].map((id) => secured(site.url(id))).join();
        await until(expected, async () => `${await urlsOf(site, site.node("n1"))}` === expected);
      };
      const [first] = await site.startMembers(["n1", "n2"], { cluster: list });
      await site.connect(first!).put("a", 1);
      await until(
        "both to have the log",
        async () => (await urlsOf(site, site.node("n2"))).length > 0,
      );
      await restart("optional");
      await restart("required", httpsOf);
      await restart("optional");
      await restart("off");
    },
  );
}

Deno.test(
  "a text gives one CA as a node's secret and in a file, whatever white space is around it",
  heavy,
  async () => {
    const secret = ` ${OTHER_SECRET}\r\n`;
    const options = { directory: ":memory:", listen: "127.0.0.1:0", tlsMode: "required" } as const;
    await using kv = await RaftKV.open({ ...options, secret, onEvent() {} });
    assertEquals(deriveCa(secret), deriveCa(OTHER_SECRET));
    await certificateAt(kv.node.url, deriveCa(secret));
  },
);

Deno.test(
  "a node with TLS takes the place that was added for it under an http URL",
  heavy,
  async () => {
    await using site = new InProcessCluster({ flags: REQUIRED });
    const first = await site.startAt("n1");
    const kv = site.connect(first, { tls: { ca: caOf(site) } });
    await kv.changeMembers({ add: [{ url: site.url("n2"), voter: false }] });
    await site.startAt("n2", { join: first.url });
    const expected = ["n1", "n2"].map((id) => httpsOf(site.url(id))).join();
    await until(expected, async () => `${await urlsOf(site, first)}` === expected);
    assertEquals((await kv.members()).members.map(({ role }) => role).sort(), ["learner", "voter"]);
  },
);

Deno.test(
  "a member that the list still has under http heals with TLS and --join",
  heavy,
  async () => {
    await using site = new InProcessCluster({ flags: { "tls-mode": "optional" } });
    const kv = site.connect((await site.startMembers())[0]!);
    await until("all to have met", async () => {
      return (await kv.members()).members.every(({ incarnation }) => incarnation !== undefined);
    });
    await site.wipe("n3");
    await site.startAt("n3", { ...REQUIRED, heal: "on", join: httpsOf(site.url("n1")) });
    const { members } = await kv.members();
    const successor = members.find(({ url }) => url === httpsOf(site.url("n3")));
    assertMatch(successor!.id, /^n3\./);
    await until(
      "n3 to leave",
      async () => !(await kv.members()).members.some(({ id }) => id === "n3"),
    );
  },
);
