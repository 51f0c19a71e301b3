// A scenario that starts a single node with and without a usable Deno cache, and compares its memory.

import { assertLess } from "@std/assert";
import { CHECKOUT } from "../support/harness/checkout.ts";
import { until } from "../support/harness/until.ts";
import type { Service } from "./compose_file.ts";
import { Engine } from "./engine.ts";
import { bootHosts, HOSTS, logOf, operate } from "./hosts.ts";
import type { Image } from "./image.ts";

/** Input of the scenario, as JSON in its first argument. */
export interface CacheStage {
  /** The way in which the node starts. The unit takes the bundle of the image. */
  readonly way: "image" | "unit";
  readonly image: Image;
  /** An empty directory. */
  readonly volumes: string;
}

/** About half of what the cache saves. */
const SAVED_MIB_MIN = 40;
const LISTEN = "127.0.0.1:8001";

const { way, image, volumes }: CacheStage = JSON.parse(Deno.args[0] ?? "");
await (way === "image" ? checkImage() : checkUnit());
// All its child processes end with it.
Deno.exit(0);

async function checkImage(): Promise<void> {
  const service: Service = {
    build: ".",
    environment: { RAFTKV_LISTEN: LISTEN },
    ports: [],
    volumes: ["data:/raftkv/data"],
    depends_on: {},
  };
  const services = { writable: service, readonly: { ...service, read_only: true } };
  const engine = new Engine(image, { services, volumes });
  await engine.open();
  const measure = async (name: string, environment = {}) => {
    const container = await engine.start(name, environment);
    await untilLeading(() => container.log);
    const mib = anonymousMibOf(container.pid);
    await container.end("SIGTERM");
    return mib;
  };
  const limitMib = await measure("readonly", { DENO_DIR: "/missing" }) - SAVED_MIB_MIN;
  for (const name of Object.keys(services)) assertLess(await measure(name), limitMib, name);
}

async function checkUnit(): Promise<void> {
  const [host] = HOSTS;
  const onHost = (command: string) => operate(`ssh root@${host} '${command}'`);
  await bootHosts(volumes);
  await operate(`
    scp /run/bin/deno "${CHECKOUT}deploy/raftkv" root@${host}:/usr/local/bin/
    scp "${image.root}/raftkv.js" root@${host}:/usr/local/lib/
    scp "${CHECKOUT}deploy/raftkv.service" root@${host}:/etc/systemd/system/`);
  await onHost(`
    useradd --system --user-group raftkv
    printf "RAFTKV_DATA=/var/lib/raftkv\\nRAFTKV_LISTEN=${LISTEN}\\n" > /etc/raftkv.env`);
  const measure = async () => {
    await onHost("systemctl restart raftkv");
    await untilLeading(() => logOf(host));
    return anonymousMibOf(Number(await onHost("cat /var/log/pid")));
  };
  const upgrade = () => onHost("echo // Another release >> /usr/local/lib/raftkv.js");

  const firstMib = await measure();
  await upgrade();
  const upgradedMib = await measure();
  await upgrade();
  await onHost(
    `sed -i "/^ExecStartPre=/s/raftkv.js/missing.js/" /etc/systemd/system/raftkv.service`,
  );
  const limitMib = await measure() - SAVED_MIB_MIN;
  assertLess(firstMib, limitMib, "the first start");
  assertLess(upgradedMib, limitMib, "the start after an upgrade");
}

async function untilLeading(log: () => string): Promise<void> {
  await until("the node to lead", () => {
    if (!log().includes(" leads in term ")) throw new Error(log());
    return true;
  });
}

function anonymousMibOf(pid: number): number {
  return Number(/^RssAnon:\s+(\d+)/m.exec(Deno.readTextFileSync(`/proc/${pid}/status`))![1]) /
    1_024;
}
