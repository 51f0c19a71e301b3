// The names of the hosts in a scenario. They are in a file of hosts, and DNS is silent about all others.

import { createSocket } from "node:dgram";
import { HOSTS } from "../deploy/hosts.ts";
import { shell } from "../deploy/namespaces.ts";
import { SHARED } from "./resources.ts";

const SERVER = "10.0.0.100";

/** The resolver's files on all hosts and beside the clients, and their name server. */
export class Names {
  readonly #server = createSocket("udp4");
  /** The answers that the server holds back; null while it sends them. */
  #held: (() => void)[] | null = null;

  async install(): Promise<void> {
    this.#server.bind(53, SERVER).on("message", (query, { port, address }) => {
      // These flags turn the query into the response "no such name".
      query.writeUInt16BE(0x8183, 2);
      const answer = () => this.#server.send(query, port, address);
      if (this.#held === null) answer();
      else this.#held.push(answer);
    });
    this.restore();
    await shell(`
      printf 'nameserver ${SERVER}\\noptions timeout:30\\n' > ${SHARED}/resolv.conf
      echo 'hosts: files dns' > ${SHARED}/nsswitch.conf
      for file in hosts resolv.conf nsswitch.conf; do
        for host in ${HOSTS.join(" ")}; do /run/bin/ssh $host ln -s ${SHARED}/$file /etc; done
        # It may be a link into /run, which is empty in a scenario.
        own=$(realpath -m /etc/$file)
        [[ $own != /run/* ]] || install -D /dev/null $own
        mount --bind ${SHARED}/$file $own
      done`);
  }

  /** Leaves the lookups of the third host without an answer. */
  silenceLast(): void {
    this.#held = [];
    writeHosts(HOSTS.slice(0, -1));
  }

  /** Gives all hosts their names, and ends the lookups that wait. */
  restore(): void {
    writeHosts(HOSTS);
    for (const answer of this.#held ?? []) answer();
    this.#held = null;
  }
}

function writeHosts(hosts: readonly string[]): void {
  const lines = hosts.map((address, index) => `${address} n${index + 1}.test\n`);
  // A file that is truncated first would lack the other names for a moment.
  using file = Deno.openSync(`${SHARED}/hosts`, { write: true, create: true });
  file.writeSync(new TextEncoder().encode(lines.join("").padEnd(100, "\n")));
}
