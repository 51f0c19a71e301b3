// The text of `deno task sim --help`.

import { type Simulator, SIMULATORS } from "./simulators.ts";

function faultLines({ faults }: Simulator): string {
  return faults.map(({ name, what }) => `  ${name.padEnd(16)} ${what}`).join("\n");
}

/** The whole text. */
export const HELP =
  `Runs the production replica, or whole nodes, in a simulated cluster with faults. A seed decides
everything: the size of the cluster, the faults, the requests of clients. After the faults a connected
majority must serve, agree, and still hold all that was acknowledged.

Usage
  deno task sim                          200 seeds, from 1
  deno task sim --seeds 5000 --from 1    that many seeds, from there
  deno task sim --nodes                  whole nodes with real clients and an operator
  deno task sim --minutes 30             as many as there is time for
  deno task sim --seed 17                one seed, and what it draws and hits
  deno task sim --seed 17 --trace        every event of one seed, a line each
  deno task sim --seed 17 --shrink       the smallest run of that seed that still fails

Options
  --nodes          run whole nodes instead of replicas
  --machine        run whole nodes of a program's own state machine, with upgrades
  --liveness       run whole nodes whose disks and links turn slow, and stay so
  --seed N         run this seed alone
  --seeds N        how many seeds to run (200)
  --from N         the first of them (1)
  --minutes M      begin no further seed after that long
  --jobs N         how many run at once (one for each processor)
  --without A,B    leave out these classes of faults
  --only A,B       leave out all others
  --storm-ms N     end the faults after this time, in virtual milliseconds
  --shrink         leave out faults and shorten their time as long as the same promise is broken
  --trace          print every event (with --seed)
  --timeline FILE  write a page of what clients saw, if that is what broke a promise (with --seed)
  --quiet, -q      print a line only for seeds that fail, not for each
  --help, -h       print this

Faults of replicas
${faultLines(SIMULATORS.replicas)}

Faults and procedures of whole nodes
${faultLines(SIMULATORS.nodes)}

Faults and procedures with --machine
${faultLines(SIMULATORS.machine)}

Faults with --liveness
${faultLines(SIMULATORS.liveness)}

Ends with 0 if every promise was kept, with 1 if one was broken or a batch of 1,000 seeds or more never
came to something that it must come to or had too little answered, with 2 if it was asked for something it does not know.
tests/README.md says more.`;
