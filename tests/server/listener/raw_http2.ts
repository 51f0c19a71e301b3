// HTTP/2, byte by byte.

/** A frame of HTTP/2 (RFC 9113, section 4.1). */
export function frame(
  type: number,
  flags: number,
  stream: number,
  payload: readonly number[],
): number[] {
  const { length } = payload;
  return [
    length >> 16,
    length >> 8 & 255,
    length & 255,
    type,
    flags,
    0,
    0,
    stream >> 8,
    stream & 255,
    ...payload,
  ];
}

/** The headers of a request, as literals without an index (RFC 7541, section 6.2.2). */
export function fieldsOf(method: string, path: string, length?: string): number[] {
  const pseudo = [":method", method, ":path", path, ":scheme", "http", ":authority", "x"];
  const fields = length === undefined ? pseudo : [...pseudo, "content-length", length];
  return fields.flatMap((text, at) => [
    ...(at % 2 === 0 ? [0] : []),
    text.length,
    ...new TextEncoder().encode(text),
  ]);
}

export const [DATA, HEADERS, RST_STREAM, SETTINGS] = [0, 1, 3, 4] as const;
export const [END_STREAM, END_HEADERS] = [1, 4] as const;
export const CANCEL = 8;

export const PREFACE = [
  ...new TextEncoder().encode("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"),
  ...frame(SETTINGS, 0, 0, []),
];
