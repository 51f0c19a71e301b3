// Keys and values that are legal, and that a careless reader or writer would change.

/** Keys, each of which is another one than all others. */
export const ODD_KEYS: readonly string[] = [
  "plain",
  "gone",
  "back-again",
  ".",
  "..",
  "a/../b",
  "/",
  "//",
  "a/b/",
  " ",
  " both ends ",
  "tab\tand\r\nlines",
  "\u0000",
  "\u0001\u001f\u007f\u0080",
  "\u00e9",
  // The same to the eye, in two code points.
  "e\u0301",
  "\u0448\u043b\u044e\u0447/\u9470/\u{1f511}",
  "\uffff\u{10ffff}",
  "%2F%00+%",
  "?a=b&c#d",
  "\"'`\\$()",
  "__proto__",
  "constructor",
  "long/".padEnd(2_048, "0123456789"),
];

/** Texts of JSON, which come back as they were sent. */
export const VALUES: readonly string[] = [
  '"text"',
  '""',
  '"\\u0000 \\" \\\\ \u{1f511} \\n"',
  "null",
  "false",
  "0",
  "-0",
  "12345678901234567890",
  "1e400",
  "0.10",
  "[]",
  '{"b":1,"a":[{"__proto__":null},2.50]}',
  // Enough for the log to outgrow a small limit.
  JSON.stringify("0123456789abcdef".repeat(64)),
];
