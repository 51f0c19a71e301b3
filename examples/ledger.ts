// A ledger as a replicated state machine of its own. Each command has an id, so a caller may repeat it
// when its outcome is unknown. Without settings the ledger runs alone, in memory:
//
//     deno run --allow-all examples/ledger.ts
//     curl localhost:8080/commands -d '{"kind":"open","id":"1","name":"ann","amount":"100"}'
//     curl localhost:8080/accounts/ann
//
// A member of a cluster also takes `DATA`, `ID`, `LISTEN`, `SECRET`, and `MEMBERS` as
// `n1=https://10.0.0.1:8001,n2=…`. It heals after the loss of its directory.

import { ApiError, CommandRefused, defineStateMachine, RaftKV } from "@raftkv/raftkv";

interface Account {
  balance: bigint;
  readonly opened: Date;
}

interface Ledger {
  readonly accounts: Map<string, Account>;
  /** The ids of the commands that took effect. */
  readonly done: Set<string>;
}

/** Amounts are decimal strings, because commands are JSON. */
type Command =
  & { readonly id: string; readonly amount: string }
  & ({ kind: "open"; name: string } | { kind: "transfer"; from: string; to: string });

const machine = defineStateMachine({
  initial: (): Ledger => ({ accounts: new Map(), done: new Set() }),

  apply(ledger, command: Command, { timeMs }) {
    if (typeof command.id !== "string") throw new TypeError("A command needs an id");
    const isRepeated = ledger.done.has(command.id);
    if (!isRepeated) book(ledger, command, new Date(timeMs));
    ledger.done.add(command.id);
    return { state: ledger, result: { isRepeated } };
  },

  query({ accounts }, name: string) {
    const account = accounts.get(name);
    return account && { balance: `${account.balance}`, opened: account.opened };
  },
});

/** Every check comes before the first change, since an exception undoes nothing. */
function book({ accounts }: Ledger, command: Command, now: Date): void {
  const amount = BigInt(command.amount);
  if (amount < 0n) throw new RangeError("The amount is negative");
  switch (command.kind) {
    case "open":
      if (accounts.has(command.name)) throw new RangeError(`The account ${command.name} exists`);
      accounts.set(command.name, { balance: amount, opened: now });
      return;
    case "transfer": {
      const from = accounts.get(command.from);
      const to = accounts.get(command.to);
      if (from === undefined || to === undefined) throw new RangeError("There is no such account");
      if (from.balance < amount) throw new RangeError(`The account ${command.from} has too little`);
      from.balance -= amount;
      to.balance += amount;
      return;
    }
    default:
      throw new TypeError("The command is unknown");
  }
}

const { PORT = "8080", DATA = "", ID = "", LISTEN = "", SECRET = "", MEMBERS } = Deno.env
  .toObject();

await using group = await RaftKV.openMachine(
  machine,
  MEMBERS === undefined ? { directory: ":memory:" } : {
    directory: DATA,
    id: ID,
    listen: LISTEN,
    secret: SECRET,
    members: Object.fromEntries(MEMBERS.split(",").map((member) => member.split("="))),
    heal: true,
  },
);

async function respond(request: Request): Promise<Response> {
  const [, collection, name = ""] = new URL(request.url).pathname.split("/");
  if (request.method === "POST" && collection === "commands") {
    return Response.json(await group.propose(await request.json()));
  }
  const account = collection === "accounts" ? await group.query(name) : undefined;
  return Response.json(account ?? { error: "Not found" }, { status: account ? 200 : 404 });
}

function statusOf(error: unknown): number {
  if (error instanceof CommandRefused) return 409;
  // The caller may send the command again, with the same id.
  if (error instanceof ApiError) return 503;
  return error instanceof SyntaxError ? 400 : 500;
}

await using server = Deno.serve({
  hostname: "127.0.0.1",
  port: Number(PORT),
  onListen: ({ port }) => console.log(`The ledger serves http://localhost:${port}`),
  onError: (error) => Response.json({ error: `${error}` }, { status: statusOf(error) }),
}, respond);

Deno.addSignalListener("SIGTERM", () => server.shutdown());
// The node rejects if it cannot go on, which ends the program.
await Promise.race([server.finished, group.node.finished]);
