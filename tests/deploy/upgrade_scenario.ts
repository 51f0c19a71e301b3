// Scenarios in which a cluster of the last release gets today's, by docs/upgrading.md and docs/security.md.

import { assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import { ask } from "./ask.ts";
import { untilAllUse } from "./credentials.ts";
import { moveToOwnCa } from "./drills/own_ca.ts";
import { bootHosts, HOSTS, logOf, operate } from "./hosts.ts";
import { OldCluster, type Releases } from "./old_cluster.ts";

const STORIES = { asInstalled, throughEveryMode, toTlsAndBack, withFiles, aloneInPlainText };

/** Input of the scenario, as JSON in its first argument. */
export interface Upgrade extends Releases {
  readonly story: keyof typeof STORIES;
  /** The URL of a bundle of the last release's client. */
  readonly oldClient: string;
}

const CA = "pki/ca.crt";
const SERVED = "this node, which last ran without them";
const NO_MODE = "/^RAFTKV_TLS_MODE=/d";

const { story, oldClient, ...releases }: Upgrade = JSON.parse(Deno.args[0] ?? "");
const cluster = new OldCluster(releases, (await import(oldClient)).connect);

await bootHosts(releases.last.checkout);
try {
  await STORIES[story]();
} catch (error) {
  for (const host of HOSTS) console.error(`${host}:\n${logOf(host)}`);
  throw error;
}
// All its child processes end with it.
Deno.exit(0);

/** The nodes derive their certificates, and the clients keep their CA file. */
async function asInstalled(): Promise<void> {
  await cluster.install();
  await cluster.whileWriting(CA, async () => {
    await cluster.change("today");
    await operate(`deno run -A "${releases.last.checkout}/dist/raftkv.js" put by-hand yes`);
    await operate("raftkv del by-hand");
    await cluster.change("last");
  });
}

async function throughEveryMode(): Promise<void> {
  await cluster.install(withoutTls);
  await cluster.whileWriting(null, async () => {
    await cluster.assertRefused('use https in place of "http://10.0.0.1:8001"', NO_MODE);
    await cluster.assertRefused(SERVED, `${NO_MODE}; s/http:/https:/g`);
    await cluster.change("today");
  });
  await cluster.untilListed("http");
  await addTls();
  await changeSecret();
  await moveToOwnCa(cluster, (ca, work) => cluster.whileWriting(ca, work));
  await cluster.whileWriting(CA, () => cluster.change("last"));
}

/** The upgrade is the first step of adding TLS. The downgrade is the last step of the way back. */
async function toTlsAndBack(): Promise<void> {
  await cluster.install(withoutTls);
  await addTls();
  const plain = "s/https:/http:/g";
  await cluster.whileWriting(CA, () => cluster.change("today", `${plain}; ${mode("optional")}`));
  await cluster.whileWriting(null, () => cluster.change("last", mode("off")));
  await cluster.untilListed("http");
}

async function withFiles(): Promise<void> {
  await cluster.install();
  await moveToOwnCa(cluster, (ca, work) => cluster.whileWriting(ca, work));
  await cluster.whileWriting(CA, async () => {
    await cluster.assertRefused(SERVED, "/^RAFTKV_TLS_/d");
    await cluster.change("today");
  });
}

/** No URL in its settings shows that its clients use plain text. */
async function aloneInPlainText(): Promise<void> {
  await cluster.install((lines) =>
    withoutTls(lines).replaceAll("in 1 2 3", "in 1")
      .replace("LISTEN=10.0.0.$n", "LISTEN=0.0.0.0")
      .replaceAll(/^RAFTKV_(?:CLUSTER|HEAL)=.*\n/gm, "")
      .replace(/(?<=RAFTKV_ENDPOINTS=[^,]+),.*/, "")
  );
  await cluster.whileWriting(null, async () => {
    await cluster.assertRefused(SERVED, NO_MODE);
    await operate(`scp "$BUNDLE" root@10.0.0.1:/usr/local/lib/
      ssh root@10.0.0.1 systemctl restart raftkv
      ready 1`);
  }, [HOSTS[0]]);
}

/** Follows "Add TLS to a running cluster". */
async function addTls(): Promise<void> {
  await cluster.whileWriting(null, () => cluster.change("today", mode("optional")));
  await operate(`raftkv ca --secret-file pki/secret > ${CA}`);
  await cluster.whileWriting(CA, async () => {
    await cluster.change("today", `s/http:/https:/g; ${mode("required")}`);
    await cluster.untilListed("https");
    await cluster.change("today", NO_MODE);
  });
  for (const host of HOSTS) {
    assertMatch((await ask(`http://${host}:8001/v1/kv`)).text, /tls_required/);
    assertEquals(await operate(`ssh root@${host} '! grep TLS /etc/raftkv.env'`), "");
  }
}

/** Follows "Change the cluster secret". */
async function changeSecret(): Promise<void> {
  const before = cluster.read(CA);
  const step = (text: string) =>
    untilAllUse(["secret", "certificates"], () => cluster.follow("docs/security.md", text));
  await cluster.whileWriting(CA, () => step("> pki/next"));
  await cluster.whileWriting(CA, async () => {
    await step("cat pki/next pki/secret");
    await step("mv pki/next");
  });
  assertNotEquals(cluster.read(CA), before);
}

/** Returns the script of `sed` that sets `--tls-mode`. */
function mode(name: string): string {
  return `${NO_MODE}; /^RAFTKV_ID=/a RAFTKV_TLS_MODE=${name}`;
}

/** Returns the last release's guide for a cluster in plain text. */
function withoutTls(lines: string): string {
  return lines.replace(/RAFTKV_CACERT=\S+/, "").replaceAll("https:", "http:")
    .replace("RAFTKV_ID=", "RAFTKV_TLS_MODE=off\n$&");
}
