// Imports of files that other stores, spreadsheets and people write.

import type { Given, Ran } from "../fake_surroundings.ts";
import { withNode } from "../in_process_node.ts";
import { assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { BadLine } from "../../../cli/failures.ts";
import type { Format } from "../../../cli/sources/format_names.ts";
import { readCsv } from "../../../cli/sources/csv.ts";
import { openInput } from "../../../cli/sources/input.ts";
import { heavy } from "../../support/heavy.ts";

type Content = string | Uint8Array<ArrayBuffer>;

function streamOf(content: Content): ReadableStream<Uint8Array> {
  const bytes = typeof content === "string" ? new TextEncoder().encode(content) : content;
  // Torn in the middle of the first line.
  return ReadableStream.from([bytes.subarray(0, 3), bytes.subarray(3)]);
}

/** The format, and each pair as `key=JSON`, with a `!` behind it if it is left out. */
async function read(content: Content, format?: Format, path = "-"): Promise<readonly string[]> {
  const input = await openInput(streamOf(content), { format, path });
  const pairs = await Array.fromAsync(input.pairs, ({ pair: { key, value, isLeased } }) => {
    const json = value.encoding === undefined ? value.json : `${value.encoding}${value.json}`;
    return `${key}=${json}${isLeased === true ? "!" : ""}`;
  });
  return [input.format, ...pairs];
}

/** Runs a dry run against an empty store. */
async function dryRun(args: readonly string[], given: Given): Promise<Ran> {
  let ran: Ran | undefined;
  await withNode(async ({ command }) => {
    ran = await command(["import", "--dry-run", "--show-values", ...args].join(" "), given);
  });
  return ran!;
}

async function refuses(content: Content, line: number, says: string, format?: Format) {
  const error = await assertRejects(() => read(content, format), BadLine);
  assertStringIncludes(error.message, says);
  assertEquals(error.line, line, error.message);
}

/** Base64 of a text. */
const b64 = (text: string) => new TextEncoder().encode(text).toBase64();

Deno.test("key/value objects are read as JSON lines, as an array, or pretty-printed", async () => {
  const pairs = ["raftkv", "a=1.50", 'ü="x"'];
  const objects = ['{"key": "a", "value": 1.50, "version": 3}', '{"value": "x", "key": "ü"}'];
  assertEquals(await read(objects.join("\r\n\n")), pairs);
  assertEquals(await read(`[${objects.join(",\n")}]`), pairs);
  assertEquals(await read(objects.join("\n").replaceAll(/([{,])/g, "$1\n  ")), pairs);
  assertEquals(await read(objects.join("\n"), "raftkv"), pairs);
  assertEquals(await read('{"key":"a","value":"/w==","encoding":"base64"}'), [
    "raftkv",
    'a=base64"/w=="',
  ]);
  assertEquals(await read(""), ["raftkv"]);
  assertEquals(await read("[]\n"), ["raftkv"]);
});

Deno.test("a single JSON object is read with its property names as keys", async () => {
  const text = '{\n  "db": {"pool": 12345678901234567890},\n  "a/b": -0, "c": "x"\n}\n';
  const pairs = ["json", 'db={"pool": 12345678901234567890}', "a/b=-0", 'c="x"'];
  assertEquals(await read(text), pairs);
  assertEquals(await read('{"header": "x", "kvs": 1}'), ["json", 'header="x"', "kvs=1"]);
  assertEquals(await read('{"key": "a", "value": 1}', "json"), ["json", 'key="a"', "value=1"]);
});

Deno.test("a key/value object with a missing or invalid field is rejected, not read as a plain object", async () => {
  await refuses('{"key": "a"}', 1, 'The field "value" is missing');
  await refuses('{"value": 1}', 1, 'The field "key" is missing');
  await refuses('{"id": 1, "name": "Ada"}\n{"id": 2, "name": "Alan"}\n', 1, 'The field "key"');
  await refuses('[{"key": "a", "value": 1},\n {"key": 1, "value": 1}]', 2, 'The field "key"');
  await refuses('{"key": "a", "value": "00", "encoding": "hex"}', 1, "encoding");
  await refuses('{"key": "a", "value": "?", "encoding": "base64"}', 1, "base64");
});

Deno.test("truncated or invalid JSON is rejected with its line number", async () => {
  await refuses('{"key": "a", "value": 1}\n{"key": "b", "val', 2, "Unexpected end of JSON");
  await refuses('[\n  {"key": "a", "value": "lon', 2, "Unexpected end of JSON");
  await refuses('\n{\n  "a": 1,\n  "b": nil\n}', 4, "Invalid JSON");
});

Deno.test("JSON errors name common mistakes such as trailing commas, comments and single quotes", async () => {
  const slips = {
    '"a": 1,': "trailing comma",
    '"a": [\n1,]': "trailing comma",
    '"a": 1 // one': "comments are not allowed",
    '"a": -Infinity': "NaN and Infinity",
    "'a': 1": "strings and names need double quotes",
    "a: 1": "strings and names need double quotes",
  };
  for (const [slip, says] of Object.entries(slips)) {
    await refuses(
      `{"b": "#,]",\n${slip}\n}`,
      slip.endsWith(",") || slip.endsWith(",]") ? 3 : 2,
      says,
    );
  }
});

Deno.test("etcd's JSON output is base64-decoded, as one response or as one object per line", async () => {
  const kv = (key: string, value: string, more = "") =>
    `{"key":"${b64(key)}","create_revision":2,"mod_revision":3,"version":1${value}${more}}`;
  const kvs = [
    kv("config/ö", `,"value":"${b64("Zoë\n")}"`),
    kv("bytes", ',"value":"iVBORw=="'),
    kv("empty", ""),
    kv("session", ',"value":"eA=="', ',"lease":8355481920953168393'),
  ];
  const pairs = ["etcd", 'config/ö="Zoë\\n"', 'bytes=base64"iVBORw=="', 'empty=""', 'session="x"!'];
  assertEquals(await read(`{"header":{"cluster_id":1},"kvs":[${kvs}],"count":4}\n`), pairs);
  assertEquals(await read(kvs.join("\n")), pairs);
  assertEquals(await read('{"header":{"cluster_id":1}}'), ["etcd"]);
  await refuses(`${kvs[0]}\n{"key":"a","value":"b"}`, 2, "Expected a base64 key and value of etcd");
});

Deno.test("Consul exports from its CLI and its HTTP API are base64-decoded", async () => {
  const value = b64('{"size":8}');
  const pairs = ["consul", 'db/pool="{\\"size\\":8}"', 'db/=""'];
  const small =
    `[{"key":"db/pool","flags":42,"value":"${value}"},{"key":"db/","flags":0,"value":""}]`;
  assertEquals(await read(small), pairs);
  assertEquals(await read(small.slice(1, -1).replace("},", "}\n")), pairs);
  const capital = `[{"LockIndex":0,"Key":"db/pool","Flags":42,"Value":"${value}"},` +
    '{"LockIndex":0,"Key":"db/","Flags":0,"Value":null}]';
  assertEquals(await read(capital), pairs);
  for (const flags of ['"42"', "42.0", "null"]) {
    assertEquals(await read(small.replace("42", flags)), pairs, "written again by other programs");
  }
  const held = capital.replace('"Flags":42', '"Session":"adf4238a","Flags":42')
    .replace('"Flags":0', '"Session":"","Flags":0');
  assertEquals(await read(held), pairs.with(1, `${pairs[1]}!`));
  const own = '{"key": "a", "flags": 0, "value": "no base64!"}';
  assertEquals(await read(own), ["raftkv", 'a="no base64!"']);
  assertEquals(
    (await read(small.slice(1, -1).replace("},", "}\n"), "raftkv"))[1],
    `db/pool="${value}"`,
  );
});

Deno.test("CSV is read with comma, semicolon or tab delimiters, with or without a header", async () => {
  const pairs = [
    "csv",
    'db.host="a,b;c"',
    'motd="two\nlines ""'.replace('""', '\\""').replace("\n", "\\n"),
  ];
  for (const delimiter of [",", ";", "\t"]) {
    const rows = [["db.host", '"a,b;c"'], ["motd", '"two\nlines """']];
    const table = (all: readonly (readonly string[])[]) =>
      all.map((row) => row.join(delimiter)).join("\r\n");
    assertEquals(await read(table(rows)), pairs);
    assertEquals(await read(`${table([["Key", "Value"], ...rows])}\r\n\r\n`), pairs);
    const wide = [
      ["value", "comment", "key"],
      ...rows.map(([key = "", value = ""]) => [value, "", key]),
    ];
    assertEquals(await read(table(wide)), pairs);
  }
  assertEquals(await read("sep=;\r\na;1\r\n"), ["csv", 'a="1"']);
  assertEquals(await read("key, value\na, 1.0\n"), ["csv", 'a="1.0"']);
});

Deno.test("CSV with ambiguous or malformed columns is rejected", async () => {
  await refuses("a,1;2\nb,3;4\n", 1, "delimiter is ambiguous");
  await refuses("a,1,x\n", 1, "too many cells");
  await refuses("b,2\nkey,value\na,1\n", 1, "above the header");
  await refuses('a,1\n\nb,"cut off\n', 3, "closing quote is missing");
  await refuses("a,1\nb\n", 2, "no value");
  await refuses("a,1\n,2\n", 2, "no key");
});

Deno.test(".env files are parsed with the usual quoting rules, and ambiguous # or $ is rejected", async () => {
  const text = `# settings
export HOST=db.internal   # the old one
PORT = 5432
EMPTY=
HASH='a#b $HOME'
TEXT="two\\nlines \\"x\\" \\$5"   # quoted
LINES="one
two"
PATH=C:\\dir\\
`;
  assertEquals(await read(text), [
    "env",
    'HOST="db.internal"',
    'PORT="5432"',
    'EMPTY=""',
    'HASH="a#b $HOME"',
    'TEXT="two\\nlines \\"x\\" $5"',
    'LINES="one\\ntwo"',
    'PATH="C:\\\\dir\\\\"',
  ]);
  await refuses("A=1\nB=a#b\n", 2, "The # may be a comment or part of the value");
  await refuses("A=1\nB=$HOME/x\n", 2, "A $ may refer to a variable");
  await refuses('A=1\nB="\${HOME}/x"\n', 2, "A $ may refer to a variable");
  await refuses('A="cut\nB=1\n', 1, "closing quote is missing");
  await refuses("A=1\nwhat is this\n", 2, "NAME=VALUE");
});

Deno.test("redis-cli CSV output is read as alternating keys and values with --format redis", async () => {
  const text = '"motd","l1\\nl2 \\"x\\"","name","Zo\\xc3\\xab","logo","\\x89PNG"\n';
  const pairs = ["redis", 'motd="l1\\nl2 \\"x\\""', 'name="Zoë"', 'logo=base64"iVBORw=="'];
  assertEquals(await read(text, "redis"), pairs);
  await refuses(text, 1, "--format redis");
  await refuses('"a","b","c"\n', 1, "--format redis");
  await refuses('"a","b","c"\n', 1, "The last key has no value", "redis");
  await refuses('"a",NIL\n', 1, "Expected quoted strings", "redis");
});

Deno.test("etcdctl's plain output is rejected if a value might span several lines", async () => {
  const text = "a\n1\nb\n2,3\n";
  assertEquals(await read(text, "etcd-simple"), ["etcd-simple", 'a="1"', 'b="2,3"']);
  await refuses(text, 1, "-w json");
  await refuses("b\n1\n2\nc\nd\n3\n", 3, "several lines", "etcd-simple");
  await refuses("b\n1\n2\n", 3, "several lines", "etcd-simple");
});

Deno.test("YAML and unrecognized text are rejected with a hint to use --format", async () => {
  await refuses("# settings # all\ndb:\n  host: a\n", 1, "--format yaml");
  await refuses("---\na: 1\n", 1, "--format yaml");
  await refuses("rubbish", 1, "--format");
  await refuses('// settings\n{"a": 1}\n', 1, "comments are not allowed");
});

Deno.test("input is decoded by its byte-order mark, and other non-UTF-8 input is rejected", async () => {
  const text = '{"key": "zoë", "value": "☃"}\n';
  const pairs = ["raftkv", 'zoë="☃"'];
  const utf16 = (isLittle: boolean) => {
    const view = new DataView(new ArrayBuffer(2 * text.length + 2));
    view.setUint16(0, 0xfeff, isLittle);
    for (let at = 0; at < text.length; at++) {
      view.setUint16(2 * at + 2, text.charCodeAt(at), isLittle);
    }
    return new Uint8Array(view.buffer);
  };
  assertEquals(await read(`\ufeff${text}`), pairs);
  assertEquals(await read(utf16(true)), pairs);
  assertEquals(await read(utf16(false)), pairs);
  const latin = Uint8Array.from(text, (each) => each.charCodeAt(0) & 0xff);
  await refuses(Uint8Array.of(...new TextEncoder().encode("A=1\nB="), 0xc3), 2, "neither UTF-8");
  const withoutMark = utf16(true).slice(2, 20);
  for (const bytes of [withoutMark, utf16(true).slice(0, -1), latin, "A=1\0"]) {
    await assertRejects(
      () => read(bytes),
      Error,
      "neither UTF-8 nor UTF-16 with a byte-order mark",
    );
  }
});

Deno.test("a value of a megabyte is read in every format", heavy, async () => {
  const large = 'a\\"'.repeat(300_000);
  const value = JSON.stringify(large);
  const texts: readonly (readonly [string, Format])[] = [
    [`{"key":"k","value":${value}}`, "raftkv"],
    [`{"k":${value}}`, "json"],
    [`k,"${large.replaceAll('"', '""')}"`, "csv"],
    [`k='${large}'`, "env"],
    [`"k","${large.replaceAll(/["\\]/g, "\\$&")}"`, "redis"],
    [`k\n${large}\n`, "etcd-simple"],
  ];
  for (const [text, format] of texts) {
    assertEquals((await read(text, format))[1] === `k=${value}`, true, format);
  }
});

Deno.test("CSV values with quotes, delimiters and newlines are read intact", async () => {
  const values = {
    'key, value\nk, "one, two"\n': "one, two",
    '"key" , "value"\r\nk," padded "\r\n': " padded ",
    "name,key,value\nA label,k,v\n": "v",
    ",key,value\n0,k,v\n": "v",
    'k,{"size":8}': '{"size":8}',
    'k,"""quoted"" word"': '"quoted" word',
    'k,"a\r\nb"\r\n': "a\r\nb",
    'k,"a\nkey; value\nb;c "\n': "a\nkey; value\nb;c ",
    "key;value\nk;1,5\n": "1,5",
  };
  for (const [text, value] of Object.entries(values)) {
    assertEquals(await read(text), ["csv", `k=${JSON.stringify(value)}`], text);
  }
  assertEquals(await read("a,1,,\nb,2,,\n"), ["csv", 'a="1"', 'b="2"']);
});

Deno.test("an ambiguous line is rejected instead of storing only part of its value", async () => {
  for (const text of ["key,value\nk,1,2", "key,value,\nk,1,2", "key,value\nk,1,", "a,1\nk,1,"]) {
    await refuses(text, 2, "too many cells");
  }
  await refuses('key,value,note\nk, "one, two"', 2, "quoted cell");
  await refuses('a,"1\r\n2"\r\n\r\nb,"open\r\nc,"3"', 4, "quoted cell");
  await refuses("key,value,value\nk,1,2", 1, "Two columns");
  for (const text of ["A=#00f", "A = #00f", 'A={"b": "c #d"}', "A=b\\ #c"]) {
    await refuses(text, 1, "put the value in quotes");
  }
  assertEquals(await read("A= # unset\nB=1 #one"), ["env", 'A=""', 'B="1"']);
  await refuses('A="b"#c', 1, "closing quote");
  await refuses('{"key": "k", "value": 1, "value": 2}', 1, "twice");
  await refuses('"k","C:\\dir"', 1, "Expected quoted strings", "redis");
});

Deno.test("a title above a CSV header is skipped with a note", async () => {
  for (const title of ["Settings", "Settings;", "Export: May, 3"]) {
    const stdin = `${title}\n\nkey;value\na;1\n`;
    const { stdout, stderr } = await dryRun(["-"], { stdin });
    assertEquals(stdout, "a = 1\nwould store 1 pair, read as csv\n");
    assertEquals(stderr, "note: skipped line 1, a title above the header\n");
  }
});

Deno.test("blank lines in a Redis export and CRLF in etcd's lines are not data", async () => {
  assertEquals(await read('\n"a","1"\r\n\r\n"b",""\n\n', "redis"), ["redis", 'a="1"', 'b=""']);
  assertEquals(await read("\n", "redis"), ["redis"]);
  assertEquals(await read("a\r\n1\n\n", "etcd-simple"), ["etcd-simple", 'a="1"']);
  assertEquals(await read("a\n1\r\n", "etcd-simple"), ["etcd-simple", 'a="1\\r"']);
});

Deno.test("readCsv does not create an Error per row when there is a title or values contain another delimiter", () => {
  const errorsIn = (text: string) => {
    const { captureStackTrace } = Error;
    let count = 0;
    Error.captureStackTrace = () => void (count += 1);
    try {
      readCsv(text);
      return count;
    } finally {
      Error.captureStackTrace = captureStackTrace;
    }
  };
  const rows = `${"k".repeat(100)};1,5\n`.repeat(50);
  for (const head of ["Prices\nkey;value\n", "key;value\n", "a;1\n"]) {
    assertEquals(errorsIn(head + rows + rows), errorsIn(head + rows), head);
  }
});

Deno.test(".properties files follow Java's separators, escapes and line continuations", async () => {
  const lines = ["! c", "a\\ b : x\\=\\u00df #1 ", 'c "${d}"', "e=1,\\", "   2", "f"];
  const pairs = ["properties", 'a b="x=ß #1 "', 'c="\\"${d}\\""', 'e="1,2"', 'f=""'];
  for (const end of ["\n", "\r\n", "\r"]) {
    assertEquals(await read(lines.join(end), "properties"), pairs);
  }
  await refuses("# \\u\na=\\\\u\nb=C:\\users", 3, "four hexadecimal digits", "properties");
  await refuses("a=1\n=2", 2, "key is empty", "properties");
});

Deno.test(".properties files in ISO-8859-1 are refused, like all others", async () => {
  const file = (...value: number[]) => Uint8Array.of(0x61, 0x3d, ...value);
  assertEquals(await read(file(0xc3, 0xa4), "properties"), ["properties", 'a="ä"']);
  await assertRejects(() => read(file(0xe4), "properties"), Error, "iconv");
});

Deno.test("the properties format is detected by file name, and piped input gets a --format hint", async () => {
  const text = "a=b\\:c\n";
  const given = { stdin: text, files: { "x.properties": text } };
  const run = (...args: string[]) => dryRun(args, given);
  assertStringIncludes((await run("x.properties")).stdout, "a = b:c");
  assertStringIncludes((await run("x.properties", "--format", "env")).stdout, "a = b\\:c");
  assertStringIncludes((await run("-")).stderr, "--format properties");
});

Deno.test("a .properties file gets a note for a backslash that may not be meant as an escape", async () => {
  const args = ["-", "--format", "properties"];
  const noteOf = async (line: string) => (await dryRun(args, { stdin: `a=1\n${line}` })).stderr;
  for (const line of [String.raw`b=C:\temp\new`, String.raw`b=\d+\.`, String.raw`b="\\\x"`]) {
    assertStringIncludes(await noteOf(line), "backslash in line 2");
  }
  for (const line of [String.raw`b=C\:\\temp`, String.raw`b=\u00e9\=`, "b=1,\\\n  2", "# \\t"]) {
    assertEquals(await noteOf(line), "", line);
  }
});

Deno.test("a quoted value or a section in a .properties file gets a note", async () => {
  const args = ["-", "--format", "properties"];
  assertStringIncludes((await dryRun(args, { stdin: "a=1\n[b]" })).stderr, "line 2 looks like INI");
  assertStringIncludes((await dryRun(args, { stdin: 'a=1\nb="2"' })).stderr, "quotes in line 2");
});

Deno.test("input errors point out a Markdown fence, a no-break space or a missing column", async () => {
  const texts = { json: '{"a": 1}', csv: "key,value\na,1", yaml: "a: 1", properties: "a=1" };
  for (const [format, text] of Object.entries(texts)) {
    const fenced = ["```" + format, text, "```", ""].join("\r\n");
    for (const given of [undefined, format as Format]) await refuses(fenced, 1, "Markdown", given);
  }
  await refuses("a:\n  b:\u00a01\n  c: 2\n", 2, "no-break space", "yaml");
  await refuses('{\n\u00a0"a": 1\n}', 2, "no-break space");
  await refuses("key\nhost\nport\n", 1, "two columns");
  const { warning = "" } = await openInput(streamOf("a =\u00a01"), { format: "properties" });
  assertStringIncludes(warning, "no-break space in line 1");
});

Deno.test(".env refuses \\t in double quotes, and takes a no-break space for a space", async () => {
  await refuses('A=1\nDIR="C:\\temp"', 2, "use single quotes");
  assertEquals(await read("A='C:\\temp'\nB=\"C:\\\\temp\""), [
    "env",
    'A="C:\\\\temp"',
    'B="C:\\\\temp"',
  ]);
  const text = 'export A = "main store" # the first\nB = 2 # the second\n';
  assertEquals(await read(text.replace(/(?<!main) /g, "\u00a0")), await read(text));
  for (const cut of ['A="', 'A="b\\"', "A='b"]) await refuses(cut, 1, "closing quote is missing");
});

Deno.test("a file is read as its name says or refused, unless --format names another", async () => {
  const named = (path: string, text: string) => read(text, undefined, path);
  assertEquals(await named("Users.CSV", "uid=ann,active"), ["csv", 'uid=ann="active"']);
  assertEquals(await named("a.tsv", "{a}\t1"), ["csv", '{a}="1"']);
  assertEquals(await named("a.yaml", "b: key,value\nc: d,e"), ["yaml", 'b="key,value"', 'c="d,e"']);
  assertEquals(await named("a.toml", "port = 8_080"), ["toml", "port=8080"]);
  assertEquals(await named(".env.yaml", "a: 1"), ["yaml", "a=1"]);
  assertEquals(await named("x.env.d/a", "a,1"), ["csv", 'a="1"']);
  const line = '{"key":"a","value":1}\n';
  for (const path of ["a.json", "a.jsonl", "a.ndjson"]) {
    assertEquals(await named(path, line + line), ["raftkv", "a=1", "a=1"]);
    assertEquals(await named(path, '[{"key":"a","flags":0,"value":"MQ=="}]'), ["consul", 'a="1"']);
  }
  const refusals = [
    [".env", "a,1", "NAME=VALUE"],
    [".env.local", line, "NAME=VALUE"],
    ["a.json", "A=1", "Invalid JSON"],
    ["a.csv", '"a","1","b","2"\n', "--format redis"],
    ["a.ini", "A=1", "INI is not supported"],
    ["-", "# settings\n[[servers]]\na = 1", "--format toml"],
  ] as const;
  for (const [path, text, says] of refusals) {
    await assertRejects(() => named(path, text), Error, says);
  }
  assertEquals(await read("A=1", "env", "a.ini"), ["env", 'A="1"']);
  assertEquals(await read(line, "raftkv", "a.csv"), ["raftkv", "a=1"]);
});

Deno.test("TOML has its top-level names as keys and dates as strings, and keeps or refuses each number", async () => {
  const text = `__proto__ = 9007199254740991
at = [1979-05-27T07:32:00Z, 1979-05-27 07:32:00.123456-07:00, 1979-05-27, 07:32:00]
[db]
host = 'C:\\temp'
[[servers]]
port = 0x10`;
  assertEquals(await read(text, "toml"), [
    "toml",
    "__proto__=9007199254740991",
    'at=["1979-05-27T07:32:00Z","1979-05-27T07:32:00.123456-07:00","1979-05-27","07:32:00"]',
    'db={"host":"C:\\\\temp"}',
    'servers=[{"port":16}]',
  ]);
  assertEquals(await read("a = 1\rb = 2\r", "toml"), ["toml", "a=1", "b=2"]);
  const exact = "a = [9_007_199_254_740_993, -9223372036854775808, 0xFFFFFFFFFFFFFFFF, 1.50, 1e23]";
  assertEquals(await read(exact, "toml"), [
    "toml",
    "a=[9007199254740993,-9223372036854775808,18446744073709551615,1.5,1e+23]",
  ]);
  const digits = "0.1234567890123456789";
  const noNumbers = `1e-400 = "${digits}" # ${digits}\n2e-400 = 07:32:00.123456789`;
  assertEquals(await read(noNumbers, "toml"), [
    "toml",
    `1e-400="${digits}"`,
    '2e-400="07:32:00.123456789"',
  ]);
  await refuses("a = 2021-02-30", 1, "Invalid TOML", "toml");
  for (
    const number of [
      "inf",
      "-inf",
      "nan",
      "1e400",
      "1e-400",
      `-${digits}`,
      "9_007_199_254_740_993.0",
    ]
  ) {
    await assertRejects(() => read(`[a]\nb = [${number}]`, "toml"), Error, "number of a in quotes");
  }
  const { message } = await assertRejects(() => read("a = 'tangerine", "toml"), BadLine);
  assertEquals(message.includes("tangerine"), false);
});

Deno.test("a value of several lines is the same with any line ends", async () => {
  const files = [
    ["env", "a=\"1\n2\"\nb='1\n2'\nc=`1\n2`\n"],
    ["toml", `a = """\n1\n2"""\nb = '''1\n2'''\nc = "1\\n2"\n`],
  ] as const;
  for (const [format, text] of files) {
    for (const end of ["\n", "\r\n", "\r"]) {
      const pairs = ["a", "b", "c"].map((key) => `${key}="1\\n2"`);
      assertEquals(await read(text.replaceAll("\n", end), format), [format, ...pairs]);
    }
    assertEquals(await read('a="1\\r\\n2"\r\n', format), [format, 'a="1\\r\\n2"']);
  }
});

Deno.test("the error for a spreadsheet or an archive says what it is", async () => {
  const gzip = new Blob(["a=1"]).stream().pipeThrough(new CompressionStream("gzip"));
  const files = [
    ["PK\x03\x04\x14\0\x06\0", ".xlsx"],
    [Uint8Array.fromHex("d0cf11e0a1b11ae1"), ".xls,"],
    [await new Response(gzip).bytes(), "gzip"],
    [`${"a.env".padEnd(257, "\0")}ustar\0`, "format tar"],
  ] as const;
  for (const [content, kind] of files) await refuses(content, 1, kind);
  assertEquals(await read(`a=${"x".repeat(255)}ustar`), ["env", `a="${"x".repeat(255)}ustar"`]);
});
