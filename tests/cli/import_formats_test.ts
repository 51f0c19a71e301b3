/**
 * Imports of files that other stores, spreadsheets and people write.
 *
 * @module
 */

import { assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { BadLine } from "../../cli/failures.ts";
import type { Format } from "../../cli/commands/import/formats.ts";
import { openInput } from "../../cli/commands/import/input.ts";

type Content = string | Uint8Array<ArrayBuffer>;

function streamOf(content: Content): ReadableStream<Uint8Array> {
  const bytes = typeof content === "string" ? new TextEncoder().encode(content) : content;
  // Torn in the middle of the first line.
  return ReadableStream.from([bytes.subarray(0, 3), bytes.subarray(3)]);
}

/** The format, and each pair as `key=JSON`, with a `!` behind it if it is left out. */
async function read(content: Content, format?: Format): Promise<readonly string[]> {
  const input = await openInput(streamOf(content), { format });
  const pairs = await Array.fromAsync(input.pairs, ({ pair: { key, value, isLeased } }) => {
    const json = value.encoding === undefined ? value.json : `${value.encoding}${value.json}`;
    return `${key}=${json}${isLeased === true ? "!" : ""}`;
  });
  return [input.format, ...pairs];
}

async function refuses(content: Content, line: number, says: string, format?: Format) {
  const error = await assertRejects(() => read(content, format), BadLine);
  assertStringIncludes(error.message, says);
  assertEquals(error.line, line, error.message);
}

/** Base64 of a text. */
const b64 = (text: string) => new TextEncoder().encode(text).toBase64();

Deno.test("objects with a key and a value are read one a line, in an array, or spread out", async () => {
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

Deno.test("the names of one object are keys, whatever its values are", async () => {
  const text = '{\n  "db": {"pool": 12345678901234567890},\n  "a/b": -0, "c": "x"\n}\n';
  const pairs = ["json", 'db={"pool": 12345678901234567890}', "a/b=-0", 'c="x"'];
  assertEquals(await read(text), pairs);
  assertEquals(await read('{"header": "x", "kvs": 1}'), ["json", 'header="x"', "kvs=1"]);
  assertEquals(await read('{"key": "a", "value": 1}', "json"), ["json", 'key="a"', "value=1"]);
});

Deno.test("an object that lacks its key or value is no list of names", async () => {
  await refuses('{"key": "a"}', 1, 'The field "value" is not there');
  await refuses('{"value": 1}', 1, 'The field "key" is not there');
  await refuses('{"id": 1, "name": "Ada"}\n{"id": 2, "name": "Alan"}\n', 1, 'The field "key"');
  await refuses('[{"key": "a", "value": 1},\n {"key": 1, "value": 1}]', 2, 'The field "key"');
  await refuses('{"key": "a", "value": "00", "encoding": "hex"}', 1, "encoding");
  await refuses('{"key": "a", "value": "?", "encoding": "base64"}', 1, "base64");
});

Deno.test("JSON that is cut off or broken is refused with its line", async () => {
  await refuses('{"key": "a", "value": 1}\n{"key": "b", "val', 2, "The JSON is cut off");
  await refuses('[\n  {"key": "a", "value": "lon', 2, "The JSON is cut off");
  await refuses('\n{\n  "a": 1,\n  "b": nil\n}', 4, "It is not JSON");
});

Deno.test("what people write that JSON does not have is named", async () => {
  const slips = {
    '"a": 1,': "a comma stands behind the last part",
    '"a": [\n1,]': "a comma stands behind the last part",
    '"a": 1 // one': "JSON has no comments",
    '"a": -Infinity': "JSON has no NaN",
    "'a': 1": "texts and names stand in double quotes",
    "a: 1": "texts and names stand in double quotes",
  };
  for (const [slip, says] of Object.entries(slips)) {
    await refuses(
      `{"b": "#,]",\n${slip}\n}`,
      slip.endsWith(",") || slip.endsWith(",]") ? 3 : 2,
      says,
    );
  }
});

Deno.test("etcd's JSON is read from base64, as a whole or one object a line", async () => {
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
  await refuses(`${kvs[0]}\n{"key":"a","value":"b"}`, 2, "It is not as etcd writes it");
});

Deno.test("Consul's export is read from base64, of its command and of its HTTP interface", async () => {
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
  const own = '{"key": "a", "flags": 0, "value": "no base64!"}';
  assertEquals(await read(own), ["raftkv", 'a="no base64!"']);
  assertEquals(
    (await read(small.slice(1, -1).replace("},", "}\n"), "raftkv"))[1],
    `db/pool="${value}"`,
  );
});

Deno.test("tables are read with commas, semicolons or tabs, with names above them or without", async () => {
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

Deno.test("a table whose columns are not certain is refused", async () => {
  await refuses("a,1;2\nb,3;4\n", 1, "More than one of comma, semicolon and tab");
  await refuses("a,1,x\n", 1, "more than two cells");
  await refuses("Our settings,\nkey,value\na,1\n", 2, "names the columns");
  await refuses('a,1\n\nb,"cut off\n', 3, "does not end");
  await refuses("a,1\nb\n", 2, "no value");
  await refuses("a,1\n,2\n", 2, "no key");
});

Deno.test(".env files are read as every program reads them", async () => {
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
  await refuses("A=1\nB=a#b\n", 2, "A comment may begin within the value");
  await refuses("A=1\nB=$HOME/x\n", 2, "$HOME may stand for a variable");
  await refuses('A=1\nB="\${HOME}/x"\n', 2, "\${HOME} may stand for a variable");
  await refuses('A="cut\nB=1\n', 1, "The quote does not end");
  await refuses("A=1\nwhat is this\n", 2, "NAME=VALUE");
});

Deno.test("what redis-cli writes is read if keys and values come by turns", async () => {
  const text = '"motd","l1\\nl2 \\"x\\"","name","Zo\\xc3\\xab","logo","\\x89PNG"\n';
  const pairs = ["redis", 'motd="l1\\nl2 \\"x\\""', 'name="Zoë"', 'logo=base64"iVBORw=="'];
  assertEquals(await read(text, "redis"), pairs);
  await refuses(text, 1, "--format redis");
  await refuses('"a","b","c"\n', 1, "--format redis");
  await refuses('"a","b","c"\n', 1, "The last key has no value", "redis");
  await refuses('"a",NIL\n', 1, "not a row of texts", "redis");
});

Deno.test("etcdctl's plain lines are read only if none can be part of a longer value", async () => {
  const text = "a\n1\nb\n2,3\n";
  assertEquals(await read(text, "etcd-simple"), ["etcd-simple", 'a="1"', 'b="2,3"']);
  await refuses(text, 1, "-w json");
  await refuses("b\n1\n2\nc\nd\n3\n", 3, "several lines", "etcd-simple");
  await refuses("b\n1\n2\n", 3, "several lines", "etcd-simple");
});

Deno.test("YAML, and text that is nothing that is known, are refused with the way", async () => {
  await refuses("# settings # all\ndb:\n  host: a\n", 1, "yq -o=json");
  await refuses("---\na: 1\n", 1, "yq -o=json");
  await refuses("rubbish", 1, "--format");
});

Deno.test("text is decoded by its byte-order mark, and never by a guess", async () => {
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
  await refuses(utf16(true).slice(2), 1, "UTF-16, without the byte-order mark");
  await refuses(utf16(true).slice(0, -1), 1, "cut off");
  const latin = Uint8Array.from('{"key": "a",\n "value": "zoë"}', (each) => each.charCodeAt(0));
  await refuses(latin, 2, "Byte 14 (0xEB) is not UTF-8");
});

Deno.test("a value of a megabyte is read in every format", async () => {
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
