// Messages that pass three consumers, each a process of its own, while these are killed.

import { assert } from "@std/assert";
import { type DenoKv, openKv } from "@raftkv/denokv";
import { Program } from "../../../tools/harness/program.ts";
import { until } from "../../../tools/harness/until.ts";
import { isNotApplied } from "../checkers/failures.ts";
import { type ConsumerLog, QueueChecker } from "../checkers/queue_checker.ts";
import type { User } from "../user.ts";
import { allEnded, type Scenario, type Workload } from "../workload.ts";

const CONSUMERS = 3;
const STEPS_PER_KILL = 12;
const MESSAGES_PER_WRITE = 50;
/** The messages of a step: few in a usual run, many in one that must pass a number. */
const [FEW, MANY] = [100, 1_500];

/** No message is lost, and one comes twice only if its consumer was killed or cut off. */
export const QUEUES: Workload = {
  users: 1,
  pauseMs: 400,
  create: ({ messages }) => new QueueScenario(messages),
};

/** The clients of one round. */
interface Round {
  readonly kv: DenoKv;
  readonly consumers: { readonly program: Program; readonly log: ConsumerLog }[];
}

class QueueScenario implements Scenario {
  readonly #wanted: number;
  readonly #checker = new QueueChecker();
  #round: Round | null = null;
  #steps = 0;
  #kills = 0;

  constructor(wanted: number) {
    this.#wanted = wanted;
  }

  readonly isUnfinished = () => this.#checker.acknowledged < this.#wanted;
  readonly summary = () => `${this.#checker}, ${this.#kills} consumers killed`;

  readonly step = async (user: User): Promise<void> => {
    const { kv, consumers } = this.#round ??= await this.#begin(user);
    for (const { program } of consumers) assert(!program.hasEnded, program.stderr);
    const count = this.isUnfinished() ? MANY : FEW;
    if ((await kv.queueStats()).ready > 5 * count) return;
    const delay = user.draw.pick([0, 0, 200]);
    await allEnded(Array.from({ length: count / MESSAGES_PER_WRITE }, () => this.#send(kv, delay)));
    if (++this.#steps % STEPS_PER_KILL !== STEPS_PER_KILL / 2) return;
    const { program, log } = consumers.shift()!;
    await program.kill();
    log.onFault();
    this.#kills++;
    consumers.push(this.#startConsumer(user));
  };

  async #begin(user: User): Promise<Round> {
    const kv = user.resources.use(await openKv({ ...user.connectOptions, database: "own" }));
    const round = {
      kv,
      consumers: Array.from({ length: CONSUMERS }, () => this.#startConsumer(user)),
    };
    user.resources.defer(async () => {
      this.#round = null;
      await this.#drain(kv).finally(() =>
        Promise.all(round.consumers.map(({ program }) => program.kill()))
      );
      this.#checker.check();
    });
    return round;
  }

  async #send(kv: DenoKv, delay: number): Promise<void> {
    const ids = this.#checker.reserve(MESSAGES_PER_WRITE);
    const write = kv.atomic();
    for (const id of ids) write.enqueue({ id, sentAt: new Date() }, { delay });
    await write.commit().then(() => this.#checker.settle(ids, true), (error) => {
      if (isNotApplied(error)) this.#checker.settle(ids, false);
      throw error;
    });
  }

  /** Waits until the queue is empty. */
  async #drain(kv: DenoKv): Promise<void> {
    await until("an empty queue", async () => {
      const { ready, delayed, running } = await kv.queueStats();
      return ready + delayed + running === 0;
    }, { waitMsMax: 180_000 });
  }

  #startConsumer({ options: { urls, token, ca } }: User): Round["consumers"][number] {
    const log = this.#checker.addConsumer();
    const script = new URL("./queue_consumer.ts", import.meta.url).href;
    const env = { OPTIONS: JSON.stringify({ endpoints: urls, token, tls: { ca } }) };
    const onLine = (line: string) =>
      line === "stalled" ? log.onFault() : log.onMessage(Number(line));
    return { log, program: new Program(Deno.execPath(), ["run", "-qA", script], { env, onLine }) };
  }
}
