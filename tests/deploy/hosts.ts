// Three empty hosts in a scenario, and the shell of their operator.

import { Program } from "../support/harness/program.ts";
import { until } from "../support/harness/until.ts";
import { CHECKOUT } from "../support/harness/checkout.ts";
import { addToNetwork, openNetwork, shell } from "./namespaces.ts";

/** The addresses of the hosts. */
export const HOSTS = ["10.0.0.1", "10.0.0.2", "10.0.0.3"] as const;

/** Hides the directories that an installation writes to, then keeps the namespaces alive. */
const BOOT = `
  for path in /etc /usr/local /var/lib /var/cache /var/log; do
    mount -t tmpfs -o mode=755 none $path
  done
  mkdir -p /etc/systemd/system /usr/local/bin /usr/local/lib
  echo root:x:0:0::/:/bin/sh > /etc/passwd
  echo root:x:0: > /etc/group
  touch /etc/login.defs /var/log/raftkv
  echo booted
  exec cat`;

/** Makes the hosts. The operator's shell begins in `directory`. */
export async function bootHosts(directory: string): Promise<void> {
  await openNetwork("10.0.0.100");
  await shell(`
    mkdir /run/hosts /run/bin
    install "${CHECKOUT}"tests/deploy/stand_ins/* /run/bin
    ln -s "${Deno.execPath()}" /run/bin/deno
    echo 'PATH=/run/bin:$PATH; cd "${directory}"' > /run/shell`);
  for (const host of HOSTS) await bootHost(host);
}

/** Adds an empty host to the network. */
export async function bootHost(host: string): Promise<void> {
  await addToNetwork(host, host);
  const first = new Program("ip", ["netns", "exec", host, "unshare", "-m", "sh", "-ec", BOOT]);
  await until(`${host} to boot`, () => first.stdout !== "" || first.hasEnded);
  if (first.hasEnded) throw new Error(`Cannot boot ${host}: ${first.stderr}`);
  Deno.writeTextFileSync(`/run/hosts/${host}`, `${first.pid}`);
}

/** Runs lines in the operator's shell, which keeps its exports, functions and directory. */
export function operate(lines: string): Promise<string> {
  const keep = `{ export -p; declare -f; printf 'cd %q' "$PWD"; } > /run/shell`;
  return shell(`. /run/shell\n${lines}\n${keep}`);
}

/** Returns what the node of a host has logged since its last start. */
export function logOf(host: string): string {
  return Deno.readTextFileSync(pathOn(host, "/var/log/raftkv"));
}

/** Returns the path at which the scenario sees a file of a host. */
export function pathOn(host: string, path: string): string {
  return `/proc/${Deno.readTextFileSync(`/run/hosts/${host}`)}/root${path}`;
}
