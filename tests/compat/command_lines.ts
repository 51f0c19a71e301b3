// Runs of `raftkv` as in scripts, in this order on a new node.

/** A run of the program. */
export interface CommandLine {
  readonly args: readonly string[];
  readonly stdin?: string;
  /** Number of lines after which Ctrl-C is pressed, for a command that runs forever. */
  readonly lines?: number;
}

const TXN = JSON.stringify({
  compare: [{ key: "name", target: "version", result: ">", value: 0 }],
  success: [{ put: { key: "claimed", value: true } }, { get: { key: "name" } }],
  failure: [{ delete: { key: "name" } }],
});

type Asked = readonly [string, Omit<CommandLine, "args">?];

const SETTINGS = { stdin: '{"key":"host","value":"db.example"}\n{"key":"port","value":5432}\n' };

const ONLY_HOST = { stdin: '{"key":"host","value":"db.example"}\n' };

const ASKED: readonly Asked[] = [
  ["put name RaftKV --json"],
  ["put limit 10.5 --value-json --json"],
  ["put name again --if-revision 0 --json"],
  ["put name again --if-revision 2 --json"],
  ["put short lived --ttl 1000 --json"],
  ["get name --raw"],
  ["get name --json"],
  ["get name --at 2 --stale --json"],
  ["get none --json"],
  ["list --json"],
  ["list na --limit 1 --at 3 --stale --json"],
  ["increment visits --by 5 --min 0 --max 10 --json"],
  ["increment visits --by 6 --max 10 --json"],
  ["txn - --json", { stdin: TXN }],
  ["txn - --json", { stdin: '{"on": []}' }],
  ["watch na --from 2 --prev --json", { lines: 2 }],
  ["watch --key name --initial --json", { lines: 1 }],
  ["lease grant 1000 --json"],
  ["put leased by-this --lease 2 --json"],
  ["lease keep-alive 2 --once --json"],
  ["lease show 2 --json"],
  ["lease list --json"],
  ["lease revoke 2 --json"],
  ["lease show 2 --json"],
  ["lock nightly --ttl 10 --wait 5s -- sh -c exit\t7"],
  ["elect leader me --ttl 10 --wait 5s -- sh -c exit\t7"],
  ["import - --json", { stdin: '{"key":"i/1","value":{"a":1}}\n\n{"key":"i/2","value":"b"}\n' }],
  ["import - --json", { stdin: '{"key":"i/3","value":3}\n{"kee":"i/4","value":4}\n' }],
  ["export i/"],
  ["export i/ --stale"],
  ["diff 2 5 na --json"],
  ["del name --json"],
  ["del name --json"],
  ["compact 5 --json"],
  ["get name --at 2 --json"],
  ["status --json"],
  ["status --json --node NODE --timeout 5s"],
  ["health --json --endpoints NODE,NODE"],
  ["member list --json"],
  ["member remove n9 --json"],
  ["move-leader n9 --json"],
  ["get --json"],
  ["get name --no-such-flag"],
  ["serve --id not/an/id"],
  ["wal verify /nowhere/at/all"],
  ["snapshot inspect /nowhere/at/all"],
  ["auth status --json"],
  ["role put shop --readwrite shop/ --read config/ --json"],
  ["role list --json"],
  ["token create shop-1 --role shop --json"],
  ["token list --json"],
  ["audit enable --json"],
  ["put shop/open yes --json"],
  ["audit key shop/open --json"],
  ["token revoke shop-1 --json"],
  ["role del shop --json"],
  ["audit disable --json"],
  ["count i/ --stale --json"],
  ["count --at 6 --json"],
  ["list i/ --keys-only --json"],
  ["put shop/open no --json"],
  ["history shop/open --limit 5 --stale --json"],
  ["export i/ --at 6"],
  ["rollback shop/ --to 6 --dry-run --json"],
  ["rollback shop/ --to 6 --yes --json"],
  ["del i/ --prefix --dry-run --json"],
  ["del i/1 i/2 --json"],
  ["lease list --long --json"],
  ["role put till --read shop/ --json"],
  ["token bind till --role till --common-name till.example --json"],
  ["snapshot take --json"],
  ["put db/main/host postgres.example --json"],
  ["put db/port 5432 --json"],
  ["search postgres --limit 5 --stale --json"],
  ["search port db/ --skip-values --keys-only --json"],
  ["du db/ --sort name --json"],
  ["del db/ --prefix --yes --json"],
  ["queue list --json"],
  ["health --fail-on critical --json"],
  ["health --compare --json"],
  ["import - --prefix app/ --json", {
    stdin: '{"key":"port","value":1}\n{"key":"old","value":2}\n',
  }],
  ["sync - app/ --check --json", SETTINGS],
  ["sync - app/ --delete --dry-run --show-values --json", SETTINGS],
  ["sync - app/ --delete --yes --format raftkv --json", SETTINGS],
  ["sync - app/ --check --json", SETTINGS],
  ["sync - app/ --delete --max-delete 0 --yes --json", ONLY_HOST],
  ["sync - app/ --delete --exclude port --check --json", ONLY_HOST],
  ["pull app/ FOLDER --json"],
  ["pull app/ FOLDER --delete --max-delete 0 --exclude port --json -- true"],
  ["pull app/ FOLDER --watch --settle 10ms --json", { lines: 1 }],
  ["pull none/ FOLDER --delete --json"],
  ["put env/CODE 9 --json"],
  ["run env/ -- sh -c exit\t$CODE"],
  ["register services/a 8080 --value-json --ttl 60s --json", { lines: 1 }],
  ["register services/b here --timeout 60s -- true"],
  ["count services/ --json"],
  ["top --json"],
  ["pull app/ FOLDER --dry-run --json"],
  ["pull app/ FOLDER --raw --json"],
  ["register services/c here --check NODE/readyz --ttl 60s --json", { lines: 1 }],
  ["role put team --namespace team --json"],
  ["role list --json"],
];

/** All runs, in their order. `NODE` stands for the URL of the node, and `FOLDER` for an empty folder. */
export const COMMAND_LINES: readonly CommandLine[] = ASKED.map(([line, rest = {}]) => ({
  args: line.split(" ").map((word) => word.replace("\t", " ")),
  ...rest,
}));
