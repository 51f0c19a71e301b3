// Clients that resume their TLS sessions, as most do.

import { assertEquals } from "@std/assert";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { shell } from "../../deploy/namespaces.ts";
import { needs } from "../../support/needs.ts";

/** The node lacks X448, so it sends a HelloRetryRequest, which settles the version. */
const SECOND_HELLO = "-groups X448:P-256";

/** A client of Deno, which resumes its session on each further connection. */
function clientOf(
  site: InProcessCluster,
  { cert, key }: { readonly cert: string; readonly key: string },
) {
  const caCerts = [site.read("ca.crt")];
  return Deno.createHttpClient({ caCerts, cert, key, poolMaxIdlePerHost: 0 });
}

async function statusesOf(url: string, client: Deno.HttpClient): Promise<number[]> {
  const statuses = [];
  for (let count = 0; count < 3; count++) {
    const response = await fetch(`${url}/kv`, { client });
    await response.text();
    statuses.push(response.status);
  }
  return statuses;
}

/** Begins a session with one site's client certificate, and offers it with that of another. */
async function resume(
  url: string,
  { before, after, flags }: { before: InProcessCluster; after: InProcessCluster; flags: string },
): Promise<string> {
  const request = ({ files }: InProcessCluster, flag: string) =>
    shell(
      `printf 'GET /kv HTTP/1.1\\r\\nHost: localhost\\r\\nConnection: close\\r\\n\\r\\n' |
      openssl s_client -connect ${new URL(url).host} ${flags} -ign_eof \
        ${flag} "${after.path("session")}" -cert client.crt -key client.key 2>&1 || true`,
      files.path,
    );
  await request(before, "-sess_out");
  return await request(after, "-sess_in");
}

Deno.test("a client with an untrusted certificate still gets 401 when it resumes its TLS session", async () => {
  await using site = new InProcessCluster();
  await using other = new InProcessCluster();
  const { url } = await site.start({ ...site.tls, "tls-mode": "mutual" });
  using stranger = clientOf(site, other.certificates("client"));
  assertEquals(await statusesOf(url, stranger), [401, 401, 401]);
  using member = clientOf(site, site.certificates("client"));
  assertEquals(await statusesOf(url, member), [200, 200, 200]);
});

Deno.test("a resumed TLS session stays valid when another CA is added, and gets 401 once its own CA is removed", async () => {
  await using site = new InProcessCluster();
  await using other = new InProcessCluster();
  const trust = (...sites: InProcessCluster[]) =>
    site.files.write("clients.crt", sites.map((each) => each.read("ca.crt")).join("\n"));
  const { url } = await site.start({ ...site.tls, "tls-ca": trust(other), "tls-mode": "mutual" });
  using client = clientOf(site, other.certificates("client"));
  assertEquals(await statusesOf(url, client), [200, 200, 200]);
  for (const [status, sites] of [[200, [other, site]], [401, [site]]] as const) {
    site.events.length = 0;
    trust(...sites);
    await until("the new CAs", () => site.events.some(({ kind }) => kind === "reloaded"));
    assertEquals(await statusesOf(url, client), [status, status, status]);
  }
});

Deno.test(
  "[system] resuming a TLS session with an untrusted certificate falls back to a full handshake where the protocol allows",
  needs("openssl"),
  async () => {
    await using site = new InProcessCluster();
    await using former = new InProcessCluster();
    const mutual = await site.start({ ...site.tls, "tls-mode": "mutual" });
    const lenient = await site.start({ ...site.tls, id: "n2" });
    const rows = [
      { node: mutual, owner: site, version: "", expected: "Reused 200" },
      { node: mutual, owner: former, version: "", expected: "New 200" },
      { node: mutual, owner: former, version: "-tls1_2", expected: "alert" },
      { node: mutual, owner: former, version: "-tls1_3", expected: "alert" },
      { node: lenient, owner: former, version: "", expected: "New 200" },
      { node: lenient, owner: former, version: "-tls1_2", expected: "Reused 200" },
      { node: lenient, owner: former, version: "-tls1_3", expected: "Reused 200" },
      { node: mutual, owner: site, version: SECOND_HELLO, expected: "Reused 200" },
      { node: mutual, owner: former, version: SECOND_HELLO, expected: "alert" },
      { node: lenient, owner: former, version: SECOND_HELLO, expected: "Reused 200" },
    ];
    for (const { node, owner, version, expected } of rows) {
      const output = await resume(node.url, { before: owner, after: site, flags: version });
      const status = /HTTP\/1.1 (\d+)/.exec(output)?.[1];
      const session = /^(?:New|Reused)/m.exec(output)?.[0];
      const failure = output.includes("alert handshake failure") ? "alert" : output;
      assertEquals(status === undefined ? failure : `${session} ${status}`, expected, version);
    }
  },
);
