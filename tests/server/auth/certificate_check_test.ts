// The checks of a node's certificate, with certificates of openssl for what raftkv certs never issues.

import { assertEquals, assertMatch, assertRejects, assertStringIncludes } from "@std/assert";
import { ConfigError, loadNodeConfig, type NodeEvent } from "@raftkv/server";
import { type CertAndKey, createAuthority, issue } from "../../../transport/issue/x509.ts";
import { Credentials } from "../../../server/auth/credentials.ts";
import { CertificateChain } from "../../../server/config/certificate_check.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { raftkv } from "../../cli/fake_surroundings.ts";
import { ask } from "../../deploy/ask.ts";
import { shell } from "../../deploy/namespaces.ts";
import { needs } from "../../support/needs.ts";
import { systemHost } from "../../../server/host/system_host.ts";
import { heavy } from "../../support/heavy.ts";

const DAY_MS = 86_400_000;
const MEMBER = { isServer: true, isClient: true, url: "https://localhost:8001" };

/** Returns the credentials of a member of three, and its events. */
function memberOf(site: InProcessCluster) {
  const cluster = "n1=https://localhost:1,n2=https://localhost:2,n3=https://localhost:3";
  const flags = { ...site.tls, cluster, "secret-file": site.path("secret") };
  const events: NodeEvent[] = [];
  const config = loadNodeConfig({ flags, env: {}, file: null });
  return {
    credentials: new Credentials(config, {
      clock: systemHost.clock,
      onEvent: (event) => events.push(event),
    }),
    events,
  };
}

function install(site: InProcessCluster, { cert, key }: CertAndKey): void {
  site.files.write("n1.crt", cert);
  site.files.write("n1.key", key);
}

function reasonsIn(events: NodeEvent[]): string {
  return events.splice(0).map((each) => `${each.kind} ${"reason" in each ? each.reason : ""}`)
    .join();
}

Deno.test("a reload keeps the old certificate and reports the reason if peers would reject the new one", async () => {
  await using site = new InProcessCluster();
  const { credentials, events } = memberOf(site);
  using _ = credentials;
  const { certificates } = credentials;
  const [ca, sound] = [site.read("ca.key"), { name: "n1", hosts: ["localhost"], days: 1 }];
  const renewals = [
    [issue(ca, { ...sound, days: -0.5 }), /^not_reloaded The certificate expired at 2/],
    [issue(createAuthority().key, sound), /^not_reloaded Its CA "CN=RaftKV CA \w+" is neither in/],
    [issue(ca, { ...sound, hosts: ["kv"] }), /^not_reloaded It is for kv, but .* has localhost$/],
    [issue(ca, { ...sound, hosts: [] }), /^not_reloaded .* lacks server authentication/],
  ] as const;
  for (const [renewal, expected] of renewals) {
    install(site, renewal);
    credentials.reload();
    credentials.reload();
    assertMatch(reasonsIn(events), expected);
    assertEquals(credentials.certificates, certificates);
    assertEquals(credentials.gauges.unusable, ["certificates"]);
  }
  install(site, issue(ca, sound));
  credentials.reload();
  assertEquals([reasonsIn(events), credentials.gauges.unusable], ["reloaded ", []]);
});

Deno.test("a node that starts with an expired certificate and a malformed secret warns once and reloads corrected files", async () => {
  await using site = new InProcessCluster();
  const [sound, secret] = [site.certificates("n1"), site.read("secret")];
  install(site, issue(site.read("ca.key"), { name: "n1", hosts: ["localhost"], days: -0.5 }));
  site.files.write("secret", `${secret} \n`);
  const { credentials, events } = memberOf(site);
  using _ = credentials;
  credentials.reload();
  assertEquals(events.length, 2);
  assertMatch(reasonsIn(events), /Others will refuse .* expired at .* ends with white space/);
  assertEquals(credentials.secrets, [`${secret} `]);
  install(site, sound);
  site.files.write("secret", secret);
  credentials.reload();
  assertEquals([reasonsIn(events), credentials.gauges.faults], ["reloaded ,reloaded ", []]);
});

Deno.test("CertificateChain matches wildcard and IP hosts like TLS does, and checks the validity dates of the CA too", () => {
  const ca = createAuthority();
  const { cert } = issue(ca.key, {
    name: "n",
    hosts: ["*.kv.test", "::1", "10.0.0.1"],
    days: 4_000,
  });
  const nowMs = Date.now();
  const chain = new CertificateChain({ cert, ca: createAuthority().cert + ca.cert }, nowMs);
  const fits = (host: string) =>
    chain.faultFor({ ...MEMBER, url: `https://${host}` }, nowMs) === null;
  assertEquals(["a.KV.test", "[0::1]", "10.0.0.1"].map(fits), [true, true, true]);
  assertEquals(["kv.test", "a.b.kv.test", "[::2]"].map(fits), [false, false, false]);
  assertMatch(chain.expiry!.subject, /^CN=RaftKV CA/);
  assertEquals(Math.round((chain.expiry!.expiresMs - nowMs) / DAY_MS), 3_650);
  assertMatch(chain.faultFor(MEMBER, nowMs + 3_651 * DAY_MS)!, /^Its CA ".*" expired at/);
  assertMatch(chain.faultFor(MEMBER, nowMs - 2 * DAY_MS)!, /^The certificate is not valid before/);
});

Deno.test(
  "a node starts with the largest CA file that fits a handshake, and rejects a larger file or a reversed chain",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    const ca = `${site.read("ca.crt")}\n`;
    const count = Math.floor((4 / 3 * 65_536 - site.read("n1.crt").length - 1) / ca.length);
    const withCas = (n: number) => ({
      ...site.tls,
      "tls-ca": site.files.write("cas", ca.repeat(n)),
    });
    await assertRejects(
      () => site.start(withCas(count + 1)),
      ConfigError,
      "too large for a handshake",
    );
    const reversed = { "tls-cert": site.files.write("chain", ca + site.read("n1.crt")) };
    await assertRejects(() => site.start({ ...site.tls, ...reversed }), ConfigError, "key first");
    const { url } = await site.start(withCas(count));
    assertEquals((await ask(`${url}/livez`, { ca })).status, 200);
  },
);

Deno.test("the response to a client with an expired certificate says that the certificate has expired", async () => {
  await using site = new InProcessCluster();
  const { url } = await site.start({ ...site.tls, "tls-mode": "mutual" });
  const expired = issue(site.read("ca.key"), { name: "shop", hosts: [], days: -0.5 });
  using client = Deno.createHttpClient({ caCerts: [site.read("ca.crt")], ...expired });
  assertStringIncludes(await (await fetch(`${url}/kv`, { client })).text(), "expired at");
});

Deno.test(
  "[system] CertificateChain accepts valid openssl-made certificates and names the fault of those TLS would reject",
  needs("openssl"),
  async () => {
    await using site = new InProcessCluster();
    await shell(
      `make() {
      openssl req -new -newkey rsa:2048 -nodes -keyout $1.key -subj /CN=$1 |
        openssl x509 -req -CA $2.crt -CAkey $2.key -days $3 -extfile <(printf "$4") -out $1.crt
    }
    names='subjectAltName=DNS:localhost,IP:127.0.0.1\\n'
    make middle ca 2 basicConstraints=CA:TRUE
    make leaf middle 9 "$names"
    make server ca 9 "\${names}extendedKeyUsage=critical,serverAuth"
    make authority ca 9 "\${names}basicConstraints=CA:TRUE"
    make critical ca 9 "\${names}certificatePolicies=critical,1.2.3.4"
    make usual ca 9 "\${names}certificatePolicies=1.2.3.4\\nkeyUsage=critical,digitalSignature
basicConstraints=critical,CA:FALSE\\ncrlDistributionPoints=critical,URI:http://localhost/crl"
    make nameless ca 9 basicConstraints=CA:FALSE
    openssl req -x509 -key leaf.key -subj /CN=kv -addext subjectAltName=IP:127.0.0.1 -out self.crt`,
      site.files.path,
    );
    const chainOf = (...names: string[]) => {
      const cert = names.map((name) => site.read(`${name}.crt`)).join("\n");
      return new CertificateChain({ cert, ca: site.read("ca.crt") }, Date.now());
    };
    const faultOf = (...names: string[]) => `${chainOf(...names).faultFor(MEMBER, Date.now())}`;
    assertEquals(faultOf("leaf", "middle"), "null");
    assertEquals(chainOf("leaf", "middle").expiry?.subject, "CN=middle");
    assertMatch(faultOf("leaf"), /^Its CA "CN=middle" is neither/);
    assertMatch(faultOf("server"), /lacks client authentication/);
    assertEquals(chainOf("server").faultFor({ ...MEMBER, isClient: false }, Date.now()), null);
    assertMatch(faultOf("nameless"), /no host among/);
    assertMatch(faultOf("authority"), /is a CA certificate/);
    assertMatch(faultOf("critical"), /critical extension/);
    assertEquals(faultOf("usual"), "null");

    const self = site.path("self.crt");
    const { url } = await site.start({ "tls-cert": self, "tls-key": site.path("leaf.key") });
    const { stderr } = await raftkv(["status", "--node", url, "--cacert", self]);
    assertMatch(stderr, /certificate: CaUsedAsEndEntity; .*CA:FALSE/);
  },
);

Deno.test(
  "[system] CertificateChain finds the valid path when a CA has both a self-signed and a cross-signed certificate",
  needs("openssl"),
  async () => {
    await using site = new InProcessCluster();
    await shell(
      `sign() { openssl x509 -req -extfile <(echo "$1") "\${@:2}"; }
    for name in former root leaf; do
      openssl req -new -newkey ed25519 -nodes -subj /CN=$name -keyout $name.key -out $name.csr
    done
    openssl req -new -key root.key -subj /CN=root -out printable.csr \
      -config <(printf '[req]\\ndistinguished_name=req\\nstring_mask=nombstr')
    ca=basicConstraints=CA:TRUE
    sign $ca -in former.csr -key former.key -days 1 -out former.crt
    sign $ca -in root.csr -key root.key -days 5 -out root.crt
    sign $ca -in printable.csr -key root.key -out printable.crt
    sign $ca -in root.csr -CA former.crt -CAkey former.key -days 9 -out cross.crt
    sign subjectAltName=DNS:localhost -in leaf.csr -CA root.crt -CAkey root.key -out leaf.crt`,
      site.files.path,
    );
    const read = (names: string[]) => names.map((name) => site.read(`${name}.crt`)).join("\n");
    const inTwoDaysMs = Date.now() + 2 * 86_400_000;
    const faultOf = (own: string[], trusted: string[]) =>
      new CertificateChain({ cert: read(own), ca: read(trusted) }, inTwoDaysMs)
        .faultFor(MEMBER, inTwoDaysMs);
    assertEquals(faultOf(["leaf", "cross"], ["former", "root"]), null);
    assertMatch(faultOf(["leaf", "cross"], ["former"])!, /"CN=former" expired/);
    assertMatch(faultOf(["leaf"], ["printable"])!, /"CN=root" .* in another encoding/);
  },
);
